"""Runs the checks of `check` and the cells of `matrix` in forked processes: see `schedule.py`."""

"""Proves a pipeline from the lemmas that its stages bring. Start at `run.py`, then `plan.py`."""

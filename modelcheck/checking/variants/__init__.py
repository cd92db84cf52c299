"""Searches a check again with other arguments for its modules. Start at `variants.py`."""

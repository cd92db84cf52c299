"""Decides bounded liveness: if the finite faults end within the limits, every wait ends.

    verdicts.py  the entry point for a check whose own search is complete
    search.py    the order of work, in slices that can take turns with another search
    instance.py  builds the model with higher limits, and chooses its sets of messages
    hangs.py     turns real states with a fair loop into a confirmed violation

`core/analysis/bounded/__init__.py` has the argument.
"""

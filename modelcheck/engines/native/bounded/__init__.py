"""The machine code and the memory of the searches for bounded liveness (`kernel/bounded.c`).

`core/analysis/bounded/__init__.py` has the argument, and `checking/hangs/bounded/` calls this.
"""

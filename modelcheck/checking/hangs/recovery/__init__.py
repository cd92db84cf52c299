"""Tests liveness with random runs: faults first, and then fair steps that must meet each goal.

Each run has a *storm* and a *calm phase* (`engines/native/kernel/calm.h`). A `limit` would end most
calm phases, so the runs are made in a *room*: the check's instance with higher limits.

    runs.py         makes the runs; its docstring has the table of results
    rooms.py        chooses the higher limits
    misses.py       proves that a run which misses a goal is a hang of the design
    fixed_round.py  the runs that follow the search of a check

A violation is a fair loop that the interpreter confirms, or one that `loops/` proves. So a
mistake in the scheduler can lose a failure, but cannot invent one.
"""

"""Runs `kernel/covering.c`: one round of the covering search, and the walk back from an event.

`core/analysis/covering/` has the terms and the argument, and `engines/search/covering/` the rounds.
"""

"""Decides whether the proofs of a file pass, and has the engines run them.

Start at `decide.py`, which has the conditions for `proved` and lists all the work. `selection.py`
finds the proofs to run. `uncovered_checks.py` and `untriggered_goals.py` compare a finished proof
with the checks of its file, which `engines/proving` cannot do, since an engine knows no files.
`bounded_check.py` is `prove --bounded`, which proves nothing.
"""

"""Explains a verdict that `checking` has given. It can take a pass away, but never give one.

Start at `advisers.py` for a check, and `file_advisers.py` for a file. They list the *advisers*,
which `adviser_loop.py` runs. `explanations.py` has those that serve any search.

diagnose/  finds out why a predicate is false, an action is disabled, or which step decides a trace
runs/      computes, once for each run that is shown, the data from which every report is made
lint/      warns about a specification that checks less than it seems to: vacuity, tautologies
faults/    searches a check with fewer faults, to find the causes of a failure

Most other files search the check again with a change: other sizes (`grow.py`,
`smaller_instances.py`), or the claims that it had before a branch changed them (`old_claims.py`).
"""

"""Runs a proof or a bounded check: combines the solver with searches of finite instances.

`modelcheck/proving/decide.py` calls this package, and lists all that it runs. Start here at
`decision.py`, which says what is proved, with `obligations.py`, `election.py`, `non_vacuity.py` and
`self_check.py`. `prove.py` and `table.py` choose what to try, and `lemmas/` infers lemmas.
`explanation.py` and what it imports explain a failure. `bounded.py` runs a bounded check.

The terms *proof step*, *conjunct*, *query* and *instance* are defined in `core/results/proof.py`.
A *table* has the queries of one proof step, with what is known about each.
"""

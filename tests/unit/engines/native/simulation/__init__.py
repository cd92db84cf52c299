"""`modelcheck simulate` (runs, verdicts and shrinking), and the random runs of `check`.

A command that a test runs in-process makes no random runs beside its search; `test_hunt.py` shows
how to make a fixed number of them. The files `test_simulation.py` in `tests/fuzz/` and
`tests/differential/liveness/` compare simulations with searches.
"""

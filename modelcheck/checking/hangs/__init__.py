"""Tells the hangs of a design from those of its `limit` lines, and finds the ones that these hide.

    limit_marks.py    marks each counterexample that may rely on a limit
    real_hangs.py     searches again for one that does not
    hang_proofs.py    has the table of verdicts for what is then open, and the order of the proofs:
      traps/            that a hang at a limit lasts with every limit
      loops/            that a retry goes on for ever, or that none does
    goal_verdicts.py  continues that table for the liveness properties of a user's check:
      bounded/          that every wait ends which begins within the limits
    recovery/         tests with random runs that a design recovers, within higher limits

`unlimited.py` builds the design without limits, `refined_goals.py` lets a refinement stand for its
liveness, `runs_to_limits.py` guides the search for loops in a large design, and `shared_budget.py`
divides the work among the properties.
"""

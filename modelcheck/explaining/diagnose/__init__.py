"""Explains one result: why a predicate is false, an action is disabled, or a loop is fair.

blame.py          why a predicate is false
deciding_step.py  on which edit or setting a counterexample depends, and in which steps
holding_check.py  which check of the file shows the design without a failure
recorded_hangs.py whether a recorded run still misses its goal
replay.py         whether a recorded run is still possible

A *baseline* is the check of a counterexample with one thing undone, such as a removed rule or an
edit. Where the two are compared, `ours` is the model of the counterexample, and `theirs` the
baseline. A step *differs* if the baseline does not allow it, or gives it another result.
"""

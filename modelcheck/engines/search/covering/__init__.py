"""The covering search, which stores about one state for all that differ only in their messages.

`core/analysis/covering/` has its terms, and the argument that an event which it lacks is
impossible. Any other counts only with a real run, which the reference engine builds and examines.

    instance.py   the model with its covered sets and its inferred bounds
    rounds.py     searches it again, until each event has a real run or is gone
    events.py     what the events of the machine code mean
    real_runs.py  follows a walk in the model itself, and adds the losses that it needs
    verdicts.py   the results, from a real run or from a complete round
    shrink.py     leaves out the needless steps of a run
"""

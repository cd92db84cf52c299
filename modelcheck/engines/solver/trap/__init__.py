"""Proves that a state lies in a trap. `hangs/traps` has the argument, and is the only caller.

`steps.py` encodes the model, `candidates.py` guesses facts about the state, `closure.py` keeps
those that no step can break, and `explanation.py` picks the few that matter. Start at `prover.py`.
"""

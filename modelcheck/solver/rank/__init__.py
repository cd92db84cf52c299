"""Proves liveness with ranking functions. `model/rank.py` has the rule and its soundness."""

"""Proves liveness with ranking functions. `core/model/rank.py` has the rule and its soundness."""

"""Liveness by rank. The rule, and why it is sound, are in `model.rank`."""

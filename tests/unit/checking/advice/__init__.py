"""Tests of the advice on how to shrink a state space (`check --advice`).

`following.py` applies the printed advice, and requires the same verdicts and the stated count.
"""

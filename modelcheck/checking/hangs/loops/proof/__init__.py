"""Proves that a round of steps repeats for ever. A mistake here can cause a false failure.

`induction.py` has the argument. It executes one round in the ordinary interpreter, on the values of
`numbers.py` and `collections.py`, which stand for the values after k rounds, for every k at once.
`symbolic.py` extends the interpreter to those values.
"""

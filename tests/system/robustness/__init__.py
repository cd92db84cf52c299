"""Handling of bad input, limits and interruptions.

If you add a place where a model's expressions are evaluated, add a model to `endless.py`.
"""

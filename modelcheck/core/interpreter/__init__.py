"""Evaluates expressions and statements in plain Python, on one state at a time."""

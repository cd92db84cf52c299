"""Traps: each condition of their soundness, what they prove, and unrelated limits."""

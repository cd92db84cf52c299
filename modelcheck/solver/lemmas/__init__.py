"""Finds lemmas: `by pdr`, and suggestions for a failed induction."""

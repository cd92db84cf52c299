"""Lemma inference.

Add a new kind of atom to `EVERYTHING` or `PATTERNS` in `files.py`, whose clauses are printed and
parsed again. Only a `nightly` test reads a shipped protocol, to show that it needs no lemmas.
"""

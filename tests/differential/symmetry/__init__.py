"""Symmetry reduction: known numbers of orbits, and comparisons with the reference engine."""

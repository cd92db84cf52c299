"""Translates a model into Z3 formulas."""

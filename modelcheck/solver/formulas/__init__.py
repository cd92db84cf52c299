"""Translates a model into formulas."""

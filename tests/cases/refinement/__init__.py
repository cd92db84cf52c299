"""Refinement of one protocol by another."""

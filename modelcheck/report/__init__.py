"""Formats the results of checks and proofs as text, JSON and pictures."""

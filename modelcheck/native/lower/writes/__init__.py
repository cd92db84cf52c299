"""Writes into the successor, and what happens if two updates of a step write one place."""

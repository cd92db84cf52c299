"""Linearizability and sequential consistency, the same for every engine."""

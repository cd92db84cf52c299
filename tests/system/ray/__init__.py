"""Searches on a real Ray cluster, if the `cluster` extra is installed."""

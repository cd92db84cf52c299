"""Kernel passes over the stored states of a search, on one machine or in a cluster."""

"""Runs a check: chooses the engine, repeats searches, and combines them with random runs."""

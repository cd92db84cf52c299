"""Translates a model to a TLA+ module and a configuration for TLC. Start at `export.py`."""

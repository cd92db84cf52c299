"""Finds, reads and resolves model files. Start at `loader.py`.

This module imports nothing, because shell completion needs `shipped.py` and must start quickly.
"""

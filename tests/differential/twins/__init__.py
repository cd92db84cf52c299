"""Compares the state graphs of models with those of their hand-written twins in `../counts/`."""

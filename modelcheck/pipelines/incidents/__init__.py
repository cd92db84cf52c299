"""The audit of a pipeline: which incidents it survives, and what to change. Start at search.py."""

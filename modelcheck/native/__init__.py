"""The fast engine: compiles a model to machine code, and runs it."""

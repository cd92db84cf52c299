"""Name resolution and type checking: turns a syntax tree and a check's settings into a model."""

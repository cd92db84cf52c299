"""The reference engine: a slow, plain Python search against which the others are tested."""

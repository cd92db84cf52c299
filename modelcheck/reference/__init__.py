"""The slow engine: a plain search in Python, against which the others are tested."""

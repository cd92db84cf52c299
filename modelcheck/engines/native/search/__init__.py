"""The breadth-first search: its memory, its levels, and its traces."""

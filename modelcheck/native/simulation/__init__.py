"""Random runs, and their shortened traces."""

"""Agreement with published numbers of states."""

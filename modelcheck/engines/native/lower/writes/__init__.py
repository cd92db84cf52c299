"""Emits the writes to the successor state, and detects conflicting writes within one step."""

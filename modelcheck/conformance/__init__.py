"""Compares a real system with a model: by driving the system, or by reading what it recorded."""

"""Traces, notes and warnings that once misled their reader."""

"""Checks recorded histories of calls and returns for linearizability."""

"""Reads the records of logs and histories: JSON lines, their fields, their times and order."""

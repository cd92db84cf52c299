"""Hangs, through the commands: whether a `limit` decides them, and the reasons that they get."""

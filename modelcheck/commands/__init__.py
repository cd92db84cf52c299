"""The implementations of the commands that `cli.py` declares. Only `terminal.py` prints."""

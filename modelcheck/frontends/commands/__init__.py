"""The implementations of the commands in `declarations/`. Only `terminal.py` prints."""

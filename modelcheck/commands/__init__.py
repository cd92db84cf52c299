"""What the commands do; `cli` says how they are called. Only `terminal` prints."""

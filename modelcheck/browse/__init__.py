"""The page on which one explores a run: as one file, or live from a server on the loopback."""

"""One search on several machines."""

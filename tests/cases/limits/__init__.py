"""Designs whose verdict is decided beyond a `limit`."""

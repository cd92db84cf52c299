"""Broken handlers that once passed, as a user would write them: each can be run as a script."""

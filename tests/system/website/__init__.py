"""The website: a strict build, and a real browser."""

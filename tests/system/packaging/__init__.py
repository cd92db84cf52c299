"""The contents of the wheel and the sdist, start-up, and terminals."""

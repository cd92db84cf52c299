"""Finds the variables that multiply a model's states, and the data that nothing reads again."""

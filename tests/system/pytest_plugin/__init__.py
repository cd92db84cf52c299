"""The pytest plugin. Each test runs pytest in a small project."""

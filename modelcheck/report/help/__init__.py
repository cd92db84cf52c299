"""The documentation that the command line prints with `modelcheck explain`."""

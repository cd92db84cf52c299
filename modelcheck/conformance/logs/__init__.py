"""Checks whether some run of a model explains the logs of a real system: `modelcheck conform`."""

"""Writes reports in the formats of CI services, one format in each module."""

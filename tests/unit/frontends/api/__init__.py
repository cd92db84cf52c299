"""The Python API: access to states and traces by name, the public types, and the doctests."""

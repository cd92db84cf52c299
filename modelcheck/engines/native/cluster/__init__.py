"""Distributes one breadth-first search over the machines of a cluster."""

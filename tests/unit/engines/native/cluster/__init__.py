"""Checkpoints and partitioned search.

The partitions take turns in one process, and must give the output of a normal search.
`tests/system/ray/` starts a real cluster.
"""

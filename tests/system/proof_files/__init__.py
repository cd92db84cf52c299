"""The proof file of a design: what it may add, what it must not change, and its entry points.

Those of stages are tested in `tests/unit/pipelines/proofs/`.
"""

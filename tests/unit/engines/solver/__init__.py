"""Models with open sizes, proofs and their reports, and `modelcheck prove`.

For a rule of liveness proofs, add one system on each side of its boundary to `test_ranks.py`.
`tests/differential/solver/` compares the encoding and the bounded search with the reference engine,
and `tests/fuzz/prover/` tests what `proved` covers.
"""

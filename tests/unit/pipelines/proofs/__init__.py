"""Proofs of pipelines, on a library of two tiny stages. The real one is in tests/protocols/."""

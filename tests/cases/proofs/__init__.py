"""Proofs of real size that got no answer, and reports of proofs that were untrue."""

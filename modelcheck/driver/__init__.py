"""Orchestrates the engines: searches, proofs, and analyses that combine several of them."""

"""Metamorphic tests: a change that keeps the meaning of a model must keep its results.

All engines and the prover get the same resolved model, so comparing them cannot find a fault of the
resolver. These tests compare a model with a *variant* of itself instead. Verdicts, counts and
assumptions must be equal. A variant may be rejected only if `clashes.py` has predicted a clash.

    python -m tests.fuzz --minutes 10 metamorphic

The models are the starters and those of `generator.py`. `campaign.py` lists the transformations.
They work on the text and share no code with the resolver: only `observation.py` calls modelcheck.
"""

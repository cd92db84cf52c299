"""Generators of random models, and the properties that must hold for all of them.

A random test generates a fixed number of cases from fixed seeds, and so do the Hypothesis tests.
Its nightly counterpart iterates over the fixture `new_seeds`, which starts from the seed of the run
(`--seed`) and stops after `--random-seconds`.

When a random test fails, shrink the model and add it to `tests/cases/`, because the same seed will
produce a different model as soon as the generator changes.

This command compares proofs with searches for random systems and ranking functions:

    python -m tests.fuzz.ranked 0 500

This one compares models with variants that must mean the same, such as after a renaming:

    python -m tests.fuzz.metamorphic --variants 1000 --seed 0
"""

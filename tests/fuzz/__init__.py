"""Generators of random models, and the properties that must hold for all of them.

A random test generates a fixed number of cases from fixed seeds. Its counterpart, a fuzzer,
iterates over the fixture `new_seeds`. The tiers give each fuzzer a few fixed seeds, and only
this command draws new ones:

    python -m tests.fuzz --minutes 10 [NAME]

When a seed fails, shrink the model and add it to `tests/cases/`, because the same seed will
produce a different model as soon as the generator changes.
"""

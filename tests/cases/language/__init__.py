"""The statements of the language reference, each on a model small enough to work out by hand.

Processes are tested in `test_processes.py`, and modules and their operations in `test_modules.py`.
Also make the random models of `tests/fuzz/generate/` use a new or changed construct.
"""

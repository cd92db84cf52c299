"""The public functions. They turn keywords into options, and leave the work to other packages.

Each command has its own module, so that a call of `check` does not wait for Z3 or the auditor to
load. `modelcheck/__init__.py` lists the public names.
"""

"""`modelcheck.drive`: plans, adapters and shrinking.

The systems under test are in-memory systems with planted bugs, and mutated models. Child processes
and the command `modelcheck new adapter` are tested in `tests/system/cli/test_drive.py`.
"""

"""The tests of modelcheck. README.md describes the directories, commands and conventions."""

import sys

# Tests and their tools call internal functions, which rely on the public ones to raise the limit.
# `system/entry_points/test_host_process.py` tests those under a low limit.
# `DEEPEST_RECURSION` is not imported, because some tools must prepare the import of the package.
sys.setrecursionlimit(20_000)

"""Loads Z3's native library from the installation, and never from the current directory."""

from __future__ import annotations

import builtins
import os
import sys
from importlib.util import find_spec


def load_z3() -> None:
    """Import `z3`, whose own search for its library would begin in the current directory."""
    spec = find_spec("z3")
    if spec is None or spec.origin is None:
        raise ModuleNotFoundError("No module named 'z3'", name="z3")
    package = os.path.dirname(spec.origin)
    ours = [package, os.path.join(package, "lib"), os.path.join(sys.prefix, "lib")]
    # Z3 reads this built-in name instead of its default list, which has these directories after
    # ".". A list that the user's program has set stays in force.
    chosen = vars(builtins).setdefault("Z3_LIB_DIRS", ours)
    try:
        import z3  # noqa: F401
    finally:
        if chosen is ours:
            del vars(builtins)["Z3_LIB_DIRS"]

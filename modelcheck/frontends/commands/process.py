"""Saves the work of Python's memory management that a short-lived process does not need."""

from __future__ import annotations

import gc

_is_owned = False


def collect_garbage_rarely() -> None:
    """Look for reference cycles less often: syntax trees and expressions have none."""
    gc.set_threshold(500_000, 2, 100)  # the imports alone make 200,000 objects


def own_process() -> None:
    """Declare that this process runs one command and then ends, unlike that of a test."""
    global _is_owned
    _is_owned = True


def keep_loaded_objects() -> None:
    """After `own_process`, exempt all present objects from garbage collection.

    They are mostly modules and loaded files, which the collection that frees a large search would
    otherwise visit in vain.
    """
    if _is_owned:
        gc.freeze()

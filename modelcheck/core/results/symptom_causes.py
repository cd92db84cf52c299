"""The faults behind a symptom of a pipeline, such as duplicates in a sink."""

from __future__ import annotations

from modelcheck.core.model.view import Changes
from modelcheck.support.lazy_attrs import frozen


@frozen
class SymptomCause:
    """What is known about the faults with which the property `name` is violated.

    runs         the faults of some violating runs; no two have one in common. It is `((),)` if
                 there is a run without a fault
    is_complete  true if each run has one fault, and the property holds without all of them
    harmless     the faults that still happened in the search which has shown that
    ruled_out_by  arguments that switch off default faults, with which the whole sink holds
    """

    name: str
    runs: tuple[tuple[str, ...], ...]
    is_complete: bool = False
    harmless: tuple[str, ...] = ()
    ruled_out_by: Changes = ()

"""An assumption that a model declares with `assumption`."""

from __future__ import annotations


class Assumption(str):
    """The name of a declared assumption, qualified with the template's name if a module has it.

    It is a string, so that it can stand among the other clauses of `Caveats.assumptions`.

    >>> Assumption("Topic.no_retention").module, Assumption("no_late_init").name
    ('Topic', 'no_late_init')
    """

    __slots__ = ()

    @property
    def module(self) -> str:
        """The name of the module's template; "" if the protocol itself declares the assumption."""
        return self.rpartition(".")[0]

    @property
    def name(self) -> str:
        """The name as it is declared."""
        return self.rpartition(".")[2]

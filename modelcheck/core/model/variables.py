"""State variables, and the groups that own them.

A group is single, as in `store.fence`, or is an `each` group, which has a copy of its variables
for each *member*, as in `n1.role`. The members are the values of the group's *key* type. A
`volatile` variable is reset by `lose`. A `ghost` only records what happens: the protocol cannot
act on it.
"""

from __future__ import annotations

from typing import Literal

from attrs import field

from modelcheck.core.model.types import Map, Type, Union
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Documented, Spanned


@frozen
class Owner(Spanned):
    """A group of state variables: a single process, an `each` group or a channel.

    Each owner is a lane (a column) of a trace.

    key  for an `each` group the type of its members, else None
    """

    name: str
    kind: Literal["single", "each", "channel"]
    key: Type | None = None


def is_within(inner: str, outer: str) -> bool:
    """Return true if a module instance is `outer` or inside it. "" stands for the protocol."""
    return not outer or f"{inner}.".startswith(f"{outer}.")


def is_named_after(name: str, group: str) -> bool:
    """Return true if a value is named after a group, as `LeaseKeeper` is after `lease_keeper`."""
    return name.replace("_", "").lower() == group.replace("_", "").lower()


@frozen
class Variable(Documented):
    """A state variable. In an `each` group, `type` is the type of one member's value.

    position  its index in a State
    for_proofs  a ghost that only lemmas read; in a check it never changes
    module    the module instance that declares it, such as `orders.rpc`; "" for the protocol. If
              the member has something else of the same name, `name` begins with this
    private   only its module writes it, and traces show it only on request
    ghost_locals  for a process that has any, the positions of the fields of each control point that
              only ghosts and properties depend on; else ()
    """

    name: str
    owner: Owner
    type: Type = field(eq=False, repr=False)
    position: int
    volatile: bool = False
    ghost: bool = False
    for_proofs: bool = False
    module: str = field(default="", repr=False)
    ghost_locals: tuple[tuple[int, ...], ...] = field(default=(), eq=False, repr=False)
    private: bool = field(default=False, repr=False, kw_only=True)

    def is_within(self, module: str) -> bool:
        """Return true if a module instance, or one inside it, declares the variable."""
        return is_within(self.module, module)

    @property
    def whole_type(self) -> Type:
        """The type of the variable's item in a State: in an `each` group, a map from members."""
        return self.type if self.owner.key is None else Map(self.owner.key, self.type)

    @property
    def is_process(self) -> bool:
        """True if the variable holds the control point and the locals of a process."""
        return isinstance(self.type, Union) and self.type.is_process

    @property
    def short_name(self) -> str:
        """The variable's name as it is declared, without the name of a module."""
        return self.name.rpartition(".")[2]

    @property
    def qualified_name(self) -> str:
        """The name of a member's variable with that of its module, if it has one: `s3.reply`."""
        return f"{self.module}.{self.short_name}" if self.module else self.name

    @property
    def written_name(self) -> str:
        """What a protocol writes after a member to read the variable."""
        return self.qualified_name if self.private else self.name

    @property
    def spellings(self) -> tuple[str, ...]:
        """The names that can follow a member: `name`, and the one with the module, `s3.reply`."""
        return (self.name, self.qualified_name) if self.module else (self.name,)

    @property
    def full_name(self) -> str:
        """The variable's name qualified by its owner: `store.fence`, `Node.role`."""
        return f"{self.owner.name}.{self.name}"

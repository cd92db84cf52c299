"""Infers the private variables in which a module stores its requests that are in flight."""

from __future__ import annotations

from modelcheck.core.model.model import Model
from modelcheck.core.model.statements import Assign
from modelcheck.core.model.terms import Absent
from modelcheck.core.model.types import Bag, Option, Seq, Set, Type, Union
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import walk


def element_type(variable: Variable) -> Type | None:
    """Return the type of the elements of a collection or an option; None for other variables."""
    match variable.type:
        case Set(element) | Bag(element) | Seq(element) | Option(element):
            return element
        case _:
            return None


def is_outbox(model: Model, variable: Variable) -> bool:
    """Return true for a member's private option of a record that an action of its module clears."""
    element = element_type(variable)
    is_record = isinstance(element, Union) and not element.is_enum
    if not (variable.private and variable.owner.kind == "each" and is_record):
        return False
    own = (a for a in model.actions if not a.fault and a.name.startswith(f"{variable.module}."))
    return any(
        isinstance(node, Assign)
        and node.place.variable == variable
        and isinstance(node.value, Absent)
        for action in own
        for node in walk(action.body)
    )


def request_holders(model: Model) -> set[Variable]:
    """Return the private variables that hold requests.

    These are channels, outboxes, and the other variables of a module whose elements have the type
    of its outbox: a request moves there when its client stops waiting.
    """
    private = [v for v in model.variables if v.private and not v.ghost and element_type(v)]
    kinds = [(v.module, element_type(v)) for v in private if is_outbox(model, v)]
    return {v for v in private if v.owner.kind == "channel" or (v.module, element_type(v)) in kinds}

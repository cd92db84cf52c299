"""Builds the `OpenModel` of a check: its own settings, but for some parameters and type bounds."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence

from modelcheck.core.model import terms as core
from modelcheck.core.model.open_model import OpenModel, TypeBound
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.types import INT, Type
from modelcheck.language.parse import tree
from modelcheck.language.resolve.checks import changed
from modelcheck.language.resolve.declarations.passes import elaborate_protocol
from modelcheck.language.resolve.declarations.refinement import refine
from modelcheck.language.resolve.expressions.purpose import Purpose
from modelcheck.language.resolve.file import ResolvedFile
from modelcheck.language.resolve.instance import Overrides
from modelcheck.language.resolve.instantiate import Instantiation
from modelcheck.language.resolve.sizes import names_in
from modelcheck.language.resolve.symbols.names import ParameterEntity
from modelcheck.language.resolve.symbols.widening import Widening
from modelcheck.support.diagnostics import Collector


class _OpenInstantiation(Instantiation):
    def _open_parameter(self, entity: ParameterEntity, type_: Type) -> core.Term:
        """Drop the range of `param MAX: 1..3`, which only says how far a check may raise it."""
        return core.Parameter(entity.name, type=INT, span=entity.span)


def open_model(
    file: ResolvedFile,
    check: str,
    overrides: Overrides,
    numbers: Mapping[str, int],
    *,
    goal: str,
    opened: Collection[str],
    widened: Sequence[TypeBound],
) -> OpenModel:
    """Build the actions and one property of a check, with parameters left open. Raises SpecError.

    A user who raises a bound raises the parameters from which it is computed, and these may occur
    elsewhere too. So they are left open as well.

    numbers  the check's values of the number parameters
    goal     the name of the property
    """
    declared = file.table.checks[check]
    settings = changed(file.table.settings(declared), overrides.settings)
    parameters = _with_sources(opened, file, settings, numbers)
    widening = Widening(widened)
    general = frozenset((*parameters, *widening.parameters))
    collector = Collector()
    instantiation = _OpenInstantiation(
        file.module,
        declared,
        settings,
        collector,
        Purpose.OPEN_CHECK,
        general,
        changed=overrides.changed,
    )
    instantiation.terms.types.widening = widening
    instantiation.everything()
    collector.raise_if_errors()
    protocol = elaborate_protocol(
        instantiation.module,
        instantiation.terms,
        changed=overrides.changed,
        wants=lambda name: name == goal,
        viewed=frozenset(),
        refine=lambda own, line: refine(own, line) if line.protocol.name == goal else None,
    )
    collector.raise_if_errors()
    needed = _with_sources({*parameters, *names_in(widening.replaced)}, file, settings, numbers)
    if needed != parameters:
        return open_model(
            file, check, overrides, numbers, goal=goal, opened=needed, widened=widened
        )
    least = {name: numbers[name] for name in parameters} | dict.fromkeys(widening.parameters, 0)
    return OpenModel(protocol.model(Settings()), least)


def _with_sources(
    names: Collection[str],
    file: ResolvedFile,
    settings: Mapping[str, tree.Setting],
    numbers: Mapping[str, int],
) -> list[str]:
    """Return the number parameters among `names`, and those in their values, in file order."""
    values = {
        name: settings[name].value if name in settings else entity.default
        for name, entity in file.module.upper.items()
        if isinstance(entity, ParameterEntity) and name in numbers
    }
    found = set[str]()
    waiting = set(names)
    while new := (waiting & values.keys()) - found:
        found |= new
        waiting = names_in([value for name in new if (value := values[name]) is not None])
    return [name for name in values if name in found]

"""Finds the axes of a file's matrix, and the checks to run for its cells."""

from __future__ import annotations

from collections.abc import Sequence
from math import prod

from attrs import evolve

from modelcheck.core.model.model import ExpectHolds, has_only_scenarios, sampling_of
from modelcheck.core.model.settings import Settings, SettingsLike, as_names
from modelcheck.core.results.matrix import Axis, Cell
from modelcheck.language.loading.file import File, check_info, no_checks
from modelcheck.language.parse import tree
from modelcheck.language.resolve.axes import axes as declared_axes
from modelcheck.language.resolve.axes import set_apart
from modelcheck.language.resolve.declarations.module_uses import module_uses
from modelcheck.language.resolve.file import CheckInfo
from modelcheck.support.diagnostics import Diagnostic, SpecError
from modelcheck.support.recursion import deep_recursion

_MOST_CELLS = 10_000


def has_settings(file: File) -> bool:
    """Return true if the file has checks, and a module with a `setting` line for `matrix`."""
    uses = (use for use in module_uses(file.resolved.module) if use.outer is None)
    lines = (line for use in uses for line in use.template.declaration.presentation)
    return bool(file.checks) and any(isinstance(line, tree.SettingList) for line in lines)


@deep_recursion()
def free_axes(file: File, settings: SettingsLike = None) -> tuple[Axis, ...]:
    """Return the axes of the file's matrix that `settings` does not fix. Raises SpecError.

    >>> from modelcheck import load
    >>> file = load("streams/exactly_once_matrix")
    >>> [axis.name for axis in free_axes(file, {"SINK": "Plain"})]
    ['MECHANISM', 'DETERMINISTIC']
    """
    given = Settings.of(settings).names
    return tuple(axis for axis in declared_axes(file.resolved) if axis.name not in given)


def matrix_axes(file: File, settings: SettingsLike = None) -> tuple[Axis, ...]:
    """Return the matrix axes like `free_axes`; raise SpecError if the matrix is empty or too large.

    >>> from modelcheck import load
    >>> len(matrix_axes(load("streams/exactly_once_matrix")))
    3
    """
    axes = free_axes(file, settings)
    if not axes or not file.checks:
        raise SpecError([_no_axes(file.path, bool(file.checks))])
    if (total := prod(len(axis.values) for axis in axes)) > _MOST_CELLS:
        raise SpecError([_too_many_cells(total)])
    return axes


@deep_recursion()
def cells_at(
    file: File,
    name: str,
    place: Sequence[str],
    settings: SettingsLike = None,
) -> tuple[Cell, ...]:
    """Return the matrix cells for `place`, one for each matching check. Raises SpecError.

    `place` has one value per axis. The check `name` comes first, the others in the order of the
    file. If no check has these values, the one cell is like the check `name`, and expects that
    everything holds. The rest is as for `File.instance`.

    >>> from modelcheck import load
    >>> file = load("streams/exactly_once_matrix")
    >>> [cell.check.name for cell in cells_at(file, "millwheel", ("KStreams", "true", "Plain"))]
    ['kafka_streams_plain']
    """
    given = Settings.of(settings)
    place = as_names(place)
    axes = (axis.name for axis in free_axes(file, given))
    own_settings = check_info(file, name).settings
    overrides = given | Settings.from_text(zip(axes, place, strict=True))
    wanted = set_apart(file.resolved, own_settings | overrides.excluding_faults())
    # A check with random runs or without an `expect` line is not searched, and is no cell.
    searched = (
        check
        for check in file.checks
        if not (has_only_scenarios(check.expectations) or sampling_of(check.expectations))
    )
    own = [check.name for check in searched if set_apart(file.resolved, check.settings) == wanted]
    # The check's own `faults`, `init` and `constraint` lines apply anyway, and each check
    # leaves out its own properties.
    values = evolve(own_settings.excluding_faults(), restrictions={}, properties={})
    replaced = values | overrides
    if own and not given.sets_faults:
        own.sort(key=lambda check_name: check_name != name)
        return tuple(
            Cell(place, file.instance(check_name, replaced), named=True) for check_name in own
        )
    check = evolve(file.instance(name, replaced), expectations=(ExpectHolds(),))
    # Nobody expects this cell to hold: its axes explain a failure, not an edit or another setting.
    check = evolve(check, blames_edits=False, blames_stages=False)
    return (Cell(place, check, named=False),)


@deep_recursion()
def unchanged_checks(file: File, settings: SettingsLike = None) -> tuple[str, ...]:
    """The names of the checks that already have these settings; none if they set faults.

    Values are compared as they are written.

    >>> from modelcheck import load
    >>> unchanged_checks(load("streams/exactly_once_matrix"), {"FAILURES": 3})
    ('larger',)
    """
    given = Settings.of(settings)
    if given.sets_faults:
        return ()

    def is_unchanged(check: CheckInfo) -> bool:
        replaced = check.settings | given
        return set_apart(file.resolved, replaced) == set_apart(file.resolved, check.settings)

    return tuple(check.name for check in file.checks if is_unchanged(check))


def _no_axes(path: str, has_checks: bool) -> Diagnostic:
    """Build the error for a file that has no axis, or no check, to make a matrix from."""
    if not has_checks:
        return no_checks(path, library=False)
    return Diagnostic(
        "no-axes",
        f"`{path}` has no axis to vary",
        help=("to vary a parameter in the matrix, declare it with `axis` instead of `param`",),
    )


def _too_many_cells(total: int) -> Diagnostic:
    """Build the error for a matrix that has too many cells."""
    return Diagnostic(
        "axis-values",
        f"the matrix has {total:,} cells",
        help=("fix an axis to one value: `-D NAME=VALUE`",),
    )

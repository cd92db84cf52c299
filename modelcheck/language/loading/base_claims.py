"""Puts the claims that a model had at the base into its current syntax trees.

A *claim* says what the design must do, and under which settings: a property, `stops when`, a check,
the `constraint`, a `let` that only these use, and the default of a parameter or a fault budget.
Lemmas and proofs are no claims. They only argue for one, and change with the design.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache
from pathlib import Path
from typing import Literal, TypeAlias

from attrs import evolve

from modelcheck.language.loading import shipped
from modelcheck.language.loading.edits import is_renaming
from modelcheck.language.loading.file import File
from modelcheck.language.loading.loader import import_reader, load_tree
from modelcheck.language.loading.versions import Base, committed_text
from modelcheck.language.parse import tree
from modelcheck.language.parse.stored import parse
from modelcheck.language.resolve.file import Parsed
from modelcheck.language.resolve.sizes import names_in
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Source, Span, is_local, real_path

Kind: TypeAlias = Literal[
    "property", "check", "stops when", "constraint", "let", "param", "fault", "template", "import"
]
_Key: TypeAlias = tuple[Kind, str]
_Version: TypeAlias = Mapping[Source, Sequence[tree.AnyDeclaration]]
"""The declarations of a model at the base, or now, by the file as it is now."""

_CONDITIONS = ("property", "stops when", "constraint", "template")
"""The kinds of claims that are conditions on states and runs."""


@frozen(eq=False)
class ChangedClaim:
    """A declaration in which a branch has changed, removed or added a claim.

    source    the file as it is now
    name      "" for `stops when` and `constraint`
    old, new  the declaration at the base, and now; None where there is none
    restored  what takes the place of `new` to undo the change; None for nothing
    """

    source: Source
    kind: Kind
    name: str
    old: tree.AnyDeclaration | None
    new: tree.AnyDeclaration | None
    restored: tree.AnyDeclaration | None

    @property
    def only_renames(self) -> bool:
        """True if the new declaration is the old one with other names."""
        return bool(self.old and self.new and is_renaming(self.old.span, self.new.span))

    def parts(self) -> list[ChangedClaim]:
        """Return the changes of a template's properties, or else only this change."""
        if isinstance(self.old, tree.Template) and isinstance(self.new, tree.Template):
            return list(_compared(self.source, self.old.properties, self.new.properties)) or [self]
        return [self]


@frozen
class Restored:
    """The current design with the claims of the base.

    file     it has no proofs, and keeps the properties and checks that the branch has added
    changes  those that are undone in it
    lost     those that are not, because the old declaration does not fit the current design
    """

    file: File
    changes: tuple[ChangedClaim, ...]
    lost: tuple[ChangedClaim, ...]


def with_claims_of_base(file: File, base: Base) -> Restored:
    """Undo the changes of claims in a file and its imports.

    Raises SpecError if the base does not parse.

    Cost: nothing if no file has changed. Otherwise it parses both versions, and resolves the file
    once more for each round of claims that turn out not to load.
    """
    old, new = _versions(file, base)
    changes = _changes(file, old, new)
    groups = [*_groups(changes, old), *_groups(changes, new)]
    kept = _without_outdated(changes, old, new)
    while _claims(kept := _in_whole_groups(kept, groups)):
        try:
            restored = _loaded(file, kept)
        except SpecError as error:
            kept = _loadable(kept, error)
            continue
        if rejected := [change for change in kept if _is_rejected_check(change, restored)]:
            kept = [change for change in kept if change not in rejected]
            continue
        lost = [change for change in changes if change not in kept]
        return Restored(restored, _claims(kept), _claims(lost))
    return Restored(file, (), _claims(changes))


def load_base(base: Base) -> File:
    """Load a model as it was at the base, with its own imports of that time. Raises SpecError."""
    read_current = import_reader()

    @cache
    def parsed(path: str) -> Parsed | None:
        source = Source(path, committed_text(Path(path), base.commit))
        return (source, parse(source)) if source.text else None

    def read(importing: str, path: str) -> Parsed | None:
        is_users = is_local(path) and path.endswith(shipped.SUFFIX)
        committed = parsed(real_path(Path(importing).parent / path)) if is_users else None
        return committed or read_current(importing, path)  # it may be outside the repository

    own = Source(str(base.path), committed_text(base.path, base.commit))
    return load_tree(own, parse(own), read)


def _claims(changes: Iterable[ChangedClaim]) -> tuple[ChangedClaim, ...]:
    """Leave out the imports, which are restored only because a claim may need them."""
    return tuple(change for change in changes if change.kind != "import")


# --- finding the changes -------------------------------------------------------------


def _versions(file: File, base: Base) -> tuple[_Version, _Version]:
    """Parse the user's files at the base, and now. Both are empty if no file has changed."""
    sources = [source for source in file.resolved.sources if not shipped.is_library(source)]
    texts = {source: base.texts.get(source.real_path, source.text) for source in sources}
    if all(text == source.text for source, text in texts.items()):
        return {}, {}
    old = {source: _split(parse(Source(source.path, text))) for source, text in texts.items()}
    return old, {source: _split(parse(source)) for source in sources}


def _changes(file: File, old: _Version, new: _Version) -> list[ChangedClaim]:
    # A `let` that the design uses belongs to the design, even if a claim uses it too.
    lets = _names_used(old, by_claims=True) - _names_used(new, by_claims=False)

    def is_claim(change: ChangedClaim) -> bool:
        if change.kind == "check":  # those of an imported protocol are not about this design
            return change.source is file.resolved.source
        return change.kind != "let" or change.name in lets

    changes = (change for source in new for change in _compared(source, old[source], new[source]))
    return list(filter(is_claim, changes))


def _split(file: tree.File) -> list[tree.AnyDeclaration]:
    """Return the declarations of a file but its proofs, with one for each imported name."""
    declarations: list[tree.AnyDeclaration] = []
    for declared in file.declarations:
        if isinstance(declared, tree.Import) and declared.names:
            declarations += (evolve(declared, names=(name,)) for name in declared.names)
        elif not isinstance(declared, tree.Proof):
            declarations.append(declared)
    return declarations


def _key(declared: tree.AnyDeclaration) -> _Key | None:
    """Return what identifies a declaration in both versions; None if it cannot hold a claim."""
    match declared:
        case _ if isinstance(declared, tree.Property | tree.Claim | tree.Refines):
            return "property", declared.name.name
        case tree.Use() if (name := (declared.alias or declared.template).name)[0].isupper():
            return "property", name  # a module, which has state, is named in lower case
        case tree.Check():
            return "check", declared.name.name
        case tree.StopsWhen():
            return "stops when", ""
        case tree.Constraint():
            return "constraint", ""
        case tree.Let():
            return "let", declared.name.name
        case tree.Parameter():
            return "param", ", ".join(identifier.name for identifier in declared.names)
        case tree.Action(fault=True):
            return "fault", declared.name.name
        case tree.Template():
            return "template", declared.name.name
        case tree.Import():
            return "import", declared.names[0].name if declared.names else declared.path
        case _:
            return None


def _compared(
    source: Source, old: Iterable[tree.AnyDeclaration], new: Iterable[tree.AnyDeclaration]
) -> Iterator[ChangedClaim]:
    before = {key: declared for declared in old if (key := _key(declared))}
    now = {key: declared for declared in new if (key := _key(declared))}
    for key in before | now:
        restored = _restored(source, before.get(key), now.get(key))
        if _meaning(restored) != _meaning(now.get(key)):
            yield ChangedClaim(source, *key, before.get(key), now.get(key), restored)


def _restored(
    source: Source, old: tree.AnyDeclaration | None, new: tree.AnyDeclaration | None
) -> tree.AnyDeclaration | None:
    """Return the declaration that has the design of `new` and the claims of `old`."""
    match old, new:
        case None, tree.StopsWhen() | tree.Constraint():
            return None  # adding one of these weakens every check
        case (None, _) | (tree.Invariant(lemma=True), _):
            return new
        case tree.Parameter() as before, tree.Parameter() as now if before.default and now.default:
            return evolve(now, default=before.default)
        case tree.Action() as fault, tree.Action() as same_fault:
            return evolve(same_fault, at_most=fault.at_most)
        case tree.Template() as template, tree.Template() as current:
            changes = _compared(source, template.properties, current.properties)
            undone = _undone(current.properties, list(changes))
            properties = (found for found in undone if isinstance(found, tree.Property))
            return evolve(current, properties=tuple(properties))
        case tree.Parameter() | tree.Action() | tree.Template(), _:
            return new
        case tree.Import(), _:
            return new or old
        case _:
            return old


def _meaning(declared: tree.AnyDeclaration | None) -> tree.AnyDeclaration | None:
    """Return a declaration without the texts that no verdict depends on."""
    if isinstance(declared, tree.Formula):
        return evolve(declared, doc=None, messages=())
    return declared and evolve(declared, doc=None)


def _names_used(version: _Version, *, by_claims: bool) -> set[str]:
    """Return the names that either the claims or the design use, directly or through `let`s."""
    claims: list[tree.Node] = []
    design: list[tree.Node] = []
    for declared in _declarations(version):
        kind, _ = _key(declared) or (None, "")
        if isinstance(declared, tree.Template):
            claims += declared.properties
            design.append(evolve(declared, properties=()))
        elif kind in ("property", "check", "stops when", "constraint"):
            claims.append(declared)
        elif kind not in ("let", "import"):
            design.append(declared)
    return _names_through_lets(claims if by_claims else design, version)


def _declarations(version: _Version) -> list[tree.AnyDeclaration]:
    return [declared for declarations in version.values() for declared in declarations]


def _names_through_lets(nodes: Sequence[tree.Node], version: _Version) -> set[str]:
    lets: dict[str, list[tree.Node]] = {}
    for declared in _declarations(version):
        if isinstance(declared, tree.Let):
            lets.setdefault(declared.name.name, []).append(declared)
    used = names_in(nodes)
    while called := used & lets.keys():
        used |= names_in([let for name in called for let in lets.pop(name)])
    return used


# --- choosing those that can be undone -----------------------------------------------


def _names_in_claim(declared: tree.AnyDeclaration, version: _Version) -> set[str]:
    parts = declared.properties if isinstance(declared, tree.Template) else (declared,)
    return _names_through_lets(parts, version)


def _without_outdated(
    changes: Sequence[ChangedClaim], old: _Version, new: _Version
) -> list[ChangedClaim]:
    """Leave out the old conditions that name a variant of a type which has gained another.

    Such a condition sorts the variants that it knew into two groups. It puts the new one into
    either by accident: `p == Served or p == Gone` was not written to exclude `Cancelled`.
    """
    now = _variants_by_type(new)
    outdated: set[str] = set()
    for name, variants in _variants_by_type(old).items():
        if now.get(name, set()) - variants:
            outdated |= variants
    return [
        change
        for change in changes
        if change.old is None
        or change.kind not in (*_CONDITIONS, "let")
        or outdated.isdisjoint(_names_in_claim(change.old, old))
    ]


def _variants_by_type(version: _Version) -> dict[str, set[str]]:
    unions = (declared for declared in _declarations(version) if isinstance(declared, tree.Union))
    return {union.name.name: {one.name.name for one in union.variants} for union in unions}


def _groups(changes: Sequence[ChangedClaim], version: _Version) -> Iterator[list[ChangedClaim]]:
    """Yield for each condition its own change, and those of the `let`s that it uses."""
    for declared in _declarations(version):
        if (key := _key(declared)) and key[0] in _CONDITIONS:
            keys = {key, *(("let", name) for name in _names_in_claim(declared, version))}
            yield [change for change in changes if (change.kind, change.name) in keys]


def _in_whole_groups(
    kept: list[ChangedClaim], groups: Sequence[Sequence[ChangedClaim]]
) -> list[ChangedClaim]:
    """Leave out the changes that would undo only a part of a group.

    An old property with a new `let`, or the reverse, is a claim that neither version has made.
    """
    for group in groups:
        is_partial = any(change not in kept and not change.only_renames for change in group)
        if is_partial and any(change in kept for change in group):
            return _in_whole_groups([change for change in kept if change not in group], groups)
    return kept


# --- undoing them --------------------------------------------------------------------


def _undone(
    declarations: Iterable[tree.AnyDeclaration], changes: Sequence[ChangedClaim]
) -> tuple[tree.AnyDeclaration, ...]:
    restored = {(change.kind, change.name): change.restored for change in changes}
    in_place = (
        restored.get(key, declared) if (key := _key(declared)) else declared
        for declared in declarations
    )
    removed = (change.restored for change in changes if change.new is None)
    return tuple(declared for declared in (*in_place, *removed) if declared is not None)


def _loaded(file: File, changes: Sequence[ChangedClaim]) -> File:
    """Resolve a file with these changes undone. Raises SpecError."""
    read_current = import_reader(file.resolved.sources)

    def undone_in(source: Source, syntax: tree.File) -> Parsed:
        own = [change for change in changes if change.source is source]
        return source, evolve(syntax, declarations=_undone(_split(syntax), own))

    def read(importing: str, path: str) -> Parsed | None:
        parsed = read_current(importing, path)
        return parsed if parsed is None or shipped.is_library(parsed[0]) else undone_in(*parsed)

    source = file.resolved.source
    return load_tree(*undone_in(source, parse(source)), read)


def _is_rejected_check(change: ChangedClaim, restored: File) -> bool:
    """Return true for an old check that cannot be built, such as one without a new sort's size."""
    try:
        if change.kind == "check":
            restored.instance(change.name)
    except SpecError:
        return True
    return False


def _loadable(changes: Sequence[ChangedClaim], error: SpecError) -> list[ChangedClaim]:
    """Return fewer changes: without those that have probably caused an error."""

    def outside(places: Sequence[Span]) -> list[ChangedClaim]:
        return [
            change
            for change in changes
            if change.old is None or not any(map(change.old.span.contains, places))
        ]

    attempts = (
        outside([found.primary.span for found in error.diagnostics if found.primary]),
        outside([label.span for found in error.diagnostics for label in found.labels]),
        # The error is in current code, which can only depend on the other kinds.
        [change for change in changes if change.kind in ("property", "check", "stops when")],
    )
    return next((fewer for fewer in attempts if len(fewer) < len(changes)), [])

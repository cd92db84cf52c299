"""Resolves the proof file of a design, by merging it into the design's syntax tree.

A theorem of the merged file is one of the design as it is written, for these reasons:

- The design is resolved alone first, so it needs no name of the proof file. Nor can it see one:
  `reject_hiding` rules that out for declarations, and `footprint.py` for variables and `used`.
- The proof file declares nothing that makes or restricts a step or an initial state (`_ALLOWED`).
- Its updates write only its own `proof` variables, and cannot wait (`validate_added_block`).
  A runtime error in one would disable a step, but every proof shows that there is none.
- Its axioms are listed in the result, like those of the design.
- A condition on the sizes that only its types need is a gap (`engines/solver/assumed_sizes.py`).
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from attrs import evolve

from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.protocol import Protocol
from modelcheck.language.resolve.extensions import (
    Declarations,
    add_updates,
    add_variables,
    read_named,
    read_proof_file,
    reject,
    reject_hiding,
)
from modelcheck.language.resolve.file import IsVerified, Names, Parsed, Read, ResolvedFile, resolve
from modelcheck.language.resolve.footprint import validate_footprint
from modelcheck.language.resolve.symbols.uses import UNWANTED, Uses
from modelcheck.support.diagnostics import Label, hint
from modelcheck.support.source import Source

_SHARED = (tree.Extends, tree.Import, tree.Alias, tree.Union, tree.Let, tree.Axiom)
"""What the proof files of designs and of stages can both have."""
_FOR_STAGES = (tree.Parameter, tree.Sort, tree.Replacement, tree.Extension)
_ALLOWED = (*_SHARED, tree.State, tree.Effect, tree.AddedUpdates, tree.ExtendedCheck, tree.Proof)
"""What the proof file of a design can have, besides lemmas."""

IN_STAGES_PROOF_FILE = (*_SHARED, *_FOR_STAGES)


def resolve_any(
    source: Source,
    file: tree.File,
    read: Read,
    names: Names | None = None,
    uses: Uses = UNWANTED,
    is_verified: IsVerified = lambda _: False,
) -> ResolvedFile:
    """Like `resolve`, but the proof file of a design stands for both files. Raises SpecError."""
    if (design := _design_of(file, read)) is None:
        _reject_stray_extensions(file)
        return resolve(source, file, read, names, uses, is_verified)
    checked: list[Protocol] = []
    own_sources = resolve(*design, read, names, UNWANTED, is_verified, checked.append).sources
    syntax = _merged(design[1], file, read)
    resolved = resolve(source, syntax, read, names, uses, is_verified, checked.append)
    alone, merged = checked
    validate_footprint(alone, merged, file)
    added = {s.real_path for s in resolved.sources} - {s.real_path for s in own_sources}
    table = evolve(resolved.proof_table, added_files=frozenset(added))
    return evolve(resolved, proof_table=table)


def named_proof_file(design: tree.File, read: Read) -> Parsed | None:
    """Parse the proof file that a design names with `proof import`, if any. Raises SpecError."""
    if design.added is not None:
        return None  # a further proof file, merged with a design that names another one
    lines = (line for line in design.for_proofs if isinstance(line, tree.ProofImport))
    named = [(line, read_proof_file(line, read)) for line in lines if design.protocol]
    own = [(line, parsed) for line, parsed in named if _design_of(parsed[1], read)]
    if len(own) > 1:
        advice = "merge the two files, or remove this line and give its file to `prove` yourself"
        reject("a design can name only one proof file", own[1][0].span, advice)
    return own[0][1] if own else None


def _design_of(file: tree.File, read: Read) -> Parsed | None:
    """Parse the design that a file extends; None unless it is the proof file of a design."""
    if (header := file.extends) is None:
        return None
    # A pipeline is a protocol too, and may have a proof file for stages of its own.
    unfit = [d for d in file.for_proofs if not isinstance(d, IN_STAGES_PROOF_FILE)]
    if not unfit and any(isinstance(d, tree.Replacement | tree.Extension) for d in file.for_proofs):
        return None
    source, host = read_named(header, read)
    if host.extends is not None:
        advice = "name the design here; several proof files can extend one design"
        reject(f"`{header.path}` is a proof file, not a design", header.path_span, advice)
    if host.protocol is None and unfit:
        advice = "put lemmas, variables and effects into the `extend` block of a template"
        reject(f"`{header.path}` is a library, not a design", unfit[0].span, advice)
    return None if host.protocol is None else (source, host)


def _reject_stray_extensions(file: tree.File) -> None:
    for declared in file.for_proofs:
        if isinstance(declared, tree.AddedUpdates | tree.ExtendedCheck):
            headline = f"`{declared.name.name}` can be extended only in a proof file"
            advice = 'a proof file begins with a line such as `extends "./design.model"`'
            reject(headline, declared.span, advice)


def _merged(design: tree.File, file: tree.File, read: Read) -> tree.File:
    """Return the design with the declarations of its proof file. Raises SpecError."""
    added = file.for_proofs[1:]
    for declared in added:
        _validate_kind(declared)
    reject_hiding(_new_names(added, design), design)
    own_lines = [line for line in design.for_proofs if _names(line, file, read)]
    # The design's own proofs are run through it, unless it leaves that to this file.
    host = [d for d in design.declarations if own_lines or not isinstance(d, tree.Proof)]
    states = [declared.span for declared in added if isinstance(declared, tree.State)]
    own: Declarations = []
    for declared in added:
        match declared:
            case tree.State(groups):
                for group in groups:
                    add_variables(host, group, as_ghosts=True)
            case tree.AddedUpdates():
                add_updates(host, declared, states)
            case tree.ExtendedCheck():
                _leave_out_lemmas(host, declared, added)
            case _:
                assert not isinstance(declared, tree.ForProofs)
                own.append(declared)
    # Its other lines for proofs are about the stages of a pipeline.
    for_proofs = tuple(line for line in design.for_proofs if line not in own_lines)
    return evolve(design, declarations=(*host, *own), for_proofs=for_proofs, added=file.span)


def _names(line: tree.Node, file: tree.File, read: Read) -> bool:
    """Return true if a line of the design is the `proof import` of this file."""
    if not isinstance(line, tree.ProofImport):
        return False
    return read_named(line, read)[0].real_path == file.span.source.real_path


def _validate_kind(declared: tree.Node) -> None:
    advice = "move it to the design: a proof file cannot change what the design does or claims"
    match declared:
        case tree.Import(names=names) if not names or not all(n.name[0].islower() for n in names):
            advice = "list the `let`s that the lemmas need, and import anything else in the design"
            reject("a proof file can import only `let`s", declared.span, advice)
        case tree.Invariant(lemma=True):
            return
        case tree.Invariant():
            advice = "write `lemma`, or move a goal to the design"
        case tree.Check():
            advice = "move it to the design; `check` on this file runs its checks with the lemmas"
        case tree.Action() | tree.Extension():
            advice = f"to record history, write `extend` and the name of an action; or {advice}"
    if not isinstance(declared, _ALLOWED):
        reject("this declaration is not allowed in a proof file", declared.span, advice)


def _new_names(added: Sequence[tree.Node], design: tree.File) -> Iterator[tree.Identifier]:
    """Yield the names that a proof file declares, and that an expression or a type could use."""
    parts = tree.nodes(tuple(d for d in design.declarations if not isinstance(d, tree.Template)))
    groups = [part.name for part in parts if isinstance(part, tree.Group | tree.Process)]
    for declared in added:
        match declared:
            case tree.Let(name) | tree.Effect(name) | tree.Alias(name):
                yield name
            case tree.Union(name, variants):
                yield from (name, *(variant.name for variant in variants))
            case tree.Import(names=names):
                yield from names
            case tree.State(added_groups):
                single = (group.name for group in added_groups if group.kind != "each")
                yield from (name for name in single if name not in groups)


def _leave_out_lemmas(
    host: Declarations, extension: tree.ExtendedCheck, added: Sequence[tree.Node]
) -> None:
    """Add the `without` lines of `extend check` to the design's check."""
    checks = {d.name.name: (i, d) for i, d in enumerate(host) if isinstance(d, tree.Check)}
    name = extension.name
    if name.name not in checks:
        advice = hint(name.name, checks, "add a `check` block to the design")
        reject(f"the design has no check `{name.name}`", name.span, advice)
    position, check = checks[name.name]
    lemmas = [declared.name.name for declared in added if isinstance(declared, tree.Invariant)]
    settings = [setting for line in extension.lines for setting in line]
    for setting in settings:
        if setting.name.name not in lemmas:
            headline = f"`{setting.name.name}` is not a lemma of this file"
            advice = "to change anything else, edit the check in the design"
            reject(headline, setting.name.span, advice, Label(check.name.span, "the check"))
    host[position] = evolve(check, settings=(*check.settings, *settings))

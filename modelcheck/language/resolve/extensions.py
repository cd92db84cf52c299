"""Adds the variables and updates of a proof file to the syntax tree of its *host*.

The host is a design (`proof_file.py`), or a template in a file of stages
(`pipelines/proofs/extensions.py`). `declarations/proof_ghosts.py` makes sure that the added updates
leave the host's behaviour as it is.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import NoReturn

from attrs import evolve

from modelcheck.language.parse import tree
from modelcheck.language.parse.rewrite import rewritten
from modelcheck.language.resolve.declarations.proof_ghosts import AddedBlock
from modelcheck.language.resolve.file import Parsed, Read
from modelcheck.support.diagnostics import Diagnostic, Label, SpecError, did_you_mean, listing
from modelcheck.support.source import NotAModelFile, Span, one_line

Declarations = list[tree.AnyDeclaration]


def reject(headline: str, at: Span | None, advice: str, *others: Label) -> NoReturn:
    """Raise SpecError for a mistake in the text that only proofs read."""
    label = None if at is None else Label(one_line(at))
    raise SpecError([Diagnostic("invalid-extension", headline, label, others, help=(advice,))])


# --- files ---------------------------------------------------------------------------


def read_named(line: tree.Import | tree.ProofImport | tree.Extends, read: Read) -> Parsed:
    """Parse the file that a line names. Raises SpecError."""
    try:
        found = read(line.span.source.path, line.path)
    except NotAModelFile:
        found = None
    if found is None:
        advice = "the path of a file of your own begins with `./`, and ends in `.model`"
        reject(f"cannot find the file `{line.path}`", line.path_span, advice)
    return found


def read_proof_file(line: tree.ProofImport, read: Read) -> Parsed:
    """Parse the proof file that a host names, which must extend that host. Raises SpecError."""
    source, file = read_named(line, read)
    host = file.extends and read_named(file.extends, read)[0].real_path
    if host != line.span.source.real_path:
        advice = "begin it with `extends`, followed by the path of this file in quotes"
        reject(f"`{line.path}` is not a proof file of this file", line.path_span, advice)
    return source, file


# --- names ---------------------------------------------------------------------------


def reject_hiding(added: Iterable[tree.Identifier], host: tree.Node) -> None:
    """Raise SpecError for a new name that the host's text uses, and whose meaning it would change.

    A name that the host only imports without a list, and never mentions, may be hidden.
    """
    used: dict[str, Span] = {}
    for node in tree.nodes((host, tree.messages(host))):
        match node:
            case (
                tree.Name(name)
                | tree.Upper(name)
                | tree.NamedType(name)
                | tree.BindPattern(str(name))
                | tree.Call(tree.Identifier(name))
                | tree.Make(tree.Identifier(name))
                | tree.VariantPattern(tree.Identifier(name))
                | tree.EffectCall(tree.Identifier(name))
                | tree.ProcedureCall(tree.Identifier(name))
                | tree.Group("each", tree.Identifier(name))
                | tree.Use(tree.Identifier(name))
            ):
                used.setdefault(name.partition(".")[0], node.span)
            case _ if isinstance(node, tree.BindsName):
                used.setdefault(node.name.name, node.name.span)
    for new in added:
        if new.name in used:
            headline = f"the extended text uses `{new.name}` already"
            place = Label(one_line(used[new.name]), "used here")
            reject(headline, new.span, "choose another name", place)


# --- variables -----------------------------------------------------------------------


def add_variables(host: Declarations, added: tree.Group, *, as_ghosts: bool) -> None:
    """Add `proof` variables to the host's group of the same name, or as a new group.

    as_ghosts  if false, they become ordinary variables
    """
    for variable in added.variables:
        if variable.modifier != "proof":
            advice = f"write `proof {variable.name.name}`"
            reject("a proof file can add only `proof` variables", variable.span, advice)
    if not as_ghosts:
        added = evolve(added, variables=tuple(evolve(v, modifier=None) for v in added.variables))
    for position, state in enumerate(host):
        if isinstance(state, tree.State):
            groups = {group.name.name: group for group in state.groups}
            old = groups.get(added.name.name)
            groups[added.name.name] = added if old is None else _joined(old, added)
            host[position] = evolve(state, groups=tuple(groups.values()))
            return
    host.append(tree.State((added,), span=added.span))


def _joined(old: tree.Group, added: tree.Group) -> tree.Group:
    if old.member and added.member and old.member != added.member:
        headline = f"the extended text calls this member `{old.member.name}`"
        advice = f"write `each {old.member.name} in {old.name.name}`"
        reject(headline, added.member.span, advice)
    member = old.member or added.member
    return evolve(old, variables=(*old.variables, *added.variables), member=member)


# --- updates -------------------------------------------------------------------------


def add_updates(host: Declarations, added: tree.AddedUpdates, states: Sequence[Span]) -> None:
    """Add updates to the action, fault or effect that an `extend` line names.

    states  the `state` blocks whose variables they may write
    """
    position, target = _target(host, added)
    name = added.name
    always = tree.BoolLiteral(True, span=name.span)
    block = AddedBlock(((always, added.body),), None, name, tuple(states), span=added.span)
    # The lines of a process's action below a jump do not run in every step.
    jumps = (number for number, line in enumerate(target.body) if _has_jump(line))
    end = next(jumps, len(target.body))
    longer = evolve(target, body=(*target.body[:end], block, *target.body[end:]))
    host[position] = rewritten(host[position], lambda old, new: longer if old is target else new)


def _has_jump(line: tree.Statement) -> bool:
    return any(isinstance(node, tree.Jump) for node in tree.nodes(line))


def _target(host: Declarations, added: tree.AddedUpdates) -> tuple[int, tree.Action | tree.Effect]:
    """Find what is extended, with the position of the declaration that has it. Raises SpecError."""
    name = added.name
    targets = [
        (path, position, target)
        for position, declared in enumerate(host)
        for path, target in _targets_in(declared)
        if added.kind is None or (added.kind == "effect") == isinstance(target, tree.Effect)
    ]
    by_path = [found for found in targets if found[0] == name.name]
    matches = by_path or [found for found in targets if found[2].name.name == name.name]
    if not matches:
        headline = f"the extended text declares no {added.kind or 'action or effect'} `{name.name}`"
        advice = "name one from that text itself; for one of a module or import, extend its caller"
        names = [path for path, _, _ in targets] + [target.name.name for _, _, target in targets]
        reject(headline, name.span, did_you_mean(name.name, dict.fromkeys(names)) or advice)
    if len(matches) > 1:
        spellings = [path for path, _, _ in matches]
        if by_path:
            spellings = [f"action {name.name}", f"effect {name.name}"]
        advice = f"write {listing([f'extend {spelling}' for spelling in spellings], 'or')}"
        reject(f"`{name.name}` is ambiguous", name.span, advice)
    _, position, target = matches[0]
    return position, target


def _targets_in(declared: tree.AnyDeclaration) -> Iterator[tuple[str, tree.Action | tree.Effect]]:
    """Yield what can be extended in a declaration, each with its full name: `worker.write`."""
    if isinstance(declared, tree.Action | tree.Effect):
        yield declared.name.name, declared
    elif isinstance(declared, tree.Process | tree.Procedure):
        for node in tree.nodes(declared.body):
            if isinstance(node, tree.Action):
                yield f"{declared.name.name}.{node.name.name}", node

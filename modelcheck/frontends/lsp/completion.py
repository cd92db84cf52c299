"""Code completion: the names and keywords that may be written at the cursor.

A line that is being typed seldom parses. So a probe (a name that nobody uses) is inserted at the
cursor, and the declaration is closed artificially. The resolver then fails to find the probe, and
records the scope at that position.

Throughout, `head` is the text of the cursor's line up to the word that is being typed.

With the cursor after `when (n.ro`, `head` ends in `when (n.`, and the text that parses ends in
`when (n.name_being_completed)`. The resolver records the type of `n`, the *subject*, whose
variables and fields are the candidates.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from typing import Final, NamedTuple

from attrs import evolve

from modelcheck.core.model.types import Type, Union
from modelcheck.frontends.lsp.hover import written
from modelcheck.frontends.lsp.index import declared_by
from modelcheck.frontends.lsp.workspace import Analysis, Workspace
from modelcheck.language.loading import import_paths, loader
from modelcheck.language.parse import tree
from modelcheck.language.parse.parser import declaration
from modelcheck.language.parse.tokens import scan
from modelcheck.language.parse.words import (
    CLOSERS,
    CONTROL,
    DECLARATIONS,
    OPENERS,
    RESERVED,
    SETTING_DETAILS,
    STATEMENTS,
    WITH_STEPS,
    words,
)
from modelcheck.language.resolve.checks import CheckTable
from modelcheck.language.resolve.expressions.processes import processes_of_member
from modelcheck.language.resolve.symbols import names
from modelcheck.language.resolve.symbols.builtins import BUILTINS
from modelcheck.language.resolve.symbols.scope import Scope
from modelcheck.language.resolve.symbols.uses import Uses
from modelcheck.language.resolve.symbols.variables import readable_variables
from modelcheck.support.diagnostics import Collector, SpecError
from modelcheck.support.source import NotAModelFile, Source

_PROBE: Final = "name_being_completed"
_ENDINGS: Final = (
    "",
    " := 0",
    "\n{}  lose x",
    ": true",
    " then 0 else 0",
    " else 0",
    " ~> true",
    '"',
)
"""Texts that may complete a declaration after the probe; `{}` is the line's indentation."""
_BEFORE_TERM: Final = re.compile(r"^(init|constraint)( |$)|= $| by +rank (?!.* using )")
"""Matches the text before an expression in a line of a check or proof."""
_DECLARATION: Final = re.compile(
    rf"^(?:\w+: *|(?:strongly +)?fair +(?=process\b))?({'|'.join(DECLARATIONS)})\b", re.MULTILINE
)
_WITH_MESSAGES: Final = words("invariant lemma step reachable always liveness template")
_GIVES_NAMES: Final = (
    *(tree.Import, tree.Parameter, tree.Sort, tree.Alias, tree.Union, tree.State, tree.Let),
    *(tree.Effect, tree.Procedure, tree.Template, tree.Object, tree.Use),
)
_BINDS_FOR: Final[dict[type, list[type]]] = {tree.Step: [tree.Action], tree.Proof: [tree.Liveness]}
"""The further declarations that must be resolved together with a step property or a proof."""
_KINDS: Final[dict[type, str]] = {
    names.SortEntity: "sort",
    names.TypeEntity: "type",
    names.BoundType: "type",
    names.VariantEntity: "variant",
    names.TemplateEntity: "template",
    names.ObjectEntity: "object",
    names.ProtocolEntity: "protocol",
    names.GroupEntity: "group",
    names.LetEntity: "let",
    names.OpaqueFunction: "let",
}


class Completion(NamedTuple):
    """A completion candidate: its text, its kind of symbol, and its type if it has one."""

    text: str
    kind: str
    type: str = ""


def complete(workspace: Workspace, path: str, offset: int) -> tuple[int, list[Completion]]:
    """Return the start of the word at an offset, and the completion candidates for that word.

    The editor filters the candidates by what has been typed. This function does not wait for the
    analysis of the last keystroke, because an earlier analysis has the names too.
    """
    text = workspace.source(path).text
    analysis = workspace.latest.get(path) or workspace.analysis(path)
    line = text[text.rfind("\n", 0, offset) + 1 : offset]
    if typed := re.fullmatch(r'import +"([^"]*)', line):
        files = import_paths.importable(path, typed[1])
        return offset - len(typed[1]), [Completion(file, "file") for file in files]
    head = re.sub(r"\w+$", "", line)
    start = offset - len(line) + len(head)
    begun = [match for match in _DECLARATION.finditer(text) if match.start() < start]
    keyword = begun[-1][1] if begun else ""  # of the declaration that the cursor is in
    items: Iterable[Completion] | None
    if "#" in line:
        items = ()
    elif not head or not begun:
        items = _keywords(DECLARATIONS)
    elif typed := re.match(r'import +"([^"]*)" *\(', head):
        items = _importable(workspace, path, typed[1])
    elif keyword in WITH_STEPS and (jump := re.fullmatch(r" +(goto|break|continue) +", head)):
        following = _DECLARATION.search(text, offset)
        items = _targets(jump[1], text[begun[-1].start() : following and following.start()])
    elif (items := _listed(analysis.module, keyword, head)) is None:
        following = _DECLARATION.search(text, offset)
        after = re.sub(r"^\w+", "", text[offset : following.start() if following else None])
        known = _probe(workspace, analysis, text[begun[-1].start() : start], after)
        items = _in_term(analysis.module, head, *known)
        if keyword in _WITH_MESSAGES and not head.strip():
            items = [*items, *_keywords(["otherwise"])]
        if keyword == "template" and not head.strip():
            members = "operation effect use on assumption stops requires show summary setting"
            items = [*items, *_keywords(words(members) | SETTING_DETAILS)]
        if keyword in WITH_STEPS and re.fullmatch(r" +(let [^=]*= *)?", head):
            items = [
                *items,
                *(Completion(name, "procedure") for name in analysis.module.procedures),
            ]
        if keyword in WITH_STEPS and not head.strip():
            items = [*items, *_keywords(CONTROL | words("action fault fair strongly"))]
    return start, list({item.text: item for item in items}.values())


def _keywords(texts: Iterable[str]) -> list[Completion]:
    return [Completion(text, "keyword") for text in sorted(texts)]


def _targets(jump: str, process: str) -> list[Completion]:
    """Return the names that can follow a jump, from the text of its process or procedure."""
    if jump != "goto":
        loops = re.findall(r"^ +(?:loop|while|for)\b[^#\n]* as (\w+)", process, re.MULTILINE)
        return [Completion(name, "bound name") for name in loops]
    actions = re.findall(r"^[^#\n]*\b(?:action|fault) (\w+)", process, re.MULTILINE)
    can_end = not process.startswith("procedure")
    return [Completion(name, "action") for name in actions] + _keywords(["end"] if can_end else [])


def _importable(
    workspace: Workspace, path: str, imported: str, seen: tuple[str, ...] = ()
) -> Iterator[Completion]:
    """Yield the names that a file offers, including those of the libraries it imports whole."""
    with suppress(SpecError, NotAModelFile):
        if (parsed := workspace.read_import(path, imported)) and parsed[0].path not in seen:
            source, file = parsed
            for node in (file, *(d for d in file.declarations if isinstance(d, _GIVES_NAMES))):
                yield from (
                    Completion(declared.name.text, declared.kind)
                    for declared in declared_by(node)
                    if declared.kind != "instance"
                )
                if isinstance(node, tree.Import) and not node.names:
                    yield from _importable(workspace, source.path, node.path, (*seen, source.path))


def _listed(module: names.SymbolTable, inside: str, head: str) -> list[Completion] | None:
    """Return the candidates where a declaration expects a list of names; None elsewhere.

    inside  the keyword of the declaration that the cursor is in
    """
    table = CheckTable(module, Collector())
    first = next(iter(head.split()), "")
    settable = [Completion(name, "parameter") for name in table.settable()]
    properties = [Completion(name, "property") for name in table.properties]
    if re.fullmatch(r"check +\w+ +like +", head):
        items = [Completion(name, "check") for name in table.checks]
    elif inside in ("step", "fair", "strongly") and re.search(r" (on|one of) (?!.*\([^)]*$)", head):
        items = [Completion(name, "action") for name in module.actions]
    elif re.search(r"[\w)\]] at (\{[\w, ]*)?$", head) and not re.search(r"\bfault ", head):
        points = (
            name for process in module.state.processes for names in process.labels for name in names
        )
        items = [Completion(name, "action") for name in points]
    elif inside not in ("check", "proof") or _BEFORE_TERM.search(head.lstrip()):
        return None
    elif inside == "proof" and first != "faults":
        methods = words("for any with faults by induction inference rank using")
        items = [*properties, *settable, *_keywords(methods)]
    elif first in ("with", "without"):
        items = [Completion(name, "rule") for name in table.rules] + properties
    elif first == "faults":
        items = [
            Completion(name, "action") for name, action in module.actions.items() if action.fault
        ]
        items += _keywords(words("none only"))
    elif first == "expect":
        verdicts = words("holds fails blocks livelocks deadlock distinct no failure runs")
        items = [*properties, *_keywords(verdicts)]
    else:
        items = settable + _keywords(
            words("" if first else "expect faults without init constraint scenario")
        )
    dotted = re.search(r"(\w+\.)+$", head)
    return _after(dotted[0], items) if dotted else items


def _after(prefix: str, items: Iterable[Completion]) -> list[Completion]:
    """Keep the items with a prefix, and remove it: after `link.`, `link.drop` becomes `drop`."""
    return [
        item._replace(text=item.text.removeprefix(prefix))
        for item in items
        if item.text.startswith(prefix)
    ]


def _probe(
    workspace: Workspace, analysis: Analysis, before: str, after: str
) -> tuple[Scope | None, Type | names.GroupEntity | None]:
    """Return the scope at the cursor, and the type or group before the dot, if any.

    `before` and `after` are the text of the declaration on either side of the cursor.
    """
    trees = (declaration(Source(analysis.source.path, text)) for text in _ended(before, after))
    typed = next(filter(None, trees), None)
    if typed is None:
        return None, None
    # Resolve the typed declaration, in place of its older version, with only those that it may
    # need.
    needed = (*_GIVES_NAMES, *_BINDS_FOR.get(type(typed), ()))
    parsed = analysis.parsed
    others = tuple(
        declaration
        for declaration in parsed.written
        if isinstance(declaration, needed) and _identity(declaration) != _identity(typed)
        if not isinstance(declaration, tree.ForProofs)
    )
    if parsed.extends is not None:
        file = evolve(parsed, for_proofs=(parsed.extends, typed, *others))
    elif isinstance(typed, tree.ForProofs):
        return None, None
    else:
        file = evolve(parsed, declarations=(typed, *others))
    uses = Uses()
    with suppress(SpecError):
        loader.load_tree(analysis.source, file, workspace.read_import, uses)
    return uses.unknown.get(_PROBE, (None, None))


def _identity(declared: tree.Node) -> tuple[type, list[str]]:
    """Return a key that is equal for two versions of one declaration."""
    return type(declared), [declaration.name.text for declaration in declared_by(declared)]


def _ended(before: str, after: str) -> Iterator[str]:
    """Yield ways to complete the declaration around the probe, of which one may parse."""
    yield before + _PROBE + after
    yield f"{before}{_PROBE} := 0{after}"  # the lines below may be needed, such as a `returns`
    closers = ""
    for token in scan(before):
        closers = closers[1:] if token.text in CLOSERS else OPENERS.get(token.text, "") + closers
    last = before.rpartition("\n")[2]
    endings = [ending.format(last[: len(last) - len(last.lstrip())]) for ending in _ENDINGS]
    yield from (before + _PROBE + closers + ending for ending in endings)
    if closers:
        # These three endings complete a quantifier or an `if`, which may be inside the brackets.
        yield from (before + _PROBE + ending + closers for ending in endings[3:6])


def _in_term(
    module: names.SymbolTable,
    head: str,
    scope: Scope | None,
    subject: Type | names.GroupEntity | None,
) -> Iterator[Completion]:
    """Yield the completion candidates inside an expression.

    `scope` is None in a type, a pattern, or an expression that could not be parsed.
    """
    module = scope.module if scope else module
    if isinstance(subject, names.GroupEntity):
        for variable in subject.declaration.variables:
            yield Completion(variable.name.name, "variable", variable.type.span.text)
        yield from _after(f"{subject.name.removeprefix(f'{module.instance}.')}.", _names(module))
    elif subject is not None:
        if isinstance(subject, Union) and not subject.is_fresh:
            for variant in subject.variants:
                yield from (
                    Completion(field.name, "field", written(field.type)) for field in variant.fields
                )
        for name, readable_variable in readable_variables(module, subject).items():
            yield Completion(name, "variable", written(readable_variable.type))
        if scope:
            for process in processes_of_member(scope, subject):
                yield from (Completion(name, "bound name") for name in process.locals)
    elif re.search(r"\bis (not )?$", head):
        yield from (item for item in _names(module) if item.kind == "variant")
        yield from _keywords(words("some none not"))
    # After a single dot with an unknown subject, nothing is offered. `..` is a range.
    elif not re.search(r"[^.]\.$", head):
        if scope:
            for name, bound in scope.names.items():
                yield Completion(name, "bound name", written(bound.type))
        for name, object_variable in module.object_variables.items():
            yield Completion(name, "variable", written(object_variable.type))
        yield from (item for item in _names(module) if "." not in item.text)
        yield from (Completion(name, "let", builtin.example) for name, builtin in BUILTINS.items())
        if scope and scope.site.fresh:
            yield Completion("fresh", "let", "fresh(Id)")
        if module.instance:
            yield Completion("used", "let", "used(name)")
        yield from _keywords(RESERVED if scope else RESERVED | words("int bool set bag seq map"))
        yield from _keywords(words("let fold reach") if scope and head.strip() else ())
        yield from _keywords(() if head.strip() else STATEMENTS | {"limit"})


def _names(module: names.SymbolTable) -> Iterator[Completion]:
    for name in (*module.lower_names(), *module.upper_names()):
        entity = module.find_lower(name) or module.find_upper(name)
        if isinstance(entity, names.EffectEntity):
            if not entity.declaration.private or entity.module.instance == module.instance:
                yield Completion(name, entity.kind)
        else:
            yield Completion(name, _KINDS.get(type(entity), "parameter"))

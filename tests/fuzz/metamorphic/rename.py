"""Renames declarations of the user's files, mostly to names that something else already has."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Sequence
from functools import partial
from random import Random

from attrs import evolve, frozen

from .clashes import BOUND, LEXICAL, OF_MEMBER, Relation, relation
from .declarations import Declaration, Kind
from .observation import reserved_words
from .outline import Outline, is_shipped
from .project import Variant, replace_words, words

MOST_AT_ONCE = 6
"""Independent renamings share a variant, because running a variant costs more than making it."""

_CONFUSABLE = (
    LEXICAL | BOUND,
    OF_MEMBER,
    {Kind.MEMBER_VARIABLE, Kind.LOCAL},
    {Kind.VARIABLE, Kind.MEMBER_VARIABLE, Kind.FIELD, Kind.LET, Kind.EFFECT},
    {Kind.TYPE, Kind.SORT},
    {Kind.ARGUMENT, Kind.LET},
    {Kind.VARIANT, Kind.PROCESS, Kind.GROUP},
    {Kind.RULE, Kind.ACTION},
)
"""Kinds that can stand in the same places. Such pairs are drawn more often than others."""


@frozen
class Renaming:
    """Gives all the user's declarations that are spelled `old` the spelling `new`."""

    old: str
    new: str
    kind: str
    relation: Relation


def rename(outline: Outline, random: Random) -> Variant | None:
    """Make one renaming that may clash, or several that must not."""
    reserved = reserved_words()
    modules = outline.modules_in(outline.main)
    targets = [
        each
        for each in outline.declarations
        if each.name not in reserved and (not each.scope.template or each.scope in modules)
    ]
    sources = [each for each in targets if not is_shipped(each.scope.file)]
    chosen: list[Renaming] = []
    for _ in range(MOST_AT_ONCE):
        drawn = _draw(outline, sources, targets, random)
        if {drawn.old, drawn.new} & reserved or drawn.old == drawn.new:
            continue
        if drawn.relation is Relation.CLASH and not chosen:
            return renamed(outline, [drawn])
        if drawn.relation is Relation.INDEPENDENT:
            chosen.append(drawn)
            reserved |= {drawn.old, drawn.new}
    return renamed(outline, chosen) if chosen else None


def _draw(
    outline: Outline, sources: list[Declaration], targets: list[Declaration], random: Random
) -> Renaming:
    source = _pick(sources, random)
    kinds = random.choice([set(Kind), {source.kind}, *(e for e in _CONFUSABLE if source.kind in e)])
    others = [each for each in targets if each.kind in kinds and each.name != source.name]
    if kinds >= LEXICAL:
        others = [each for each in others if each.name[0].isupper() == source.name[0].isupper()]
    target = _pick(others or targets, random)
    # Where the case differs, the result is a new name that only resembles the target.
    initial = target.name[0].upper() if source.name[0].isupper() else target.name[0].lower()
    new = initial + target.name[1:]
    kind = " and ".join(sorted(map(_describe, (source, target))))
    return Renaming(source.name, new, kind, predict(outline, source.name, new))


def _pick(candidates: Sequence[Declaration], random: Random) -> Declaration:
    """Draw a kind first, so that the many bound names do not crowd out the rare kinds."""
    by_kind = defaultdict(list)
    for each in candidates:
        by_kind[each.kind, bool(each.scope.template)].append(each)
    return random.choice(random.choice(list(by_kind.values())))


def _describe(declared: Declaration) -> str:
    owner = "module's " if declared.scope.template else ""
    privacy = "private " if declared.is_private else ""
    return owner + privacy + declared.kind.value


def predict(outline: Outline, old: str, new: str) -> Relation:
    """Return the effect of renaming the user's declarations that are spelled `old`."""
    sources = [each for each in outline.named(old) if not is_shipped(each.scope.file)]
    pairs = (relation(outline, a, b) for a in sources for b in outline.named(new))
    return max(pairs, default=Relation.INDEPENDENT)


def renamed(outline: Outline, renamings: Sequence[Renaming]) -> Variant:
    """Apply renamings to all the user's files."""
    names = {each.old: each.new for each in renamings}
    own_scopes = (each for each in outline.scopes if not is_shipped(each.file))
    shipped = [u for each in own_scopes for u in outline.uses(each) if is_shipped(u.template.file)]
    aliases = {each.alias for each in shipped}
    templates = {each.template.template for each in shipped}

    def in_path(found: re.Match[str]) -> str:
        # What follows a shipped module's name is that module's, even if it is spelled like ours.
        first, dot, rest = found[0].partition(".")
        if first in aliases or first in templates:
            return names.get(first, first) + dot + rest
        return replace_words(found[0], names)

    def in_line(line: str) -> str:
        kept = r'^import "[^.].*|^import ".*"|^protocol .*'
        if line.lstrip().startswith("use ") and words(line) & templates:
            kept = r"\w+(?=(?:\([\w, ]*\))? = )"  # the names of the parameters
        return re.sub(rf"({kept})|\w+(?:\.\w+)*", lambda found: found[1] or in_path(found), line)

    files = {
        path: "".join(map(in_line, text.splitlines(keepends=True)))
        for path, text in outline.project.files.items()
    }
    return Variant(
        evolve(outline.project, files=files),
        renamings[0].kind if len(renamings) == 1 else "several names",
        ", ".join(f"{each.old} to {each.new}" for each in renamings),
        new_name=partial(re.sub, r"^[\w.]+$", in_path),  # not the words of `two-writes`
        may_clash=any(each.relation is Relation.CLASH for each in renamings),
        parts=lambda: (renamed(outline, [each]) for each in renamings),
    )

"""Reports a name that is declared, set, bound or mapped twice."""

from __future__ import annotations

from modelcheck.language.parse.tree import Identifier
from modelcheck.support.diagnostics import Collector, Label
from modelcheck.support.source import Span

_VERBS = {"set-twice": "set", "repeated-binding": "bound", "mapped-twice": "mapped"}

_ADVICE = {
    "duplicate-action": "rename one, or merge them into one action with a parameter",
    "duplicate-incident": "rename one of the two",
    "duplicate-assumption": "remove one; to join two conditions, write `unless A and B`",
    "duplicate-group": "merge the two declarations into one group",
    "duplicate-name": "rename one of the two; types, variants, parameters and sorts share one "
    "namespace, and groups, `let`s and effects share another",
    "duplicate-property": "rename one, or merge them; a second `use` needs its own name after `as`",
    "mapped-twice": "remove one of the two mappings",
    "repeated-binding": "rename the second one, and compare the two with `==`",
    "set-twice": "remove one of the two settings",
}


def twice(id: str, name: str, span: Span, first: Span, collector: Collector) -> None:
    """Report the second occurrence of a name. An id such as `duplicate-check` says what it is."""
    verb = _VERBS.get(id, "declared")
    what = "" if id in _VERBS else f"the {id.removeprefix('duplicate-')} "
    collector.error(
        id,
        f"{what}`{name}` is {verb} twice",
        span,
        label=f"{verb} again here",
        labels=(Label(first, f"first {verb} here"),),
        help=(_ADVICE.get(id, "rename one of them"),),
    )


def is_new(id: str, name: Identifier, seen: dict[str, Span], collector: Collector) -> bool:
    """Enter a name into `seen` and return true; if it is there already, report it with `twice`."""
    if name.name in seen:
        twice(id, name.name, name.span, seen[name.name], collector)
        return False
    seen[name.name] = name.span
    return True

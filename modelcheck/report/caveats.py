"""The gaps and assumptions of a result, as notes below its line and as JSON data.

A *gap* is something that a command was asked to examine and did not. It is *open*, and keeps the
result from passing, until the user *waives* it by name. An *assumption* is something that the
verdict takes for granted, and does not affect the status. It is *declared* if the model states it
with `assumption`.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Collection, Iterator, Sequence
from typing import Any

from modelcheck.model.assumption import Assumption
from modelcheck.model.view import View
from modelcheck.report.status import INDENT
from modelcheck.results.caveats import Caveats, Gap
from modelcheck.results.outcome import Outcome
from modelcheck.results.result import Result, Status
from modelcheck.text import visible, wrap

MOST_GAPS_SHOWN = 10
"""Further gaps are only counted in the text. The JSON document has all of them."""

_WIDEST_LIST = 80  # columns; narrow enough that a terminal does not wrap the lines again


def caveat_phrases(result: Result, stated: Collection[str] = ()) -> list[str]:
    """Return the caveats in a few phrases, for a summary of one line.

    stated  the assumptions to leave out, because the report says them in another place
    """
    caveats = result.caveats
    phrases = [f"not examined: {gap.description}" for gap in _shown_gaps(result)]
    return [*phrases, *_conditions(caveats, stated)]


def caveat_lines(
    result: Result, width: int | None, stated: Collection[str] = (), *, is_command: bool = True
) -> Iterator[str]:
    """Yield the notes below a result line; none if the result has no caveats.

    width       the column at which to wrap; None for no wrapping
    stated      as for `caveat_phrases`
    is_command  true to spell options as on the command line, and not as in Python
    """
    for note in _notes(result, stated, is_command):
        line = INDENT + visible(note)
        yield from [line] if width is None else wrap(line, width, f"{INDENT}  ")


def _notes(result: Result, stated: Collection[str], is_command: bool) -> Iterator[str]:
    caveats = result.caveats
    shown = _shown_gaps(result)
    yield from (f"not examined: {gap.description}" for gap in shown)
    if shown and len(caveats.open) > len(shown):
        source = "--format json" if is_command else "caveats.gaps"
        yield f"not examined: {len(caveats.open) - len(shown):,} more; `{source}` lists all"
    yield from (f"help: {help}" for help in dict.fromkeys(gap.help for gap in shown) if help)
    if names := [name for name in dict.fromkeys(gap.name for gap in shown) if name is not None]:
        options = " ".join(f"--waive {name}" for name in names)
        addition = options if is_command else f"waive={json.dumps(names, ensure_ascii=False)}"
        yield f"help: to accept the result nevertheless, add `{addition}`"
    yield from _conditions(caveats, stated)
    # A run that failed may have ended before it came to the gap that a waiver names.
    if caveats.unused_waivers and result.status is not Status.FAIL:
        yield f"waivers that match nothing: {', '.join(caveats.unused_waivers)}"


def _shown_gaps(result: Result) -> tuple[Gap, ...]:
    """Return the open gaps to list. A failure stands whatever else was not examined."""
    return () if result.status is Status.FAIL else result.caveats.open[:MOST_GAPS_SHOWN]


def _conditions(caveats: Caveats, stated: Collection[str]) -> Iterator[str]:
    if caveats.used_waivers:
        yield f"waived: {', '.join(caveats.used_waivers)}"
    elsewhere = {*stated, *caveats.declared}
    if clauses := [each for each in caveats.assumptions if each not in elsewhere]:
        yield f"assumed: {'; '.join(clauses)}"
    yield from declared_notes([each for each in caveats.declared if each not in stated])


def declared_notes(
    assumptions: Sequence[Assumption],
    remark: Callable[[Assumption], str] = lambda _: "",
    views: Sequence[View] = (),
) -> Iterator[str]:
    """Yield a note for the protocol's own assumptions, and then one for those of each module.

    remark  gives the text that follows the name of an assumption
    views   their assumptions come last, in the order of the file and under the user's own names
    """
    by_use: dict[str, dict[Assumption, None]] = {}
    for view in views:
        by_use.setdefault(view.name, {}).update(dict.fromkeys(view.assumptions))
    assumptions = [e for e in assumptions if not any(e in own for own in by_use.values())]
    for module in sorted({each.module for each in assumptions}):
        names = (each.name + remark(each) for each in assumptions if each.module == module)
        prefix = f"{module}: " if module else ""
        yield f"assumed: {prefix}{', '.join(names)}"
    if any(by_use.values()):
        yield "assumed (`modelcheck explain NAME` describes each):"
    for use, own in by_use.items():
        if text := ", ".join(each.name + remark(each) for each in own):
            head = f"  {use:{max(map(len, by_use))}}  "
            yield from wrap(head + text, _WIDEST_LIST, " " * len(head))


def declared_lines(outcome: Outcome) -> list[str]:
    """Return the declared assumptions of a check, as lines to print below its line."""
    return [INDENT + note for note in file_notes([outcome])]


def file_notes(outcomes: Sequence[Outcome]) -> tuple[str, ...]:
    """Return the notes that name the declared assumptions of a file's checks, each only once.

    If only some of the checks in which something holds rest on an assumption, the note says which.
    A module's verdict lists all that fails, so it also says that the other properties hold.
    """
    claiming = [e for e in outcomes if e.says_holds or (e.failed_modules and e.caveats.declared)]
    holding = {each.check.name: each.caveats.declared for each in claiming}

    def remark(assumption: Assumption) -> str:
        resting = [name for name, declared in holding.items() if assumption in declared]
        others = [name for name in holding if name not in resting]
        if len(resting) < len(others):
            return f" (only in {', '.join(resting)})"
        return f" (not in {', '.join(others)})" if others else ""

    assumptions = dict.fromkeys(each for declared in holding.values() for each in declared)
    views = [view for each in claiming for view in each.check.model.views]
    return tuple(declared_notes(list(assumptions), remark, views))


def caveat_data(name: str, caveats: Caveats) -> dict[str, Any]:
    """Return the lists `gaps` and `assumptions` of the result `name`. Empty lists are left out."""
    gaps = [
        {
            "result": name,
            "name": gap.name,
            "description": gap.description,
            "waived": caveats.is_waived(gap),
        }
        for gap in caveats.gaps
    ]
    assumptions = [{"result": name, "description": text} for text in caveats.assumptions]
    lists = {"gaps": gaps, "assumptions": assumptions}
    return {key: entries for key, entries in lists.items() if entries}

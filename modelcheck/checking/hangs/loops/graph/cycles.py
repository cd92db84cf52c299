"""Finds the strongly connected components in which a fair run of the design might stay for ever.

Three arguments rule out a run that stays in a component, here called a *part*:

1. Weak fairness: an action instance is enabled in every shape, and no step takes it.
2. Strong fairness: a shape that enables an instance which no step takes is visited finitely often.
3. A ranking function: a step that decreases a sum of slacks (`numbers.py`), which no step
   increases, is taken finitely often.

The first two track the arguments of the instance through the renaming of each step. The steps of a
finite fault belong to no part.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, TypeAlias

from modelcheck.checking.hangs.loops.graph.graph import Arrow, Instance, ShapeGraph
from modelcheck.checking.hangs.loops.graph.numbers import (
    Composite,
    Key,
    block,
    gaps_in,
    may_be_equal,
)
from modelcheck.engines.reference.fairness import strong_components
from modelcheck.support.stopping import poll

Part: TypeAlias = dict[int, list[Arrow]]
"""Some shapes, each with those of its steps that stay among them."""

_Rank: TypeAlias = dict[int, int]
"""For each shape of a part, the bits of the gaps whose slacks are summed."""

_MOST_OFFSET = 64


def fair_parts(
    graph: ShapeGraph, nodes: Iterable[int], visits: Sequence[Callable[[int], bool]]
) -> Iterator[Part]:
    """Yield the maximal parts that are not ruled out, and have a shape for each of `visits`."""
    finite = {number for number, action in enumerate(graph.actions) if action.is_finite}
    waiting = [{n: [a for a in graph.arrows[n] if a.edge.action not in finite] for n in nodes}]
    while waiting:
        for part in components(waiting.pop()):
            if not all(any(map(contains, part)) for contains in visits) or _starves(graph, part):
                continue
            rest = _without_strong(graph, part)
            rest = without_decreasing(part) if rest is None else rest
            if rest is None:
                yield part
            else:
                waiting.append(rest)


def components(whole: Part) -> Iterator[Part]:
    """Yield the strongly connected components of some shapes, whose steps may also leave them."""
    targets = {node: [arrow.target for arrow in arrows] for node, arrows in whole.items()}
    for component in strong_components(targets.__getitem__, list(whole)):
        inside = set(component)
        yield {node: [a for a in whole[node] if a.target in inside] for node in component}


def takes(arrow: Arrow, instance: Instance) -> bool:
    """Return true if a step may take a fairness instance."""
    own = arrow.own
    if own is None or own.action != instance.action:
        return False
    return own == instance or may_be_equal(own.arguments, instance.arguments, arrow.case)


def _followed(instance: Instance, arrow: Arrow) -> Instance | None:
    """Return an instance with its arguments renamed by a step; None if they cannot be tracked."""
    if arrow.shift is None or not instance.arguments:
        return instance
    renamed = arrow.shift.renamed

    def moved(form: Any) -> Any:
        if type(form) is tuple:
            return tuple(map(moved, form))
        if type(form) is Composite:
            raise LookupError
        if type(form) is not Key:
            return form
        # A number that the state lacks moves with the nearest one above the same gaps.
        alike = (old for old in renamed if (old.plus, old.minus) == (form.plus, form.minus))
        old = form if form in renamed else min(alike, key=lambda old: abs(old.least - form.least))
        new, offset = renamed[old], form.least - old.least
        return Key(new.least + offset, new.plus) if isinstance(new, Key) else new + offset

    try:
        return Instance(instance.action, moved(instance.arguments))
    except LookupError, ValueError:
        return None


def _starves(graph: ShapeGraph, part: Part) -> bool:
    """Return true if some instance stays enabled along all steps, and none of them takes it."""
    everywhere = set.intersection(*({i.action for i in graph.enabled[node]} for node in part))
    alive = {(node, i) for node in part for i in graph.enabled[node] if i.action in everywhere}
    dead = []
    earlier: dict[object, list[tuple[int, Instance]]] = {}
    for pair in alive:
        node, instance = pair
        for arrow in part[node]:
            after = arrow.target, _followed(instance, arrow)
            if after not in alive or takes(arrow, instance):
                dead.append(pair)
                break
            earlier.setdefault(after, []).append(pair)
    while dead:
        if (pair := dead.pop()) in alive:
            alive.remove(pair)
            dead += earlier.get(pair, ())
    return bool(alive)


def _without_strong(graph: ShapeGraph, part: Part) -> Part | None:
    """Remove the shapes that enable a strongly fair instance which no step takes."""
    unfair, tried = set[int](), set[tuple[int, Instance]]()
    for node in part:
        for instance in filter(graph.is_strong, graph.enabled[node]):
            if (node, instance) not in tried:
                forms = {node: instance}
                if _is_never_taken(part, forms):
                    unfair |= {at for at, form in forms.items() if form in graph.enabled[at]}
                tried |= forms.items()
    return {node: part[node] for node in part if node not in unfair} if unfair else None


def _is_never_taken(part: Part, forms: dict[int, Instance]) -> bool:
    """Follow an instance through a part, in which it must have one form in each shape."""
    waiting = list(forms)
    for node in waiting:  # the list grows during the loop
        poll()
        for arrow in part[node]:
            after = _followed(forms[node], arrow)
            if after is None or takes(arrow, forms[node]):
                return False
            if arrow.target not in forms:
                waiting.append(arrow.target)
            if forms.setdefault(arrow.target, after) != after:
                return False
    return True


# --- ranks -------------------------------------------------------------------------


def without_decreasing(part: Part) -> Part | None:
    """Remove the steps that decrease some ranking function; None if none is found."""
    into: dict[int, list[tuple[int, Arrow]]] = {node: [] for node in part}
    for node, arrows in part.items():
        for arrow in arrows:
            into[arrow.target].append((node, arrow))
    tried: set[tuple[int, int]] = set()
    for arrow in (arrow for arrows in part.values() for arrow in arrows if arrow.shift):
        assert arrow.shift is not None
        for gap, slack in enumerate(arrow.shift.slack):
            if (
                isinstance(slack, Key)
                and (arrow.target, gap) not in tried
                and _decreases(arrow, slack)
            ):
                if (rest := _ranked(part, _feeding(into, arrow.target, gap))) is not None:
                    return rest
                tried |= _fed(part, arrow.target, gap)
    return None


def _decreases(arrow: Arrow, slack: Key) -> bool:
    """Return true if a new slack is surely less than the old ones from which it comes."""
    return slack.least < arrow.case.slack(_whole(slack.plus) & ~slack.plus)


def _whole(parts: int) -> int:
    return sum(map(block, gaps_in(parts)))


def _sources(arrow: Arrow, gaps: int) -> int:
    """Return the gaps before a step whose slack flows into these."""
    if arrow.shift is None:
        return gaps
    found = 0
    for gap, slack in enumerate(arrow.shift.slack):
        if gaps & block(gap) and isinstance(slack, Key):
            found |= slack.plus
    return _whole(found)


def _feeding(into: dict[int, list[tuple[int, Arrow]]], node: int, gap: int) -> _Rank:
    """Return, for each shape, the gaps whose slack may flow into this gap."""
    rank = dict.fromkeys(into, 0) | {node: block(gap)}
    waiting = [node]
    while waiting:
        poll()
        for source, arrow in into[target := waiting.pop()]:
            if (more := _sources(arrow, rank[target])) & ~rank[source]:
                rank[source] |= more
                waiting.append(source)
    return rank


def _fed(part: Part, node: int, gap: int) -> set[tuple[int, int]]:
    """Return the gaps into which this one flows. If it gives no ranking, neither do they."""
    found = {(node, gap)}
    waiting = [(node, gap)]
    for source, old in waiting:  # the list grows during the loop
        poll()
        for arrow in part[source]:
            slacks = enumerate(arrow.shift.slack) if arrow.shift else [(old, Key(0, block(old)))]
            for new, slack in slacks:
                is_fed = isinstance(slack, Key) and slack.plus & block(old)
                if is_fed and (arrow.target, new) not in found:
                    found.add((arrow.target, new))
                    waiting.append((arrow.target, new))
    return found


def _change(arrow: Arrow, before: int, after: int) -> int | None:
    """Return an upper bound on what a step adds to a sum of slacks; None if there is none."""
    change, used = 0, after if arrow.shift is None else 0
    for gap, slack in enumerate(arrow.shift.slack if arrow.shift else ()):
        if not after & block(gap):
            continue
        if isinstance(slack, int):
            change += slack
        elif slack is None or slack.minus or slack.plus & used:
            return None
        else:
            change, used = change + slack.least, used | slack.plus
    return None if used & ~before else change - arrow.case.slack(before & ~used)


def _ranked(part: Part, rank: _Rank) -> Part | None:
    """Return the part without the steps that decrease `rank`; None if that is no ranking function.

    Each shape gets an offset, so that no step increases the sum of slacks minus the offset.
    """
    changes: dict[int, list[tuple[Arrow, int]]] = {node: [] for node in part}
    for node, arrows in part.items():
        poll()
        for arrow in arrows:
            if (change := _change(arrow, rank[node], rank[arrow.target])) is None:
                return None
            changes[node].append((arrow, change))
    offset = dict.fromkeys(part, 0)
    waiting, is_waiting = deque(part), set(part)
    while waiting:
        poll()
        is_waiting.remove(node := waiting.popleft())
        for arrow, change in changes[node]:
            if offset[node] + change > offset[arrow.target]:
                offset[arrow.target] = offset[node] + change
                if offset[arrow.target] > _MOST_OFFSET:
                    return None
                if arrow.target not in is_waiting:
                    is_waiting.add(arrow.target)
                    waiting.append(arrow.target)
    rest = {
        node: [arrow for arrow, change in pairs if offset[node] + change == offset[arrow.target]]
        for node, pairs in changes.items()
    }
    return rest if any(len(rest[node]) < len(part[node]) for node in part) else None

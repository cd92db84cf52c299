"""How the loop of a livelock is fair, in a few lines below its table.

    fair to accept(w1): taken in step 5
    fair to refuse(w1), refuse(w2) and 4 more: disabled after step 7

Instances of one action that are treated alike share a line.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import assert_never

from modelcheck.model.values import show
from modelcheck.report.trace.cells import call
from modelcheck.results.outcome import PropertyResult, Verdict
from modelcheck.results.trace import Disabled, How, LoopFairness, Taken
from modelcheck.text import visible

_MOST_INSTANCES = 3  # of an action that are named in a line
_MOST_LINES = 8


def fair_loop(found: PropertyResult, most: int = _MOST_LINES) -> list[str]:
    """The lines; none if the finding is no livelock, or nothing fair is enabled on its loop."""
    if found.verdict is not Verdict.LIVELOCKS:
        return []
    groups: dict[tuple[str, How], list[LoopFairness]] = {}
    for each in found.loop_fairness:
        groups.setdefault((each.action.name, each.how), []).append(each)
    said = [f"fair to {_names(group)}: {_how(how)}" for (_, how), group in groups.items()]
    if len(said) > most:
        left = said[most - 1 :]
        said[most - 1 :] = [f"fair to {len(left)} groups more; --format json has them"]
    return said


def _names(group: Sequence[LoopFairness]) -> str:
    """`accept(w1), accept(w2) and 4 more`"""
    shown = [_name(each) for each in group[:_MOST_INSTANCES]]
    left = len(group) - len(shown)
    return ", ".join(shown) + (f" and {left:,} more" if left else "")


def _name(loop_fairness: LoopFairness) -> str:
    """The action with the arguments that its fairness is asked for, and their names if not all."""
    action = loop_fairness.action
    assert action.fairness is not None
    asked = [action.binders[position] for position in action.fairness.per]
    if len(asked) == len(action.binders) and len(action.fair_with) == 1:
        return call(action.name, asked, loop_fairness.arguments)
    pairs = zip(asked, loop_fairness.arguments, strict=True)
    named = ", ".join(f"{each.name} = {show(each.type, value)}" for each, value in pairs)
    return " or ".join(visible(f"{name}({named})") if named else name for name in action.fair_with)


def _how(how: How) -> str:
    match how:
        case Taken(step):
            return f"taken in step {step}"
        case Disabled(0):
            return "disabled in the initial state"
        case Disabled(state):
            return f"disabled after step {state}"
        case _:
            assert_never(how)

"""Lists the neighbours of a check: the sizes, parameters and fault budgets to raise by one."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import NamedTuple

from modelcheck.core.model.model import Action
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.neighbour import OneMore
from modelcheck.core.results.outcome import Outcome
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import LoadedCheck, check_info
from modelcheck.language.parse import tree


class Candidate(NamedTuple):
    """A neighbour that has not been searched yet.

    fault  the name of the fault whose budget it raises, if any
    """

    raised: OneMore
    change: Settings
    fault: str | None = None


def candidates(outcome: Outcome, check: LoadedCheck) -> list[Candidate]:
    """Return one candidate for each number that may have cut a run of the check short."""
    growth = check.growth()
    limits = limit_parameters(check, outcome.reached_limits)
    # A group may be keyed by a counter, which its limit then bounds. A 0 switches something off.
    sizes = growth.sources_of(check.members().values)
    members = [name for name in sizes if name not in limits and check.numbers[name]]
    # A parameter such as `F` may be a fault's budget and number a group too. The first use counts.
    found = [
        *_raising(check, OneMore.MEMBER, members),
        *_raising(check, OneMore.LIMIT, limits),
        *_more_faults(outcome, check),
    ]
    # A higher limit that no run has reached would add no run.
    unreached = limit_parameters(check, check.model.limits)
    others = [name for name in growth.sizes.values if name not in unreached]
    found += _raising(check, OneMore.BOUND, others)
    first: dict[Settings, Candidate] = {}
    for candidate in found:
        first.setdefault(candidate.change, candidate)
    return list(first.values())


def limit_parameters(check: LoadedCheck, limits: Collection[str]) -> list[str]:
    """Return the parameters that raise the `limit` lines with these texts."""
    return check.growth().sources_of(check.limit_parameters(limits)) if limits else []


def written_settings(check: LoadedCheck) -> Settings:
    """Return what the `check` block sets, with what the user has overridden."""
    return check_info(check.file, check.name).settings | (check.settings or Settings())


def _raising(check: LoadedCheck, raised: OneMore, names: Collection[str]) -> Iterator[Candidate]:
    return (Candidate(raised, Settings({name: check.numbers[name] + 1})) for name in names)


def _more_faults(outcome: Outcome, check: LoadedCheck) -> Iterator[Candidate]:
    written = written_settings(check).budgets
    for fault, budget in outcome.used_budgets.items():
        action = next(action for action in check.model.actions if action.name == fault)
        parameter = written[fault] if fault in written else _declared_budget(check, fault)
        if isinstance(parameter, str) and parameter in check.numbers:
            # A budget that is set directly would bypass an axiom on its parameter.
            yield Candidate(OneMore.OWN_BUDGET, Settings({parameter: budget + 1}), fault)
        else:
            is_default = fault not in written and _is_shipped(action)
            raised = OneMore.DEFAULT_BUDGET if is_default else OneMore.OWN_BUDGET
            yield Candidate(raised, Settings(budgets={fault: budget + 1}), fault)


def _declared_budget(check: LoadedCheck, fault: str) -> str | None:
    """Return `F` if the file declares this fault with `at most F`."""
    for declaration in check.file.syntax.declarations:
        match declaration:
            case tree.Action(name=name, at_most=tree.Upper(parameter)) if name.name == fault:
                return parameter
            case _:
                pass
    return None


def _is_shipped(action: Action) -> bool:
    return action.span is not None and shipped.is_library(action.span.source)

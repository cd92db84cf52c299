"""The covering search is right about each small design, and wrong without one of its conditions."""

from __future__ import annotations

import inspect
from collections.abc import Callable
from pathlib import Path
from textwrap import dedent
from typing import Any, NamedTuple

import pytest

from modelcheck.core.analysis.covering import absence, actions, updates, variant
from modelcheck.core.analysis.covering.absence import Absence
from modelcheck.core.analysis.covering.errors import Exposer
from modelcheck.core.analysis.covering.updates import Updates
from modelcheck.core.analysis.covering.variant import Variant
from modelcheck.core.model.model import Check
from modelcheck.core.model.statements import Guard
from modelcheck.core.model.terms import Truth
from modelcheck.core.results.disagreement import EnginesDisagree
from modelcheck.engines.search.covering import rounds, verdicts
from tests.covering_alone import (
    covered_names,
    covering_search,
    decided_by,
    differences,
    whole_search,
)
from tests.loading import load_once
from tests.markers import nightly_if

HERE = Path(__file__).parent
DESIGNS = {path.stem: path for path in sorted([*HERE.glob("*.model"), *HERE.glob("c*/*.model")])}


def check_of(design: str) -> Check:
    return load_once(DESIGNS[design])["c"]


@pytest.mark.slow
@pytest.mark.parametrize("design", nightly_if(lambda name: name == "wide_messages", DESIGNS))
def test_the_covering_search_says_only_what_the_plain_search_says(design: str) -> None:
    plain = whole_search(check_of(design))
    assert plain.as_expected is not False
    assert differences(covering_search(check_of(design)), plain) == []


@pytest.mark.parametrize(
    ("design", "found"),
    [
        ("deadlock_needs_a_blocking_message", {"deadlock"}),
        ("error_in_stops_after_a_loss", {"undefined"}),
        ("unions_invent_two_leaders", set()),
    ],
)
def test_a_design_with_a_network_is_decided(design: str, found: set[str]) -> None:
    search = covering_search(check_of(design))
    assert covered_names(search) and search.found.keys() == found
    assert found or (search.tracked.items and "OneLeader" in decided_by(search))


type Change = Callable[[pytest.MonkeyPatch], None]


def edit(function: Callable[..., Any], right: str, wrong: str = "False") -> Change:
    """Return the change that replaces some text in a function, for all who have imported it."""

    def apply(monkeypatch: pytest.MonkeyPatch) -> None:
        source = dedent(inspect.getsource(function))
        assert source.count(right) == 1
        names: dict[str, Any] = {}
        changed = f"from __future__ import annotations\n{source.replace(right, wrong)}"
        exec(changed, function.__globals__, names)
        monkeypatch.setattr(function, "__code__", names[function.__name__].__code__)

    return apply


def replace(owner: object, name: str, value: object) -> Change:
    return lambda monkeypatch: monkeypatch.setattr(owner, name, value)


class Off(NamedTuple):
    """The changes that switch a condition off, and the designs that then get a wrong result."""

    changes: list[Change]
    designs: str


ANY_CHOICES = edit(Exposer._of_binders, "choices in Direction.UP", "True")
ANY_LIMIT = edit(actions.covered_forms, "line.limit")
NO_PROBE = replace(Variant, "_probe", lambda *_: (Guard(Truth(False)),))
"""In a small design, the run which shows that a loss is enabled shows all else by chance."""

# The numbers are those in the docstring of `core/analysis/covering/`.
CONDITIONS = {
    "1 constraint": Off([edit(Variant.__init__, "model.constraint is not None")], "constraint"),
    "2 choices": Off(
        [edit(actions.covered_forms, "choices not in Direction.UP"), ANY_CHOICES],
        "parameter_domain",
    ),
    "2 guards": Off(
        [replace(Absence, "_is_helped", lambda *_: True)],
        "guard_absence parameter_choices guard_largest_subset let_before_guard",
    ),
    "3 one largest subset": Off([edit(Absence._any, "len(needy) > 1")], "guard_two_ways"),
    "3 no needless removal": Off(
        [edit(Absence._any, "core.Not(others)", "_TRUE")], "guard_true_anyway"
    ),
    "3 each element alone": Off(
        [edit(Absence._for_all, "sets.affect((first.where, first.lets, body), names)")],
        "guard_compares_elements",
    ),
    "3 fixed element": Off(
        [edit(Absence._to, "sets.affect(element, names)")], "guard_moving_element"
    ),
    "3 own parameter": Off(
        [edit(Absence._held, "self._names) == place", "self._names)")], "guard_other_member"
    ),
    "3 own names": Off([replace(absence, "renamed", lambda term, _: term)], "name_capture"),
    "4 core": Off(
        [edit(Updates._of_statement, "sets.affect(statement, scope.names)")],
        "core_write let_among_updates effect_argument",
    ),
    "4 core in a loop": Off([edit(Updates._of_statement, "scope.varies")], "loop_over_elements"),
    "4 branch": Off([edit(Updates._of_statement, "sets.affect(condition, scope.names)")], "branch"),
    "4 place": Off([edit(Updates._of_statement, "sets.affect(place, scope.names)")], "written_key"),
    "4 rounds": Off(
        [edit(Updates._of_loop, "choices not in Direction.UP"), ANY_CHOICES],
        "loop_over_absent_elements",
    ),
    "4 assigned value": Off(
        [edit(Updates._keeps_order, "way in Direction.UP and", "")], "write_grows"
    ),
    "4 assignment in a loop": Off(
        [edit(Updates._keeps_order, "Direction.UP and not scope.varies", "Direction.UP")],
        "assignment_in_a_loop",
    ),
    "4 added value": Off(
        [edit(Updates._keeps_order, "return way in Direction.UP\n", "return True\n")],
        "addition_shrinks",
    ),
    "4 filter": Off(
        [replace(Updates, "_is_filter", lambda *_: True)],
        "filter_own_set filter_own_element",
    ),
    "4 condition of a filter": Off(
        [edit(Updates._elements, "sets.affect((affected[0].where, affected[0].lets), names)")],
        "filter_condition",
    ),
    "4 volatile": Off(
        [edit(Variant.__init__, "variable.volatile")], "lose_and_absence lose_and_filter"
    ),
    "loss: only removes": Off(
        [edit(actions.lost_by, "len(removals) == len(updates)", "True")], "loss_changes_core"
    ),
    "loss: no error": Off(
        [edit(variant._has_no_effect, "errors_of(loss)"), NO_PROBE],
        "error_in_loss loss_parameter_error",
    ),
    "loss: no missing key": Off(
        [replace(variant, "may_be_missing", lambda _: False), NO_PROBE], "loss_missing_key"
    ),
    "loss: no limit": Off([edit(variant._has_no_effect, "line.limit")], "limit_of_a_loss"),
    "loss: not watched": Off(
        [edit(variant._has_no_effect, "prop.events_of(loss.name)"), NO_PROBE],
        "watched_loss loss_watched_by_all",
    ),
    "5 direction": Off([edit(Variant._invariant, "way is Direction.UNKNOWN")], "one_direction"),
    "5 bare core": Off([edit(Variant._invariant, "way is Direction.UP")], "bare_core"),
    "5 goal in the bare core": Off(
        [edit(Variant._property, "way is Direction.DOWN")], "goal_needs_absence"
    ),
    "5 goal without a direction": Off(
        [edit(Variant._property, "way is Direction.UNKNOWN")], "goal_without_direction"
    ),
    "6 step property": Off(
        [
            edit(
                Variant._property, "raise Refused(Obstacle.STEP_PROPERTY, prop.span)", "return prop"
            )
        ],
        "step_property",
    ),
    "6 limit": Off([ANY_LIMIT], "limit_reads_the_set"),
    "7 short circuit": Off(
        [edit(Exposer._in_turn, "earlier in further", "True")],
        "error_in_guard error_in_where error_in_domain error_in_written_value error_in_goal "
        "error_in_falling_invariant error_in_rising_invariant",
    ),
    "7 implies": Off([edit(Exposer._of, "not errors_of(right)", "True")], "error_after_implies"),
    "7 key": Off([edit(Exposer._of, "sets.affect(key, names)")], "error_in_key"),
    "7 operands": Off([edit(Exposer._of, "has_own_errors(part)")], "error_in_position"),
    "7 argument": Off([edit(Exposer._of_call, "has_own_errors(call)")], "error_in_argument"),
    "7 result": Off([edit(Exposer._of_call, "has_own_errors(function)")], "error_in_result"),
    "7 argument of an effect": Off(
        [replace(updates, "has_own_errors", lambda _: False)], "error_in_effect_argument"
    ),
    "7 choices": Off([ANY_CHOICES], "error_among_absent_elements"),
    "7 count": Off(
        [edit(Exposer._of_quantifier, "value is is_forall", "True")], "error_behind_a_witness"
    ),
    "7 violated invariant": Off(
        [edit(Variant._invariant, "errors_of(prop)")], "error_behind_a_violation"
    ),
    "7 guard of absence": Off(
        [edit(actions.covered_forms, "removed and errors_of(part)"), NO_PROBE],
        "error_in_absent_element",
    ),
    "7 nothing after an error": Off([replace(rounds, "ERROR_KINDS", ())], "error_blocks_step"),
    "8 one assignment": Off([replace(Updates, "_count", lambda *_: None)], "two_assignments"),
    "9 stops when": Off(
        [edit(Variant._check_stops, "errors_of(model.declared_stops)")], "error_in_stops_when"
    ),
    "9 ghost": Off(
        [ANY_LIMIT, edit(Variant._check_stops, "has_ghost or", "")], "ghost_in_limit_after_a_loss"
    ),
    "deadlock: blocked step": Off(
        [edit(actions.covered_forms, "traits | Trait.BLOCKABLE", "traits")],
        "deadlock_needs_a_blocking_message",
    ),
    "deadlock: varying step": Off(
        [edit(actions.covered_forms, "sets.affect(action.updates, names)")],
        "deadlock_read_by_update",
    ),
    "deadlock: stops when": Off(
        [edit(Variant.__init__, "sets.of(model.stops, {}) in Direction.UP", "True")],
        "deadlock_stops_when",
    ),
    "errors in liveness": Off([replace(verdicts, "errors_of", lambda _: set())], "liveness_error"),
}


@pytest.mark.slow
@pytest.mark.ci_cases(10)
@pytest.mark.parametrize(
    ("condition", "design"),
    [(name, design) for name, off in CONDITIONS.items() for design in off.designs.split()],
)
def test_without_a_condition_a_search_misses_something(
    condition: str, design: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    check = check_of(design)
    for change in CONDITIONS[condition].changes:
        change(monkeypatch)
    # All that it reports has a real run, so a difference is something that it has missed.
    assert differences(covering_search(check, is_reported=False), whole_search(check))


def test_the_spot_check_notices_a_missing_condition(monkeypatch: pytest.MonkeyPatch) -> None:
    (change,) = CONDITIONS["4 branch"].changes
    change(monkeypatch)
    with pytest.raises(EnginesDisagree, match="has missed a state"):
        covering_search(check_of("branch"))

"""Without one of its conditions bounded liveness passes a hang, and without a rule no live design.

The numbers and names are those in the docstring of `core/analysis/bounded/`.
"""

from __future__ import annotations

import shutil
from collections.abc import Callable, Iterator
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any
from unittest.mock import patch

import pytest

from modelcheck.checking.hangs.bounded import instance, search
from modelcheck.core.analysis.bounded import higher_limits, messages
from modelcheck.core.analysis.bounded.messages import Separated
from modelcheck.core.analysis.covering.sets import CoveredSets
from modelcheck.engines.native import background_compile, jit
from modelcheck.engines.native.bounded import graphs
from modelcheck.engines.native.bounded.claims import Claims
from modelcheck.engines.native.bounded.elements import Messages
from modelcheck.engines.native.kernel import build
from tests.cases.network.test_conditions import Change, Off, edit, replace

from .designs import passes_by_the_rules

pytestmark = pytest.mark.slow

needs_clang = pytest.mark.skipif(not shutil.which(build.CLANG), reason=f"needs {build.CLANG}")


def in_kernel(right: str, wrong: str = "false", also: dict[str, str] | None = None) -> Change:
    """Return the change that replaces some text in `bounded.c` or one of its headers."""

    def apply(monkeypatch: pytest.MonkeyPatch) -> None:
        texts = {path.name: path.read_text("utf-8") for path in build.FOLDER.glob("*.[ch]")}
        for old, new in ({right: wrong} | (also or {})).items():
            (name,) = (n for n, text in texts.items() if n.startswith("bounded") and old in text)
            assert texts[name].count(old) == 1
            texts[name] = texts[name].replace(old, new)
        with TemporaryDirectory() as folder:
            for name, text in texts.items():
                Path(folder, name).write_text(text, "utf-8")
            with patch.multiple(build, FOLDER=Path(folder), WARNINGS="-w"):
                code = build.bitcode("bounded")
        given = jit._bitcode
        monkeypatch.setattr(
            jit, "_bitcode", lambda part: code if part == "bounded" else given(part)
        )
        forget_kernel()

    return apply


def forget_kernel() -> None:
    """The caches of this process know a file of the kernel only by its name."""
    background_compile.compile_ir.cache_clear()
    background_compile.kernel_code.cache_clear()


@pytest.fixture(autouse=True)
def _no_later_test_gets_a_changed_kernel(request: pytest.FixtureRequest) -> Iterator[None]:
    yield
    if request.node.get_closest_marker("skipif"):  # `needs_clang`
        forget_kernel()


def once_built(owner: type[Any], alter: Callable[[Any], None]) -> Change:
    """Return the change that alters each new object of a class."""
    given = owner.__init__

    def init(self: object, *arguments: object, **named: object) -> None:
        given(self, *arguments, **named)
        alter(self)

    return replace(owner, "__init__", init)


RAISED_CONSTANTS = edit(
    higher_limits._with_constants_of,
    "done: dict",
    "if not may_differ: return raised\n    done: dict",
)
ANY_INNER_DOMAIN = replace(higher_limits, "_inner_domains", lambda _: [])
ANY_READ = replace(Separated, "_unread", lambda _, part: part)
ANY_LOOP = replace(messages, "_only_removes", lambda *_: True)
ANY_SELECTION = edit(Separated._source, "self._reads.read_by((binder.where, binder.lets))")

CONDITIONS = {
    "other steps go on": Off(
        [
            edit(
                higher_limits._marking,
                "if action.is_finite:\n                line",
                "if True:\n                line",
            )
        ],
        "retry_never_ends endless_fault_with_a_limit",
    ),
    "other faults go on": Off(
        [
            edit(
                higher_limits._marking,
                "if action.is_finite:\n        guards",
                "if action.fault:\n        guards",
            )
        ],
        "budgeted_fault_beyond_the_limit",
    ),
    "cut by a limit": Off(
        [once_built(graphs.Graphs, lambda own: setattr(own.c, "first_limit", 1 << 20))],
        "retry_never_ends endless_fault_with_a_limit process_polls_for_ever "
        "limit_without_a_parameter second_limit_cuts_the_run",
    ),
    "cut by an error": Off(
        [once_built(graphs.Graphs, lambda own: setattr(own.c, "end_of_errors", own.c.first_error))],
        "error_beyond_the_limit inferred_bound_is_exceeded",
    ),
    "1 constants": Off(
        [RAISED_CONSTANTS],
        "guard_reads_the_bound parameter_ranges_over_the_bound majority_of_the_bound "
        "initial_value_reads_the_bound parameter_is_a_map_to_the_bound",
    ),
    "1 maps": Off(
        [replace(higher_limits, "_compared_keys", lambda _: [])],
        "guard_compares_maps_over_the_bound",
    ),
    "2 original value": Off(
        [
            edit(
                higher_limits.with_original_goals,
                'goals.append(_with_constants_of(raised, given, f"`{name}`"))',
                "goals.append(raised)",
            )
        ],
        "goal_keeps_the_bound",
    ),
    "2 domains": Off(
        [ANY_INNER_DOMAIN], "goal_ranges_over_the_bound goal_has_an_interval_to_the_bound"
    ),
    "2 named ends": Off(
        [edit(higher_limits.with_original_goals, "names_read(node)")],
        "goal_passes_the_bound_to_an_interval",
    ),
    "3 no other read": Off(
        [ANY_READ],
        "update_reads_the_set branch_reads_the_set let_reads_the_set domain_shrinks "
        "sent_value_reads_the_set condition_of_a_loop_reads_the_set",
    ),
    "3 selection": Off([ANY_SELECTION], "selection_reads_the_set filter_reads_the_set"),
    "3 argument": Off(
        [edit(Separated._source, "self._reads.read_by(arguments)")],
        "argument_of_a_selection_reads_the_set",
    ),
    "3 key": Off(
        [edit(CoveredSets.place_of, "self.affect(key, names)")], "key_of_a_domain_reads_the_set"
    ),
    "3 direction": Off(
        [edit(Separated._possibly, "direction is Direction.UNKNOWN")], "guard_without_a_direction"
    ),
    "3 upper bound": Off(
        [edit(Separated._possibly, "(direction is Direction.UP) == value")],
        "guard_needs_presence premise_needs_a_message",
    ),
    "3 lower bound": Off(
        [edit(Separated._possibly, "(direction is Direction.UP) == value", "True")],
        "guard_needs_absence premise_needs_absence assumption_may_be_true",
    ),
    "3 no error": Off(
        [replace(messages, "errors_of", lambda _: set())],
        "error_in_a_guard_without_a_message",
    ),
    "3 undefined goal": Off(
        [edit(search.BoundedSearch._conclude, "self._graphs.c.is_goal_undefined")],
        "goal_is_undefined_on_the_way",
    ),
    "4 loop": Off(
        [ANY_LOOP],
        "loop_sends_each_message loop_removes_another_message loop_removes_from_another_key",
    ),
    "4 filter": Off(
        [edit(Separated._removed_by, "is_whole and self._source(value) == place", "True")],
        "filter_of_another_key",
    ),
    "4 only write": Off(
        [replace(messages, "_require_lone_assignments", lambda *_: None)],
        "purge_conflicts_with_a_send",
    ),
    "4 volatile": Off(
        [edit(instance.instance_of, "high.variables[p].volatile")], "crash_empties_the_inbox"
    ),
    "4 capacity": Off(
        [replace(instance, "_never_fills", lambda *_: True)], "full_set_blocks_the_step"
    ),
    "5 endless loss": Off(
        [once_built(Messages, lambda own: own._untracked.difference_update(own._tested))],
        "endless_loss_beyond_the_limit",
    ),
    "5 loss": Off([once_built(Messages, lambda own: own._lossy.clear())], "only_message_is_lost"),
    "recurring assumption": Off(
        [edit(Claims._claim, "everywhere += (missed,)", "everywhere += (missed, *somewhere)")],
        "assumption_is_true_now_and_then",
    ),
    "stuttering process": Off(
        [edit(graphs._traits, "fairness.counts_stuttering")], "fair_process_stutters"
    ),
}

USES_UP = "needs[w] & takes[w] & ~sent[w]"
IS_CERTAIN = "if (!counts_for_fairness(b, step, lower, upper)) continue;"
CERTAIN_STEPS = "upper, lower, upper, IS_FINITE | IS_UNFAIR"
NO_EDGE = "if (!includes(lower, needs, b->mask_words) || has_edge(b, c, step->instance)) continue;"
MAY_COUNT = "counts_for_fairness(b, step, node_at(g, from)->upper, lower)"
UNFOLDS = "moves && !g->has_lower_in_key"
IS_RENEWED = "(!is_served || has(service_of(b, c, instance)->touched, message))"

OF_THE_KERNEL = {
    "waits go on": Off(
        [in_kernel("before >> k & 1 ||", "(is_within && before >> k & 1) ||")],
        "wait_goes_on_beyond_the_limit",
    ),
    "5 expanded again": Off(
        [in_kernel("if (added) node->status = TO_EXPAND;", "")], "upper_bound_grows_late"
    ),
    "5 may be false": Off(
        [in_kernel("write_input(b, LOWER, lower, state);", "write_input(b, LOWER, upper, state);")],
        "goal_may_be_false",
    ),
    "5 may be false by presence": Off(
        [in_kernel("write_input(b, UPPER, upper, state);", "")], "goal_of_absence_may_be_false"
    ),
    "an edge may change messages": Off(
        [in_kernel(MAY_COUNT, "step->is_visible")], "steps_change_only_messages"
    ),
    "certain change": Off(
        [in_kernel(IS_CERTAIN, "if (step->instance == NO_NODE) continue;")],
        "receiver_changes_nothing send_changes_nothing",
    ),
    "ghosts aside": Off(
        [in_kernel("step->is_visible = seen;", "step->is_visible = changed;")],
        "step_changes_only_a_ghost",
    ),
    "certain guard": Off(
        [in_kernel(CERTAIN_STEPS, "upper, upper, lower, IS_FINITE | IS_UNFAIR")],
        "fair_step_may_lack_its_message fair_step_may_be_blocked",
    ),
    "certain message": Off(
        [in_kernel(NO_EDGE, "if (has_edge(b, c, step->instance)) continue;")],
        "strongly_fair_step_may_lack_its_message",
    ),
    "strong fairness: no edge": Off(
        [in_kernel(NO_EDGE, "if (!includes(lower, needs, b->mask_words)) continue;")],
        "strongly_fair_step_is_taken",
    ),
    "starving: throughout": Off(
        [in_kernel("nodes < part->end_of_members - part->first_member")],
        "step_is_not_enabled_throughout",
    ),
    "draining: not sent": Off([in_kernel(USES_UP, "needs[w] & takes[w]")], "message_is_sent_again"),
    "draining: taken": Off([in_kernel(USES_UP, "needs[w] & ~sent[w]")], "message_is_not_used_up"),
    "draining: needed": Off(
        [in_kernel(USES_UP, "takes[w] & ~sent[w]")], "removed_message_is_not_needed"
    ),
    "draining: removals come first": Off(
        [in_kernel("TAKES)[w] &= ~output(b, step, SENDS)", "SENDS)[w] &= ~output(b, step, TAKES)")],
        "message_is_taken_and_sent",
    ),
    "delivery: wherever it is": Off(
        [in_kernel("nodes < holders[message]")], "receiver_is_not_enabled_everywhere"
    ),
    "delivery: not taken": Off(
        [in_kernel("has(taken, message)")], "each_copy_is_lost each_copy_is_purged"
    ),
    "delivery: no edge": Off(
        [in_kernel("!is_served && (is_strong", "(is_strong")],
        "receiver_prefers_another_message",
    ),
    "delivery: one message": Off([in_kernel("!needs_one")], "receiver_needs_two_messages"),
    "absence: each lower bound": Off(
        [
            in_kernel(
                "lower_at(b, g, node, i), b->mask_words)) continue;",
                "lower_at(b, g, node, i), b->mask_words)) return false;",
            )
        ],
        "one_lower_bound_remains",
    ),
    "unfolding": Off(
        [in_kernel(UNFOLDS)],
        "leader_alternates leader_alternates_by_message fair_step_moves_between_members "
        "message_changes_with_the_renaming",
    ),
    "unfolding: one node": Off(
        [in_kernel("targets_of(g, *first)[i] == 2 * *first")], "leader_alternates"
    ),
    "renewal: touched": Off([in_kernel(IS_RENEWED, "true")], "old_message_is_never_taken"),
    "renewal: has a receiver": Off(
        [in_kernel("~exact_in(b, c)[w] |", "")], "old_message_has_no_receiver"
    ),
}

NO_SECOND_EXAMINATION = edit(
    search.BoundedSearch._round, "(True, MANY_STATES)", "(False, MANY_STATES)"
)
"""With a node for each lower bound, the other rules can do the work of delivery and absence."""

# Only the last change of each switches the rule off.
RULES = {
    "finite faults end": Off([edit(graphs._traits, "action.is_finite")], "finite_faults_end"),
    "higher limits": Off([replace(instance, "RAISED_BY", (0,))], "election_passes_the_limit"),
    "finite faults end at the limit": Off(
        [
            edit(
                higher_limits._marking,
                "if action.is_finite:\n        guards",
                "if False:\n        guards",
            )
        ],
        "election_passes_the_limit",
    ),
    "second examination": Off([NO_SECOND_EXAMINATION], "timeout_waits_for_the_reply"),
}

RULES_OF_THE_KERNEL = {
    "no new wait": Off(
        [
            in_kernel(
                "(is_within && truths[b->claims[k].begins])",
                "truths[b->claims[k].begins]",
                also={"is_beyond(b, core) || !b->waits_can_begin": "!b->waits_can_begin"},
            )
        ],
        "no_wait_begins_beyond_the_limit",
    ),
    "draining": Off([in_kernel(USES_UP)], "messages_drain"),
    "delivery": Off(
        [NO_SECOND_EXAMINATION, in_kernel("!is_served && (is_strong", "false && (is_strong")],
        "message_is_delivered",
    ),
    "strong delivery": Off(
        [NO_SECOND_EXAMINATION, in_kernel("is_strong || !has", "!has")],
        "strong_delivery_despite_losses",
    ),
    "absence": Off(
        [NO_SECOND_EXAMINATION, in_kernel("return has_state;", "return true;")],
        "each_lower_bound_is_gone",
    ),
    "starving": Off(
        [in_kernel("nodes < part->end_of_members - part->first_member", "true")],
        "fair_step_cannot_starve",
    ),
    "strong fairness": Off(
        [in_kernel("step->traits & IS_STRONG")], "strong_fairness_removes_a_core"
    ),
    "renewal": Off([in_kernel(IS_RENEWED)], "network_is_quiet_after_each_reply"),
}


def cases(in_python: dict[str, Off], of_the_kernel: dict[str, Off]) -> pytest.MarkDecorator:
    marks = [needs_clang, pytest.mark.nightly]
    return pytest.mark.parametrize(
        "off",
        [
            *(pytest.param(off, id=name) for name, off in in_python.items()),
            *(pytest.param(off, id=name, marks=marks) for name, off in of_the_kernel.items()),
        ],
    )


def passing(off: Off) -> list[str]:
    return [design for design in off.designs.split() if passes_by_the_rules(design)]


@pytest.mark.ci_cases(10)
@cases(CONDITIONS, OF_THE_KERNEL)
def test_without_a_condition_a_hang_passes(off: Off, monkeypatch: pytest.MonkeyPatch) -> None:
    for change in off.changes:
        change(monkeypatch)
    assert passing(off) == off.designs.split()


@cases(RULES, RULES_OF_THE_KERNEL)
def test_a_live_design_passes_only_with_a_rule(off: Off, monkeypatch: pytest.MonkeyPatch) -> None:
    *others, last = off.changes
    for change in others:
        change(monkeypatch)
    assert passing(off) == off.designs.split()
    last(monkeypatch)
    assert passing(off) == []

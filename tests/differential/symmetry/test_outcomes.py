"""The referee renames nothing, and must come to the same verdicts, counts and traces."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

import pytest

from modelcheck.core.model.model import ErrorKind
from modelcheck.engines.native.engine import NativeRun
from modelcheck.engines.native.lower import claims
from modelcheck.language.loading import loader
from modelcheck.support.limits import Limits
from tests.markers import nightly_after
from tests.outcomes import NEVER, compare
from tests.searching import plain_search
from tests.seeds import NewSeeds

from .systems import system
from .test_orbits import check_of


def compare_system(seed: int) -> None:
    check = loader.load_source(loader.decode("drawn.model", system(seed).encode()))["c"]
    compare(check, NEVER, threads=(1,))


@pytest.mark.parametrize("seed", nightly_after(1, range(12)))
def test_random_systems(seed: int) -> None:
    compare_system(seed)


def test_new_random_systems(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        compare_system(seed)


TOKEN = """
state
  s
    token: Node in Node
    done: bool = false
fair action give(n in Node)
  s.token := n
{fair} action finish(n in Node)
  when s.token == n
  s.done := true
liveness Ends
  eventually s.done
liveness Turns
  forall n in Node: always eventually s.token == n
liveness Groups
  forall q in subset of Node where size(q) > 0: s.done ~> s.token in q
"""


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize("nodes", [2, 3, 5])
@pytest.mark.parametrize(("fair", "verdict"), [("fair", "livelocks"), ("strongly fair", "holds")])
def test_a_token_that_moves_within_one_orbit(nodes: int, fair: str, verdict: str) -> None:
    check = check_of(TOKEN.format(fair=fair), nodes)
    assert [each.verdict.value for each in plain_search(check).results[:3]] == [
        verdict,
        *["holds"] * 2,
    ]
    compare(check, NEVER, threads=(2,))


def test_without_the_renamings_that_livelock_is_missed(monkeypatch: pytest.MonkeyPatch) -> None:
    def keep_names(c: Any) -> None:
        c.module.declare("same", "define i64 @rename_instance(i64, ptr, ptr) { ret i64 1 }")

    monkeypatch.setattr(claims, "rename_instance_function", keep_names)
    check = check_of(TOKEN.format(fair="fair"), 3)
    assert plain_search(check)["Ends"].verdict.value == "holds"


def test_choices_that_name_too_many_members_for_a_table(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("modelcheck.engines.native.graph.claims._LARGEST_TABLE", 1)
    compare(check_of(TOKEN.format(fair="fair").replace("fair ", "", 1), 3), NEVER, threads=(1,))


def test_many_instances_outgrow_their_room_while_loops_are_followed() -> None:
    text = TOKEN.format(fair="strongly fair").partition("liveness Groups")[0]
    assert plain_search(check_of(text, 64)).verdict == "holds"


ERRORS = """
type Logs = map Node to seq of 0..1 up to 1
state
  each Node
    log: seq of bool up to 1 = []
    many: 0..1 = 0
  s
    logs: Logs = []
action fill(n in Node, m in Node where m != n)
  when forall k in Node: k.many == 0
  n.many := 1
  m.log += true
let small(x: 0..1): bool = x == 0
action burst
  when exists k in Node: k.many == 1
"""


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize(
    "burst",
    [
        "for k in Node\n    k.many += 1\n    k.log += true",
        "for k in Node\n    for v in bool\n      k.log[1] := v",
        "when exists k in Node: first(k.log) and small(k.many + len(k.log) + 1)",
        "s.logs := each k in Node: if k.many == 1 then [k.many + 1] else [0] ++ [0]",
    ],
)
def test_errors_that_hide_each_other_are_all_found(burst: str) -> None:
    check = check_of(f"{ERRORS}  {burst}", 2)
    assert (
        sum(each.failure is not None for each in plain_search(check, keep_going=True).results) == 2
    )
    compare(check, NEVER, threads=(1,))


def test_a_search_that_must_be_repeated_without_symmetry_ends_at_the_error(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    depths, check_order = list[int](), NativeRun.check_order

    def noting(run: NativeRun, kinds: Collection[ErrorKind]) -> None:
        depths.append(run.stats.depth)
        check_order(run, kinds)

    monkeypatch.setattr(NativeRun, "check_order", noting)
    text = ERRORS.replace("    logs: Logs = []", "    logs: Logs = []\n    ticks: 0..20 = 0")
    burst = "for k in Node\n    k.many += 1\n    k.log += true"
    tick = "action tick\n  when s.ticks < 20\n  s.ticks += 1"
    plain_search(check_of(f"{text}  {burst}\n{tick}", 2), keep_going=True)
    reduced, plain = depths
    assert reduced <= 3 and plain > 20


def test_other_errors_are_found_among_representatives() -> None:
    outcome = plain_search(check_of(f"{ERRORS}  for k in Node\n    k.log += true", 30))
    assert outcome.stats.measured is not None
    assert (outcome["capacity"].steps, outcome.stats.measured.stored) == (2, 2)


@pytest.mark.parametrize("most", [1, 3, 4, 5, 8])
def test_a_limit_counts_the_full_space(most: int) -> None:
    compare(check_of(TOKEN.format(fair="fair"), 4), ({}, Limits(states=most)), threads=(1,))


@pytest.mark.parametrize("fair", ["fair", "strongly fair"])
def test_claims_about_too_many_members_for_a_table_are_checked_singly(
    fair: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("modelcheck.engines.native.graph.claims._LARGEST_TABLE", 1)
    stays = "liveness Returns\n  forall n in Node: s.done ~> s.token == n and not s.done\n"
    compare(check_of(TOKEN.format(fair=fair) + stays, 3), NEVER, threads=(1,))

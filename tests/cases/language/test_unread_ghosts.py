"""A ghost that nothing depends on costs no states, and hides no violation or runtime error."""

from __future__ import annotations

from unittest.mock import patch

import pytest
from attrs import evolve

from modelcheck.checking.search import ENGINES
from modelcheck.core.analysis.unread_ghosts import UnreadGhosts, unread_ghosts
from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import Outcome
from modelcheck.engines.reference.replay import replay
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.language.loading import loader
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits
from tests.fuzz.generate.drawn import draft
from tests.searching import plain_search

TEXT = """\
protocol P
sort Node
state
  s
    x: 0..2 = 0
    ghost a: 0..2 = 1
    ghost b: 0..2 = 0
    ghost seen: set of Node = {{}}
  each Node
    ghost mark: bool = false
effect note(v: 0..2)
  s.a := v
fair action go(n in Node)
  s.x := (s.x + 1) mod 3
  {updates}
invariant Low
  s.x < 2
{more}
check c
  Node = 2
  expect holds
"""


def check_of(updates: str, more: str = "") -> Check:
    text = TEXT.format(updates=updates.replace(";", "\n  "), more=more)
    return loader.load_source(loader.decode("p.model", text.encode()))["c"]


def storing_all(check: Check, limits: Limits | None = None) -> Outcome:
    none = lambda model: UnreadGhosts(frozenset(), model.actions)  # noqa: E731
    with patch("modelcheck.engines.search.dispatch.unread_ghosts", none):
        return plain_search(check, limits, "reference", keep_going=True)


def verdicts(outcome: Outcome) -> list[object]:
    """A loop may close earlier if it need not restore a ghost; all other lengths stay."""
    results = outcome.results
    return [(each.name, each.verdict, each.kind == "liveness" or each.steps) for each in results]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("updates", "more", "stored"),
    [
        ("s.a := s.x", "", ""),
        ("s.a := s.x;s.b := s.a", "", ""),
        ("s.a := s.x;s.b := s.a", "invariant B\n  s.b < 2", "a b"),
        ("s.a := s.x;s.b := s.a", "invariant A\n  s.a < 2", "a"),
        ("if s.a == 1;  s.b := 2;s.a := s.x", "", ""),
        ("if s.a == 1;  s.b := 2;s.a := s.x", "reachable B\n  s.b == 2", "a b"),
        ("let old = s.a;s.b := old;note(s.x)", "", ""),
        ("let old = s.a;s.b := old;note(s.x)", "step B\n  s.b' <= s.b", "a b"),
        ("for m in Node;  s.seen += m;s.seen += n;n.mark := true", "", ""),
        ("s.a := s.x", "liveness L\n  eventually s.x > 2", ""),
        ("s.a := s.x", "liveness L\n  eventually s.a == 2", "a"),
        ("s.a := s.x", "init\n  s.a == 1", "a"),
        # Each of these raises a runtime error, which must not get lost.
        ("s.a += 1", "", "a"),
        ("s.a := s.x + 1", "", "a"),
        ("s.a := s.x;s.b := s.a + 1", "", "a b"),
        ("s.a := s.x;if [1, 2][s.a] == 1;  s.b := 1", "", "a"),
        ("s.a := s.x;let one = [1, 2][s.a];s.b := if one == 1 then 1 else 0", "", "a"),
        ("note(s.x + 1)", "", ""),
        ("if s.x == 1;  s.a := 0;if s.x > 0;  note(2)", "", "a"),
        ("for v in 0..s.x;  s.a := v", "", "a"),
        ("if s.x == 1;  s.seen := {};if s.x > 0;  s.seen += n", "", "seen"),
    ],
)
def test_exactly_the_ghosts_that_matter_are_stored(updates: str, more: str, stored: str) -> None:
    check = check_of(updates, more)
    unread = unread_ghosts(check.model).positions
    kept = [each.name for each in check.model.variables[1:] if each.position not in unread]
    assert kept == stored.split()
    right = storing_all(check)
    outcomes = [plain_search(check, engine=each, keep_going=True) for each in ENGINES]
    for outcome in outcomes:
        assert verdicts(outcome) == verdicts(right) and outcome.stats == outcomes[0].stats
        assert outcome.check.model == check.model
        assert stored or outcome.stats.distinct <= 3
        for each in outcome.results:
            assert each.trace is None or replay(check.model, each.trace) is None


def test_a_trace_has_the_values_of_the_ghosts() -> None:
    trace = plain_search(check_of("s.a := s.x;s.b := s.a;n.mark := true"))["Low"].trace
    assert trace is not None
    assert [state[:3] for state in trace.states] == [(0, 1, 0), (1, 0, 1), (2, 1, 0)]
    assert [state[4] for state in trace.states] == [(False, False), (True, False), (True, False)]


def test_computing_the_ghosts_of_a_trace_does_not_try_other_steps() -> None:
    """An action may have millions of choices, for which the interpreter would take minutes."""
    check = check_of("s.a := s.x", "action jump(k in 0..99)\n  s.x := 2 * (k div 99)")
    tried = []
    steps_of = Semantics.steps_of

    def counting(*given):
        return (tried.append(each) or each for each in steps_of(*given))

    with patch.object(Semantics, "steps_of", counting):
        assert plain_search(check, is_reported=False)["Low"].steps == 1
    assert len(tried) == 1


def test_a_ghost_that_a_refinement_maps_is_stored(tmp_path) -> None:
    abstract = "protocol Still\nstate\n  t\n    y: 0..2 = 1\naction stay\n  t.y := 1\n"
    (tmp_path / "still.model").write_text(abstract, "utf-8")
    text = TEXT.format(updates="s.a := s.x", more="refines Still with (t.y = s.a)")
    text = text.replace("sort Node", 'import "./still.model" (Still)\nsort Node')
    (tmp_path / "p.model").write_text(text, "utf-8")
    assert plain_search(loader.load(tmp_path / "p.model")["c"], keep_going=True)["Still"].steps == 1


@pytest.mark.nightly
def test_random_models_keep_their_verdicts_without_their_unread_ghosts() -> None:
    compared = 0
    for seed in range(1, 500):
        model = draft(seed)
        if model is None:
            continue
        # A draft has so many properties that together they almost always read every ghost.
        alone = (evolve(model, properties=(each,)) for each in model.properties)
        kept = tuple(each.properties[0] for each in alone if unread_ghosts(each).positions)
        model = evolve(model, properties=kept)
        if not kept or not unread_ghosts(model).positions:
            continue
        check = Check("c", model, ())
        try:
            right = storing_all(check, Limits(states=150))
        except SpecError:
            continue
        if right.complete:
            assert verdicts(plain_search(check, None, "reference", keep_going=True)) == verdicts(
                right
            )
            compared += 1
            if compared == 3:
                break
    assert compared == 3

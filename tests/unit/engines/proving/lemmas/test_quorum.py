"""Elections are proved without a lemma, whatever their style, and broken ones are not."""

from __future__ import annotations

import codecs
import json
import re
from pathlib import Path
from random import Random
from typing import Any
from unittest.mock import patch

import pytest
import z3
from attrs import evolve

import modelcheck
from modelcheck.core.model.model import Invariant
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.terms import Forall, Not
from modelcheck.core.results.proof import ProofResult, ProofVerdict
from modelcheck.engines.proving.decision import Decision
from modelcheck.engines.proving.election import ElectionClaim, only_remembering
from modelcheck.engines.proving.lemmas import prove_by_inference
from modelcheck.engines.proving.lemmas.atoms import substituted
from modelcheck.engines.proving.lemmas.instance import FiniteInstance
from modelcheck.engines.proving.lemmas.quorum import prove as quorum
from modelcheck.engines.proving.lemmas.quorum.remembered import CAST, RememberedVotes
from modelcheck.engines.proving.lemmas.samples import Samples
from modelcheck.engines.proving.solver_trace import Disagreement
from modelcheck.engines.solver.options import SolverEffort
from modelcheck.engines.solver.query import Answer
from modelcheck.engines.solver.task import Task
from modelcheck.language.resolve.proof import instances, open_proof
from modelcheck.proving.decide import decide
from modelcheck.report.proofs import default_proof, json_output

from .files import NO_SELF_CHECK, file_with

pytestmark = pytest.mark.slow

MODELS = {
    each.stem: each.read_text("utf-8")
    for each in sorted(Path(__file__).with_name("models").iterdir())
}
BLOCK = "proof AnySize\n  for any Node, TERMS\n  OneLeaderPerTerm by inference\n"


def election(*edits: tuple[str, str]) -> str:
    text = MODELS["election_with_terms"]
    for old, new in edits:
        assert old in text
        text = text.replace(old, new)
    return text


def proved(text: str, **options: Any) -> ProofResult:
    (result,) = decide(file_with(text), options=evolve(NO_SELF_CHECK, **options))
    return result


def derived(text: str) -> ElectionClaim | None:
    """Try only the argument of an election, so that no search can answer in its place."""
    file = file_with(text + BLOCK).resolved
    task = Task(
        open_proof(file, "AnySize"),
        instances(file, "AnySize"),
        evolve(NO_SELF_CHECK, self_check=True),
    )
    samples = Samples(task.proof, task.instances, with_limits=False)
    return quorum.by_quorum(task, samples, task.proof.steps[0].goals, ())


@pytest.mark.nightly
def test_the_argument_is_explained_and_has_a_certificate(tmp_path: Path) -> None:
    result = proved(MODELS["election_forgets_its_quorum"], certificate=tmp_path)
    assert result.verdict is ProofVerdict.PROVED
    assert "`a.from` votes for `a.to` in round `a.epoch`" in modelcheck.describe(result)
    assert default_proof.block(result).endswith("OneLeaderPerEpoch by inference\n")
    files = json.loads((tmp_path / "AnySize" / "certificate.json").read_text("utf-8"))["files"]
    names = {"the lemma about votes", "the lemma about winners", "OneLeaderPerEpoch"}
    assert names <= {each["name"] for each in files}
    for each in (each for each in files if each["name"] == "the lemma about votes"):
        solver = z3.Solver(ctx=z3.Context())
        solver.from_file(str(tmp_path / "AnySize" / each["file"]))
        assert solver.check() == z3.unsat
    assert json_output.record(result)["arguments"][0]["quorum"]["voters"] == "Witness"


def disguised(text: str) -> str:
    """Rename all that the file declares, and shuffle its actions."""
    text = re.sub(r"(?m)^ *#.*\n", "", text)
    declarations = re.split(r"(?m)^(?=\S)", text)
    actions = [each for each in declarations if each.startswith(("action", "fault"))]
    others = [each for each in declarations if each not in actions]
    text = "".join([*others, *Random(1).sample(actions, len(actions))])

    def renamed(word: re.Match[str]) -> str:
        is_parameter = word[0] in OF_TEMPLATES and re.match(
            r" = [A-Z]\w+[,)]|\(n, e", text[word.end() :]
        )
        if word[0] in KEPT or is_parameter:
            return word[0]
        return codecs.encode(word[0], "rot13") + ("Q" if word[0].isupper() else "q")

    return re.sub(r'"[^"]*"|[A-Za-z]\w*', lambda e: e[0] if '"' in e[0] else renamed(e), text)


OF_TEMPLATES = {"Message", "Node", "Epoch", "leads"}
KEPT = re.findall(
    r"\w+",
    """protocol import param int sort type state each volatile durable ghost channel set seq map of
    to action fault in limit when if then elif else let lose stops true false none some is not and
    or implies forall count where union majority size len max empty invariant reachable check faults
    expect holds process loop either while at most use as bool Network OneLeaderPerEpoch send take
    ready for div exists effect bag""",
)


@pytest.mark.nightly
@pytest.mark.parametrize("name", MODELS)
def test_a_design_is_proved_without_a_lemma(name: str) -> None:
    """It is disguised, so the proof can rely neither on its names nor on the order of actions."""
    result = proved(disguised(MODELS[name]))
    assert result.verdict is ProofVerdict.PROVED
    assert (result.goal_results[0].quorum is not None) == name.startswith("election")


@pytest.mark.nightly
def test_a_lemma_quantifies_over_a_set_inside_an_option() -> None:
    (line,) = proved(MODELS["set_inside_an_option"]).goal_results
    assert re.search(r"in_progress is some\((\w+)\).* in \1\.pending", line.lemma_text or "")


QUORUM = "majority(n.votes)"
COUNTER = (
    ("    volatile votes", "    volatile yes: int = 0\n    volatile votes"),
    (":= {n}", ":= {n}\n  n.yes := 1"),
    ("    c.votes += v", "    c.votes += v\n    c.yes += 1"),
    ("  net.take(m)\n", ""),
    (QUORUM, "2 * n.yes > size(Node)"),
)
STYLES = {
    "rounds of type int": election(("type Term = 0..TERMS\n", ""), (": Term", ": int")),
    "numbered nodes": election(
        ("sort Node", "param N: int\ntype Node = 1..N"),
        ("Node = 3", "N = 3"),
        (QUORUM, "2 * size(n.votes) > N"),
    ),
    "a quorum with an axiom": election(
        ("sort Node", "sort Node\nparam QUORUM: int\naxiom Meet\n  2 * QUORUM > size(Node)"),
        ("Node = 3", "Node = 3, QUORUM = 2"),
        (QUORUM, "size(n.votes) >= QUORUM"),
    ),
    "the own vote is implied": election(
        (":= {n}", ":= {}"), (QUORUM, "size(n.votes) + 1 > size(Node) div 2")
    ),
    "an unrelated number": election(
        ("    volatile votes", "    timeout: int = 3\n    volatile votes"),
        ("n.role := Leader", "n.role := Leader\n  n.timeout := 3"),
    ),
    "a counter": election(*COUNTER, ("c.term == t", "c.term == t and v not in c.votes")),
}


@pytest.mark.nightly
@pytest.mark.parametrize("style", STYLES)
def test_the_style_of_an_election_does_not_matter(style: str) -> None:
    result = proved(STYLES[style])
    assert result.verdict is ProofVerdict.PROVED and result.goal_results[0].quorum is not None


@pytest.mark.nightly
def test_the_ordinary_search_proves_the_goals_that_are_about_something_else() -> None:
    text = election(
        (
            "state\n",
            "state\n  p\n    x: 0..3 = 0\n  q\n    x: 0..3 = 0\n    differs: bool = false\n",
        ),
        (
            "stops",
            "action copy(x in 0..3)\n  q.differs := p.x != q.x\n  p.x := x\n  q.x := x\nstops",
        ),
        ("check", "invariant Same\n  not q.differs\ncheck"),
        ("check", "step Rises\n  forall n in Node: n.term' >= n.term\ncheck"),
    )
    result = proved(text)
    (line,) = result.goal_results
    assert line.quorum is not None and line.quorum.goals == ("OneLeaderPerTerm", "Rises")
    assert line.lemma is not None and proved(text + default_proof.block(result))


BROKEN = {
    # The instance that selects the lemmas has three nodes, so only the solver can reject this one.
    "a quorum that fails with four nodes": election((QUORUM, "2 * size(n.votes) >= size(Node)")),
    "a quorum that fails with five nodes": election(
        (QUORUM, f"({QUORUM} or size(Node) == 5 and size(n.votes) == 2)")
    ),
    "a vote that is not durable": election(("on_disk: durable", "volatile")),
    "a duplicate that is counted twice": election(*COUNTER),
}


@pytest.fixture
def lucky_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    """Sample only three nodes, and overlook a run that breaks the goal."""
    runs = FiniteInstance.runs
    monkeypatch.setattr(FiniteInstance, "runs", lambda self, _, *more: runs(self, (), *more))
    monkeypatch.setattr(quorum, "_RUNS", {3: 120})
    monkeypatch.setattr(quorum, "_MOST_ATTEMPTS", 1)


@pytest.mark.ci_cases(1)
@pytest.mark.usefixtures("lucky_runs")
@pytest.mark.parametrize("bug", BROKEN)
def test_a_broken_election_is_not_proved_even_if_no_run_shows_the_bug(bug: str) -> None:
    with patch.object(quorum, "spend") as after_a_failed_query:
        assert derived(BROKEN[bug]) is None
    assert after_a_failed_query.called or not bug.startswith("a quorum")


@pytest.mark.usefixtures("lucky_runs")
def test_a_false_claim_of_the_search_is_not_proved(monkeypatch: pytest.MonkeyPatch) -> None:
    """The search takes every query for proved, and no other search can show the bug."""
    monkeypatch.setattr(quorum, "ask_by_cases", lambda *_: Answer("unsat", 0.0))
    file = file_with(BROKEN["a quorum that fails with four nodes"] + BLOCK).resolved
    options = evolve(NO_SELF_CHECK, effort=SolverEffort.LITTLE)
    task = Task(open_proof(file, "AnySize"), instances(file, "AnySize"), options)
    samples = Samples(task.proof, task.instances, with_limits=False)
    claim = quorum.by_quorum(task, samples, task.proof.steps[0].goals, ())
    assert claim is not None and claim.description.goals == ("OneLeaderPerTerm",)
    assert Decision(task).prove_election(claim) is None


@pytest.mark.nightly
@pytest.mark.usefixtures("lucky_runs")
def test_a_statement_that_could_cancel_a_step_gives_no_proof(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    assert derived(election()) is not None
    found = []
    elections = quorum.elections

    def recording(*arguments: Any) -> Any:
        found.extend(elections(*arguments))
        return found[:1]

    def without_guards(extended: Proof, _: object) -> Proof:
        places = tuple(evolve(each, premises=()) for each in found[0].places)
        plain = open_proof(file_with(election() + BLOCK).resolved, "AnySize")
        votes = RememberedVotes(plain, evolve(found[0], places=places))
        return only_remembering(extended, votes.all_cast)

    monkeypatch.setattr(quorum, "elections", recording)
    monkeypatch.setattr(quorum, "only_remembering", without_guards)
    assert derived(election()) is None


@pytest.mark.nightly
@pytest.mark.usefixtures("lucky_runs")
def test_the_self_check_notices_a_false_lemma(monkeypatch: pytest.MonkeyPatch) -> None:
    def believed(attempt: Any, chosen: object) -> tuple[Invariant, ...]:
        votes = attempt._votes
        binder, (_, candidate, round_) = votes.each_vote("v")
        line = Forall((binder,), Not(votes.has_won(candidate, round_)))
        return (Invariant("nobody wins", (substituted(line, {CAST: votes.all_cast}),)),)

    monkeypatch.setattr(quorum._Attempt, "_prove_lemmas", believed)
    monkeypatch.setattr(quorum, "ask_by_cases", lambda *_: Answer("unsat", 0.0))
    with pytest.raises(Disagreement, match="nobody wins"):
        derived(election())


def test_without_any_time_the_report_has_a_step_that_breaks_the_goal() -> None:
    file = file_with(election() + BLOCK).resolved
    task = Task(open_proof(file, "AnySize"), instances(file, "AnySize"), NO_SELF_CHECK.within(0))
    line = prove_by_inference(task, task.proof.steps[0], (), Decision(task).prove_election)
    assert line.partial is not None and (goal := line.partial.open) is not None
    assert (goal.claim.name, goal.action) == ("OneLeaderPerTerm", "win") and goal.step is not None

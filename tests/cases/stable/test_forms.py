"""The verdicts and reports of finite faults, assumptions, `exists` and `~> always`."""

import json
from pathlib import Path

import pytest

from modelcheck.core.results.outcome import VIOLATED
from tests.command import run
from tests.loading import load_once
from tests.markers import nightly_after
from tests.searching import plain_search

HERE = Path(__file__).parent
both_engines = pytest.mark.parametrize("engine", nightly_after(1, ["reference", "native"]))
pytestmark = pytest.mark.usefixtures("here")

CALM = """protocol Calm
state
  network
    calm: bool = false
  node
    leads: bool = false
fair action elect
  when not node.leads
  node.leads := true
fault depose
  when node.leads and not network.calm
  node.leads := false
action calm_down
  network.calm := true
stops when true
liveness Settles
  {}
check one
  expect holds
"""

TERMS = """protocol Terms
param MAX: int = 2
state
  node
    term: int = 0
    leads: bool = false
fair action elect
  when not node.leads
  limit node.term < MAX
  node.term += 1
  node.leads := true
fault crash finitely often
  node.leads := false
stops when node.leads
liveness Stays
  eventually always node.leads
check one
  expect holds
"""


def said(text, *arguments, command="check", engine="reference"):
    Path("m.model").write_text(text, "utf-8")
    ran = run(command, "m.model", *arguments, *(["--engine", engine] if engine else []))
    return ran.code, " ".join(ran.both.split())


@both_engines
@pytest.mark.parametrize("name", nightly_after(1, ["lease", "ring_probe"]))
def test_a_direct_form_has_the_verdicts_of_its_encoding_by_hand(name, engine):
    direct, encoded = (load_once(HERE / f"{file}.model") for file in (name, f"{name}_encoded"))
    assert list(direct) == list(encoded)
    for check in direct:
        outcomes = [plain_search(file[check], engine=engine) for file in (direct, encoded)]
        ours, theirs = ({r.name for r in o.results if r.verdict in VIOLATED} for o in outcomes)
        assert ours == theirs and all(outcome.as_expected for outcome in outcomes)


@pytest.mark.slow
def test_the_report_says_when_each_choice_of_an_exists_loses_the_goal():
    ran = run("trace", str(HERE / "lease.model"), "thrashes")
    run("trace", str(HERE / "lease.model"), "thrashes", "--svg", "run.svg")
    note = "on each round it is lost for s = s1 in step"
    assert ran.code == 0 and note in " ".join(ran.out.split())
    assert "no choice keeps the goal" in Path("run.svg").read_text("utf-8")


@both_engines
@pytest.mark.parametrize(
    ("line", "code"),
    [
        ("network.calm ~> always node.leads", 0),
        ("node.leads ~> always node.leads", 1),
        ("eventually always node.leads", 1),
        ("if eventually always network.calm then eventually always node.leads", 0),
        ("if always eventually not network.calm then eventually always node.leads", 1),
    ],
)
def test_a_claim_about_the_time_after_the_calm(line, code, engine):
    assert said(CALM.format(line), engine=engine)[0] == code


@both_engines
def test_an_assumption_that_no_fair_run_meets_is_no_pass(engine):
    line = "if eventually always not node.leads then eventually network.calm"
    code, output = said(CALM.format(line), engine=engine)
    assert code == 3 and "it is vacuous: no fair run meets what its `if` assumes" in output


def test_nor_is_one_that_only_a_limit_lets_a_run_meet():
    text = TERMS.replace(
        "eventually always node", "if eventually always not node.leads then eventually node"
    )
    code, output = said(text)
    assert code == 3 and "it is vacuous" in output


@both_engines
def test_a_fault_can_be_made_finite_on_the_command_line(engine):
    text = CALM.format("eventually always node.leads")
    code, output = said(text, "--faults", "depose=finite", engine=engine)
    assert code == 0 and "holds: 4 states" in output and "faults depose = finite" in output
    assert "`Settles` holds after any finite number of `depose` faults" in output
    report = json.loads(said(text, "--faults", "depose=finite", "--format", "json")[1])
    assert report["files"][0]["checks"][0]["finite_faults"] == ["depose"]


def test_any_finite_number_of_faults_is_claimed_only_with_the_proof_without_limits(request):
    code, output = said(TERMS)
    assert code == 0 and "after any finite number of `crash` faults" in output
    assert said(TERMS, "--faults", "crash=any")[0] == 1
    request.getfixturevalue("no_proof_without_limits")
    code, output = said(TERMS.replace("often\n", "often\n  limit node.term < MAX\n"))
    assert code == 0 and "any finite number" not in output
    assert "holds after any faults that end within the limit" in output
    ticks = "action tick\n  limit node.term < MAX\n  node.term += 1\nstops"
    code, output = said(
        TERMS.replace("  limit node.term < MAX\n  node.term += 1\n", "").replace("stops", ticks)
    )
    assert code == 0 and "any finite number" not in output and "is only sampled" in output


def test_a_step_that_only_the_proof_takes_is_not_called_disabled_everywhere():
    late = "fair action finish\n  when node.term > 5\n  node.leads := true\nstops"
    output = said(TERMS.replace("stops", late))[1]
    assert "`finish` is not enabled in any reachable state of any check within the limits" in output


@pytest.mark.slow
def test_a_recorded_livelock_is_gone_once_its_fault_is_finite():
    text = CALM.format("eventually always node.leads").replace("holds", "Settles livelocks")
    assert said(text, command="record", engine=None)[0] == 0
    Path("m.model").write_text(text.replace("fault depose", "fault depose finitely often"), "utf-8")
    assert run("replay", "counterexamples").code == 1


RANKED = TERMS + "proof P\n  for any MAX\n  Stays by rank not node.leads\n"


@pytest.mark.slow
def test_a_rank_may_rely_on_a_finite_fault_to_stop():
    code, output = said(RANKED, command="prove", engine=None)
    assert code == 0 and "crash eventually stops" in output
    assert said(RANKED.replace(" finitely often", ""), command="prove", engine=None)[0] != 0


@pytest.mark.parametrize(
    "line",
    [
        "if always eventually node.leads then eventually node.leads",
        "exists b in bool: eventually always node.leads == b",
        "node.leads ~> always node.leads",
    ],
)
def test_prove_says_that_a_rank_does_not_support_a_form(line):
    text = RANKED.replace("eventually always node.leads", line)
    code, output = said(text, command="prove", engine=None)
    assert code == 2 and "a rank cannot prove `Stays`" in output


@pytest.mark.parametrize(
    ("line", "advice"),
    [
        ("p ~> eventually q", "remove `eventually`"),
        ("p ~> eventually always q", "write `p ~> always q`"),
        ("p ~> always eventually q", "`always eventually (seen implies q)`"),
        ("p implies eventually q", "add the line `init p` to the check"),
        ("always (p implies eventually q)", "write `p ~> q`"),
        ("eventually always p implies eventually q", "with `if` and `then`"),
        ("(always eventually p) implies (p ~> q)", "with `if` and `then`"),
        ("eventually p and eventually q", "on its own line"),
        ("eventually (p and eventually q)", "`eventually (seen and q)`"),
        ("eventually p or eventually q", "`eventually (p or q)`"),
        ("eventually always p or eventually always q", "`exists first in bool:"),
        ("not eventually always p", "`always eventually not p`"),
        ("not eventually p", "declare an `invariant`"),
        ("exists b in bool: eventually p == b", "put `exists` after `eventually`"),
        ("exists b in bool: always eventually p == b", "put `exists` after `eventually`"),
        ("eventually exists b in bool: always p == b", "`exists n in Node: eventually always p`"),
        ("exists b in bool: p == b ~> q", "in parentheses on the left of `~>`"),
        ("if p then q else p ~> q", "in parentheses on the left of `~>`"),
        ("if eventually p then eventually q", "`seen ~> reached`"),
        ("eventually not enabled(elect)", "put the action's guard in a `let`"),
    ],
)
def test_a_refused_formula_gets_a_help_with_the_same_meaning(line, advice):
    text = CALM.format(line) + "let p = network.calm\nlet q = node.leads\n"
    code, output = said(text)
    assert code == 2 and advice in output and output.count("error[") == 1


@both_engines
def test_an_exists_is_not_called_trivial_if_some_choice_always_meets_it(engine):
    line = "exists b in bool: eventually always node.leads == b"
    code, output = said(CALM.format(line), "--faults", "depose=finite", engine=engine)
    assert code == 0 and "trivially" not in output


def test_faults_that_a_runtime_error_ends_are_not_said_to_be_of_any_number():
    text = TERMS.replace("  limit node.term < MAX\n", "").replace("term: int", "term: 0..2")
    text = text.replace("eventually always", "eventually").replace("holds", "range, Stays holds")
    code, output = said(text, "--keep-going")
    assert code == 0 and "any finite number" not in output


@both_engines
def test_a_refinement_does_not_pass_if_no_run_meets_the_abstract_assumption(engine):
    line = "if eventually always network.calm then eventually node.leads"
    Path("calm.model").write_text(CALM.format(line), "utf-8")
    text = (
        'protocol Never\nimport "./calm.model" (Calm)\nstate\n  s\n    leads: bool = false\n'
        "fair action elect\n  s.leads := true\nstops when true\n"
        "refines Calm with (network.calm = false, node.leads = s.leads) and its liveness\n"
        "check one\n  expect holds\n"
    )
    code, output = said(text, engine=engine)
    assert code == 3 and "it is vacuous" in output


@pytest.mark.parametrize(
    "line",
    [
        "exists {}: eventually always true",
        "if forall {}: always eventually true then eventually true",
    ],
)
def test_a_runtime_error_in_the_domain_of_an_inner_quantifier_is_reported(line):
    code, output = said(CALM.format(line.format("n in 0..3 where (the k in 0..3: k > n) > 0")))
    assert code == 2 and "`the` matches" in output


@pytest.mark.nightly
def test_an_audit_counts_a_mutant_that_meets_no_assumption_as_noticed():
    line = "if eventually always network.calm then eventually always node.leads"
    output = said(CALM.format(line), "--thorough", command="audit", engine=None)[1]
    assert "unfinished" not in output and "not searched to the end" not in output

"""A check does not pass with a property that no check of its file triggers."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

import modelcheck
from modelcheck.checking import triggers
from modelcheck.core.results.result import Status
from tests.command import run

from .files import edited, path_of

CASE = "vacuous_invariant"
TEXT = path_of(CASE).read_text("utf-8")
LINE = "  leader.committed implies exists r in Replica: r.stored\n"
# Only `large` has four acknowledgements, and so commits.
SOUND = TEXT.replace("> size(Replica)", "== 4").replace(
    "  leader.acks +=", "  when r.stored\n  leader.acks +="
)
RULES = """\
template Rules(done: bool)
  invariant Never
    done implies false
template Clock(done: bool)
  state
    own
      odd: bool = false
  action tick
    own.odd := not own.odd
  invariant Odd
    done implies own.odd
"""
IMPORTING = TEXT.replace(
    f"invariant Durable\n{LINE}",
    'import "./rules.model" (Rules)\nuse Rules(done = leader.committed)\n',
)


def command(text: str, *arguments: str):
    Path("commit.model").write_text(text, "utf-8")
    return run("check", "commit.model", "--engine", "reference", *arguments)


@pytest.fixture(autouse=True)
def rules(here: Path) -> None:
    (here / "rules.model").write_text(RULES, "utf-8")


@pytest.mark.parametrize("names", [(), ("small",)])
@pytest.mark.slow
def test_the_command_is_undecided_in_every_line_and_format(names: tuple[str, ...]) -> None:
    ran = command(TEXT, *names, "--junit", "out.xml")
    assert ran.code == 3 and "PASS" not in ran.out and "passed" not in ran.out
    assert "`Durable`, which is never triggered in any check" in ran.out
    assert "<error" in Path("out.xml").read_text("utf-8")
    (file,) = json.loads(command(TEXT, *names, "--format=json").out)["files"]
    assert {check["status"] for check in file["checks"]} == {"undecided"}


def test_a_matrix_is_undecided_only_for_the_checks_of_the_file() -> None:
    text = TEXT.replace("state\n", "axis FAST: bool\nstate\n")
    text = text.replace("  expect", "  FAST = false\n  expect")
    Path("commit.model").write_text(text, "utf-8")
    ran = run("matrix", "commit.model", "--html", "out.html")
    assert ran.code == 3 and "PASS" not in ran.out, ran.both
    assert ran.out.count("UNDECIDED: holds") == 1 and "(cell)" not in ran.out


@pytest.mark.slow
@pytest.mark.parametrize(("names", "code"), [((), 1), (("small",), 3)])
def test_an_audit_shows_the_same_result_and_goes_on(names: tuple[str, ...], code: int) -> None:
    ran = run("audit", str(path_of(CASE)), *names)
    assert ran.code == code and ran.out.startswith("UNDECIDED  small")


def test_the_gap_says_that_a_scenario_triggers_nothing() -> None:
    file = edited(CASE, added="check story like small\n  scenario\n    ack(r1)\n")
    result = modelcheck.check(file, "small", engine="reference")
    assert "(scenarios do not count)" in " ".join(str(result).split())


def test_the_api_gives_the_same_answer() -> None:
    file = edited(CASE)
    for arguments in ((file,), (file, "small"), (file["small"],)):
        assert modelcheck.check(*arguments, engine="reference").status is Status.UNDECIDED


@pytest.mark.parametrize("option", [(), ("small",), ("--vacuity", "error")])
@pytest.mark.parametrize("text", [TEXT, IMPORTING], ids=["own", "imported"])
@pytest.mark.slow
def test_the_printed_comment_accepts_it(text: str, option: tuple[str, ...]) -> None:
    advice = " ".join(command(text).out.split())
    comment, number = re.findall(r"put `(.*?)` above commit.model:(\d+)", advice)[0]
    lines = text.splitlines(keepends=True)
    lines.insert(int(number) - 1, f"  {comment}\n")
    ran = command("".join(lines), *option)
    assert "triggered" not in ran.both
    assert ran.code == (1 if "error" in option else 0)  # `commit` is still always disabled


@pytest.mark.parametrize(("mode", "code"), [("warn", 0), ("off", 0), ("error", 1)])
@pytest.mark.slow
def test_the_option_overrides_the_default(mode: str, code: int) -> None:
    assert command(TEXT, "--vacuity", mode).code == code


@pytest.mark.parametrize("names", [(), ("small",)])
def test_it_is_enough_that_another_check_triggers_it(names: tuple[str, ...]) -> None:
    ran = command(SOUND, *names)
    assert ran.code == 0 and "never triggered" not in ran.both


def test_another_check_that_is_too_large_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(triggers, "ROUNDS", (5,))
    ran = command(SOUND, "small", "--states", "70")
    assert ran.code == 3 and "`large` could be searched only in part" in " ".join(ran.out.split())


@pytest.mark.parametrize("names", [(), ("small",)])
def test_the_last_round_searches_a_check_to_its_end(monkeypatch, names) -> None:
    monkeypatch.setattr(triggers, "ROUNDS", (5,))
    assert command(SOUND, *names).code == 0


@pytest.mark.slow
def test_a_trigger_after_a_million_states_counts(project: pytest.Pytester) -> None:
    path = path_of("trigger_in_a_large")
    assert run("check", str(path), "quick").code == 0
    assert modelcheck.check(path)
    (project.path / path.name).write_bytes(path.read_bytes())
    project.runpytest(path.name).assert_outcomes(passed=2)


@pytest.fixture
def searches(monkeypatch: pytest.MonkeyPatch) -> list[tuple[str, int | None]]:
    """The searches for a trigger: each check with its limit on states."""
    made = []
    search = triggers.TriggerSearch._search

    def recorded(self, name, states):
        made.append((name, states))
        search(self, name, states)

    monkeypatch.setattr(triggers.TriggerSearch, "_search", recorded)
    return made


@pytest.mark.slow
def test_an_early_trigger_needs_only_a_short_search(searches) -> None:
    assert modelcheck.check(edited("small_check_waits"), "quiet")
    assert searches == [("busy", 50_000)]


@pytest.mark.parametrize("names", [(), ("correct",)])
def test_a_check_that_has_ended_early_is_searched_for_the_trigger(names) -> None:
    assert command(path_of("scenario_ends").read_text("utf-8"), *names).code == 0


def test_a_check_that_has_finished_is_not_searched_again(searches) -> None:
    before = "check first\n  Replica = 4\n  expect holds\ncheck small"
    assert command(SOUND.replace("check small", before)).code == 0 and not searches


def test_a_later_run_begins_with_the_check_that_has_the_trigger(
    searches, monkeypatch, here
) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(here / "cache"))
    monkeypatch.delenv("MODELCHECK_CACHE", raising=False)
    text = SOUND.replace("check large", "check two\n  Replica = 2\n  expect holds\ncheck large")
    for expected in (["two", "large"], ["large"]):
        searches.clear()
        assert command(text, "small").code == 0
        assert [name for name, _ in searches] == expected
    # The entry is only a hint, which an edit may have made wrong.
    assert command(text.replace("== 4", "== 5"), "small").code == 3


def test_an_override_that_loses_the_trigger_gets_a_note() -> None:
    ran = command(SOUND, "large", "-D", "Replica=2")
    assert ran.code == 0 and "`Durable` is never triggered with these settings" in ran.out
    assert command(TEXT, "large", "-D", "Replica=2").code == 3


@pytest.mark.parametrize(
    ("declaration", "code"),
    [
        ("step Durable on commit\n  leader.committed' != leader.committed\n", 3),
        ("liveness Durable\n  leader.committed ~> leader.acks == {}\n", 3),
        ("invariant Durable\n  forall r in Replica where leader.committed: r.stored\n", 3),
        (f"invariant Durable\n{LINE}  not leader.committed\n", 0),  # one line is tested
        (f"lemma Durable\n{LINE}", 0),
        ('import "./rules.model" (Rules)\nuse Rules(done = leader.committed)\n', 3),
        ('import "./rules.model" (Clock)\nuse Clock(done = leader.committed) as clock\n', 0),
    ],
)
@pytest.mark.slow
def test_which_properties_must_be_triggered(declaration: str, code: int) -> None:
    ran = command(TEXT.replace(f"invariant Durable\n{LINE}", declaration))
    assert ran.code == code and "warning[vacuous]" in ran.both, ran.both

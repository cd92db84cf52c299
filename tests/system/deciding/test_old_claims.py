"""With `--base`, a bug that a weakened specification hides gets a warning. Nothing else does."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

import modelcheck
from modelcheck.explaining import old_claims
from tests.command import run
from tests.system.browse.stock import data_of

from .repository import branched, commit, git

pytestmark = pytest.mark.slow

INVARIANT = "invariant OneSeat\n  seated <= most\n"
FIXED_SIZE = "  # audit(check-too-small): a neighbour would show some of these bugs too"
CHECK = f"check two{FIXED_SIZE}\n  Guest = 2\n  expect holds\n"
SEATS = f"""protocol Seats
sort Guest
param SEATS: 0..1 = 1
state
  hall
    free: 0..1 = SEATS
  each Guest
    sits: bool = false
action sit(g in Guest)
  when not g.sits
  has_room: when hall.free > 0
  hall.free := max(hall.free - 1, 0)
  g.sits := true
action leave(g in Guest)
  when g.sits
  hall.free := 1
  g.sits := false
fault recount at most 1
  hall.free := max(1 - (count g in Guest: g.sits), 0)
let seated = count g in Guest: g.sits
let most = 1
stops when SEATS == 0
{INVARIANT}{CHECK}check one{FIXED_SIZE}
  Guest = 1
  expect holds
"""
OVERBOOKS = ("hall.free > 0", "hall.free >= 0")
NEVER_FREES = ("  hall.free := 1\n", "")
WARNING = "warning[weakened-claim]"

Replacement = tuple[str, str]


def changed(text: str, *replacements: Replacement) -> str:
    for old, new in replacements:
        assert old in text
        text = text.replace(old, new)
    return text


def checked(*options: str, path: str = "m.model") -> str:
    """Return the output of checks that pass."""
    fixed = ("--base", "main", "--engine", "reference", "--vacuity", "off")
    done = run("check", path, *fixed, *options)
    assert done.code == 0, done.both
    return done.out


@pytest.fixture
def searched(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The names of the checks that are searched for the comparison."""
    names: list[str] = []
    search = old_claims._Trial._search

    def recording(trial, check):
        names.append(check.name)
        return search(trial, check)

    monkeypatch.setattr(old_claims._Trial, "_search", recording)
    return names


WEAKENINGS: dict[str, tuple[Replacement, Replacement, str, int]] = {
    "removed property": (OVERBOOKS, (INVARIANT, ""), "removed `OneSeat`", 23),
    "weaker property": (OVERBOOKS, ("<= most", "<= most + 1"), "changed `OneSeat`", 24),
    "weaker let": (OVERBOOKS, ("most = 1", "most = 2"), "changed `let most`", 21),
    "removed check": (OVERBOOKS, (CHECK, ""), "removed `check two`", 25),
    "smaller check": (OVERBOOKS, ("Guest = 2", "Guest = 1"), "changed `check two`", 26),
    "expected failure": (
        OVERBOOKS,
        ("2\n  expect holds", "2\n  expect OneSeat fails"),
        "changed `check two`",
        27,
    ),
    "added constraint": (
        OVERBOOKS,
        ("stops when", "constraint seated == 0\nstops when"),
        "added `constraint`",
        22,
    ),
    "stops when": (NEVER_FREES, ("SEATS == 0", "true"), "changed `stops when`", 21),
    "default": (NEVER_FREES, ("0..1 = 1\nstate", "0..1 = 0\nstate"), "changed `param SEATS`", 3),
    "budget": (
        ("max(1 - (count g in Guest: g.sits), 0)", "1"),
        ("most 1", "most 0"),
        "changed `fault recount`",
        18,
    ),
}
"""A bug, the edit that hides it, how the warning describes that, and the line of the annotation."""


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize("kind", WEAKENINGS)
def test_a_hidden_bug_is_annotated_with_its_run(here: Path, kind: str) -> None:
    bug, weakening, description, line = WEAKENINGS[kind]
    branched(here, SEATS, changed(SEATS, bug, weakening))
    out = checked("--format", "github")
    (annotation,) = (text for text in out.splitlines() if text.startswith("::"))
    assert annotation.startswith(f"::warning title=weakened claim,file=m.model,line={line},")
    assert f"this branch has {description}" in annotation and "sit(g1)" in annotation
    assert out.count(WARNING) == 1
    quoted = annotation.partition("at the base:")[2].partition("in the check")[0]
    assert (
        kind == "added constraint" or weakening[0].replace(FIXED_SIZE, "").split("\n")[0] in quoted
    )


HARMLESS: dict[str, Replacement] = {
    "removed property": (INVARIANT, ""),
    "renamed property": ("OneSeat", "NotOverbooked"),
    "renamed check": ("check two", "check pair"),
    "renamed let": ("seated", "sitting"),
    "stronger property": ("<= most", "<= most and seated >= 0"),
    "larger check": ("Guest = 2", "Guest = 3"),
    "removed check": (CHECK, ""),
}


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("kind", HARMLESS)
def test_a_changed_claim_that_still_holds_gets_no_warning(
    here: Path, searched: list[str], kind: str
) -> None:
    branched(here, SEATS, changed(SEATS, HARMLESS[kind]))
    out = checked()
    assert searched and "warning" not in out and "note" not in out


@pytest.mark.parametrize(
    "edit",
    [
        ("when not g.sits", "when g.sits == false"),
        (INVARIANT, f'## Only one.\n{INVARIANT}  otherwise "overbooked"\n'),
        (
            CHECK,
            f"reachable Full\n  hall.free == 0\n{CHECK}check three\n  Guest = 3\n  expect holds\n",
        ),
        ("lemma Counted\n  seated + hall.free == 1\n", ""),
    ],
)
def test_nothing_is_searched_if_no_claim_has_changed(
    here: Path, searched: list[str], edit: Replacement
) -> None:
    old = f"{SEATS}lemma Counted\n  seated + hall.free == 1\n"
    branched(here, old, changed(old, edit))
    assert "note" not in checked() and not searched


def test_only_the_checks_that_a_change_concerns_are_searched(
    here: Path, searched: list[str]
) -> None:
    old = f"{SEATS}check calm like two\n  faults none\n  expect holds\n"
    branched(here, old, changed(old, ("Guest = 2", "Guest = 3")))
    checked()
    assert searched == ["two", "calm"]


def test_a_let_that_the_design_uses_is_a_part_of_the_design(
    here: Path, searched: list[str]
) -> None:
    old = changed(SEATS, ("hall.free > 0", "seated < most"))
    branched(here, old, changed(old, ("most = 1", "most = 2")))
    assert WARNING not in checked() and not searched


def test_a_repaired_bug_and_another_count_get_no_warning(here: Path) -> None:
    counted = "check counted\n  Guest = 1\n  expect holds, distinct {}\n"
    known = ("2\n  expect holds", "2\n  expect OneSeat fails")
    old = changed(SEATS, OVERBOOKS, known) + counted.format(4)
    branched(here, old, changed(SEATS, ("most 1", "most 2")) + counted.format(6))
    assert "warning" not in checked()


def test_a_claim_that_failed_at_the_base_too_gets_no_warning(here: Path) -> None:
    old = changed(SEATS, OVERBOOKS)
    branched(here, old, changed(old, (INVARIANT, "")))
    assert "warning" not in checked()


def test_a_check_that_fails_anyway_is_not_searched_again(here: Path, searched: list[str]) -> None:
    branched(here, SEATS, changed(SEATS, OVERBOOKS, ("Guest = 2", "Guest = 3")))
    done = run("check", "m.model", "--base", "main", "--engine", "reference")
    assert done.code == 1 and WARNING not in done.out and not searched


def test_claims_that_no_longer_load_get_one_note_and_the_others_are_tried(here: Path) -> None:
    others = "invariant InRange\n  hall.free <= 1\nreachable Full\n  hall.free == 0\n"
    renaming = ("free", "vacant")
    path = branched(here, SEATS + others, changed(SEATS + others, renaming))
    out = checked("--format", "github", "--html", "report")
    (note,) = (e for e in data_of(Path("report/index.html"))["entries"] if e["status"] == "note")
    assert note["file"] == "m.model" and "`InRange`, `Full`" in note["summary"]
    assert out.count("\nnote:") == 1 and "`InRange`, `Full`" in out and "warning" not in out
    assert "\n::notice title=modelcheck,file=m.model,line=1," in out
    commit(path, changed(SEATS + others, OVERBOOKS, renaming, (INVARIANT, "")))
    out = checked()
    assert "`InRange`, `Full`" in out and "`OneSeat`, as it is at the base" in out


@pytest.mark.parametrize(
    "edits",
    [
        [("Guest", "Visitor")],
        [("sort Guest", "sort Guest, Door"), ("  Guest =", "  Door = 1, Guest =")],
    ],
)
def test_an_old_property_is_tried_in_the_new_check_if_the_old_one_does_not_fit(
    here: Path, edits: list[Replacement]
) -> None:
    branched(here, SEATS, changed(SEATS, OVERBOOKS, (INVARIANT, ""), *edits))
    assert WARNING in checked()


LIBRARY = "template Fits(n: int)\n  invariant Low\n    n <= 1\n"
IMPORT = 'import "./fits.model" (Fits)\n'
USE = "use Fits(n = seated) as Hall\n"
WITH_TEMPLATE = changed(SEATS, ("sort", f"{IMPORT}sort"), (INVARIANT, USE))


def test_a_weakened_property_of_an_imported_template_is_annotated_there(here: Path) -> None:
    (here / "m.model").write_text(WITH_TEMPLATE, "utf-8")
    git(here, "init", "-q")
    git(here, "add", ".")
    branched(here, LIBRARY, LIBRARY.replace("<= 1", "<= 2"), "fits.model")
    commit(here / "m.model", changed(WITH_TEMPLATE, OVERBOOKS))
    out = checked("--format", "github")
    assert "`Hall.Low`, as it is at the base" in out and "claim,file=fits.model,line=3," in out
    assert "at the base:%0A  invariant Low%0A    n <= 1%0A" in out


def test_a_removed_use_is_tried_with_its_import_even_in_a_moved_file(here: Path) -> None:
    (here / "fits.model").write_text(LIBRARY, "utf-8")
    git(here, "init", "-q")
    git(here, "add", ".")
    branched(here, WITH_TEMPLATE, changed(WITH_TEMPLATE, OVERBOOKS, (IMPORT, ""), (USE, "")))
    git(here, "mv", "m.model", "hall.model")
    assert "this branch has removed `Hall`" in checked(path="hall.model")


def test_a_removed_refinement_is_tried_but_no_check_of_the_abstract_protocol(
    here: Path, searched: list[str]
) -> None:
    abstract = (
        "protocol Room\nstate\n  room\n    people: 0..2 = 0\n"
        "action toggle\n  room.people := 1 - room.people\ncheck alone\n  expect holds\n"
    )
    refines = "refines Room with (room.people = seated)\n"
    old = changed(SEATS, ("sort", 'import "./room.model" (Room)\nsort'), (INVARIANT, refines))
    (here / "m.model").write_text(old, "utf-8")
    git(here, "init", "-q")
    git(here, "add", ".")
    branched(here, abstract, abstract.replace("alone", "single"), "room.model")
    assert "note" not in checked() and not searched
    commit(here / "m.model", changed(old, OVERBOOKS, (refines, "")))
    assert "`Room`, as it is at the base" in checked()


def test_a_removed_scenario_that_fails_now_gets_a_warning(here: Path) -> None:
    scenario = "check story\n  Guest = 2\n  scenario\n    sit(g1)\n    cannot sit(g2)\n"
    old = changed(SEATS, (INVARIANT, "")) + scenario
    branched(here, old, changed(old, OVERBOOKS, (scenario, "")))
    assert "this branch has removed `check story`" in checked()


def test_the_search_is_bounded_and_says_so(here: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(old_claims._LEAST_STATES, "reference", 1)
    old = changed(SEATS, ("Guest = 2", "Guest = 9"))
    branched(here, old, changed(old, ("Guest = 9", "Guest = 1")))
    assert "note: a limit left these checks of the base undecided: `two`" in checked()


def test_every_front_end_warns_and_passes(project: pytest.Pytester) -> None:
    path = branched(project.path, SEATS, changed(SEATS, OVERBOOKS, (CHECK, "")))
    for _ in range(2):  # the second time from the cache
        done = run("check", "m.model", "--base", "main", "--cache", "cache", "--format", "json")
        ids = [found["id"] for found in json.loads(done.out)["diagnostics"]]
        assert done.code == 0 and "weakened-claim" in ids
    assert WARNING not in checked("--name", "one"), "the removed check was not asked for"
    result = modelcheck.check(path, base="main", engine="reference")
    assert result and WARNING in str(result)
    options = ("--modelcheck-base=main", "--modelcheck-vacuity=off", "--modelcheck-html=report")
    tested = project.runpytest("m.model", *options, "-Werror::pytest.PytestWarning")
    assert tested.ret == 0 and tested.stdout.str().count(WARNING) == 1
    headline = tested.stdout.str().partition(WARNING)[2].split()[1:4]
    entry, _ = data_of(project.path / "report" / "index.html")["entries"]
    assert entry["name"] == "weakened-claim" and " ".join(headline) in entry["summary"]


@pytest.mark.parametrize(
    ("before", "rewritten"),
    [
        (("<= most", "+ hall.free <= most"), ("<= most", "<= most - 1 and 1 < most")),
        (("most = 1", "most = 1 + 0 * hall.free"), ("== most", "== most - 1")),
    ],
    ids=["the property does not load", "its let does not load"],
)
def test_a_property_is_not_mixed_with_the_let_of_the_other_version(
    here: Path, before: Replacement, rewritten: Replacement
) -> None:
    old = changed(SEATS, before).replace("seated <= most", "seated == 0 or seated == most")
    branched(here, old, changed(old, rewritten, ("most = 1", "most = 2"), ("free", "vacant")))
    out = checked()
    assert "warning" not in out and "not tried: `let most`, `OneSeat`" in out


ORDER = """protocol Order
type Phase = Open | Served | Gone
state
  order
    phase: Phase = Open
    paid: 0..2 = 0
action serve
  when order.phase == Open
  order.phase := Served
  order.paid += 1
action cancel
  when order.phase == Open
  order.phase := Gone
let is_done = order.phase == Served or order.phase == Gone
stops when is_done
invariant PaidOnce
  order.paid <= 1
check main
  expect holds
"""
NEW_VARIANT = (("| Gone", "| Gone | Cancelled"), (":= Gone", ":= Cancelled"))
LISTS_IT = ("== Gone", "== Gone or order.phase == Cancelled")


@pytest.mark.parametrize(
    "edits", [[LISTS_IT], [LISTS_IT, ("is_done", "is_over")], [("== Served or", "!= Open or")]]
)
def test_a_claim_that_follows_a_new_variant_gets_only_the_note(
    here: Path, edits: list[Replacement]
) -> None:
    branched(here, ORDER, changed(ORDER, *NEW_VARIANT, *edits))
    out = checked()
    assert "warning" not in out and "not tried: `let is_done`" in out


def test_a_new_variant_does_not_excuse_a_claim_about_something_else(here: Path) -> None:
    hidden_bug = (("+= 1", "+= 2"), ("<= 1", "<= 2"))
    branched(here, ORDER, changed(ORDER, *NEW_VARIANT, LISTS_IT, *hidden_bug))
    assert "`PaidOnce`, as it is at the base" in checked()


def test_a_claim_about_an_unchanged_type_is_tried(here: Path) -> None:
    never_served = ("  order.phase := Served\n", "  when order.paid == 0\n")
    never_gone = ("  order.phase := Gone\n", "  when order.paid == 0\n  order.phase := Gone\n")
    branched(here, ORDER, changed(ORDER, never_served, never_gone, ("== Served", "== Open")))
    assert WARNING in checked()


@pytest.mark.usefixtures("no_proof_without_limits")
def test_an_old_goal_that_is_missed_only_at_a_limit_is_undecided(here: Path) -> None:
    liveness = "liveness Done\n  eventually job.done\n"
    old = (
        "protocol Job\nstate\n  job\n    tries: 0..9 = 0\n    done: bool = false\n"
        "fair action retry\n  when not job.done\n  limit job.tries < 2\n  job.tries += 1\n"
        "fair action finish\n  when job.tries >= 1 and not job.done\n  job.done := true\n"
        f"stops when true\n{liveness}check main\n  expect holds\n"
    )
    branched(here, old, changed(old, (">= 1", ">= 3"), (liveness, "")))
    out = checked()
    assert WARNING not in out and "checks of the base undecided: `main`" in out

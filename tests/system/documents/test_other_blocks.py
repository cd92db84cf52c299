"""The blocks in documents that are no commands, and that no test of their own page runs."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

import pytest

from tests.command import run

ROOT = Path(__file__).resolve().parents[3]
WITH_LEMMAS = sorted(ROOT.glob("docs/examples/lemmas/*.model"))


def block(page: str, kind: str) -> str:
    """The first block of a kind in a page of docs/."""
    text = (ROOT / "docs" / page).read_text("utf-8")
    return next(b for k, b in re.findall(r"^```(\w*)\n(.*?)^```$", text, re.M | re.S) if k == kind)


def output(*words: object) -> str:
    return run(*[str(word) for word in words]).out


@pytest.mark.nightly
def test_the_long_simulation_runs_with_less_time() -> None:
    command = block("how-to/simulate.md", "sh").replace("--seconds 60", "--seconds 0.5")
    result = run(*command.split()[1:])
    assert result.code == 3, result.both


def test_the_search_on_disk_runs_on_a_small_check(tmp_path: Path) -> None:
    model = ROOT / "docs/examples/retries.model"
    filled = {"FILE": str(model), "CHECK": "correct", "/scratch": str(tmp_path)}
    words = block("how-to/scale.md", "sh").split()[1:]
    assert "--disk" in words
    result = run(*[filled.get(word, word) for word in words])
    assert result.code == 0, result.both


def test_the_guide_to_matrices_quotes_its_example() -> None:
    page = (ROOT / "docs/how-to/matrix.md").read_text("utf-8")
    example = (ROOT / "docs/examples/retries.model").read_text("utf-8")
    quoted = re.findall(r"^```model\n(.*?)^```$", page, re.M | re.S)
    assert quoted and all(each in example for each in quoted)


def test_the_process_in_the_tutorial_is_that_of_the_queue_starter() -> None:
    page = (ROOT / "docs/tutorial/tutorial.md").read_text("utf-8")
    shown = page.partition("```model file=mailer.model\n")[2].partition("```")[0]
    starter = (ROOT / "modelcheck/frontends/starters/queue.model").read_text("utf-8")
    assert shown and all(piece in starter for piece in shown.split("\n\n"))


def test_the_adapter_with_events_is_that_of_the_example() -> None:
    page = (ROOT / "docs/how-to/test-your-code.md").read_text("utf-8")
    shown = page.partition("## Let the code lead")[2].split("```")[1].removeprefix("python\n")
    assert shown and shown in (ROOT / "examples/replication/test_replication.py").read_text("utf-8")


@pytest.mark.parametrize(
    ("name", "models"), [("prove", ["tokens", "terms"]), ("ranks", ["ticket_lock"])]
)
def test_a_guide_to_proofs_quotes_its_examples(name: str, models: list[str]) -> None:
    page = (ROOT / f"docs/how-to/{name}.md").read_text("utf-8")
    example = "".join((ROOT / f"docs/examples/{each}.model").read_text("utf-8") for each in models)
    quoted = re.findall(r"^```model\n(.*?)^```$", page, re.M | re.S)
    assert quoted and all(piece in example for each in quoted for piece in each.split("\n\n"))


def test_the_page_on_lemmas_quotes_its_example_and_is_explained() -> None:
    page = (ROOT / "docs/how-to/lemmas.md").read_text("utf-8")
    names = ("backup_log", "file_sink", "term_votes", "epoch_log", "tickets", "tickets_proof")
    paths = [ROOT / f"docs/examples/{name}.model" for name in names]
    example = "".join(path.read_text("utf-8") for path in paths)
    quoted = re.findall(r"^```model\n(.*?)^```$", page, re.M | re.S)
    assert quoted and all(piece in example for each in quoted for piece in each.split("\n\n"))
    assert output("explain", "lemmas") == page


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("name", "proof", "rule"),
    [
        ("backup_log", "Second", None),
        ("file_sink", "AnySize", "truncates"),
        ("term_votes", "AnySize", None),
        ("epoch_log", "AnySize", "fenced"),
    ],
)
def test_a_worked_proof_goes_through_and_needs_its_rule(
    name: str, proof: str, rule: str | None
) -> None:
    path = str(ROOT / f"docs/examples/{name}.model")
    assert run("check", path).code == run("prove", path, proof).code == 0
    if rule is not None:
        assert f"FAIL  {proof}  violated" in run("prove", path, "--without", rule).both


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("name", "proof", "result"),
    [
        ("oversell", "AnySize", "violated[range]"),
        ("backup_log", "First", "FAIL  First  not inductive"),
        ("tickets", "AnySize", "PASS  AnySize"),
        ("stop_and_wait", "AllArrive", "PASS  AllArrive"),
    ],
)
def test_an_example_of_a_proof_ends_as_its_guide_says(name: str, proof: str, result: str) -> None:
    assert result in output("prove", ROOT / f"docs/examples/{name}.model", proof)


@pytest.mark.nightly
@pytest.mark.parametrize("path", WITH_LEMMAS, ids=lambda path: path.stem)
def test_the_example_of_lemmas_for_a_module_is_checked_and_proved(path: Path) -> None:
    for command in ("check", "prove"):
        ran = run(command, str(path))
        assert ran.code == 0, ran.both


def test_the_configuration_lets_pytest_find_the_models(pytester: pytest.Pytester) -> None:
    pytester.makepyprojecttoml(block("how-to/pytest.md", "toml"))
    shutil.copy(ROOT / "protocols/fencing/fenced_leader.model", pytester.mkdir("protocols"))
    pytester.mkdir("tests")
    collected = pytester.runpytest("--collect-only", "-q")
    collected.stdout.fnmatch_lines(["protocols/fenced_leader.model::fenced"])

"""Each starter, as `new` writes it, goes through each command that a new user might try next.

`cli/test_new.py` has `new` itself, and the `trace` and `check` that it proposes.

The default selection has one starter. `.ci/run --full` has all of them, and leaves only their
longest proofs and most audits to `.ci/run --release`.
"""

from __future__ import annotations

import json
import re
import runpy
from collections.abc import Collection
from contextlib import suppress
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import pytest
from attrs import frozen

import modelcheck
from modelcheck.conformance.drive import driver
from modelcheck.frontends.browse.site import Website
from modelcheck.frontends.commands.new import STARTERS, renamed, text_of
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File
from tests.command import run
from tests.markers import nightly_if, release_if
from tests.searching import plain_search

from .model_system import filled_in


@frozen
class Starter:
    """A starter in a directory of its own. `broken` is its check that expects a violation."""

    name: str
    path: Path
    file: File

    @property
    def broken(self) -> str:
        return self.file.checks[-1].name

    def run(self, command: str, *arguments: str, codes: tuple[int, ...] = (0,)) -> str:
        """Run a command on the file, and return what it prints."""
        ran = run(*command.split(), self.path.name, *arguments, cwd=self.path.parent)
        assert ran.code in codes, ran.out + ran.err
        return ran.out


def starters(release: Collection[str] = ()) -> list[Any]:
    """Parameters for the fixture `starter`: `lock` is in CI, and the others are `nightly`."""
    cases = [pytest.param(name, id=name) for name in STARTERS]
    cases = nightly_if(lambda case: case.id != "lock", cases)
    return release_if(lambda case: case.id in release, cases)


@pytest.fixture(scope="module", params=starters())
def starter(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Starter:
    path = tmp_path_factory.mktemp(request.param) / f"{request.param}.model"
    path.write_text(renamed(text_of(request.param), path.stem), "utf-8")
    return Starter(request.param, path, modelcheck.load(path))


def test_why_not(starter: Starter) -> None:
    # Before the first step some actions are enabled, and after it others.
    one, other = (action.name for action in starter.file[starter.broken].model.actions[-2:])
    assert one in starter.run("why-not", starter.broken, one, codes=(0, 1))
    assert other in starter.run("why-not", starter.broken, other, "--at", "1", codes=(0, 1))


def test_browse(starter: Starter) -> None:
    site = Website([starter.path], plain_search)
    name = shipped.called(starter.path.as_posix())
    for keys in ({"check": starter.broken}, {"check": "correct", "then": ""}):
        page = site.answer("run", urlencode({"file": name, **keys}))
        assert page is not None and not re.search(r'"kind": ?"error"', page)


def test_simulate(starter: Starter) -> None:
    assert "as expected" in starter.run("simulate", starter.broken)


@pytest.mark.sample(1)
@pytest.mark.parametrize("starter", starters(set(STARTERS) - {"lock", "lease"}), indirect=True)
def test_audit(starter: Starter) -> None:
    # `tests/protocols/test_audit.py` is about the findings. Here the audit only has to finish.
    starter.run("audit", "--markdown", "audit.md", codes=(0, 1))
    assert starter.path.with_name("audit.md").stat().st_size


def test_record_and_replay(starter: Starter) -> None:
    starter.run("record", starter.broken)
    ran = run("replay", "counterexamples", cwd=starter.path.parent)
    assert ran.code == 0 and starter.broken in ran.out, ran.out


@pytest.mark.sample(1)
@pytest.mark.parametrize("starter", starters(("outbox",)), indirect=True)
def test_prove_and_paste(starter: Starter, tmp_path: Path) -> None:
    if starter.name == "pipeline":
        claim = "exactly once in the model, in every run that ends, for any number of events"
        assert starter.run("prove").count(claim) == 2  # there is nothing to paste
        return
    document = json.loads(starter.run("prove", "--format", "json", "--seconds", "500"))
    (proof,) = document["files"][0]["proofs"]
    assert proof["for_any"] and proof["verdict"] == "proved"
    if starter.file.proofs:  # it has its lemmas already
        return
    pasted = tmp_path / starter.path.name
    pasted.write_text(f"{starter.path.read_text('utf-8')}\n{proof['default']['block']}", "utf-8")
    extended = Starter(starter.name, pasted, modelcheck.load(pasted))
    assert not extended.file.proof_errors()
    # The election is proved by the argument about votes, which has no lemmas to paste.
    assert ("by inference" in extended.run("prove")) == (starter.name == "election")
    extended.run("check")


@pytest.mark.nightly
@pytest.mark.parametrize("starter", ["pipeline"], indirect=True)
def test_matrix_finds_the_setting_that_the_broken_check_removes(starter: Starter) -> None:
    assert re.search(r"exactly once.*\n +pay: idempotency_key = EventId", starter.run("matrix"))


def test_a_broken_design_is_not_proved(starter: Starter) -> None:
    (rule,) = starter.file.checks[-1].settings.removed_rules
    # The outbox breaks only a liveness property.
    if starter.name != "outbox":
        assert "violated" in starter.run("prove", "--without", rule, codes=(1,))


def test_new_adapter_then_drive_then_conform(
    starter: Starter, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(driver, "MOST_EDGES", 200)  # enough for the few steps that are taken
    starter.run("new adapter")
    skeleton = starter.path.with_name(f"test_{starter.path.stem}.py")
    model = starter.file["correct"].model
    listed = re.findall(r'# "\w+\.([\w.]+)" is initially', skeleton.read_text("utf-8"))
    assert listed and not {each.name for each in model.variables if each.private} & set(listed)
    logs: list[list[dict[str, Any]]] = []
    system = filled_in(runpy.run_path(str(skeleton))["Adapter"], model, logs)
    with suppress(modelcheck.Undecided):  # so few steps need not reach every goal
        modelcheck.drive(starter.path, "correct", system, steps=100, overlap=False)
    lines = [json.dumps(event) for event in max(logs, key=len)]
    assert len(lines) >= 4
    starter.path.with_name("run.jsonl").write_text("\n".join(lines), "utf-8")
    starter.run("conform", "correct", "run.jsonl")

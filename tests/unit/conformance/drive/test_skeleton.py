"""The skeleton of an adapter is valid Python for every model, and `drive` finds its methods."""

from __future__ import annotations

import runpy
from pathlib import Path

import pytest

import modelcheck
from modelcheck.conformance.drive.adapters.python_adapter import PythonAdapter
from tests import corpus
from tests.command import run

STARTERS = sorted((corpus.ROOT / "modelcheck" / "frontends" / "starters").glob("*.model"))
LIBRARY = sorted((corpus.ROOT / "specs").rglob("*.model"))

MAIL = """
protocol Mail
template Box(Letter: type)
  state
    post
      waiting: set of Letter = {}
  effect send(l: Letter)
    post.waiting += l
  action deliver(l in post.waiting)
    post.waiting -= l
  fault drop(l in post.waiting)
    post.waiting -= l
  fault forge(l in Letter) at most 0
    post.waiting += l
sort Node
use Box(Letter = Node) as mail
action write(n in Node)
  mail.send(n)
check correct
  Node = 1
  expect holds
"""

NAMES = ("close", "close_", "pass", "pass_", "mail_drop", "__init__", "__hidden", "observe", "int")


def generated(model: Path, directory: Path) -> dict:
    """Run `new adapter` in a new directory, and return the globals of the file that it writes."""
    directory.mkdir()
    ran = run("new", "adapter", str(model), cwd=directory)
    assert ran.code == 0, ran.out
    [path] = directory.glob("test_*.py")
    return {**runpy.run_path(str(path)), "check": ran.out.split("`")[1]}


def interface_of(skeleton: dict):
    model = modelcheck.load(skeleton["MODEL"])[skeleton["check"]].model
    with PythonAdapter(skeleton["Adapter"], (), 30) as adapter:
        return model, adapter.interface(model)


@pytest.mark.ci_cases(4)
@pytest.mark.slow
@pytest.mark.parametrize(
    "path",
    [
        *(pytest.param(path, id=f"starter-{path.stem}") for path in STARTERS),
        *(pytest.param(path, id=path.stem, marks=pytest.mark.nightly) for path in LIBRARY),
        *corpus.sweep(),
    ],
)
def test_the_skeleton_of_a_model_handles_every_action(path, tmp_path):
    if not modelcheck.load(path).checks:  # a proof file has those of its design
        assert run("new", "adapter", str(path), cwd=tmp_path).code == 2
        return
    model, interface = interface_of(generated(path, tmp_path / "tests"))
    possible = {action.name for action in model.actions if action.at_most != 0}
    assert {*interface.inputs, *interface.by_itself} == possible
    assert all(name == first for name, first in interface.inputs.items())


def test_a_module_needs_methods_only_for_the_faults_that_can_happen(write_model, tmp_path):
    skeleton = generated(write_model(MAIL), tmp_path / "tests")
    _, interface = interface_of(skeleton)
    assert set(interface.inputs) == {"write", "mail.drop"}
    assert interface.by_itself == {"mail.deliver"}
    assert callable(skeleton["Adapter"].mail_drop)


def test_names_that_python_rejects_or_that_collide_get_methods_of_their_own(write_model, tmp_path):
    parameters = "self in Node, self_ in Node, class in Node, class_ in Node"
    actions = "".join(f"action {name}({parameters})\n  mail.send(self)\n" for name in NAMES)
    path = write_model(MAIL.replace("check correct", f"{actions}check correct"))
    skeleton = generated(path, tmp_path / "tests")
    _, interface = interface_of(skeleton)
    assert interface.inputs == {name: name for name in (*NAMES, "write", "mail.drop")}
    # An action whose name Python allows keeps it, whatever else is declared.
    for name in ("close_", "pass_", "mail_drop"):
        assert getattr(skeleton["Adapter"], name).__code__.co_argcount == 5


def test_the_skeleton_finds_a_model_with_an_unusual_path(tmp_path):
    path = tmp_path / "{a} 'b' \N{POSTBOX}.model"
    path.write_text(MAIL, "utf-8")
    assert generated(path, tmp_path / "tests")["MODEL"].samefile(path)


@pytest.mark.slow
def test_a_skeleton_passes_only_when_every_method_is_written(write_model, tmp_path):
    skeleton = generated(write_model(MAIL), tmp_path / "tests")
    with pytest.raises(modelcheck.SpecError, match="raised NotImplementedError"):
        skeleton["test_the_system_follows_the_model"]()

    class Started(skeleton["Adapter"]):
        by_itself = ()

        def __init__(self):
            self.waiting = set()

        def write(self, n):
            self.waiting.add(n)

        def mail_deliver(self, letter):
            self.waiting.discard(letter)

        def observe(self):
            return {"mail.waiting": self.waiting}

    class Finished(Started):
        only_if_enabled = ("mail_drop",)

        def mail_drop(self, letter):
            self.waiting.discard(letter)

    with pytest.raises(modelcheck.Mismatch, match=r"mail_drop` raised NotImplementedError"):
        modelcheck.drive(skeleton["MODEL"], "correct", Started)
    assert modelcheck.drive(skeleton["MODEL"], "correct", Finished, overlap=False)


def test_the_error_for_a_missing_method_gives_its_python_name(write_model):
    class Empty:
        def observe(self):
            return {}

    with pytest.raises(modelcheck.SpecError) as raised:
        modelcheck.drive(write_model(MAIL), "correct", Empty)
    assert "`mail.drop` is `mail_drop`" in raised.value.diagnostics[0].help[0]

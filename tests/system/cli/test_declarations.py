"""Each option reaches the command that declares it and no other, and declarations load quickly."""

from __future__ import annotations

import ast
import inspect
import os
import pkgutil
import subprocess
import sys
from pathlib import Path
from typing import Any, get_args
from unittest.mock import Mock

import click
import pytest
from attrs import asdict, fields_dict

from modelcheck.checking.options import CheckOptions
from modelcheck.engines.native.options import SearchOptions
from modelcheck.frontends.cli import program
from modelcheck.frontends.commands import declarations, invocation
from modelcheck.frontends.commands.option_groups import OptionGroup
from modelcheck.frontends.commands.options import SharedOption, shared
from modelcheck.support.limits import Limits
from tests.command import run

GROUP_FIELDS = {name for group in get_args(OptionGroup) for name in group._fields}

MODEL = """\
protocol P
state
  s
    x: bool = false
action flip
  s.x := not s.x
check c
  expect holds
"""


def received(*own_options: str) -> tuple[dict[str, Any], dict[str, int]]:
    """Declare a command with these options, set each to 7, and return what its function gets."""
    calls = []

    @shared()
    def function(options: CheckOptions, _: object, **own: int) -> None:
        calls.append((asdict(options), own))

    parameters = [click.Option([f"--{name}"], type=int) for name in own_options]
    command = click.Command("trial", callback=function, params=parameters)
    command.main([f"--{name}=7" for name in own_options], standalone_mode=False)
    return calls[0]


def test_a_field_of_the_same_name_does_not_capture_an_option() -> None:
    """Otherwise the field `seed`, meant for `check`, would take `--seed` from `simulate`."""
    fields = {name for kind in (Limits, SearchOptions, CheckOptions) for name in fields_dict(kind)}
    paths = {"junit", "sarif", "markdown", "html_report"}
    names = (fields | GROUP_FIELDS) - paths
    defaults, _ = received()
    options, own = received(*sorted(names))
    assert own == dict.fromkeys(names, 7)
    assert options == defaults


@pytest.mark.parametrize(
    ("words", "implementation"),
    [
        ("simulate a.model --seed 7", "simulate.simulate"),
        ("prove a.model --seed 7", "prove.Proving"),
        ("drive a.model c --seed 7 -- adapter", "drive.drive_command"),
    ],
    ids=["simulate", "prove", "drive"],
)
def test_each_command_gets_its_own_seed(
    words: str, implementation: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "a.model").write_text(MODEL, "utf-8")
    called = Mock()
    monkeypatch.setattr(f"modelcheck.frontends.commands.{implementation}", called)
    ran = run(*words.split(), cwd=tmp_path)
    assert ran.code == 0, ran
    own = (each for each in called.call_args.args if not isinstance(each, CheckOptions))
    assert [each.seed for each in own if hasattr(each, "seed")] == [7]


@pytest.mark.parametrize("name", sorted(program.commands))
def test_each_option_has_a_field_or_a_parameter_that_is_read(name: str) -> None:
    command = program.commands[name]
    assert len({each.name for each in command.params}) == len(command.params), "a name is repeated"
    own = set()
    for each in command.params:
        if isinstance(each, SharedOption):
            assert each.name in each.group._fields
        else:
            own.add(each.name)

    function = inspect.unwrap(command.callback)
    parameters = set(inspect.signature(function).parameters) - {"options", "out"}
    if "selected" in parameters:
        own = (own - {"arguments", "names", "paths_only"}) | {"selected"}
    assert parameters == own
    nodes = ast.walk(ast.parse(inspect.getsource(function)))
    assert parameters <= {each.id for each in nodes if isinstance(each, ast.Name)}


def test_each_field_of_a_group_is_read() -> None:
    nodes = ast.walk(ast.parse(inspect.getsource(invocation)))
    assert not GROUP_FIELDS - {each.attr for each in nodes if isinstance(each, ast.Attribute)}


def test_each_declaration_is_a_command_of_the_same_name() -> None:
    names = {each.name.replace("_", "-") for each in pkgutil.iter_modules(declarations.__path__)}
    commands = {name: command.name for name, command in program.commands.items()}
    assert commands == {name: name for name in names}


def test_help_loads_nothing_heavy() -> None:
    script = """
import sys
from modelcheck.frontends import cli
assert cli._run(["prove", "--help"]) == 0
assert cli._run(["--help"]) == 0
assert not {"attrs", "lark", "llvmlite", "rich", "z3"} & set(sys.modules)
"""
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    done = subprocess.run([sys.executable, "-c", script], capture_output=True, env=environment)
    assert done.returncode == 0, done.stderr

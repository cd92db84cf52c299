"""Each option of a command is a keyword of its function, with the same default, range and effect.

For `check`, each option is also a setting of the pytest plugin. The tables list the exceptions.
"""

from __future__ import annotations

import ast
import asyncio
import inspect
import re
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path

import click
import pytest
from attrs import asdict

import modelcheck
from modelcheck.frontends import cli, pytest_plugin
from modelcheck.frontends.commands.option_groups import OutputGroup, SettingsGroup
from modelcheck.frontends.running.runner import Runner
from tests.command import run

DOCS = Path(__file__).resolve().parents[3] / "docs"
MODEL = str(Path(__file__).parent / "models" / "needless_crash.model")

# --- the exceptions ------------------------------------------------------------------

ONLY_IN_COMMANDS = {*OutputGroup._fields, "names", "paths_only", "watch", "total_seconds"}
"""A function returns its result instead of printing it, and runs one file once."""

NOT_IN_FUNCTION = {
    # Like `--html`, `tla` only writes files. The others are hidden, for the engine or the action.
    "check": {"tla", "before_prove", "emit", "skip", "hand_over"},
    "prove": {"bound"},  # it runs checks, and has no proofs to return
    "audit": {"shown_runs"},  # it only selects what is printed; the result has every run
}

NOT_IN_COMMAND = {
    "drive": {"overlap"},
    "drive_async": {"overlap"},
}

NOT_IN_PYTEST = {
    "settings", "threads", "keep_going", "hunt", "grow", "checkpoint", "cluster", "engine",
    "symmetry", "start",
}  # fmt: skip
"""The options of `check` for which the plugin always uses the default."""

# --- names, defaults and ranges ------------------------------------------------------


class Adapter:
    """No test gets as far as using it."""


ARGUMENTS = {
    "check": (MODEL,),
    "simulate": (MODEL,),
    "prove": (MODEL,),
    "audit": (MODEL,),
    "conform": (MODEL, "once", "log.jsonl"),
    "drive": (MODEL, "once", Adapter),
    "drive_async": (MODEL, "once", Adapter),
}
COMMANDS = {"drive_async": "drive"}
RENAMED = {"waivers": "waive", **dict.fromkeys(SettingsGroup._fields, "settings")}

each_function = pytest.mark.parametrize("function", ARGUMENTS)


def command_of(function: str) -> click.Command:
    return cli.program.get_command(None, COMMANDS.get(function, function))


def options_of(function: str) -> dict[str, click.Option]:
    """The options of the command that the function must have, by the names of their keywords."""
    options = (each for each in command_of(function).params if isinstance(each, click.Option))
    named = {RENAMED.get(each.name, each.name): each for each in options}
    left_out = ONLY_IN_COMMANDS | NOT_IN_FUNCTION.get(function, set())
    return {name: option for name, option in named.items() if name not in left_out}


def keywords_of(function: str) -> dict[str, object]:
    """The keywords of a function, with their defaults."""
    parameters = inspect.signature(getattr(modelcheck, function)).parameters.values()
    assert all(each.kind is not each.VAR_KEYWORD for each in parameters)
    return {each.name: each.default for each in parameters if each.kind is each.KEYWORD_ONLY}


def call(function: str, **keywords: object) -> None:
    result = getattr(modelcheck, function)(*ARGUMENTS[function], **keywords)
    if inspect.iscoroutine(result):
        asyncio.run(result)


def in_python(value: object) -> object:
    """Spell the value of an option as that of a keyword."""
    return {"on": True, "off": False, (): None}.get(value, value)


@each_function
def test_the_keywords_and_defaults_are_those_of_the_command(function: str) -> None:
    options = options_of(function)
    keywords = keywords_of(function)
    missing = options.keys() - keywords.keys()
    module = getattr(modelcheck, function).__module__
    assert not missing, f"add the keywords {missing} to `{function}` in {module}"
    assert keywords.keys() - options.keys() == {"reporter", *NOT_IN_COMMAND.get(function, ())}
    command = command_of(function)
    words = ["x" for each in command.params if each.required]
    # click keeps the help option of the first context, so that needs the settings of the program.
    defaults = command.make_context(function, words, **cli.program.context_settings).params
    of_command = {name: in_python(defaults[option.name]) for name, option in options.items()}
    assert {name: in_python(keywords[name]) for name in options} == of_command


@each_function
def test_every_keyword_is_read_and_documented(function: str) -> None:
    source = ast.parse(inspect.getsource(getattr(modelcheck, function)))
    read = {node.id for node in ast.walk(source) if isinstance(node, ast.Name)}
    assert keywords_of(function).keys() - read == set(), "these keywords have no effect"
    words = re.findall(r"\w+", getattr(modelcheck, function.removesuffix("_async")).__doc__)
    assert keywords_of(function).keys() - words == set(), "describe these in the docstring"


def invalid_values(kind: click.ParamType) -> list[object]:
    if isinstance(kind, click.Choice):
        return ["nonsense"]
    values = []
    if isinstance(kind, click.IntRange | click.FloatRange):
        if kind.min is not None:
            values.append(kind.min if kind.min_open else kind.min - 1)
        if kind.max is not None:
            values.append(kind.max + 1)
    if isinstance(kind, click.FloatRange):
        values.append(float("nan"))
    return values


@each_function
def test_a_value_that_the_command_rejects_raises(function: str) -> None:
    for name, option in options_of(function).items():
        for value in invalid_values(option.type):
            with pytest.raises(ValueError, match=name):
                call(function, **{name: [value] if option.multiple else value})
                pytest.fail(f"`{function}` accepts {name}={value!r}; see api/arguments.py")


def test_pytest_has_a_setting_for_each_option_of_check() -> None:
    wanted = options_of("check").keys() - NOT_IN_PYTEST
    missing = wanted - pytest_plugin._DECLARED.keys()
    assert not missing, f"add {missing} to `_DECLARED` in pytest_plugin.py, or to NOT_IN_PYTEST"
    assert pytest_plugin._DECLARED.keys() - wanted == {"html"}


@pytest.mark.parametrize("name", options_of("check"))
def test_an_option_of_check_is_in_the_documentation(name: str) -> None:
    wanted = {"reference/api.md": f"`{name}="}
    if name not in NOT_IN_PYTEST:
        wanted["how-to/pytest.md"] = f"`modelcheck_{name}`"
    for page, text in wanted.items():
        if text not in (DOCS / page).read_text("utf-8"):
            pytest.fail(f"add {text} to docs/{page}")


# --- effects -------------------------------------------------------------------------

SAMPLES = {
    "settings": ("none", modelcheck.Settings(other_faults=False)),
    "memory": ("1M", 2**20),
    "disk": ("off", False),
    "threads": ("251", 251),  # the default is the number of processors
    "weights": ("send=2", {"send": 2}),
}
"""The text of an option and the value of its keyword, where `sample` cannot guess them."""


def sample(name: str, option: click.Option) -> tuple[str, object]:
    """A value other than the default, as text and in Python."""
    if name in SAMPLES:
        return SAMPLES[name]
    if option.is_flag:
        return "true", True
    if isinstance(option.type, click.Choice):
        choice = next(each for each in option.type.choices if each != option.default)
        return choice, in_python(choice)
    is_number = isinstance(option.type, type(click.INT) | type(click.FLOAT))
    value = 7 if is_number else "x"
    return str(value), [value] if option.multiple else value


def words_for(option: click.Option, text: str) -> list[str]:
    return [option.opts[0]] if option.is_flag else [option.opts[0], text]


class Spy:
    """Takes the place of the function that does the work, and keeps the options that it gets."""

    def __init__(self, pick: Callable[..., object]) -> None:
        self._pick = pick
        self._seen: list[object] = []

    def __call__(self, *arguments: object, **_: object) -> None:
        self._seen.append(self._pick(*arguments))
        raise modelcheck.SpecError([modelcheck.Diagnostic("unknown-check", "seen by the spy")])

    def during(self, action: Callable[[], object]) -> dict[str, object]:
        self._seen.clear()
        try:
            action()
        except modelcheck.SpecError as error:
            assert "seen by the spy" in str(error)
        (options,) = self._seen
        # No option sets these.
        set_by_caller = ("all_traces", "deadline")
        return asdict(options, filter=lambda field, _: field.name not in set_by_caller)


@pytest.mark.parametrize("name", options_of("check"))
def test_an_option_of_check_reaches_the_runner_from_everywhere(
    name: str, pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch
) -> None:
    spy = Spy(lambda runner: runner.options)
    monkeypatch.setattr(Runner, "instantiate", lambda runner, *_: spy(runner))
    option = options_of("check")[name]
    text, value = sample(name, option)
    if name == "cache":  # the plugin makes the path absolute, since a test may change directory
        text = value = str(pytester.path / text)
    default = spy.during(partial(run, "check", MODEL))
    expected = spy.during(partial(run, "check", MODEL, *words_for(option, text)))
    assert expected != default, f"the command does not pass `{name}` on to the runner"
    of_function = spy.during(partial(call, "check", **{name: value}))
    assert of_function == expected, f"pass `{name}` on in api/checks.py"
    if name not in NOT_IN_PYTEST:
        config = pytester.parseconfigure(f"--modelcheck-{name.replace('_', '-')}={text}")
        of_plugin = spy.during(lambda: spy(pytest_plugin._runner(config)))
        assert of_plugin == expected, f"pass `{name}` on in `_runner` of pytest_plugin.py"


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("function", "worker", "position", "passed_apart"),
    [
        ("simulate", "run_simulation", 1, {"settings", "start"}),
        ("prove", "decide", 2, {"settings", "waive"}),
        ("audit", "run_audit", 2, set()),
        ("drive", "drive_adapter", 2, {"settings", "svg"}),
        ("drive_async", "drive_adapter", 2, {"settings", "svg"}),
    ],
)
@pytest.mark.usefixtures("here")
def test_a_keyword_has_the_effect_of_its_option(
    function: str,
    worker: str,
    position: int,
    passed_apart: set[str],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    command = command_of(function).name
    spy = Spy(lambda *arguments: arguments[position])
    monkeypatch.setattr(f"modelcheck.frontends.commands.{command}.{worker}", spy)
    monkeypatch.setattr(f"{getattr(modelcheck, function).__module__}.{worker}", spy)
    # The function `audit` does not fork unasked.
    first = [command, MODEL, "-j1"] if command == "audit" else [command, MODEL]
    last = ["once", "--", sys.executable, "-Sc", "pass"] if command == "drive" else []
    default = spy.during(partial(run, *first, *last))
    assert spy.during(partial(call, function)) == default
    for name, option in options_of(function).items():
        if name not in passed_apart:
            text, value = sample(name, option)
            expected = spy.during(partial(run, *first, *words_for(option, text), *last))
            assert spy.during(partial(call, function, **{name: value})) == expected != default, name

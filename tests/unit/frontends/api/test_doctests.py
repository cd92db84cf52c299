"""Every example in a docstring of the Python interface runs as shown.

The sessions of `docs/reference/api.md` are run with those of the other documents.
"""

from __future__ import annotations

import doctest
from pathlib import Path
from types import ModuleType

import pytest

import modelcheck
from modelcheck.core.model import plain
from modelcheck.engines.tla import naming
from modelcheck.frontends.api import checks, logs, readable, simulations
from modelcheck.language.loading import file, loader

ROOT = Path(__file__).resolve().parents[4]


@pytest.mark.ci_cases(2)
@pytest.mark.slow
@pytest.mark.parametrize(
    "module",
    [checks, logs, simulations, readable, file, loader, plain, naming],
    ids=lambda m: m.__name__,
)
def test_the_examples_of_a_module_run(module: ModuleType, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(ROOT)
    report: list[str] = []
    runner = doctest.DocTestRunner()
    for test in doctest.DocTestFinder().find(module, extraglobs={"load": modelcheck.load}):
        runner.run(test, out=report.append)
    failed, tried = runner.summarize(verbose=False)
    assert tried
    assert not failed, "".join(report)


def test_every_public_name_says_what_it_is() -> None:
    for name in modelcheck.__all__:
        public = getattr(modelcheck, name)
        if name == "Plain":  # an alias has no place for it
            continue
        assert public.__doc__, name

"""Each contract of `.importlinter` can fail. `.ci/run` checks that the real package keeps them."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from configparser import ConfigParser
from pathlib import Path

import pytest

from tests.corpus import ROOT

grimp = pytest.importorskip("grimp", reason="import-linter is in the extra `dev`")

PLANTED = {
    "packages": ("checking.decide", ".explaining.diagnose.fair_loop"),
    "frontends": ("frontends.running.runner", ".frontends.api.checks"),
    "language": ("language.parse.lines", ".language.resolve.file"),
    "engines": ("engines.native.engine", ".engines.reference.semantics"),
    "core": ("core.model.values", ".core.results.trace"),
    "support": ("support.source", ".support.diagnostics"),
    "libraries": ("report.status", "z3"),
    "independence": ("engines.solver.encoder", ".core.interpreter.terms"),
    "verdicts-only": ("auditing.audit", ".core.interpreter.terms"),
    "linearizability": ("core.linearizability.numbering", ".core.results.trace"),
    "parse": ("language.parse.lines", ".core.model.types"),
    "resolve": ("language.resolve.checks", ".language.parse.parser"),
    "report": ("report.status", ".engines.native.jit"),
    "conformance": ("conformance.logs.checker", ".pipelines.faults"),
    "proofs": ("checking.search", ".engines.solver.queries"),
    "entry": ("frontends.cli", ".explaining.grow"),
    "commands": ("frontends.commands.check", ".frontends.api.checks"),
    "api": ("frontends.api.proofs", ".language.resolve.file"),
    "plugin": ("frontends.pytest_plugin", ".engines.native.jit"),
    "browse": ("frontends.browse.server", ".engines.native.jit"),
    "lsp": ("frontends.lsp.server", ".explaining.grow"),
    "running": ("frontends.running.runner", ".auditing.result"),
    "exports": (".", ".engines.native.jit"),
    "public-names": ("frontends.commands.list", "modelcheck"),
    "lemmas": ("engines.proving.prove", ".engines.proving.lemmas.search"),
    "proved": ("frontends.commands.prove", ".engines.proving.prove"),
    "decision": ("engines.proving.decision", ".engines.proving.table"),
    "stages": ("checking.search", ".engines.search.stages.search"),
    "tla": ("checking.search", ".engines.tla.export"),
    "cache": ("report.status", ".support.cache"),
    "writing": ("report.status", ".support.writing"),
    "sealed": ("report.status", ".support.sealed"),
    "workers": ("report.status", ".support.worker_pool"),
    "recursion": ("report.status", ".support.recursion"),
    "text": ("core.model.values", ".support.text"),
    "diagnostics": ("engines.solver.encoder", ".support.diagnostics"),
    "files": ("support.cache", ".support.source"),
}
"""For each contract, a module of ours and what it must not import. A dot stands for the package."""

CYCLE = (
    ("engines.native.search.levels", ".engines.native.cluster.exchange"),
    ("engines.native.cluster.driver", ".engines.native.search.store"),
)
"""A cycle between two folders, without one between modules."""


def contracts() -> dict[str, dict[str, str]]:
    parser = ConfigParser()
    parser.read(ROOT / ".importlinter", "utf-8")
    sections = (name for name in parser if name.startswith("importlinter:contract:"))
    return {name.rpartition(":")[2]: dict(parser[name]) for name in sections}


def absolute(name: str) -> str:
    return f"modelcheck{name}".rstrip(".") if name.startswith(".") else name


@pytest.fixture(scope="module")
def complaints(tmp_path_factory: pytest.TempPathFactory) -> dict[str, str]:
    """The report of each broken contract by its name, for modules with only the planted imports."""
    folder = tmp_path_factory.mktemp("planted")
    shutil.copy(ROOT / ".importlinter", folder)
    for path in (ROOT / "modelcheck").rglob("*.py"):
        copy = folder / path.relative_to(ROOT)
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.touch()
    for importer, imported in (*PLANTED.values(), *CYCLE):
        stem = "__init__" if importer == "." else importer.replace(".", "/")
        with (folder / "modelcheck" / f"{stem}.py").open("a") as file:
            file.write(f"def later():\n    import {absolute(imported)}\n")
    done = subprocess.run(
        [Path(sys.executable).with_name("lint-imports"), "--no-cache"],
        cwd=folder,
        env=os.environ | {"COLUMNS": "300"},
        capture_output=True,
        text=True,
    )
    assert done.returncode == 1, done.stdout + done.stderr
    _, *parts = re.split(r"^(.+)\n-+$", done.stdout, flags=re.MULTILINE)
    return dict(zip(parts[::2], parts[1::2], strict=True))


@pytest.mark.parametrize("contract", [each for each in contracts() if each != "cycles"])
def test_a_planted_import_breaks_its_contract(contract: str, complaints: dict[str, str]) -> None:
    importer, imported = PLANTED[contract]
    planted = f"{absolute('.' + importer)} -> {absolute(imported)} "
    assert planted in complaints[contracts()[contract]["name"]]


def test_a_planted_cycle_between_folders_is_found(complaints: dict[str, str]) -> None:
    assert "modelcheck.engines.native." in complaints[contracts()["cycles"]["name"]]


def test_the_contract_for_libraries_names_every_library() -> None:
    """A contract cannot forbid all that is not in the standard library."""
    graph = grimp.build_graph("modelcheck", include_external_packages=True, cache_dir=None)
    libraries = {name.partition(".")[0] for name in graph.modules} - sys.stdlib_module_names
    restricted = contracts()["libraries"]["forbidden_modules"].split()
    assert libraries == {"modelcheck", "attrs", *restricted}

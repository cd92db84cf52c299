"""On Python 3.15, a command loads only the modules that it uses, and leaves other code alone."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path
from textwrap import dedent

import click
import pytest

from modelcheck.frontends import cli
from modelcheck.frontends.commands.new import text_of
from modelcheck.support import lazy_imports
from tests.command import run

pytestmark = pytest.mark.skipif(sys.version_info < (3, 15), reason="needs lazy imports")

ROOT = Path(__file__).parents[3]


def python(code: str, *arguments: str) -> str:
    command = [sys.executable, "-c", dedent(code), *arguments]
    return subprocess.check_output(command, cwd=ROOT, text=True)


def test_a_check_loads_no_module_that_it_does_not_use(tmp_path: Path) -> None:
    (model := tmp_path / "lease.model").write_text(text_of("lease"), "utf-8")
    code = """
        import sys
        from modelcheck.frontends import cli
        assert cli._run(sys.argv[1:]) == 0
        print(*sys.modules)
        """
    loaded = python(code, "check", "-j1", str(model)).split()
    assert "modelcheck.engines.native.engine" in loaded
    assert "modelcheck.engines.native.search.checkpoint" not in loaded


def test_other_libraries_import_at_once_and_workers_inherit_everything(tmp_path: Path) -> None:
    (tmp_path / "library.py").write_text("import its_side_effect", "utf-8")
    (tmp_path / "its_side_effect.py").touch()
    code = """
        import sys
        from modelcheck.support.lazy_imports import finish_imports, lazy_imports

        def load():
            import library, modelcheck.language.loading.loader

        sys.path.append(sys.argv[1])
        with lazy_imports():
            load()
            assert "its_side_effect" in sys.modules
            indirect = "modelcheck.language.resolve.expressions.terms"
            print(indirect in sys.modules, finish_imports(), indirect in sys.modules)
        """
    assert python(code, str(tmp_path)).split() == ["False", "None", "True"]


@pytest.mark.parametrize(
    ("command", "limit", "mode"),
    [
        ("list", None, "all"),
        ("list", 1 << 40, "normal"),
        ("drive", None, "normal"),
        ("conform", None, "normal"),
    ],
)
def test_the_mode_during_and_after_a_command(command, limit, mode, monkeypatch) -> None:
    seen = []
    probe = click.Command(command, callback=lambda: seen.append(sys.get_lazy_imports()))
    monkeypatch.setitem(cli.program.commands, command, probe)
    monkeypatch.setattr(lazy_imports, "address_space_limit", lambda: limit)
    assert run(command).code == 0
    assert (seen, sys.get_lazy_imports(), sys.get_lazy_imports_filter()) == ([mode], "normal", None)

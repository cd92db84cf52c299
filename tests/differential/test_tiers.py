"""CI runs a sample of the tests that guard verdicts: those here, and those in `tests/fuzz/`."""

from __future__ import annotations

import ast
from pathlib import Path

from tests.lint import lint

HERE = Path(__file__).parent
NEEDS_TLC = HERE / "tlc" / "test_tlc.py"
"""It needs Java. CI compares the engines with TLC's recorded results instead."""


def is_outside_ci(marks: list[ast.expr]) -> bool:
    """Whether these marks keep all cases out of CI. The mark of a single case does not count."""
    return any(ast.unparse(each).endswith(("mark.nightly", "mark.release")) for each in marks)


def has_cases_in_ci(path: Path) -> None:
    tests = []
    for node in ast.parse(path.read_text("utf-8")).body:
        match node:
            case ast.Assign([ast.Name("pytestmark")], ast.List(marks)):
                assert not is_outside_ci(marks), "CI runs none of its tests"
            case ast.Assign([ast.Name("pytestmark")], mark):
                assert not is_outside_ci([mark]), "CI runs none of its tests"
            case ast.FunctionDef(name) if name.startswith("test_"):
                tests.append(node)
    left_out = [each for each in tests if is_outside_ci(each.decorator_list)]
    assert left_out != tests, "CI runs none of its tests"
    for test in left_out:
        fixtures = [each.arg for each in test.args.args]
        assert "new_seeds" not in fixtures, f"CI does not run the fuzzer {test.name}"


def test_ci_runs_every_fuzzer_and_a_test_of_every_file() -> None:
    files = {*HERE.rglob("test_*.py"), *HERE.with_name("fuzz").rglob("test_*.py")}
    lint(sorted(files - {NEEDS_TLC}), has_cases_in_ci)

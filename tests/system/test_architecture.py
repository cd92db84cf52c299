"""Who may import whom, by the table of docs/explanation/reading.md, and who may write files."""

from __future__ import annotations

import ast
import re
import sys
from functools import cache
from graphlib import CycleError, TopologicalSorter
from pathlib import Path

import pytest
from attrs import frozen

ROOT = Path(__file__).resolve().parents[2]
PACKAGE = "modelcheck"


def _table(heading: str) -> dict[str, frozenset[str]]:
    """The rows of a table in docs/explanation/reading.md."""
    page = (ROOT / "docs" / "explanation" / "reading.md").read_text("utf-8")
    table = page.partition(heading)[2].partition("\n\n")[0]
    rows = re.findall(r"^\| `(\w+)` \| (.*) \|$", table, re.MULTILINE)
    return {name: frozenset(re.findall(r"`([\w.]+)`", text)) for name, text in rows}


ALLOWED = _table("| package | may import |")
THIRD_PARTY = _table("| library | is imported by |") | {"attrs": frozenset(ALLOWED)}


@frozen
class Import:
    """One import of a module.

    module    dotted, below the package: `model.terms`
    imported  the whole dotted name that is imported
    """

    module: str
    imported: str
    line: int


@cache
def modules() -> dict[str, Path]:
    """Every module of the package by its dotted name below it."""
    found = {}
    for path in sorted((ROOT / PACKAGE).rglob("*.py")):
        parts = path.relative_to(ROOT / PACKAGE).with_suffix("").parts
        if len(parts) > 1 and parts[-1] == "__init__":
            parts = parts[:-1]
        found[".".join(parts)] = path
    return found


def imports_of(module: str, text: str, *, is_package: bool = False) -> list[Import]:
    """All of them: also those in functions, and those for the type checker."""
    return [
        Import(module, prefix + alias.name, node.lineno)
        for node in ast.walk(ast.parse(text))
        if isinstance(node, ast.Import | ast.ImportFrom)
        for prefix in [
            "" if isinstance(node, ast.Import) else f"{_absolute(module, node, is_package)}."
        ]
        for alias in node.names
    ]


def _absolute(module: str, statement: ast.ImportFrom, is_package: bool) -> str:
    if not statement.level:
        return statement.module or ""
    here = f"{PACKAGE}.{module}".split(".")
    keep = len(here) - statement.level + (1 if is_package else 0)
    return ".".join([*here[:keep], *([statement.module] if statement.module else [])])


def ours(imported: str) -> str | None:
    """The dotted name below the package, None for somebody else's module."""
    if imported == PACKAGE:
        return "__init__"
    if imported.startswith(f"{PACKAGE}."):
        return imported.removeprefix(f"{PACKAGE}.")
    return None


def under(name: str, prefixes: frozenset[str]) -> bool:
    return any(name == p or name.startswith(f"{p}.") for p in prefixes)


def broken_rules(imports: list[Import]) -> list[str]:
    """What the imports do that the tables do not allow."""
    broken = []
    for each in imports:
        part = each.module.split(".")[0]
        where = f"{each.module}:{each.line} imports {each.imported}"
        name = ours(each.imported)
        if name is not None:
            if part not in ALLOWED:
                broken.append(f"{where}: the part `{part}` has no row")
            elif not under(name, ALLOWED[part] | {part, "lazy_attrs", "callbacks"}):
                broken.append(f"{where}: not allowed for `{part}`")
            continue
        top = each.imported.split(".")[0]
        if top in sys.stdlib_module_names:
            continue
        if not under(each.module, THIRD_PARTY.get(top, frozenset())):
            broken.append(f"{where}: `{top}` stops at one place, and this is not it")
    return broken


@cache
def all_imports() -> list[Import]:
    return [
        each
        for module, path in modules().items()
        for each in imports_of(
            module, path.read_text("utf-8"), is_package=path.name == "__init__.py"
        )
    ]


def test_every_import_is_in_the_table() -> None:
    imports = all_imports()
    assert imports
    assert not broken_rules(imports)


def test_every_part_has_a_row_and_every_row_a_part() -> None:
    assert {module.split(".")[0] for module in modules()} == set(ALLOWED)


def test_a_part_imports_only_parts_above_it() -> None:
    above = set[str]()
    for part, allowed in ALLOWED.items():
        assert {name.split(".")[0] for name in allowed} <= above, part
        above.add(part)


@pytest.mark.parametrize(
    ("module", "text"),
    [
        ("model.terms", "from modelcheck.parse import tree"),
        ("model.terms", "import lark"),
        ("model.terms", "def f():\n    import modelcheck.report"),
        ("resolve.symbols.types", "from modelcheck.parse.parser import parse"),
        ("resolve.symbols.types", "from ...parse import parser"),
        ("report.table", "from modelcheck.api import check"),
        ("report.table", "import click"),
        ("native.search", "from modelcheck.reference.semantics import steps"),
        ("solver.encode", "from modelcheck.reference import semantics"),
        ("native.lower", "from ..interpreter.terms import meaning"),
        ("api", "import numpy"),
        ("newcomer", "from modelcheck.model import terms"),
    ],
)
def test_a_planted_import_is_caught(module: str, text: str) -> None:
    assert broken_rules(imports_of(module, text))


@pytest.mark.parametrize(
    ("module", "text"),
    [
        ("resolve.symbols.types", "from modelcheck.parse import tree"),
        ("resolve.symbols.types", "from modelcheck.parse.tree import Name"),
        ("reference.search", "from . import semantics"),
        ("parse.parser", "from lark import Lark"),
        ("cli", "import click\nimport json"),
        ("report.table", "from attrs import frozen"),
    ],
)
def test_an_allowed_import_is_let_through(module: str, text: str) -> None:
    assert not broken_rules(imports_of(module, text))


def cycle_among(imports: list[Import]) -> list[str]:
    """An import cycle between modules or folders, at any depth; empty if there is none.

    An import counts as an edge between the two entries of the deepest folder that holds both ends.
    So `native.search.store` importing `native.kernel.abi` is an edge from `native.search` to
    `native.kernel`. A cycle of modules always shows as a cycle of such edges.
    """
    known = modules()

    def location(module: str) -> list[str]:
        is_package = module != "__init__" and known[module].name == "__init__.py"
        return module.split(".") + (["__init__"] if is_package else [])

    needs: dict[str, set[str]] = {}
    for each in imports:
        name = ours(each.imported)
        if name is None:
            continue
        # `from modelcheck.model import terms` names a module, `from .terms import Read` one of its
        # contents.
        target = name if name in known else name.rpartition(".")[0]
        if target not in known or target == each.module:
            continue
        here, there = location(each.module), location(target)
        depth = 1
        while here[:depth] == there[:depth]:
            depth += 1
        needs.setdefault(".".join(here[:depth]), set()).add(".".join(there[:depth]))
    try:
        TopologicalSorter(needs).prepare()
    except CycleError as error:
        return list(error.args[1])
    return []


def test_there_is_no_import_cycle_between_modules_or_folders() -> None:
    assert cycle_among(all_imports()) == []


@pytest.mark.parametrize(
    ("module", "text"),
    [
        ("model.types", "from modelcheck.model import terms"),
        ("native.search.levels", "from modelcheck.native.cluster import exchange"),
        ("native.kernel.build", "from modelcheck.native import jit"),
        ("report.trace.picture.svg", "from modelcheck.report.checks import summary"),
        ("resolve.symbols.uses", "from modelcheck.resolve.declarations import fairness"),
    ],
)
def test_a_planted_cycle_is_caught(module: str, text: str) -> None:
    assert cycle_among([*all_imports(), *imports_of(module, text)])


def stale_pointers(module: str, text: str) -> list[str]:
    """The pointers to modules in a text that lead nowhere.

    A pointer stands in backticks. It is a path below the package, the repository or one of the
    module's own folders; or a dotted name that starts with a folder of the package.
    """
    known = modules()
    folders = [folder for folder in known[module].parents if folder.is_relative_to(ROOT)]
    stale = [
        path
        for path in re.findall(r"`([\w/]+\.(?:py|c|h))`", text)
        if not any((folder / path).is_file() for folder in folders)
        and ("/" in path or not any((ROOT / PACKAGE).rglob(path)))
    ]
    for dotted in re.findall(r"`([a-z_]+(?:\.\w+)+)`", text):
        parts = dotted.split(".")
        if (ROOT / PACKAGE / parts[0]).is_dir() and dotted not in known:
            owner = known.get(".".join(parts[:-1]))
            defined = rf"^\s*(def |class )?{parts[-1]}\b"
            if owner is None or not re.search(defined, owner.read_text("utf-8"), re.MULTILINE):
                stale.append(dotted)
    return stale


def test_pointers_to_modules_lead_somewhere() -> None:
    stale = [
        f"{module}: {pointer}"
        for module, path in modules().items()
        for pointer in stale_pointers(module, path.read_text("utf-8"))
    ]
    assert stale == []


def test_a_stale_pointer_is_caught() -> None:
    text = "See `model/terms.py`, `model/gone.py`, `types.py`, `gone.py` and `native.gone`."
    assert stale_pointers("model.values", text) == ["model/gone.py", "gone.py", "native.gone"]


def test_lemma_search_is_used_only_through_its_package() -> None:
    outside = (each for each in all_imports() if not each.module.startswith("proving.lemmas"))
    used = {each.imported.partition("modelcheck.proving.lemmas.")[2] for each in outside}
    assert used == {"", "prove_by_pdr", "suggest_lemma"}


# --- writing files -------------------------------------------------------------------

_WRITING_CALL = re.compile(
    r".*\.(write_text|write_bytes|touch|mkdir|rmdir|unlink|chmod|symlink_to|hardlink_to|tofile)"
    r"|os\.(open|makedirs|remove|removedirs|rename|renames|replace|truncate|link|symlink)"
    r"|shutil\.(copy|copy2|copyfile|copymode|copytree|move|rmtree)"
    r"|(\w+\.)?(mkstemp|NamedTemporaryFile|FileIO)"
)

OTHER_WRITERS = {
    ("parse.parser", "TABLES.write_bytes"): "no command regenerates the tables",
    ("lsp.server", "shutil.rmtree"): "the server's own temporary directory",
    ("cache", "folder.mkdir"): "the user's own cache",
    ("native.handover", "os.open"): "lock files in the user's own cache",
    ("native.compiler_lock", "os.open"): "lock files in the user's own cache",
    ("native.handover", "tempfile.mkstemp"): "a new temporary file",
    ("native.handover", "os.unlink"): "the same temporary file",
    ("native.search.checkpoint", "folder.rmdir"): "it follows no link",
}
"""The calls that change the file system without `writing.py`, and why each is safe."""


def writing_calls(text: str) -> set[str]:
    """The functions by which a module changes the file system, as far as their names tell."""
    found = set()
    for call in (node for node in ast.walk(ast.parse(text)) if isinstance(node, ast.Call)):
        name = ast.unparse(call.func)
        if not name.endswith(("open", ".replace", ".rename")) and not _WRITING_CALL.fullmatch(name):
            continue  # to unparse the arguments of every call would take seconds
        arguments = [ast.unparse(each) for each in (*call.args, *call.keywords)]
        has_mode = any(re.fullmatch(r"mode|(mode=)?'[rbt]*[wax+][bt+]*'", e) for e in arguments)
        opens = name.rpartition(".")[2] == "open" and has_mode
        # Unlike the `replace` of a string, that of a path has a single argument.
        moves = name.endswith((".replace", ".rename")) and len(call.args) == 1 == len(arguments)
        if (opens or moves or _WRITING_CALL.fullmatch(name)) and "os.devnull" not in arguments:
            found.add(name)
    return found


def test_files_are_written_only_through_the_module_that_guards_against_links() -> None:
    found = {
        (module, name)
        for module, path in modules().items()
        if module not in ("writing", "native.kernel.build")  # no command runs the latter
        for name in writing_calls(path.read_text("utf-8"))
    }
    assert found == set(OTHER_WRITERS)


@pytest.mark.parametrize(
    "text",
    ["p.write_text(t)", "open(p, 'w')", "p.open(mode='r+b')", "p.replace(q)", "os.remove(p)"],
)
def test_a_planted_write_is_caught(text: str) -> None:
    assert writing_calls(text)

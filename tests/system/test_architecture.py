"""The layout of the package, the pointers to its modules, and who may write files."""

from __future__ import annotations

import ast
import re
from functools import cache
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
PACKAGE = "modelcheck"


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
    text = "See `core/model/terms.py`, `model/gone.py`, `types.py`, `gone.py` and `core.gone`."
    assert stale_pointers("core.model.values", text) == ["model/gone.py", "gone.py", "core.gone"]


def test_the_package_has_twelve_folders_and_no_loose_modules() -> None:
    page = (ROOT / "ARCHITECTURE.md").read_text("utf-8")
    described = re.findall(r"^\| \[`(\w+)`\]", page, re.MULTILINE)
    assert len(described) == 12
    assert {name.partition(".")[0] for name in modules()} == {*described, "__init__", "__main__"}


@pytest.mark.parametrize("page", ["ARCHITECTURE.md", "HACKING.md"])
def test_the_guides_to_the_source_name_what_is_there(page: str) -> None:
    assert stale_pointers("__init__", (ROOT / page).read_text("utf-8")) == []


def test_the_ways_to_a_pass_lie_in_seven_files() -> None:
    page = (ROOT / "ARCHITECTURE.md").read_text("utf-8")
    section = page.split("## Every way to a PASS")[1].split("\n## ")[0]
    places = re.findall(r"\*\* `(?:\w+\.)?(\w+)` in \[?`([\w/.]+)`", section)
    assert len(places) == 10 and len({path for _, path in places}) == 7
    for function, path in places:
        assert f"def {function}(" in (ROOT / PACKAGE / path).read_text("utf-8")


def test_only_known_modules_say_that_a_check_is_as_expected() -> None:
    """A new one is a new way to a pass, which ARCHITECTURE.md must list."""
    sets_it = re.compile(r"\bas_expected=(?!None)|(?<![\w.])(with_results|conclude)\((?!self)")
    found = {name for name, path in modules().items() if sets_it.search(path.read_text("utf-8"))}
    assert found == {
        "core.results.expectations",
        "core.results.conclude",
        # The engines, and the layers around them
        "engines.reference.engine",
        "engines.search.native",
        "engines.search.capacities",
        # What `checking/search.py` adds
        "checking.hunt",
        "checking.hangs.limit_marks",
        "checking.from_a_run",
        "checking.hangs.real_hangs",
        "checking.hangs.hang_proofs",
        "checking.hangs.refined_goals",
        "checking.scenarios",
        "checking.covering_results",
        "engines.search.covering.verdicts",
        "checking.hangs.goal_verdicts",
        # Random runs: those that a check asks for or that follow its search, and `simulate`
        "checking.hangs.recovery.fixed_round",
        "checking.sampled",
        "checking.hangs.recovery.runs",
        "engines.native.simulation.verdicts",
        # No result of `check`: a neighbour, a bounded search by the solver, vacuity under pytest
        "checking.neighbours",
        "engines.proving.bounded",
        "frontends.running.coverage",
    }


def test_only_the_front_ends_import_a_module_by_a_string() -> None:
    """import-linter would not see such an import."""
    importers = {
        module.partition(".")[0]
        for module, path in modules().items()
        if re.search(r"\b(import_module|__import__)\(", path.read_text("utf-8"))
    }
    assert importers == {"__init__", "frontends"}


# --- writing files -------------------------------------------------------------------

_WRITING_CALL = re.compile(
    r".*\.(write_text|write_bytes|touch|mkdir|rmdir|unlink|chmod|symlink_to|hardlink_to|tofile)"
    r"|os\.(open|makedirs|remove|removedirs|rename|renames|replace|truncate|link|symlink)"
    r"|shutil\.(copy|copy2|copyfile|copymode|copytree|move|rmtree)"
    r"|(\w+\.)?(mkstemp|NamedTemporaryFile|FileIO)"
)

OTHER_WRITERS = {
    ("frontends.lsp.server", "shutil.rmtree"): "the server's own temporary directory",
    ("frontends.commands.terminal", "open"): "the standard output",
    ("support.cache", "folder.mkdir"): "the user's own cache",
    ("engines.native.search.checkpoint", "folder.rmdir"): "it follows no link",
    **{
        ("conformance.drive.redelivery.second_process.launch", call): "its own temporary directory"
        for call in ("question.write_bytes", "output.open", "self.answer_file.write_bytes")
    },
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
    exempt = ("support.writing", "engines.native.kernel.build")  # no command runs the latter
    found = {
        (module, name)
        for module, path in modules().items()
        if module not in exempt
        for name in writing_calls(path.read_text("utf-8"))
    }
    assert found == set(OTHER_WRITERS)


@pytest.mark.parametrize(
    "text",
    ["p.write_text(t)", "open(p, 'w')", "p.open(mode='r+b')", "p.replace(q)", "os.remove(p)"],
)
def test_a_planted_write_is_caught(text: str) -> None:
    assert writing_calls(text)


# --- other people's internals --------------------------------------------------------

_PUBLIC = {
    "atexit": {"register"},
    "lark": {"Lark", "Token", "Tree", "__version__"},
    "lark.exceptions": {"UnexpectedInput"},
    "lark.lark": {"PostLex"},
    "lark.lexer": {"PatternRE", "PatternStr", "TerminalDef"},  # what `edit_terminals` edits
}


def internals_used(text: str) -> set[str]:
    """The names of Lark and `atexit` that a module uses, and that are not known to be public.

    A module that imports Lark may not use a private attribute or option of any other object either.
    """
    nodes = list(ast.walk(ast.parse(text)))
    used = set()
    for node in nodes:
        match node:
            case ast.ImportFrom(str(module), names):
                used |= {(module, alias.name) for alias in names}
            case ast.Attribute(ast.Name(module), name):
                used.add((module, name))
    found = {
        name
        for module, name in used
        if module.partition(".")[0] in _PUBLIC and name not in _PUBLIC.get(module, ())
    }
    if re.search(r"^\s*(from|import) lark\b", text, re.MULTILINE):
        for node in nodes:
            match node:
                case ast.Attribute(ast.Name("self")):
                    pass
                case ast.Attribute(attr=name) | ast.keyword(str(name)) if re.match("_[^_]", name):
                    found.add(name)
    return found - {"_asdict"}  # a public method of named tuples


def test_no_private_name_of_lark_or_atexit_is_used() -> None:
    texts = (path.read_text("utf-8") for path in modules().values())
    users = [text for text in texts if "lark" in text or "atexit" in text]
    assert users
    assert {name for text in users for name in internals_used(text)} == set()


@pytest.mark.parametrize(
    "text",
    [
        "atexit._run_exitfuncs()",
        "from lark.parsers import lalr_analysis",
        "lark.lexer.has_interegular = False",
        "import lark\nparser.parser._parse_table",
        "from lark import Lark\nLark(text, _plugins={})",
    ],
)
def test_a_planted_private_name_is_caught(text: str) -> None:
    assert internals_used(text)

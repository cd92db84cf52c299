"""The generated grammar, and the extension that carries it."""

from __future__ import annotations

import json
import re
import runpy
import shutil
import subprocess
import zipfile
from functools import cache
from pathlib import Path

import pytest

import modelcheck
from modelcheck.language.parse import tree
from modelcheck.language.parse.parser import parse
from modelcheck.language.parse.tokens import scan
from modelcheck.support.source import Source

ROOT = Path(__file__).resolve().parents[3]
EXTENSION = ROOT / "editors" / "vscode"
GRAMMAR = EXTENSION / "syntaxes" / "model.tmLanguage.json"
MODULES = ROOT / "tests" / "node_modules"
CONSTRUCTS = ROOT / "tests" / "unit" / "language" / "parse" / "constructs.model"

needs_npm = pytest.mark.skipif(
    not (MODULES / "vscode-textmate").is_dir(), reason="needs `npm install --prefix tests`"
)

TOKENISE = """
const fs = require("fs"), textmate = require("vscode-textmate"), onig = require("vscode-oniguruma");
const [grammar, text] = process.argv.slice(1).map((path) => fs.readFileSync(path, "utf8"));
const wasm = fs.readFileSync(require.resolve("vscode-oniguruma/release/onig.wasm"));
const onigLib = onig.loadWASM(wasm).then(() => onig);
new textmate.Registry({ onigLib, loadGrammar: async () => JSON.parse(grammar) })
  .loadGrammar("source.modelcheck").then((loaded) => console.log(JSON.stringify(
    text.split("\\n").map((line) => loaded.tokenizeLine(line, null).tokens.flatMap(
      (each) => Array(each.endIndex - each.startIndex).fill(each.scopes[1] ?? "")
    ).slice(0, line.length))
  )));
"""


@cache
def patterns() -> tuple[re.Pattern[str], list[str]]:
    listed = json.loads(GRAMMAR.read_text("utf-8"))["patterns"]
    return re.compile("|".join(f"({e['match']})" for e in listed)), [e["name"] for e in listed]


def scopes(text: str) -> list[str]:
    """Of each character, as Python's expressions find them."""
    (pattern, names), found = patterns(), [""] * len(text)
    for each in pattern.finditer(text):
        found[each.start() : each.end()] = [names[(each.lastindex or 0) - 1]] * len(each[0])
    return found


def test_the_generated_files_are_fresh() -> None:
    made = runpy.run_path(str(ROOT / "editors" / "grammar.py"))
    for path, text in ((GRAMMAR, made["textmate"]()), (made["VIM"], made["vim"]())):
        assert path.read_text("utf-8") == text, "run `python -m editors.grammar`"


def test_every_keyword_has_a_colour_and_hardly_a_name_looks_like_one() -> None:
    text = CONSTRUCTS.read_text("utf-8")
    named = (tree.Identifier, tree.Name, tree.BindPattern)
    file = parse(Source("", text))
    nodes = tree.nodes((file, tree.messages(file), file.for_proofs))
    spans = [e.span for e in nodes if isinstance(e, named)]
    names = {at for each in spans for at in range(each.start, each.end)}
    found, plain, mistaken = scopes(text), [], []
    for word in (each for each in scan(text) if each.kind == "word" and each.text[0].islower()):
        keyword = found[word.start].startswith(("keyword", "storage", "support.type", "constant"))
        if word.start not in names and not keyword:
            plain.append(word.text)
        elif word.start in names and keyword:
            mistaken.append(word.text)
    assert plain == []
    assert len(mistaken) < len(spans) / 50, mistaken


@needs_npm
def test_the_library_of_vs_code_reads_the_grammar_as_python_does() -> None:
    command = ["node", "-e", TOKENISE, str(GRAMMAR), str(CONSTRUCTS)]
    done = subprocess.run(command, cwd=MODULES.parent, capture_output=True, check=True)
    lines = CONSTRUCTS.read_text("utf-8").split("\n")
    assert json.loads(done.stdout) == list(map(scopes, lines))


@pytest.mark.nightly
@needs_npm
def test_the_extension_packs_with_all_that_it_names(tmp_path: Path) -> None:
    folder = tmp_path / "extension"
    shutil.copytree(EXTENSION, folder, ignore=shutil.ignore_patterns("node_modules", "dist"))
    (folder / "node_modules").symlink_to(MODULES)
    subprocess.run([shutil.which("npm") or "npm", "run", "package"], cwd=folder, check=True)
    with zipfile.ZipFile(folder / f"modelcheck-{modelcheck.__version__}.vsix") as packed:
        manifest = packed.read("extension/package.json").decode()
        for path in re.findall(r'"\./(.*?)"', manifest):
            assert packed.read(f"extension/{path}")
        assert b"textDocument/codeLens" in packed.read("extension/dist/extension.js")
    installed = json.loads((MODULES.parent / "package.json").read_text())["devDependencies"]
    assert json.loads(manifest)["devDependencies"].items() <= installed.items()

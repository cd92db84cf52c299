"""The mistakes that can be planted in the product, and a seeded sample of them."""

from __future__ import annotations

import ast
import copy
import random
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from attrs import field, frozen

ROOT = Path(__file__).resolve().parents[2]

PACKAGES = (
    "language/resolve",
    "engines/native",
    "engines/solver",
    "engines/search",
    "engines/proving",
    "checking",
    "proving",
    "pipelines",
    "auditing",
    "conformance",
)
"""The packages that make verdicts."""

_SWAPPED: dict[type[ast.cmpop], type[ast.cmpop]] = {
    ast.Lt: ast.LtE,
    ast.LtE: ast.Lt,
    ast.Gt: ast.GtE,
    ast.GtE: ast.Gt,
    ast.Eq: ast.NotEq,
    ast.NotEq: ast.Eq,
    ast.Is: ast.IsNot,
    ast.IsNot: ast.Is,
    ast.In: ast.NotIn,
    ast.NotIn: ast.In,
}


@frozen
class Mistake:
    """A wrong expression in place of a right one. It stays equal to itself when its line moves."""

    path: str
    line: int = field(eq=False)
    function: str
    right: str
    wrong: str
    occurrence: int
    """How often the same mistake is possible earlier in the same function."""

    def __str__(self) -> str:
        return f"{self.path}:{self.line} in {self.function}: `{self.right}` -> `{self.wrong}`"


@frozen
class Site:
    """A mistake, with the node of the syntax tree that it replaces and the replacement."""

    mistake: Mistake
    right: ast.expr
    wrong: ast.expr


def draw(seed: int, count: int) -> list[Mistake]:
    """A uniform sample of the possible mistakes. A smaller sample is a prefix of a larger one."""
    mistakes = [
        site.mistake
        for package in PACKAGES
        for path in sorted((ROOT / "modelcheck" / package).rglob("*.py"))
        for site in sites(ast.parse(path.read_bytes()), path.relative_to(ROOT).as_posix())
    ]
    random.Random(seed).shuffle(mistakes)
    return mistakes[:count]


def is_possible(mistake: Mistake) -> bool:
    """Whether the product still has the expression that the mistake replaces."""
    path = ROOT / mistake.path
    found = sites(ast.parse(path.read_bytes()), mistake.path) if path.exists() else ()
    return any(site.mistake == mistake for site in found)


def sites(module: ast.Module, path: str) -> Iterator[Site]:
    """Every mistake that can be planted in the functions of a module."""
    seen: Counter[tuple[str, str, str]] = Counter()
    for name, function in _functions(module, prefix=""):
        for statement in function.body:
            for right, wrong in _replacements(statement):
                texts = (name, ast.unparse(right), ast.unparse(wrong))
                yield Site(Mistake(path, right.lineno, *texts, seen[texts]), right, wrong)
                seen[texts] += 1


def _functions(
    scope: ast.Module | ast.ClassDef, prefix: str
) -> Iterator[tuple[str, ast.FunctionDef | ast.AsyncFunctionDef]]:
    for node in scope.body:
        if isinstance(node, ast.ClassDef):
            yield from _functions(node, f"{prefix}{node.name}.")
        elif isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            yield prefix + node.name, node


def _replacements(node: ast.AST) -> Iterator[tuple[ast.expr, ast.expr]]:
    """Swap a comparison, drop an operand of `and` or `or`, or make an `if` false."""
    match node:
        case ast.Assert():
            return  # A weaker assertion changes nothing while the rest is right.
        case ast.If(test=test) | ast.IfExp(test=test):
            yield test, ast.Constant(False)
        case ast.Compare(ops=[operator, *others]):
            swapped = copy.copy(node)
            swapped.ops = [_SWAPPED[type(operator)](), *others]
            yield node, swapped
        case ast.BoolOp(op=operator, values=operands):
            for dropped in operands:
                kept = [operand for operand in operands if operand is not dropped]
                yield node, kept[0] if len(kept) == 1 else ast.BoolOp(operator, kept)
    for child in ast.iter_child_nodes(node):
        yield from _replacements(child)

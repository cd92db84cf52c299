"""An import hook that replaces every message of the package by nonsense.

A message is a string literal, or an f-string, with a word beside a space or a backtick. Each
occurrence gets nonsense of its own, so a message no longer equals a copy of itself in another
place, and no pattern matches it. What is filled into an f-string stays, but runs into the nonsense
around it. Only literals that are written for a machine are left alone: keywords, annotations of the
form `Name | None`, the lexer's regular expression, lists of solver variables, and LLVM IR.
"""

from __future__ import annotations

import ast
import re
import sys
import zlib
from collections.abc import Sequence
from importlib.abc import MetaPathFinder
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import CodeType, ModuleType

_PROSE = re.compile(r"[A-Za-z][:,;]? |[ `][A-Za-z]|[A-Za-z]`")

_KEYWORDS = {
    "always possible", "sequentially consistent",
    "leads to", "always eventually", "eventually always",
}  # fmt: skip
"""Keywords of the language that have two words. They are also the tags of `Literal` types."""

_MODEL_TEXT = ("let given ", "check given")
"""The parser reads a lone expression or setting as the rest of such a declaration."""

_PYTHON = re.compile(r"(?m)^import sys$")
"""The program that starts the solver's process."""

_OPTIONAL_TYPE = re.compile(r"\w+ \| None")
"""The builder of syntax trees looks up the annotations of fields by their text."""

_LLVM_MODULES = (
    "engines.native.compiler",
    "engines.native.ir",
    "engines.native.jit",
    "engines.native.kernel.",
    "engines.native.link",
    "engines.native.kernel_config",
)
"""They handle only LLVM IR and C."""

_LLVM = re.compile(
    r"\b(i1|i8|i32|i64|ptr|void|label|align|nounwind|noinline|alwaysinline)\b|[%@]\w"
)


def _is_code(text: str, module: str) -> bool:
    """Whether a literal is source text, the annotation of an optional type, or LLVM IR."""
    if text.startswith(_MODEL_TEXT) or _PYTHON.search(text):
        return True
    if text in _KEYWORDS or _OPTIONAL_TYPE.fullmatch(text) or module.startswith(_LLVM_MODULES):
        return True
    return module.startswith("engines.native.") and _LLVM.search(text) is not None


class _Scrambler(ast.NodeTransformer):
    def __init__(self, module: str) -> None:
        self.module = module

    def visit_Call(self, node: ast.Call) -> ast.AST:
        """Leave lists of keywords or of solver variables alone, and the lexer's patterns."""
        function = ast.unparse(node.func)
        if self.module.startswith("language.parse.") and function in ("words", "re.compile"):
            return node
        if function in ("z3.Consts", "z3.Ints", "z3.Bools"):
            return node
        return self.generic_visit(node)

    def visit_Constant(self, node: ast.Constant) -> ast.AST:
        if isinstance(node.value, str) and self._is_message(node.value):
            self._scramble(node)
        return node

    def visit_JoinedStr(self, node: ast.JoinedStr) -> ast.AST:
        texts = [each.value if isinstance(each, ast.Constant) else "{}" for each in node.values]
        is_message = self._is_message("".join(texts))
        for each in node.values:
            if isinstance(each, ast.FormattedValue):
                each.value = self.visit(each.value)
            elif is_message:
                self._scramble(each)
        return node

    def _is_message(self, text: str) -> bool:
        return _PROSE.search(text) is not None and not _is_code(text, self.module)

    def _scramble(self, node: ast.Constant) -> None:
        """The fields of `str.format` stay, so that the message can still be filled in."""
        place = f"{self.module}:{node.lineno}:{node.col_offset}:{node.value}"
        nonsense = f"zq{zlib.crc32(place.encode()):x}"
        node.value = nonsense.join(["", *re.findall(r"\{\w*\}", node.value), ""])


class _Loader(SourceFileLoader):
    def get_code(self, fullname: str) -> CodeType:
        """Bytecode is neither read nor written: that on disk has the real messages."""
        tree = ast.parse(self.get_data(self.path), self.path)
        tree = _Scrambler(fullname.removeprefix("modelcheck.")).visit(tree)
        return compile(tree, self.path, "exec", dont_inherit=True)


class _Finder(MetaPathFinder):
    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if not fullname.startswith("modelcheck."):
            return None
        spec = PathFinder.find_spec(fullname, path)
        if spec is not None and spec.origin is not None:
            spec.loader = _Loader(fullname, spec.origin)
        return spec


def install() -> None:
    """Scramble the modules of the package as they are imported. None may be imported yet."""
    assert not any(name.startswith("modelcheck.") for name in sys.modules)
    sys.meta_path.insert(0, _Finder())

"""Counts the package's logic: lines without blanks, comments, docstrings and imports.

python -m benchmarks.logic [COMMIT]
"""

from __future__ import annotations

import ast
import io
import re
import subprocess
import sys
import tarfile
from collections import Counter


def python_lines(text: str) -> int:
    lines = dict(enumerate(text.split("\n"), start=1))
    for node in ast.walk(ast.parse(text)):
        match node:
            case ast.Import() | ast.ImportFrom() | ast.Expr(ast.Constant(str())):
                lines |= dict.fromkeys(range(node.lineno, node.end_lineno + 1), "")
    return sum(line.lstrip()[:1] not in "#" for line in lines.values())


def c_lines(text: str) -> int:
    code = re.sub(r"(?s:/\*.*?\*/)|#include.*", lambda found: "\n" * found[0].count("\n"), text)
    return sum(bool(line.strip()) for line in code.split("\n"))


def main(commit: str = "HEAD") -> None:
    archive = subprocess.check_output(["git", "archive", commit, "modelcheck"])
    parts = Counter[str]()
    with tarfile.open(fileobj=io.BytesIO(archive)) as files:
        for file in files:
            count = {"py": python_lines, "c": c_lines, "h": c_lines}.get(file.name.split(".")[-1])
            if count is not None:
                parts[file.name.split("/")[1]] += count(files.extractfile(file).read().decode())
    for part, lines in [*parts.most_common(), ("total", parts.total())]:
        print(f"{lines:7,}  {part}")


if __name__ == "__main__":
    main(*sys.argv[1:])

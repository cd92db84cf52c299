"""Writes the queries of a proof as SMT-LIB files, for another solver to check.

Each file is one query in SMT-LIB 2 with its expected answer. That is `unsat` for the queries on
which the proof rests. It is `sat` for the one that shows that the proof is not vacuous: in some
instance the axioms hold and a step can be taken. `certificate.json` lists the files.

Another solver can check only the answers, not that the files encode the protocol correctly.
"""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any, Literal

from attrs import Factory

from modelcheck.engines.solver.order import has_quantifier
from modelcheck.engines.solver.query import Query
from modelcheck.support.lazy_attrs import define
from modelcheck.support.sealed import write_sealed

INDEX = "certificate.json"


@define
class Certificate:
    """Writes the SMT-LIB files of one proof, and their index, into a directory.

    directory  named after the proof, in the directory that the user has given
    files      the entries of `certificate.json`, one per file
    """

    directory: Path
    proof: str
    files: list[dict[str, Any]] = Factory(list)

    def add(self, query: Query, answer: Literal["unsat", "sat"]) -> None:
        """Write one query as an SMT-LIB file with its expected answer. Raises OSError."""
        words = (
            f"{query.about} {query.name} {query.conjunct + 1}" if query.name else str(query.about)
        )
        name = f"{len(self.files) + 1:03}-{_plain(words)}.smt2"
        text = f"; {words}\n(set-logic ALL)\n(set-info :status {answer})\n{_body(query)}"
        self._write(name, text)
        self.files.append(
            {
                "file": name,
                "about": str(query.about),
                "name": query.name,
                "line": query.conjunct + 1,
                "answer": answer,
                "quantifiers": has_quantifier(query.assertions),
            }
        )

    def close(self) -> None:
        """Write `certificate.json`, the index of all query files. Raises OSError."""
        document = {"proof": self.proof, "files": self.files}
        self._write(INDEX, json.dumps(document, indent=2) + "\n")

    def _write(self, name: str, text: str) -> None:
        write_sealed(self.directory.parent, self.directory / name, text.encode())


def _plain(words: str) -> str:
    return re.sub(r"[^A-Za-z0-9]+", "-", words).strip("-").lower()


def _body(query: Query) -> str:
    """Return the query's SMT-LIB text without the header lines that Z3 adds."""
    lines = query.text().splitlines()
    kept = (line for line in lines if not line.startswith((";", "(set-info", "(set-logic")))
    return "\n".join(kept) + "\n"

"""Writes formulas as an SMT-LIB script, and reads them again in another process.

Soundness: the formulas that are read must mean the same as those that were written. Z3's printer
does not keep a free name apart from a bound or a built-in one. So the encoding never uses a name of
the model as it is: see `formulas/scalars.py`.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from functools import lru_cache
from typing import Any, NamedTuple

import z3

_TRUE = z3.BoolVal(True)
_NEGATIVE = re.compile(r"\(- (\d+)\)")


class Script(NamedTuple):
    """The text of so many formulas, with their declarations."""

    text: str
    length: int


def written(formulas: Sequence[Any]) -> Script:
    """Write formulas of Z3's main context."""
    array = (z3.Ast * len(formulas))(*(formula.ast for formula in formulas))
    text = z3.Z3_benchmark_to_smtlib_string(
        _TRUE.ctx_ref(), "", "", "unknown", "", len(array), array, _TRUE.ast
    )
    _comment, _, text = text.partition("\n")
    # The parser names a quantifier after its line, so on several lines equal ones would differ.
    # And it reads `(- 1)` as a negation, which the rewritings would not take for a number.
    return Script(_NEGATIVE.sub(r"-\1", text.replace("\n", " ")), len(formulas))


def read(script: Script, context: z3.Context, chosen: Iterable[int] | None = None) -> list[Any]:
    """Return the formulas in a context, or those at the `chosen` indices.

    Z3's search depends on the order in which terms were made. The text has an arbitrary one, so it
    is parsed in the main context, and the terms are then copied in an order of their own.
    """
    formulas = _parsed(script)
    if chosen is not None:
        every, formulas = formulas, z3.AstVector()
        for index in chosen:
            formulas.push(every[index])
    return list(formulas.translate(context))


@lru_cache(maxsize=512)
def _parsed(script: Script) -> z3.AstVector:
    """Parse once for all attempts at a query, and for all solvers that get a hypothesis."""
    formulas = z3.parse_smt2_string(script.text)
    assert len(formulas) == script.length
    return formulas

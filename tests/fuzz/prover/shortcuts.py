"""Compares the prover's shortcuts with asking a new solver every query, encoded from scratch.

The shortcuts are to skip a line that a step cannot change, to share encoded pieces and one solver
among queries, and to keep pieces and answers while the file is edited.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from random import Random
from unittest.mock import patch

import z3
from attrs import evolve

from modelcheck.core.model.model import Invariant, Model
from modelcheck.core.model.proof import Proof, ProofStep
from modelcheck.core.model.settings import Settings
from modelcheck.engines.solver import queries
from modelcheck.engines.solver.counterexample import sizable
from modelcheck.engines.solver.encoder import Encoder
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.memory import Memory
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.query import Query
from modelcheck.engines.solver.strategies import labels_of
from modelcheck.language.loading.file import File
from modelcheck.language.resolve.proof import open_proof
from modelcheck.language.resolve.proof_model import elaborate_proof
from modelcheck.support.diagnostics import SpecError
from tests.fuzz.generate.drawn import draft

from .comparison import Result, load_uncached
from .protocols import PROOF, draw

_WORK = 300_000
"""The solver's limit for one query, so that the load of the machine does not matter."""

_EDITS = (
    ("<=", "<"), (" < ", " <= "), (">=", ">"), ("==", "!="), ("!=", "=="), (" and ", " or "),
    (" or ", " and "), (r"\+=", "-="), ("forall", "exists"), ("not ", ""), (r"\b0\b", "1"),
    (r"\b1\b", "2"), ("true", "false"), ("false", "true"), (r"(?m)^  .*\n", ""),
    (r"(?m)^(  .*\n)(  .*\n)", r"\2\1"), (r"(?m)^(?=\w)", "# a comment\n"),
)  # fmt: skip


def queries_of(proof: Proof, strict: bool, memory: Memory | None) -> dict[object, Query]:
    """All queries of the lines by induction, each of which assumes those before it."""
    found: dict[object, Query] = {}
    known: tuple[Invariant, ...] = ()
    for number, argument in enumerate((*proof.steps, proof.runtime_errors)):
        induction = Induction(proof, argument, known, strict, memory)
        with suppress(Unsupported):
            found |= {(number, str(e.about), e.name, e.conjunct): e for e in induction.queries()}
        known += induction.invariants
    return found


def _plain_answer(query: Query) -> z3.CheckSatResult:
    solver = z3.SimpleSolver(ctx=z3.Context())
    solver.set("rlimit", _WORK)
    solver.add(*(each.translate(solver.ctx) for each in query.assertions))
    return solver.check()


def compare_skipping(file: File, name: str) -> Result:
    """In an instance of size 2, where formulas are exact, no shortcut hides a counterexample."""
    result = Result()
    sizes = dict.fromkeys(sizable(open_proof(file.resolved, name)), 2)
    proof = elaborate_proof(file.resolved.proof_table, name, sizes)
    options = ProofOptions(None, memory=Memory())
    asked = queries_of(proof, True, options.memory)
    with patch.object(Encoder, "may_change", lambda *_: True):
        everything = queries_of(proof, True, None)
    for pair, query in everything.items():
        is_skipped = pair not in asked
        if is_skipped or queries._first_answer(asked[pair], options):
            how = "skipped" if is_skipped else "proved by the shared solver"
            answer = _plain_answer(query)
            result.counts[f"pairs {how}, and {answer} without shortcuts"] += 1
            if answer == z3.sat:
                result.findings.append(f"{pair} is {how}, and has a counterexample")
    return result


def compare_skipped_lines(model: Model) -> Result:
    """Ask each skipped pair of a finite model after all, assuming nothing but its own line."""
    result = Result()
    proof, memory = Proof(PROOF, (), Settings(), model, (), ()), Memory()
    invariants = (each for each in model.properties if isinstance(each, Invariant))
    for line in (evolve(each, parts=(part,)) for each in invariants for part in each.parts):
        induction = Induction(proof, ProofStep((line,), (), "induction"), (), True, memory)
        with suppress(Unsupported):
            skipped = [each for each in model.actions if not induction.situation(each, line, 0)]
            result.counts["pairs"] += len(model.actions)
            with patch.object(Encoder, "may_change", lambda *_: True):
                asked = [induction.situation(each, line, 0) for each in skipped]
            for query in (each.query for each in asked if each is not None):
                answer = _plain_answer(query)
                result.counts[f"pairs skipped, and {answer} without shortcuts"] += 1
                if answer == z3.sat:
                    result.findings.append(f"{query.about} is skipped, and breaks {query.name}")
    return result


def _versions(text: str, random: Random, count: int) -> Iterator[tuple[str, Proof]]:
    """The text and so many edits of it. Some edits add up, and some undo the one before."""
    candidate = text
    for _ in range(20 * count):
        with suppress(SpecError, IndexError):
            file = load_uncached(candidate)
            yield candidate, open_proof(file.resolved, file.proofs[0].name)
            if (count := count - 1) < 0:
                return
            text = random.choice((text, candidate))
        places = [(m, new) for old, new in _EDITS for m in re.finditer(old, text)]
        match, new = random.choice(places)
        candidate = text[: match.start()] + match.expand(new) + text[match.end() :]


def compare_edits(text: str, seed: int, count: int) -> Result:
    """After each of so many random edits, a kept memory claims nothing that a new proof denies."""
    result = Result()
    memory = Memory(is_kept=True)
    options = ProofOptions(None, memory=memory)
    for version, proof in _versions(text, Random(seed), count):
        result.counts["versions"] += 1
        kept, fresh = queries_of(proof, False, memory), queries_of(proof, False, None)
        if kept.keys() != fresh.keys():
            result.findings.append(f"other queries are asked: {kept.keys() ^ fresh.keys()}")
        for pair in (each for each in kept if each in fresh):
            addresses = memory.addresses(kept[pair].assertions)
            if _own_formulas(kept[pair]) != _own_formulas(fresh[pair]):
                result.findings.append(f"{pair} is encoded differently from scratch")
            if not memory.refutes(addresses):
                result.counts["queries asked after an edit, or first"] += 1
                queries._first_answer(kept[pair], options)
                continue
            answer = _plain_answer(fresh[pair])
            result.counts[f"queries answered from memory, and {answer} from scratch"] += 1
            if answer == z3.sat:
                result.findings.append(f"{pair} is remembered as proved, and has a counterexample")
        if result.findings:
            result.findings.append(f"in this version:\n{version}")
            break
    return result


def _own_formulas(query: Query) -> list[int]:
    """The assertions without the axioms, of which a kept step may have collected more."""
    pairs = zip(query.assertions, labels_of(query.assertions), strict=True)
    return [each.get_id() for each, kind in pairs if kind is None]


def compare_shortcuts(seed: int) -> Result:
    """All comparisons, for the protocol of a seed and for the general generator's model of it.

    The steps of the protocols write most variables, so they are seldom skipped.
    """
    text = draw(seed).text
    results = [compare_edits(text, seed, 2)]
    with suppress(SpecError):  # a few protocols, or their instances of size 2, are rejected
        results.append(compare_skipping(load_uncached(text), PROOF))
    if (model := draft(seed)) is not None:
        results.append(compare_skipped_lines(model))
    counts = sum((each.counts for each in results), Counter[str]())
    return Result(counts, [finding for each in results for finding in each.findings])

"""Formats the table of what a proof has left open, by conjunct of a goal or lemma and by action.

Held, line 31: forall n in Node: n.token <= service.granted
  not preserved by  grant, write
  no answer for     crash (the solver has reached its limit on work)
  open part         `n.token <= service.granted` where `n == victim` is true
  inductive with    Node = 3, MAX = 2
Quiet, line 35: not store.locked
  false             after 3 steps

A conjunct is `false` if a real run violates it.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence

from modelcheck.core.model.proof import Goal, NoRuntimeErrors, conjunct_count
from modelcheck.core.model.terms import Term
from modelcheck.core.results.proof import Counterexample, ProofResult, QueryResult, StepResult
from modelcheck.core.results.query_subject import InitialValue, RankCondition
from modelcheck.report.proofs.counterexamples import instance, of_proof
from modelcheck.report.proofs.hard_constructs import suspicions
from modelcheck.support.source import Span
from modelcheck.support.text import plural, visible, wrap

_LABEL = len("      not preserved by  ")
_NO_ANSWER = "no answer for"
_CONTINUED = " " * 8


def overview(result: StepResult, width: int) -> list[str]:
    """Return the rows of the table for one proof step; [] if nothing is open."""
    runs = {
        (counterexample.name, counterexample.conjunct): counterexample
        for counterexample in result.counterexamples
        if counterexample.initial
    }
    by_conjunct = defaultdict[tuple[str, int], list[QueryResult]](list)
    for query in result.queries:
        if query.answer != "proved" and not isinstance(query.about, InitialValue | RankCondition):
            by_conjunct[query.name, query.conjunct].append(query)
    lines: list[str] = []
    for claim in result.proof_step.claims:
        for index in range(conjunct_count(claim)):
            rows = list(_rows(claim, by_conjunct[claim.name, index]))
            if (run := runs.get((claim.name, index))) is not None:
                steps = len(run.trace.steps)
                when = f"after {plural(steps, 'step')}" if steps else "in an initial state"
                rows = [("false", when)]
            if rows:
                # Without a counterexample, the text of the line is all that the reader has.
                is_whole = any(label == _NO_ANSWER for label, _ in rows)
                lines.append(heading(claim, index, width, is_whole=is_whole))
                lines += (part for label, text in rows for part in _row(label, text, width))
    if result.unasked:
        lines.append("    the proof was stopped")
        lines += _row("not finished", ", ".join(result.unasked), width)
    return lines


def _rows(claim: Goal, queries: Sequence[QueryResult]) -> Iterator[tuple[str, str]]:
    if broken := [str(query.about) for query in queries if query.answer == "counterexample"]:
        label = "may happen in" if isinstance(claim, NoRuntimeErrors) else "not preserved by"
        yield label, ", ".join(broken)
    alike = defaultdict[tuple[str | None, str | None, tuple[str, ...]], list[str]](list)
    for query in queries:
        if query.answer == "unknown":
            sizes = tuple(instance(sizes) for sizes in query.inductive_at if sizes)
            alike[query.reason, part_text(query), sizes].append(str(query.about))
    for (reason, part, sizes), subjects in alike.items():
        yield _NO_ANSWER, f"{', '.join(subjects)} ({reason})"
        if part is not None:
            yield "open part", part
        yield from (("" if number else "inductive with", text) for number, text in enumerate(sizes))


def part_text(query: QueryResult) -> str | None:
    """Describe the part of a split goal that has no answer: `` `a == b` in the field `log` ``."""
    if (part := query.part) is None:
        return None
    words = ["the line" if part.term is None else _quoted(part.term)]
    if part.field is not None:
        words.append(f"in the field `{part.field}`")
    if part.conditions:
        values = (f"{_quoted(term)} is {str(value).lower()}" for term, value in part.conditions)
        words.append(f"where {' and '.join(values)}")
    return " ".join(words)


def _quoted(term: Term) -> str:
    assert term.span is not None
    return f"`{' '.join(term.span.text.split())}`"


def line_span(claim: Goal, index: int) -> Span | None:
    """Return the source location of a conjunct of a goal or lemma; None for runtime errors."""
    return None if isinstance(claim, NoRuntimeErrors) else claim.parts[index].span


def heading(claim: Goal, index: int, width: int, *, is_whole: bool = False) -> str:
    """Name a conjunct of a goal or lemma, with its line in the file and its text.

    is_whole  whether a long text is wrapped into several lines, and not cut
    """
    if isinstance(claim, NoRuntimeErrors):
        return "    runtime errors"
    span = claim.parts[index].span
    if span is None:
        return f"    {claim.name}"
    text = visible(f"    {claim.name}, line {span.line}: {' '.join(span.text.split())}")
    if is_whole:
        return "\n".join(wrap(text, width, _CONTINUED))
    return text if len(text) <= width else f"{text[: width - 3]}..."


def _row(label: str, text: str, width: int) -> list[str]:
    first, *rest = wrap(visible(text), max(width - _LABEL, _LABEL))
    return [f"      {label}".ljust(_LABEL) + first, *(" " * _LABEL + line for line in rest)]


def help_text(proof_result: ProofResult, command: str, width: int) -> str:
    """Say what to do about each kind of row that the table has."""
    every = _counterexamples(proof_result)
    notes = []
    if any(counterexample.initial and counterexample.failure is None for counterexample in every):
        notes.append("help: weaken or correct each false line; further lemmas cannot mend it")
    if any(not counterexample.initial for counterexample in every):
        notes.append(
            "help: each `assumed` state satisfies the goals and lemmas up to its line of the "
            "proof, and shows only the variables that matter; state in a lemma why it is "
            "unreachable"
        )
    notes += (f"note: {note}" for note in about_no_answer(proof_result))
    notes.append("help: `modelcheck explain lemmas` shows how to write lemmas")
    lines = [line for note in notes for line in wrap(note, width, "  ")]
    if command:  # not wrapped, so that it can be pasted
        lines.append(f"reproduce: {command}")
    return "\n".join(lines)


def about_no_answer(proof_result: ProofResult) -> Iterator[str]:
    """Yield the likely causes of the queries without an answer, if there are any."""
    queries = (query for result in proof_result.steps for query in result.queries)
    if not (unanswered := [query for query in queries if query.answer == "unknown"]):
        return
    if _counterexamples(proof_result):
        yield (
            "a pair without an answer may be true; the solver makes its longest attempts "
            "only when no other pair has a counterexample"
        )
        return
    is_complete = not any(result.unasked for result in proof_result.steps)
    if is_complete and all(query.was_searched for query in unanswered):
        yield "no counterexample was found in small instances, so these lines may be true"
    yield from suspicions(proof_result)


def _counterexamples(proof_result: ProofResult) -> list[Counterexample]:
    """List the counterexamples to the rows of the table, which has no conditions of ranks."""
    return [found for found in of_proof(proof_result) if found.failed_condition is None]

"""Formats the result of a proof as text: a summary, the open queries, and advice on lemmas.

FAIL  Fencing  not inductive; claimed for any Node, MAX  (0.4 s)
      FenceWasGranted by induction using TokenWasGranted: proved, 8 queries
      NoLostUpdate by induction: not inductive, 3 of 4 queries proved

The report can be printed in two stages: `findings` for an early result, and `rest_of_report`
for the final one.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence

from modelcheck.core.model.proof import NO_RUNTIME_ERRORS, Proof, ProofStep
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.proof import (
    Counterexample,
    ProofResult,
    ProofVerdict,
    RejectedInstance,
    Searched,
    StepResult,
    Suggestion,
)
from modelcheck.core.results.proof_stop import Cutoff
from modelcheck.core.results.runs.excerpt import Mark
from modelcheck.report.caveats import caveat_lines
from modelcheck.report.proofs import (
    counterexamples,
    default_proof,
    open_queries,
    partial_proof,
    quorum,
    rank,
)
from modelcheck.report.proofs.counterexamples import instance
from modelcheck.report.snippet import excerpt
from modelcheck.report.status import INDENT, result_line
from modelcheck.support.diagnostics import listing
from modelcheck.support.text import WIDTH, first_of, plural, visible, wrap, wrap_values

_MOST_GOALS_NAMED = 2
"""In the first line of a report. The rows below it name all goals."""

_MOST_BLAMELESS_ROWS = 4
_MOST_NAMES_SUMMED_UP = 4
"""With more rows that are proved, conditional or not begun, each kind gets one row of names."""

_NO_ERRORS = "the absence of runtime errors"
_CONDITIONAL = "a `conditional` line holds if the lines above it do and no runtime error occurs"
_NOT_ASSUMED = (
    "the lemmas of a module could not be proved for this protocol, and are not assumed; "
    "to see why, add the line"
)
_WRITE_LEMMAS = (
    "help: inference seldom finishes a large design, even with some lemmas given; write all of "
    "them, and prove them `by induction`. `modelcheck explain lemmas` has a checklist, and worked "
    "proofs for a cursor and for a replaced epoch"
)
_NOT_ALIVE = (
    "no instance was found in which the axioms hold and a step can be taken, "
    "so the proof may be vacuous and is not accepted"
)


def details(proof_result: ProofResult, command: str, width: int) -> list[str]:
    """Return the paragraphs below a proof's summary: found lemmas, counterexamples and advice.

    command  the command line that repeats the proof; "" if there is none
    """
    return [*_findings(proof_result, command, width), *_advice(proof_result, width)]


def findings(proof_result: ProofResult, command: str = "", width: int = WIDTH) -> str:
    """Format the first part of a proof's report: summary and counterexamples, without advice."""
    return "\n\n".join([summary(proof_result, width), *_findings(proof_result, command, width)])


def rest_of_report(
    early: ProofResult, proof_result: ProofResult, command: str = "", width: int = WIDTH
) -> str:
    """Format the rest of a proof's report, after the `findings` of an early result were printed."""
    parts = [] if proof_result.stopped is None else [f"not finished: {proof_result.stopped}"]
    parts = [*_advice(proof_result, width), *parts]
    if _standing(early) != _standing(proof_result):
        new = _findings(proof_result, command, width, counterexamples.of_proof(early))
        intro = "larger instances and more time for the solver have changed the result:"
        caveats = caveat_lines(proof_result, width, stated(proof_result.proof))
        verdict = "\n".join([summary(proof_result, width), *caveats])
        parts = [intro, verdict, *new, *_advice(proof_result, width)]
    return "\n\n".join(parts)


def _standing(proof_result: ProofResult) -> list[object]:
    """Return what the summary and the table say, apart from times and the solver's reasons."""
    return [
        (result.verdict, [query.answer for query in result.queries], len(result.counterexamples))
        for result in proof_result.steps
    ]


def _findings(
    proof_result: ProofResult, command: str, width: int, shown: Sequence[Counterexample] = ()
) -> list[str]:
    """Return the paragraphs on what has failed, without the counterexamples that were `shown`.

    If a run violates a goal, only such runs are returned. Otherwise the order is: remarks on single
    proof steps, the table of open queries, the counterexamples, and help.
    """
    every = counterexamples.of_proof(proof_result)
    goals = proof_result.proof.goal_names
    runs = [counterexample for counterexample in every if counterexample.initial]
    if false := [run for run in runs if run.name in goals]:
        # In a broken protocol many lemmas fail too, and the first goal of a line says enough.
        firsts = [result.counterexample for result in proof_result.steps]
        return counterexamples.paragraphs([c for c in false if c in firsts], goals, command, width)
    if _had_no_solver(proof_result) and not every:
        return []
    elections = dict.fromkeys(result.quorum for result in proof_result.steps if result.quorum)
    parts = [quorum.paragraph(election, width) for election in elections]
    # A proof that the tool has made up ends with a block to paste, which has the found lemmas.
    is_in_block = proof_result.proof.chosen is not None
    for result in proof_result.steps:
        if (
            result.lemma_text is not None
            and result.verdict is ProofVerdict.PROVED
            and not is_in_block
        ):
            names = (
                _NO_ERRORS
                if is_about_errors(result.proof_step)
                else listing(result.proof_step.names)
            )
            parts.append(
                partial_proof.with_source(
                    f"lemmas that were found and proved for {names}:", result.lemma_text, width
                )
            )
        if result.rejected is not None:
            parts.append(rejected(result.rejected, command, width))
        if result.verdict is ProofVerdict.UNKNOWN and result.reason is not None:
            text = _noted(
                f"unknown: {step_text(result.proof_step)}", [f"note: {result.reason}"], width
            )
            parts.append(f"{text}\n  = reproduce: {command}" if command else text)
        if result.verdict is ProofVerdict.UNKNOWN and result.partial is not None:
            parts += partial_proof.paragraphs(result.partial, width, with_lemma=not is_in_block)
    rows = [row for result in proof_result.steps for row in open_queries.overview(result, width)]
    if rows:
        parts.append("\n".join(["what is not proved:", "", *rows]))
    old = {counterexamples.query_of(counterexample) for counterexample in shown}
    new = [
        counterexample
        for counterexample in every
        if counterexamples.query_of(counterexample) not in old
    ]
    parts += counterexamples.paragraphs(new, goals, "" if rows else command, width)
    if rows and not shown:
        parts.append(open_queries.help_text(proof_result, command, width))
    return parts


# --- the steps of a proof ------------------------------------------------------------


def summary(proof_result: ProofResult, width: int = WIDTH) -> str:
    """Format a proof's verdict and title, followed by the status of each proof step."""
    proof = proof_result.proof
    lines = [_result_line(proof_result, width)]
    lines += (line for row in _step_rows(proof_result) for line in _hanging(row, width))
    for note in (*default_proof.scope_notes(proof), *uncovered_note(proof_result)):
        lines += _hanging(note, width)
    if proof_result.verdict is not ProofVerdict.PROVED:
        for unproved in proof_result.unproved_module_steps:
            lines += _hanging(f"note: {_NOT_ASSUMED} `{step_text(unproved)}`", width)
    if any(result.verdict is ProofVerdict.CONDITIONAL for result in proof_result.steps):
        lines += _hanging(f"note: {_CONDITIONAL}", width)
    if proof_result.stopped is not None:
        lines += _hanging(f"note: not finished: {proof_result.stopped}", width)
    elif proof_result.alive is None and proof_result.verdict is ProofVerdict.UNKNOWN:
        lines += _hanging(f"note: {_NOT_ALIVE}", width)
    return "\n".join(lines)


def _step_rows(proof_result: ProofResult) -> Iterator[str]:
    """Yield a row for each proof step. A long proof that has failed sums up those not to blame."""
    has_failed = proof_result.verdict is not ProofVerdict.UNKNOWN
    rows: list[tuple[StepResult, str | None]] = []
    for result in proof_result.steps:
        if result == StepResult(result.proof_step, ProofVerdict.UNKNOWN, ()):
            if not proof_result.only:
                rows.append((result, "skipped" if has_failed else "not begun"))
        elif result.verdict in (ProofVerdict.PROVED, ProofVerdict.CONDITIONAL):
            rows.append((result, result.verdict.value))
        else:
            rows.append((result, None))
    blameless = sum(group is not None for _, group in rows)
    sums_up = proof_result.verdict is not ProofVerdict.PROVED and blameless > _MOST_BLAMELESS_ROWS
    groups = defaultdict[str, list[StepResult]](list)
    for result, group in rows:
        if sums_up and group is not None:
            groups[group].append(result)
            continue
        outcome = group if group == "skipped" else _verdict_text(result, proof_result)
        yield f"{step_text(result.proof_step)}: {outcome}"
        if result.reason is not None and result.verdict is not ProofVerdict.UNKNOWN:
            yield f"note: {result.reason}"
    for group, results in groups.items():
        names = [name for result in results for name in result.proof_step.names]
        cached = sum(query.is_cached for result in results for query in result.queries)
        from_cache = f"; {plural(cached, 'answer')} from the cache" if cached else ""
        yield f"{group}: {first_of(names, _MOST_NAMES_SUMMED_UP)}{from_cache}"


def _result_line(proof_result: ProofResult, width: int) -> str:
    """Format the first line of a report. If the proof has succeeded, it begins with the goals."""
    proof = proof_result.proof
    text = proof_result.verdict.value
    settings = ""
    if proof_result.verdict is ProofVerdict.PROVED or proof_result.violated_check:
        ranked = (name for step in proof.steps if step.rankings for name in step.names)
        goals = first_of(list(dict.fromkeys([*ranked, *proof.goal_names])), _MOST_GOALS_NAMED)
        text = f"{goals} proved {claim(proof.general, Settings())}".strip()
        settings = claim((), proof.fixed_settings)
        if check := proof_result.violated_check:
            text = f"{text}{f', {settings}' if settings else ''}; but the check `{check}` fails"
            settings = ""
    elif scope := claim(proof.general, proof.fixed_settings):
        text += f"; claimed {scope}"
    text += f"  ({proof_result.seconds:.1f} s)"
    return result_line(proof_result.status, proof.name, text, settings, width=width)


def verdict_words(proof_result: ProofResult, step: StepResult | None = None) -> str:
    """Return the verdict of a proof or of one of its steps. A true claim is not called violated."""
    verdict = proof_result.verdict if step is None else step.verdict
    if verdict is ProofVerdict.VIOLATED and (check := proof_result.violated_check):
        return "proved" if step is not None else f"proved, but the check `{check}` fails"
    return verdict.value


def uncovered_note(proof_result: ProofResult) -> Iterator[str]:
    """Yield notes on the properties and checks that `proved` might be taken to include."""
    gaps = {gap.name for gap in proof_result.caveats.gaps}  # these have notes of their own
    names = [name for name in proof_result.proof.uncovered if name not in gaps]
    if names and proof_result.verdict is ProofVerdict.PROVED:
        yield f"not covered by any proof: {listing(names)}"
    if checks := proof_result.unfinished_checks:
        noun = "check" if len(checks) == 1 else "checks"
        yield f"neither covered nor searched to the end: the {noun} {listing(checks)}"


def _hanging(text: str, width: int) -> list[str]:
    return wrap(INDENT + visible(text), width, INDENT + "  ")


def stated(proof: Proof) -> list[str]:
    """List the assumptions that the result line of a proof names, after `with` and `without`."""
    return list(proof.fixed_settings.phrases().values())


def title(proof: Proof) -> str:
    """Format a proof's name and scope: `Fencing for any Node, MAX, with LIMIT = 3`."""
    return f"{proof.name} {claim(proof.general, proof.fixed_settings)}".rstrip()


def claim(general: Sequence[str], settings: Settings) -> str:
    """Format the instances that a proof covers: `for any Node, MAX, with LIMIT = 3`."""
    parts = [f"for any {', '.join(general)}"] if general else []
    parts += [f"with {Settings(settings.values)}"] if settings.values else []
    return ", ".join([*parts, *settings.excluding(settings.values).phrases().values()])


def step_text(step: ProofStep) -> str:
    """Format a proof step in source syntax: `A, B by k-induction 2 using L`."""
    if is_about_errors(step):
        return NO_RUNTIME_ERRORS.name
    goals = ", ".join(step.names)
    method = f"{step.method} {step.k}" if step.method == "k-induction" else step.method
    method = rank.method(step.rankings[0]) if step.rankings else method
    lemmas = ", ".join(lemma.name for lemma in step.lemmas)
    return f"{goals} by {method}" + (f" using {lemmas}" if lemmas else "")


def is_about_errors(step: ProofStep) -> bool:
    """Return true for the implicit last proof step, which excludes runtime errors."""
    return NO_RUNTIME_ERRORS in step.goals


def _verdict_text(result: StepResult, proof_result: ProofResult) -> str:
    """Format the status of a proof step: `not inductive, 3 of 4 queries proved`.

    It ends with `so far` if the proof was stopped while some queries were still `unasked`.
    """
    queries = f"{len(result.queries):,} {'query' if len(result.queries) == 1 else 'queries'}"
    proved = sum(query.answer == "proved" for query in result.queries)
    if result.unasked or proved < len(result.queries):
        queries = f"{proved:,} of {queries} proved{' so far' if result.unasked else ''}"
    elif proof_result.only and result.verdict is ProofVerdict.UNKNOWN and not result.reason:
        queries = f"{queries} selected and proved"
    if cached := sum(query.is_cached for query in result.queries):
        queries += f", {cached:,} from the cache"
    has_limits = proof_result.proof.model.limits
    is_unlimited = result.is_proved and result.proof_step.rankings and has_limits
    verdict = verdict_words(proof_result, result)
    return f"{verdict}{' without the limits' if is_unlimited else ''}, {queries}"


# --- an initial value that does not fit ----------------------------------------------


def rejected_headline(rejection: RejectedInstance) -> str:
    """Return the headline for a proof instance in which a variable has no valid initial value."""
    return f"the initial value of `{rejection.variable.full_name}` is undefined or outside its type"


def rejected(rejection: RejectedInstance, command: str, width: int = WIDTH) -> str:
    """Format the error for a proof instance in which a variable has no valid initial value."""
    footers = [
        ("note", f"the instance is {instance(rejection.instance)}"),
        ("help", "widen the type, or exclude these parameter values with an `axiom`"),
    ]
    if command:
        footers.append(("reproduce", command))
    marks = [] if rejection.variable.span is None else [Mark(rejection.variable.span)]
    return excerpt(
        f"violated[initial-range]: {rejected_headline(rejection)}", marks, footers, width=width
    )


# --- what is missing -----------------------------------------------------------------


def _advice(proof_result: ProofResult, width: int) -> Iterator[str]:
    """Yield what follows the counterexamples: the searched instances, and a suggested lemma."""
    goals = proof_result.proof.goal_names
    every = counterexamples.of_proof(proof_result)
    false = [counterexample.name for counterexample in every if counterexample.initial]
    if not false and any(result.has_seen_violation for result in proof_result.steps):
        return  # no lemma can help, and the searches have only missed that run
    if _had_no_solver(proof_result):
        return
    searched = list(_searched(proof_result.searched))
    # A proof can succeed after the search, when its unanswered queries are retried.
    if searched and proof_result.verdict is not ProofVerdict.PROVED:
        if not false:
            yield _noted("the search found no run that violates a goal or a lemma", searched, width)
        elif goals and set(false).isdisjoint((*goals, NO_RUNTIME_ERRORS.name)):
            head = "a lemma is false, but the search found no run that violates"
            yield _noted(f"{head} {listing(goals, 'or')}", searched, width)
    for result in proof_result.steps:
        if result.suggestion_cut_off:
            text = (
                "the search for a lemma that completes the proof was cut off; to search for "
                f"longer, write `{_by_inference(result.proof_step)}`"
            )
            yield "\n".join(wrap(text, width))
        if result.suggestion is not None:
            intro = suggestion_intro(result.suggestion, result.proof_step)
            yield partial_proof.with_source(intro, result.suggestion.text, width)
    if proof_result.only:  # the rest is advice on a whole proof
        return
    if proof_result.verdict is ProofVerdict.UNKNOWN:
        yield from _about_fixed_sorts(proof_result.proof, width)
    yield from default_proof.advice(proof_result, width)
    if proof_result.verdict is ProofVerdict.UNKNOWN and any(map(_gave_up, proof_result.steps)):
        yield "\n".join(wrap(_WRITE_LEMMAS, width, "  "))


def suggestion_intro(suggestion: Suggestion, step: ProofStep) -> str:
    """Say what a suggested lemma achieves for a proof step, and how to use it."""
    intro = "this lemma is true and rules out an assumed state, but may not be enough:"
    if suggestion.proves:
        intro = "add this lemma and name it after `using` to prove the line:"
    if suggestion.proves and is_about_errors(step):
        intro = "prove this lemma `by induction` in a last line to rule out runtime errors:"
    return f"if the unproved lines above hold, {intro}" if suggestion.conditional else intro


def _had_no_solver(proof_result: ProofResult) -> bool:
    """Return true if the solver could not start. The summary says so, and no line is to blame."""
    return proof_result.stopped is not None and proof_result.stopped.cause is Cutoff.NOT_STARTED


def _gave_up(result: StepResult) -> bool:
    """Return true for a proof step `by inference` that has not found its lemmas."""
    return result.proof_step.method == "inference" and result.verdict is ProofVerdict.UNKNOWN


def _by_inference(step: ProofStep) -> str:
    """Format the method that lets inference complete the lemmas of a proof step."""
    lemmas = ", ".join(lemma.name for lemma in step.lemmas)
    return f"by inference using {lemmas}" if lemmas else "by inference"


def _about_fixed_sorts(proof: Proof, width: int) -> Iterator[str]:
    """Yield the advice to leave open the sorts that the user has given a size, if there are any."""
    # A default proof keeps a sort fixed on its own only if it cannot be open.
    kept = {} if proof.chosen is None else dict(proof.chosen.kept)
    if sorts := [sort for sort in proof.fixed_sorts if sort not in kept]:
        remedy = "remove the `-D` that sets it"
        if proof.chosen is None:
            remedy = "name it after `for any`, and set it neither after `with` nor with `-D`"
        text = (
            f"help: a proof for any size is often easier than for a fixed one; to leave "
            f"{listing(sorts, 'or')} open, {remedy}"
        )
        yield "\n".join(wrap(text, width, "  "))


def _noted(head: str, notes: Iterable[str], width: int) -> str:
    lines = [head, *(f"  = {note}" for note in notes)]
    return "\n".join(part for line in lines for part in wrap_values(visible(line), width, "    "))


def _searched(searched: Sequence[Searched]) -> Iterator[str]:
    """Yield notes that list the instances that were searched for a violation.

    Example: `note: searched (Node, MAX) = (1, 1), (2, 1)`
    """

    def together(words: Sequence[str]) -> str:
        return words[0] if len(words) == 1 else f"({', '.join(words)})"

    # An instance may have been searched several times, with different fault budgets.
    whole = {search.instance for search in searched if search.complete}
    instances = dict.fromkeys(search.instance for search in searched)
    for complete, how in ((True, "searched"), (False, "partly searched")):
        some = [dict(instance) for instance in instances if (instance in whole) is complete]
        if some and some[0]:
            some.sort(key=lambda instance: [(len(value), value) for value in instance.values()])
            values = ", ".join(together([instance[name] for name in some[0]]) for instance in some)
            yield f"note: {how}: {together(list(some[0]))} = {values}"
        elif some and not complete:
            yield f"note: {how}"

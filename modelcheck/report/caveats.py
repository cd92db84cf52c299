"""The gaps and assumptions of a result, as notes below its line and as JSON data."""

from __future__ import annotations

import json
from collections.abc import Callable, Collection, Iterator, Sequence
from itertools import chain
from typing import Any

from modelcheck.core.analysis.crashes import uncrashed_in_modules
from modelcheck.core.model.assumption import Assumption
from modelcheck.core.model.model import Action, UntestedLemma
from modelcheck.core.model.pipeline import PipelineStage
from modelcheck.core.model.statements import Guard
from modelcheck.core.model.terms import Call
from modelcheck.core.results.beyond_limits import notes_beyond_limits
from modelcheck.core.results.caveats import Caveats, Gap
from modelcheck.core.results.expectations import is_listed
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.core.results.proof_assumptions import named_numbers
from modelcheck.core.results.result import Result, Status
from modelcheck.report.status import INDENT
from modelcheck.support.diagnostics import listing
from modelcheck.support.text import first_of, plural, visible, wrap

MOST_GAPS_SHOWN = 10
"""Further gaps are only counted in the text. The JSON document has all of them."""

_MOST_MODULES_NAMED = 2
_WIDEST_LIST = 80  # columns; narrow enough that a terminal does not wrap the lines again


def caveat_phrases(result: Result, stated: Collection[str] = ()) -> list[str]:
    """Return the caveats in a few phrases, for a summary of one line.

    stated  the assumptions to leave out, because the report says them in another place
    """
    caveats = result.caveats
    phrases = [f"not examined: {gap.description}" for gap in _shown_gaps(result)]
    if phrases and len(caveats.open) > len(phrases):
        phrases.append(f"not examined: {len(caveats.open) - len(phrases):,} more")
    return [*phrases, *_conditions(caveats, stated)]


def caveat_lines(
    result: Result, width: int | None, stated: Collection[str] = (), *, is_command: bool = True
) -> Iterator[str]:
    """Yield the notes below a result line; none if the result has no caveats.

    width       the column at which to wrap; None for no wrapping
    stated      as for `caveat_phrases`
    is_command  true to spell options as on the command line, and not as in Python
    """
    for note in _notes(result, stated, is_command):
        line = INDENT + visible(note)
        yield from [line] if width is None else wrap(line, width, f"{INDENT}  ")


def _notes(result: Result, stated: Collection[str], is_command: bool) -> Iterator[str]:
    caveats = result.caveats
    shown = _shown_gaps(result)
    yield from (f"not examined: {gap.description}" for gap in shown)
    if shown and len(caveats.open) > len(shown):
        source = "--format json" if is_command else "caveats.gaps"
        yield f"not examined: {len(caveats.open) - len(shown):,} more; `{source}` lists all"
    yield from (f"help: {help}" for help in dict.fromkeys(gap.help for gap in shown) if help)
    if names := [name for name in dict.fromkeys(gap.name for gap in shown) if name is not None]:
        options = " ".join(f"--waive {name}" for name in names)
        addition = options if is_command else f"waive={json.dumps(names, ensure_ascii=False)}"
        if all(gap.name in names for gap in caveats.open):
            yield f"help: to accept the result nevertheless, add `{addition}`"
        else:
            yield f"help: `{addition}` would accept only some of these gaps"
    yield from _conditions(caveats, stated)
    # A run that failed may have ended before it came to the gap that a waiver names.
    if caveats.unused_waivers and result.status is not Status.FAIL:
        yield f"waivers that match nothing: {', '.join(caveats.unused_waivers)}"


def _shown_gaps(result: Result) -> tuple[Gap, ...]:
    """Return the open gaps to list. A failure stands whatever else was not examined."""
    return () if result.status is Status.FAIL else result.caveats.open[:MOST_GAPS_SHOWN]


def _conditions(caveats: Caveats, stated: Collection[str]) -> Iterator[str]:
    if caveats.used_waivers:
        yield f"waived: {', '.join(caveats.used_waivers)}"
    elsewhere = {*stated, *caveats.declared}
    if clauses := [clause for clause in caveats.assumptions if clause not in elsewhere]:
        yield f"assumed: {'; '.join(clauses)}"
    unstated = [assumption for assumption in caveats.declared if assumption not in stated]
    yield from declared_notes(unstated)


def declared_notes(
    assumptions: Sequence[Assumption],
    remark: Callable[[Assumption], str] = lambda _: "",
    stages: Sequence[PipelineStage] = (),
) -> Iterator[str]:
    """Yield a note for the protocol's own assumptions, and then one for those of each module.

    remark  gives the text that follows the name of an assumption
    stages  their assumptions come last, in the order of the file and under the user's own names
    """
    by_use: dict[str, dict[Assumption, None]] = {}
    for stage in stages:
        by_use.setdefault(stage.name, {}).update(dict.fromkeys(stage.assumptions))
    assumptions = [a for a in assumptions if not any(a in own for own in by_use.values())]
    for module in sorted({assumption.module for assumption in assumptions}):
        names = (
            assumption.name + remark(assumption)
            for assumption in assumptions
            if assumption.module == module
        )
        prefix = f"{module}: " if module else ""
        yield f"assumed: {prefix}{', '.join(names)}"
    if any(by_use.values()):
        yield "assumed (`modelcheck explain NAME` describes each):"
    for use, own in by_use.items():
        if text := ", ".join(assumption.name + remark(assumption) for assumption in own):
            head = f"  {use:{max(map(len, by_use))}}  "
            yield from wrap(head + text, _WIDEST_LIST, " " * len(head))


def claims_all_runs(outcome: Outcome) -> bool:
    """Return true if a check's report says that something holds, even if the check has failed."""
    # A module's verdict lists all that fails, so it also says that the other properties hold.
    if outcome.says_holds or (outcome.failed_modules and outcome.caveats.declared):
        return True
    listed = (result for result in outcome.results if is_listed(outcome.check, result.name))
    return outcome.as_expected is False and any(r.verdict is Verdict.HOLDS for r in listed)


def declared_lines(outcome: Outcome) -> list[str]:
    """Return the `file_notes` of a single check, as lines to print below its line."""
    return [INDENT + note for note in file_notes([outcome])]


def file_notes(outcomes: Sequence[Outcome], *, in_full: bool = False) -> tuple[str, ...]:
    """Return the notes on the limits and assumptions of the checks in which something holds.

    The model's own are named, each once. Those of its modules are only counted, except for the
    routine failures that are left out, the prerequisites of settings, and the limits on the model's
    own actions. If only some checks rest on an assumption, the note says which.

    in_full  name those of the modules too
    """
    claiming = [outcome for outcome in outcomes if claims_all_runs(outcome)]
    holding = {outcome.check.name: outcome.caveats.declared for outcome in claiming}

    def remark(assumption: Assumption) -> str:
        resting = [name for name, declared in holding.items() if assumption in declared]
        others = [name for name in holding if name not in resting]
        if len(resting) < len(others):
            return f" (only in {', '.join(resting)})"
        return f" (not in {', '.join(others)})" if others else ""

    assumptions = dict.fromkeys(chain.from_iterable(holding.values()))
    limits = {text: is_own for outcome in claiming for text, is_own in _reached_limits(outcome)}
    named = [visible(text) for text, is_own in limits.items() if is_own or in_full]
    noun = "limit" if len(named) == 1 else "limits"
    notes = [f"checked only within the {noun} {', '.join(named)}"] if named else []
    notes += _beyond_limits(claiming)
    notes += _untested_lemmas(claiming)
    uncrashed = (
        clause for outcome in claiming for clause in uncrashed_in_modules(outcome.check.model)
    )
    notes += [f"assumed: {clause}" for clause in dict.fromkeys(uncrashed)]
    stages = [stage for outcome in claiming for stage in outcome.check.model.pipeline.stages]
    if in_full:
        return (*notes, *declared_notes(list(assumptions), remark, stages))
    notes += declared_notes([a for a in assumptions if not a.module], remark)
    notes += failure_notes(stages, remark)
    notes += prerequisite_notes(stages)
    of_modules = [assumption for assumption in assumptions if assumption.module]
    if of_modules or len(named) < len(limits):
        notes.append(library_note(of_modules, stages, len(limits) - len(named)))
    notes += audit_notes([outcome for outcome in claiming if outcome.as_expected is not False])
    return tuple(notes)


def _untested_lemmas(outcomes: Sequence[Outcome]) -> Iterator[str]:
    """Name the lemmas, and the lines of other lemmas, that no check can test."""
    lemmas = {lemma.name: lemma for outcome in outcomes for lemma in outcome.check.untested_lemmas}
    if lemmas:
        named = ", ".join(map(_untested_lines, lemmas.values()))
        reason = "only `prove` ranges over `int` or reads `proof` variables"
        yield f"not tested, since {reason}: {named}"


def _untested_lines(lemma: UntestedLemma) -> str:
    if lemma.is_whole:
        return f"the lemma `{lemma.name}`"
    numbers = list(dict.fromkeys(str(span.line) for span in lemma.lines))
    return f"`{lemma.name}` ({'line' if len(numbers) == 1 else 'lines'} {', '.join(numbers)})"


def audit_notes(outcomes: Sequence[Outcome]) -> Iterator[str]:
    """Point to `audit` if the stages of a pipeline have incidents that no check switches on."""
    models = [outcome.check.model for outcome in outcomes if outcome.check.model.pipeline.sinks]
    incidents = [incident for model in models for incident in model.pipeline.incidents]
    untried = {i.name for i in incidents} - {i.name for i in incidents if i.is_switched_on}
    if untried:
        counted = plural(len(untried), "incident")
        yield f"not tried: {counted}; `modelcheck audit` tries each, and says what to change"


def failure_notes(
    stages: Sequence[PipelineStage], remark: Callable[[Assumption], str] = lambda _: ""
) -> Iterator[str]:
    """Name each assumption by which a pipeline leaves out a routine failure, with its stages."""
    owners: dict[Assumption, dict[str, None]] = {}
    for stage in stages:
        for assumption in stage.assumed_failures:
            owners.setdefault(assumption, {})[stage.name] = None
    for assumption, names in owners.items():
        yield f"assumed: {assumption.name}, for {listing(names)}{remark(assumption)}"


def prerequisite_notes(stages: Sequence[PipelineStage]) -> list[str]:
    """Name each assumption without which a setting that is switched on does not work."""
    notes = (
        f"assumed: {assumption.name}, which {setting} of `{stage.name}` needs"
        for stage in stages
        for setting, assumption in stage.prerequisites
    )
    return list(dict.fromkeys(notes))


def library_note(
    assumptions: Collection[Assumption],
    stages: Sequence[PipelineStage],
    limits: int = 0,
    command: str = "check --stats",
) -> str:
    """Count the assumptions and the reached limits of modules, and say how to list them.

    For the stages of a pipeline, also say what no assumption or setting can express.
    """
    counts = ((len(assumptions), "assumption"), (limits, "limit"))
    counted = " and ".join(plural(count, noun) for count, noun in counts if count)
    if any(stage.is_sink for stage in stages):
        return (
            "not modelled: your code; whether keys, versions, partitions and columns are what you "
            f"intend; bugs of the vendors ({counted}, which `{command}` lists)"
        )
    modules = sorted({assumption.module for assumption in assumptions})
    # A limit may belong to a module that has no assumption.
    can_name = not limits and len(modules) <= _MOST_MODULES_NAMED
    owners = " and ".join(modules) if can_name else "the modules"
    return f"rests on {counted} of {owners}, which `{command}` lists"


def _beyond_limits(outcomes: Sequence[Outcome]) -> Iterator[str]:
    """Yield the notes on liveness without limits. They name their checks if these differ."""
    by_check = {outcome.check.name: list(notes_beyond_limits(outcome)) for outcome in outcomes}
    # Unlike a limit that is not reached, a budget makes the note untrue of a check without one.
    has_finite = any(outcome.finite_faults for outcome in outcomes)
    for note in dict.fromkeys(chain.from_iterable(by_check.values())):
        names = [name for name, notes in by_check.items() if note in notes]
        is_general = len(names) == (
            len(by_check) if has_finite else sum(map(bool, by_check.values()))
        )
        yield visible(note if is_general else f"in {', '.join(names)}, {note}")


def _reached_limits(outcome: Outcome) -> Iterator[tuple[str, bool]]:
    """Describe each `limit` that blocked a step, and say whether it is on the file's own steps."""
    check = outcome.check

    def is_own(part: Action | Guard) -> bool:
        return part.span is None or check.span is None or part.span.source is check.span.source

    for text in outcome.reached_limits:
        guards = [
            (action, line)
            for action in check.model.actions
            for line in action.body
            if isinstance(line, Guard) and line.limit == text and (is_own(action) or is_own(line))
        ]
        if guards and not any(is_own(line) for _, line in guards):
            yield f"`{text}` ({_calls_of_limit(guards)})", True
        else:
            yield f"`{text}`", bool(guards)


def _calls_of_limit(guards: Sequence[tuple[Action, Guard]]) -> str:
    """Name the actions that a module's `limit` applies to, and the parameters that it reads."""
    actions = first_of(list(dict.fromkeys(f"`{action.name}`" for action, _ in guards)), 2)
    values = dict.fromkeys(
        f"{line.condition.function.module}.{name} = {value}"
        for _, line in guards
        if isinstance(line.condition, Call)
        for name, value in named_numbers(line.condition.function.body)
        if name.isupper()
    )
    return f"on {actions}, with {', '.join(values)}" if values else f"on {actions}"


def caveat_data(name: str, caveats: Caveats) -> dict[str, Any]:
    """Return the lists `gaps` and `assumptions` of the result `name`. Empty lists are left out."""
    gaps = [
        {
            "result": name,
            "name": gap.name,
            "description": gap.description,
            "waived": caveats.is_waived(gap),
        }
        for gap in caveats.gaps
    ]
    assumptions = [{"result": name, "description": text} for text in caveats.assumptions]
    lists = {"gaps": gaps, "assumptions": assumptions}
    return {key: entries for key, entries in lists.items() if entries}

"""The audit of a pipeline as text: its sinks, the changes, and what is left after them.

A list of every incident would be another wall of text. So the changes come first, and lists are
shortened until the whole fits on a screen. A change is never left out, nor is the code that it
needs, its price, or the value of a threshold that remains.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from attrs import evolve

from modelcheck.core.model.incident import Incident, IncidentKind
from modelcheck.core.model.view import ModuleSetting
from modelcheck.core.results.outcome import Outcome, violated_in
from modelcheck.pipelines.incidents.phrases import (
    assignments,
    harm_sentences,
    short_names,
    worst_runs,
)
from modelcheck.pipelines.incidents.result import (
    Doubt,
    HarmfulRun,
    IncidentResult,
    PipelineAudit,
    ProposedChange,
)
from modelcheck.pipelines.incidents.trials import by_seriousness, symptom_of
from modelcheck.report.checks.modules import statements
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.text import first_of, listed, plural, visible, wrap

_LINES_OF_A_SINK = 21
"""With the verdict of the audit and the summary line, the answer for one sink has 25 lines."""

_UNREPAIRED = 3
"""So many harms without a repair are named even in a short answer: only an operator avoids them."""


@frozen
class _Detail:
    """How much is said. `runs` and `names` are the lengths of the lists of each.

    is_dense      there are no empty lines
    is_terse      beyond the first `runs`, a threshold is named only by its value and setting,
                  and only by its setting if a change removes it. A simpler repair is only named
    is_counted    what is to avoid, survived or assumed is only counted, below the changes
    is_joined     the instructions of a change continue the line of its harm
    has_vendor    a change is also given in the vendor's spelling
    is_least      there is no simpler repair, and the further symptoms and the thresholds that a
                  change removes are counted
    is_inline     the harm continues the line of its change, which is harder to scan
    """

    runs: int
    names: int
    is_dense: bool = False
    is_terse: bool = False
    is_counted: bool = False
    is_joined: bool = False
    has_vendor: bool = True
    is_least: bool = False
    is_inline: bool = False


_EVERYTHING = _Detail(1000, 1000)
_COUNTED = _Detail(1, 2, is_dense=True, is_terse=True, is_counted=True)
_SHORTER = (
    _Detail(5, 6),
    _Detail(4, 3),
    _Detail(3, 3, is_dense=True),
    _Detail(2, 2, is_dense=True),
    _Detail(1, 2, is_dense=True, is_terse=True),
    _COUNTED,
    evolve(_COUNTED, is_joined=True),
    evolve(_COUNTED, has_vendor=False),
    evolve(_COUNTED, has_vendor=False, is_joined=True),
    evolve(_COUNTED, has_vendor=False, is_joined=True, is_least=True),
)


def pipeline_text(
    pipeline: PipelineAudit,
    outcome: Outcome,
    numbered: Sequence[HarmfulRun],
    width: int,
    *,
    in_full: bool,
) -> str:
    """Describe the audit of one check.

    outcome   that of the check as it is written
    numbered  all runs of the audit, in the order of their numbers
    """
    most = _LINES_OF_A_SINK * len(outcome.check.model.summaries)

    def lines_with(detail: _Detail) -> list[str]:
        return list(_PipelineText(pipeline, outcome, numbered, width, detail).lines())

    if in_full:
        return "\n".join(lines_with(_EVERYTHING))
    for detail in (*_SHORTER, evolve(_SHORTER[-1], is_inline=True)):
        lines = lines_with(detail)
        if len(lines) <= most:
            return "\n".join(lines)
    # If the reader has to scroll anyway, each change keeps a line of its own.
    return "\n".join(lines_with(_SHORTER[-1]))


def _instruction(settings: Sequence[ModuleSetting]) -> dict[str, str]:
    """Merge the instructions of several settings, by the label of each part."""

    def joined(texts: Iterable[str]) -> str:
        return "; ".join(dict.fromkeys(filter(None, texts)))

    vendors = (e.vendor + ("" if e.is_tested else " (untested)") for e in settings if e.vendor)
    return {
        "set": joined(vendors),
        "code": joined(each.code for each in settings),
        "price": joined(each.price for each in settings),
    }


@frozen
class _PipelineText:
    pipeline: PipelineAudit
    outcome: Outcome
    numbered: Sequence[HarmfulRun]
    width: int
    detail: _Detail

    def lines(self) -> Iterator[str]:
        proposals = self.pipeline.proposals
        gap = [] if self.detail.is_dense else [""]
        sinks = "; ".join(map(self._verdict, self.outcome.check.model.summaries))
        make = "Make" if self._fails_routinely() else "Against incidents, make"
        advice = (
            f"{make} {plural(len(proposals), 'change')}:" if proposals else "No change is proposed."
        )
        yield from self._wrapped("", f"In the check `{self.pipeline.check}`, {sinks}. {advice}")
        yield from gap
        for number, proposal in enumerate(proposals, 1):
            yield from self._proposal(number, proposal)
        if self.pipeline.simpler and not self.detail.is_least:
            simpler = self.pipeline.simpler
            parts = [assignments(simpler), *([] if self.detail.is_terse else self._notes(simpler))]
            yield from self._wrapped("  or ", f"if no incident happens, {'; '.join(parts)}")
        if proposals:
            yield from gap
            changes = "this change" if len(proposals) == 1 else "all these changes"
            is_declined = any(each.accepted is not None for each in proposals)
            heading = f"Only if you made {changes}:" if is_declined else f"With {changes}:"
            counts = f" {self._counts()}" if self.detail.is_counted else ""
            yield from self._wrapped("", heading + counts)
        for label, text in self._remainder():
            if text:
                yield from self._wrapped(f"  {label:11}", text)

    def _fails_routinely(self) -> bool:
        """Return true if some change is needed even without an incident."""
        return any(
            run.incident is None for each in self.pipeline.proposals for run in each.prevents
        )

    def _verdict(self, sink: str) -> str:
        model = self.outcome.check.model
        symptoms = sorted(symptom_of(model, name) for name in violated_in(self.outcome, sink))
        if not symptoms:
            verdict = statements(self.outcome, sink)[0]
            return (
                f"{sink} is {verdict}" if verdict == model.summaries[sink] else f"{sink}: {verdict}"
            )
        return f"{sink} {listed(text.removeprefix(f'{sink} ') for _, text in symptoms)}"

    def _notes(self, settings: Sequence[ModuleSetting]) -> list[str]:
        instruction = _instruction(settings)
        if not self.detail.has_vendor:
            del instruction["set"]
        return [f"{label}: {text}" for label, text in instruction.items() if text]

    def _proposal(self, number: int, proposal: ProposedChange) -> Iterator[str]:
        change = assignments(proposal.settings)
        harm = self._prevented(proposal) or "the other changes do not work"
        notes = self._notes(proposal.settings)
        if proposal.accepted is not None:
            notes = [f"accepted: {proposal.accepted}"]
        parts = [f"else {harm}", "; ".join(notes)] if notes else [f"else {harm}"]
        if self.detail.is_inline:
            yield from self._wrapped(f"{number:3}. ", "; ".join([change, *parts]))
            return
        yield from self._wrapped(f"{number:3}. ", change)
        for part in ["; ".join(parts)] if self.detail.is_joined else parts:
            yield from self._wrapped(" " * 7, part)

    def _prevented(self, proposal: ProposedChange) -> str:
        if not self.detail.is_terse:
            return self._harm(proposal.prevents)
        runs = worst_runs(proposal.prevents)
        text = self._harm(runs[: self.detail.runs])
        left = runs[self.detail.runs :]
        if not self.detail.is_least:
            # The heading names these symptoms, so the reader looks for the change that ends them.
            routine = [each for each in left if each.incident is None]
            text += "".join(f"; {each.symptom}{self._mark(each)}" for each in routine)
            left = [each for each in left if each.incident is not None]
        if left:
            text += f"; harm in {plural(len(left), 'more case')}"
        remaining = {e.incident.name for e in self._runs_of(IncidentKind.INCIDENT) if e.incident}
        removed = (e.incident for e in left if e.incident and e.incident.name not in remaining)
        watched = [each.watched[0] for each in removed if each.watched]
        if watched and not self.detail.is_least:
            text += f", such as exceeding {listed(dict.fromkeys(watched), 'or')}"
        return text

    def _remainder(self) -> Iterator[tuple[str, str]]:
        """Yield the label and the text of each line about the changed pipeline."""
        usual = self.pipeline.results[0]
        runs = self._runs_of(IncidentKind.INCIDENT)
        thresholds = [each for each in runs if each.incident and each.incident.watched]
        others = by_seriousness([*usual.harms, *(each for each in runs if each not in thresholds)])
        yield "watch", self._harm(thresholds)
        most = self.detail.runs if self.detail.is_least else max(self.detail.runs, _UNREPAIRED)
        yield "no repair", "; ".join(harm_sentences(others, self._mark, most))
        undecided = short_names(self._with_verdict("undecided"), self.detail.names)
        if {e.doubt for e in self.pipeline.results if e.verdict == "undecided"} == {Doubt.HIDDEN}:
            undecided += " (hidden by the harm that remains)"
        if self.detail.is_counted and self.pipeline.proposals:
            yield "undecided", undecided
            return
        describe = self._harm if self.detail is _EVERYTHING else self._names
        yield "avoid", describe(self._avoidable())
        yield "survives", short_names(self._with_verdict("survives"), self.detail.names)
        yield "undecided", undecided
        yield "assumed", first_of(self._assumed(), self.detail.names)

    def _counts(self) -> str:
        """Say how long the lists `survives`, `avoid` and `assumed` are."""
        survived = plural(len(self._with_verdict("survives")), "incident")
        avoidable = len({each.incident for each in self._avoidable()})
        assumed = plural(len(self._assumed()), "assumption")
        return f"{survived} survived, {avoidable} to avoid, {assumed} not tried"

    def _avoidable(self) -> list[HarmfulRun]:
        return [*self._runs_of(IncidentKind.DEFECT), *self._runs_of(IncidentKind.MISTAKE)]

    def _assumed(self) -> list[str]:
        """List what was not tried. That of the source comes last, since every pipeline has it."""
        sources = {each.template for each in self.outcome.check.model.views if not each.input}
        assumptions = sorted(self.pipeline.not_tried, key=lambda each: each.module in sources)
        return list(dict.fromkeys(each.name for each in assumptions))

    def _with_verdict(self, verdict: str) -> list[Incident | None]:
        usual, *results = self.pipeline.results
        results.sort(key=self._is_of_less_interest)
        if any(each.kind is IncidentKind.FAILURE for each in self.outcome.check.model.incidents):
            results.insert(0, usual)
        return [each.incident for each in results if each.verdict == verdict]

    def _is_of_less_interest(self, result: IncidentResult) -> bool:
        """Return true for a defect or a mistake, and for an incident that a change has named."""
        named = {run.incident.name for run in self.pipeline.runs if run.incident}
        incident = result.incident
        return not incident or incident.kind is not IncidentKind.INCIDENT or incident.name in named

    def _runs_of(self, kind: IncidentKind) -> tuple[HarmfulRun, ...]:
        results = (e for e in self.pipeline.results if e.incident and e.incident.kind is kind)
        return by_seriousness(run for each in results for run in each.harms)

    def _harm(self, runs: Sequence[HarmfulRun]) -> str:
        return "; ".join(
            harm_sentences(runs, self._mark, self.detail.runs, is_terse=self.detail.is_terse)
        )

    def _names(self, runs: Sequence[HarmfulRun]) -> str:
        names: dict[str, str] = {}
        for run in runs:
            assert run.incident is not None
            names.setdefault(run.incident.name, run.incident.name + self._mark(run))
        return first_of(list(names.values()), self.detail.names)

    def _mark(self, run: HarmfulRun) -> str:
        return f" [{self.numbered.index(run) + 1}]"

    def _wrapped(self, head: str, text: str) -> list[str]:
        return wrap(head + visible(text), self.width, " " * len(head))

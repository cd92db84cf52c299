"""The page of a run in `modelcheck browse`: one that a search finds, a record, or steps by hand."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Mapping, Sequence
from itertools import islice

from attrs import evolve

from modelcheck.core.model.model import Check, Model
from modelcheck.core.model.scenario import scenario_name
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.values import State, show
from modelcheck.core.results.leading_run import FoundRun
from modelcheck.core.results.outcome import Outcome, PropertyResult, Verdict, violated_in
from modelcheck.core.results.recorded import Recorded
from modelcheck.core.results.runs.cells import merged_lanes
from modelcheck.core.results.selection import leading_run
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.diagnose.holding_check import restoring_checks
from modelcheck.explaining.diagnose.replay import Departure, open_run
from modelcheck.explaining.runs.traces import explain_trace
from modelcheck.frontends.browse.beyond_limits import limited_scenario, unlimited
from modelcheck.frontends.browse.disabled_steps import why_not_taken
from modelcheck.frontends.browse.documents import (
    finding_document,
    found_document,
    neighbour_document,
    record_document,
    run_document,
    verdict_text,
)
from modelcheck.frontends.browse.hints import hints
from modelcheck.frontends.browse.page import Document
from modelcheck.frontends.browse.result_page import result_document
from modelcheck.frontends.browse.served_files import Version
from modelcheck.frontends.browse.stepping import ManualStepper
from modelcheck.frontends.browse.time_limit import lacked_time
from modelcheck.frontends.browse.verdicts import Search, Verdicts
from modelcheck.language.loading.file import File
from modelcheck.language.loading.settings import as_line, read_line, read_options
from modelcheck.report.checks import words
from modelcheck.report.checks.result_notes import VariantRun, objecting_run, variant_runs
from modelcheck.report.trace.picture.build import drawn_picture_of
from modelcheck.support.diagnostics import Diagnostic, SpecError
from modelcheck.support.lazy_attrs import define
from modelcheck.support.stopping import OutOfTime, is_time_up
from modelcheck.support.text import command_line

_MOST_VALUES = 200  # offered for one initial choice
_MOST_STARTS = 100_000  # combinations that are tried for an initial state


@define
class RunPages:
    """Builds the page data for the route `run` of a check. `site.py` describes its keys.

    run_check        runs a check up to its leading run
    search           searches a check, and does not stop at a failure
    start_item       restarts the time limit of the work between searches
    offer_more_time  gives a page the button that goes on
    """

    _verdicts: Verdicts
    _run_check: Search
    _search: Search
    _start_item: Callable[[], None]
    _offer_more_time: Callable[[Document], None]

    def document(
        self,
        version: Version,
        name: str,
        parameters: Mapping[str, str],
        shown: Sequence[str],
        live: Document,
        recorded: Recorded | None,
    ) -> Document:
        """Build the page data, and add the server-only data to `live`."""
        file = version.file
        with contextlib.suppress(SpecError):  # reported below, unless the settings avoid the error
            live["hints"] = hints(file[name].model)
        settings = settings_in(parameters)
        check: Check = file.instance(name, settings, shown=shown)
        wanted = parameters.get("property")
        live["has_settings"] = bool(settings)
        live["restoring"] = restoring_checks(file, check)
        if recorded is not None and "then" not in parameters:
            live["traces"] = [(run.name, run.text) for run in recorded.runs]
            run = next((run for run in recorded.runs if run.name == wanted), recorded.runs[0])
            opened = open_run(check, run)
            if opened.result.trace is not None:
                model = opened.check.model
                if not isinstance(opened.result, Departure):
                    model = opened.result.model_of_trace(model)
                live["start"] = _initial_choices(model, opened.result.trace)
            command = _command(settings, parameters["record"], run.name)
            return record_document(file, opened, next_steps=True) | command
        if "then" not in parameters:
            return self._searched(version, check, settings, shown, wanted, live)
        if beyond := parameters.get("beyond"):
            check = unlimited(check, beyond, len(parameters["then"].split("|")))
        stepper = ManualStepper(check.model)
        trace = _by_hand(stepper, parameters, live)
        live["start"] = _initial_choices(check.model, trace)
        if (broken := stepper.finding(trace)) is not None:
            document = finding_document(file, check, broken, next_steps=True)
            document["status"] = "violation"
        else:
            explained = explain_trace(check.model, trace)
            picture = drawn_picture_of(explained, field_names=True)
            document = run_document(file, check, explained, picture, next_steps=True)
            document["status"] = "by hand"
        if beyond:
            document |= {"beyond": beyond, "scenario": limited_scenario(file, check, trace)}
            document["warnings"] = [
                "These steps are taken in the design without its limits, and test no property."
            ]
        if (scenario := document["scenario"]) is None:
            return document | _command(settings, live["file"], name)
        # No command line takes these steps, until their scenario is in the model.
        command = _command(Settings(), live["file"], scenario["name"], scenario_name(0))
        return document | command | {"needs_scenario": True}

    def _searched(
        self,
        version: Version,
        check: Check,
        settings: Settings,
        shown: Sequence[str],
        wanted: str | None,
        live: Document,
    ) -> Document:
        """Search a check, and build the page data of a run, or else of its result."""
        outcome = self._verdicts.outcome(version, check, self._run_check)
        if not settings:
            self._verdicts.note(live["file"], version, outcome)
        undecided = [r.name for r in outcome.results if r.verdict is Verdict.UNDECIDED]
        if wanted in undecided and outcome.as_expected is False:
            # The search has stopped at another failure.
            outcome = self._verdicts.outcome(version, check, self._search)
        if lacked_time(outcome):
            self._offer_more_time(live)
        try:
            if document := _found_page(version.file, outcome, settings, shown, wanted, live):
                if is_time_up():  # it may lack its deciding step, or some notes
                    self._offer_more_time(live)
                return document
        except OutOfTime:
            self._offer_more_time(live)
            self._start_item()
            live["warnings"].append("The time limit was reached while the run was being drawn.")
        live["variants"] = [_variant_link(settings, run) for run in variant_runs(outcome)]
        return result_document(version.file, outcome)


def _found_page(
    file: File,
    outcome: Outcome,
    settings: Settings,
    shown: Sequence[str],
    wanted: str | None,
    live: Document,
) -> Document | None:
    """Build the page data of the run that an outcome leads with, or `wanted`; None without one."""
    name = outcome.check.name
    neighbour = objecting_run(outcome)
    found = _chosen_run(outcome, neighbour, wanted, live)
    if found is None or found.result.trace is None:
        return None
    if neighbour is not None and found is not neighbour.run:
        neighbour = None
    others = (run for run in variant_runs(outcome) if not neighbour or run.title != neighbour.title)
    variants = [_variant_link(settings, run) for run in others]
    if neighbour is not None:
        settings |= neighbour.change
    # The trace belongs to the model that was searched.
    check = found.outcome.check
    expressions = file.instance(name, settings, shown=shown).model.shown if shown else ()
    check = evolve(check, model=evolve(check.model, shown=expressions))
    result = _showing(found.result, check)
    start = _initial_choices(result.model_of_trace(check.model), found.result.trace)
    found = evolve(found, outcome=evolve(found.outcome, check=check), result=result)
    if neighbour is None:
        document = found_document(file, outcome, found, next_steps=True)
    else:
        document = neighbour_document(file, found, neighbour.title)
        live["settings"] = _keys(settings)  # further steps are taken in the neighbour
    live |= {"start": start, "variants": variants, "verdict": verdict_text(outcome, document)}
    began = () if outcome.began is None else ("--from", outcome.began.name)
    return document | _command(settings, live["file"], name, result.name, *began)


def settings_in(parameters: Mapping[str, str]) -> Settings:
    """Return the settings that the keys of a URL give. Raises SpecError."""
    faults = read_options((), parameters.get("faults") or None)
    return read_line(parameters.get("set", "")) | faults


def _variant_link(own: Settings, variant: VariantRun) -> tuple[str, dict[str, str]]:
    """Return the title of a run with other settings than the page's, and the keys that open it."""
    return variant.title, _keys(own | variant.change) | {"property": variant.run.result.name}


def _keys(settings: Settings) -> dict[str, str]:
    return {"set": as_line(settings), "faults": settings.faults_argument}


def _command(settings: Settings, *arguments: str) -> Document:
    """The command that opens a run again, which its page shows once it is saved."""
    return {"command": command_line(["modelcheck", "browse", *arguments, *settings.arguments()])}


def _showing(result: PropertyResult, check: Check) -> PropertyResult:
    """Give the model of a loop the expressions that the page shows, as the check has them."""
    result = evolve(result, explanation=None)  # it has the values of other expressions
    if (loop := result.endless_loop) is None:
        return result
    model = evolve(loop.model, shown=check.model.shown)
    return evolve(result, endless_loop=evolve(loop, model=model))


def _chosen_run(
    outcome: Outcome, neighbour: VariantRun | None, wanted: str | None, live: Document
) -> FoundRun | None:
    """Return the trace of `wanted`, or else the leading run. Add the menu of traces to `live`."""
    runs = {r.name: FoundRun(outcome, r) for r in outcome.results if r.trace is not None}
    leading = leading_run(outcome) if violated_in(outcome) else None
    if leading is not None and leading.cause is not None:
        runs = {"": leading, **runs}  # its property's name stands for the shortest trace
        live["trace"] = wanted if wanted in runs else ""
    live["traces"] = [(name, words.run_title(run)) for name, run in runs.items()]
    if leading is None and neighbour is not None:
        leading = neighbour.run
        live["traces"].insert(0, ("", neighbour.title))
        live["trace"] = wanted if wanted in runs else ""
    return runs.get(wanted or "", leading)


def _by_hand(stepper: ManualStepper, parameters: Mapping[str, str], live: Document) -> Trace:
    """Build the trace of the steps in the query; problems are added to the warnings in `live`."""
    steps = [name for name in parameters.get("then", "").split("|") if name]
    trace = stepper.follow(_start(stepper.semantics, parameters.get("start", ""), live), steps)
    taken = len(trace.steps)
    earlier = (Trace(trace.states[: n + 1], trace.steps[:n]) for n in range(taken))
    if result := next((result for part in earlier for result in stepper.broken(part)), None):
        live["warnings"].append(f"Earlier in this trace: {words.finding(result)}.")
    if taken < len(steps):
        why = why_not_taken(stepper.semantics, trace, steps[taken])
        live["warnings"].append(f"Step {taken + 1}, `{steps[taken]}`, cannot be taken: {why}.")
    return trace


def _start(semantics: Semantics, written: str, live: Document) -> State:
    """The initial state with these choices, or else the first. Raises SpecError."""
    with contextlib.suppress(ValueError):
        if (state := semantics.initial_state(list(map(int, written.split("."))))) is not None:
            return state
        live["warnings"].append("No initial state has these values. Another one is shown.")
    for candidate in islice(semantics.combinations(), _MOST_STARTS):
        if semantics.initial_state(semantics.choices_in(candidate)) is not None:
            return candidate
    raise SpecError([Diagnostic("no-initial-state", "no initial state was found")])


def _initial_choices(model: Model, trace: Trace) -> list[Document]:
    """List each nondeterministic initial value: its name, its options, and the chosen index."""
    semantics = Semantics(model)
    heads = {(s.variable, s.member): lane.head for lane in merged_lanes(model) for s in lane.slots}
    pairs = zip(semantics.choices(), semantics.choices_in(trace.states[0]), strict=True)
    return [
        {
            "name": f"{heads.get((variable, member), variable.owner.name)}.{variable.name}",
            "values": [show(variable.type, value) for value in values[: max(_MOST_VALUES, at + 1)]],
            "chosen": at,
        }
        for (variable, member, values), at in pairs
    ]

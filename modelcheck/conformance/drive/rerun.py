"""Runs a schedule that a report has printed again, as a regression test.

A schedule such as `["acquire(c1)", "release(c1) [pause 3] expire"]` may begin with
`[initial state 2]`.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress

from modelcheck.conformance.drive.planning.graph import ModelGraph, Node
from modelcheck.conformance.drive.races.plans import Plans
from modelcheck.conformance.drive.races.racer import Avoided, Plan, Racer
from modelcheck.conformance.drive.races.tester import ModelOracle
from modelcheck.conformance.drive.run import RunFailed, Session, SystemRun
from modelcheck.conformance.drive.schedule import Input, Overlap, invalid_entry, read_entry
from modelcheck.core.results.caveats import Caveats, Gap
from modelcheck.support.callbacks import never
from modelcheck.support.diagnostics import hint

_START = re.compile(r"\[initial state ([1-9][0-9]{0,8})\]")


def schedule_of(run: SystemRun) -> tuple[str, ...]:
    """Return the texts with which the option `schedule` repeats a run."""
    texts = tuple(map(str, run.entries))
    if run.start is None or len(initial := run.session.graph.initial) == 1:
        return texts
    return (f"[initial state {initial.index(run.start) + 1}]", *texts)


def rerun(session: Session, schedule: Sequence[str]) -> Caveats:
    """Run a schedule, and return what it could not test. Raises RunFailed and SpecError.

    The schedule is first run as it is written. But a fix of the code can renumber the contacts of a
    call, so each overlap is then raced: run again with the stop at each contact in turn.
    """
    start, texts = _start(session.graph, schedule)
    with session.run(start) as run:
        entries = tuple(_given(run, texts))
        if run.deviation is not None:
            raise RunFailed(run)
    plans = Plans(session.graph, session.behaviour, session.routes)
    racer = Racer(ModelOracle(session, plans, session.run))
    gaps = []
    for position, entry in enumerate(entries):
        if isinstance(entry, Overlap):
            # Only the first phase is planned, because `race_retries` adds second stops wherever the
            # first has changed the call's contacts.
            first = Overlap(entry.stopped, entry.phases[:1])
            plan = Plan(start, entries[:position], first, entries[position + 1 :])
            # The overlap is a gap if the call has no contact for this kind of stop, or if the
            # system keeps taking other allowed steps, so that the plan is given up.
            with suppress(Avoided):
                if runs := racer.race(plan, never):
                    racer.race_retries(runs, never)
                    if plan not in racer.coverage.given_up:
                        continue
            gaps.append(Gap(None, f"the call of `{entry}` was never stopped at such a contact"))
    # Add what could not be controlled, such as stray threads. No action is excused as `atomic`.
    found = session.system.overlapper.evidence.caveats(frozenset())
    return Caveats((*gaps, *found.gaps), found.assumptions)


def _given(run: SystemRun, texts: Sequence[str]) -> Iterator[Input | Overlap]:
    """Give each entry to the system, and yield it. The meaning of a text depends on the state."""
    for text in texts:
        if run.deviation is not None:
            return
        entry = _entry(run, text)
        if isinstance(entry, Overlap) and run.session.system.overlapper.stage is None:
            raise invalid_entry(text, "stops a call, but overlapping is switched off")
        if not run.offers(entry):
            problem = "is not possible in every state and order that the model allows at that point"
            raise invalid_entry(text, problem)
        run.give(entry)
        if isinstance(entry, Overlap):
            # `made` is the part of the overlap that did happen; a plain call if no stop was
            # reached. Later entries rely on all of its other calls, so the rest are made now.
            made = run.entries[-1]
            for other in entry.others[len(made.others) if isinstance(made, Overlap) else 0 :]:
                if run.offers(other):
                    run.give(other)
        yield entry


def _entry(run: SystemRun, text: str) -> Input | Overlap:
    """Convert a text to an entry, by looking its calls up in the model. Raises SpecError."""
    # One state is enough to look a call up, because `_given` then checks that all offer it.
    nodes = run.settled[:1]

    def call(name: str) -> Input:
        edges = [edge for node in nodes for edge in run.session.graph.edges(node).values()]
        if not (found := [edge for edge in edges if edge.input.text == name]):
            known = {edge.input.text for edge in edges}
            help = hint(name, known) if known else "the model has reached its limits by then"
            raise invalid_entry(name, "is not a call that can be made at that point", help)
        # The next call of an overlap may exist only in a state to which this one leads: after one
        # of its steps (`passed`), or after the fair steps that then follow (`expected`).
        nodes.extend(n for edge in found for layer in run.session.graph.passed(edge) for n in layer)
        nodes.extend(edge.expected for edge in found)
        return found[0].input

    return read_entry(text, call)


def _start(graph: ModelGraph, schedule: Sequence[str]) -> tuple[Node | None, Sequence[str]]:
    """Split `[initial state N]` off a schedule. The state is None if there is no such entry."""
    found = _START.fullmatch(schedule[0])
    if found is None:
        return None, schedule
    if not graph.interface.can_start_in or int(found[1]) > len(graph.initial):
        raise invalid_entry(schedule[0], "is not a state in which the adapter can be told to start")
    return graph.initial[int(found[1]) - 1], schedule[1:]

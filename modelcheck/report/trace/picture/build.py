"""Builds the `Picture` of an explained trace, for the options of one view."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import partial
from typing import NamedTuple

from attrs import evolve

from modelcheck.core.model.model import Model
from modelcheck.core.model.statements import Effect
from modelcheck.core.model.terms import Term
from modelcheck.core.model.types import Bag, Map, Option, Seq, Set, Type, Union
from modelcheck.core.model.values import State, show
from modelcheck.core.model.view import outermost
from modelcheck.core.model.visit import walk
from modelcheck.core.results.runs.cells import Lane, named_step, shown_lanes, signature, step_name
from modelcheck.core.results.runs.explained import (
    MOST_STEPS,
    ExplainedTrace,
    Interactions,
    LaneRead,
    ValueByState,
    kept_numbers,
    middle_of,
)
from modelcheck.core.results.runs.run import Run
from modelcheck.core.results.runs.shift import shift_text
from modelcheck.core.results.trace import Trace
from modelcheck.report.trace.picture.collapsed import add_cells, with_module_steps
from modelcheck.report.trace.picture.data import Column, Picture, Reading, Row
from modelcheck.support.text import visible

LONGEST_WITH_NAMES = 72
"""The most characters that field names may give a text in Mermaid and JSON."""


class _Draft(NamedTuple):
    """A picture without a summary. `run` is None if the trace is too long, or was not evaluated."""

    picture: Picture
    run: Run | None


def picture_of(
    explained: ExplainedTrace,
    *,
    abstract: Model | None = None,
    full: bool = False,
    only: Collection[str] = (),
    most: int = MOST_STEPS,
    field_names: bool = False,
    control_points: bool = False,
) -> Picture:
    """Build the `Picture` of a trace, without a verdict.

    abstract  for a refinement, the model whose states `trace.mapped` holds
    full      show whole states in every row instead of the changes, with private variables
    only      the lanes and variables to show, see `chosen`; all if empty
    most      if the trace has more steps, its middle is left out, and so are messages and reads
    field_names
              whether cells, messages and reads show the field names of records; steps never do
    control_points
              whether rows say where each process is; they always do with `full` or `only`
    """
    return _draft(
        explained,
        abstract=abstract,
        full=full,
        only=only,
        most=most,
        field_names=field_names,
        control_points=control_points,
    ).picture


def _draft(
    explained: ExplainedTrace,
    *,
    abstract: Model | None,
    full: bool,
    only: Collection[str],
    most: int,
    field_names: bool,
    control_points: bool = False,
) -> _Draft:
    model = explained.model
    trace = explained.trace
    if full:
        model = evolve(model, shows_private=True)
    shown = [(lane, trace.states) for lane in shown_lanes(model, only=only)]
    if not (control_points or full or only):
        shown = [(lane.without_control_points(states), states) for lane, states in shown]
    views = [v for v in model.views if v.name in model.collapsed and (not only or v.name in only)]
    columns = [Column(view.name, "module", (view.template,)) for view in views]
    columns += [Column(o.head, "channel" if o.channel else "owner", o.unnamed) for o, _ in shown]
    if trace.mapped and abstract is not None:
        for lane in shown_lanes(evolve(abstract, shows_private=True), f"{abstract.name}:", only):
            shown.append((lane, trace.mapped))
            columns.append(Column(lane.head, "abstract", lane.unnamed))
    if field_names:
        shown = [(lane.with_field_names(), states) for lane, states in shown]
    gap = middle_of(trace, most)
    numbers = kept_numbers(trace, most)
    rows = [_row(explained, shown, n, whole=full or n in (0, gap.stop)) for n in numbers]
    rows = list(with_module_steps(rows, model, trace))
    for view in views:
        add_cells(rows, view, explained)
    initial = {
        lane.head: ", ".join(lane.cell(None, states[0])) if full else lane.at_first(states)
        for lane, states in shown
        if lane.slots
    }
    # There are no values if the trace was not evaluated.
    for (text, term), values in zip(model.shown, explained.shown, strict=False):
        name = visible(text if text not in initial else f"({text})")
        columns.append(Column(name, "expression"))
        _add_term(rows, name, term, values, full)
        initial[name] = rows[0].named[name]
    legend = _fields(model, rows, field_names)
    actions = (trace.steps[n - 1].action for n in numbers if n)
    signatures = (signature(a) for a in actions if outermost(a.name) not in model.collapsed)
    arguments = tuple(dict.fromkeys(filter(None, signatures)))
    picture = Picture(tuple(columns), tuple(rows), trace.loop, initial, legend, arguments)
    picture = evolve(picture, shift=shift_text(trace.shift))
    if gap or explained.interactions is None:
        return _Draft(picture, None)
    run = evolve(explained.interactions.run, model=model)
    if not full:
        _add_repeated_writes(rows, run, [lane for lane, _ in shown])
    picture = _with_interactions(
        picture, evolve(explained.interactions, run=run), trace, field_names
    )
    return _Draft(picture if only else _with_stateless_lanes(picture, run), run)


def drawn_picture_of(
    explained: ExplainedTrace,
    *,
    abstract: Model | None = None,
    full: bool = False,
    only: Collection[str] = (),
    field_names: bool = False,
    summarised: bool = True,
) -> Picture:
    """Build the `Picture` for SVG or Mermaid, with names for arguments and record fields.

    Either all records have their field names or, if they do not fit, none has; the legend then
    lists them. With `field_names` they have them however long they get, also in the names of steps.
    With `summarised` it gets a `summary`, which only the SVG and the page need.
    The other options are those of `picture_of`. Cost: up to two calls of it.
    """
    model = explained.model
    trace = explained.trace
    build = partial(_draft, explained, abstract=abstract, full=full, only=only, most=MOST_STEPS)
    picture, run = build(field_names=field_names)
    if picture.fields and not field_names:
        named = build(field_names=True).picture
        lengthened = _values_shown(named) - _values_shown(picture)
        if all(len(text) <= LONGEST_WITH_NAMES for text in lengthened):
            picture = named
    if summarised and run is not None:
        from modelcheck.report.trace.picture.summarise import summary_of  # slow to load

        summary = summary_of(picture, run, explained, full=full, only=only)
        picture = evolve(picture, summary=evolve(summary, records=_records(run.model)))
    first, *steps = picture.rows
    rows = [first]
    rows += (evolve(r, text=named_step(trace.steps[r.number - 1], field_names)) for r in steps)
    shown = rows if full else with_module_steps(rows, model, trace)
    return evolve(picture, rows=tuple(shown), arguments=())


def _values_shown(picture: Picture) -> set[str]:
    """Return the texts in a picture that may contain records, except for the steps."""
    texts = {message.text for message in picture.messages} | set(picture.initial.values())
    for row in picture.rows[1:]:
        texts.update(line for cell in row.cells.values() for line in cell)
        texts.update(read.text for read in row.reads)
    return texts


def _row(
    explained: ExplainedTrace,
    shown: Sequence[tuple[Lane, Sequence[State]]],
    number: int,
    *,
    whole: bool,
) -> Row:
    trace = explained.trace
    row = Row(number, "init", {}, {})
    if number:
        step = trace.steps[number - 1]
        calls = tuple(map(str, explained.calls.get(number, ())))
        row = evolve(row, text=step_name(step), fault=step.action.fault, calls=calls)
        if number == len(trace.states):
            return evolve(row, taken=False)
        if (counter := step.action.counter) is not None:
            row = evolve(row, budget=f"{trace.states[number][counter]}/{step.action.at_most}")
    for lane, states in shown:
        before = None if whole else states[number - 1]
        after = states[number]
        if cell := lane.cell(before, after, fault=row.fault):
            row.cells[lane.head] = cell
            row.named[lane.head] = lane.line(before, after, fault=row.fault)
    return evolve(row, down=tuple(o.head for o, states in shown if not o.is_up(states[number])))


def _add_repeated_writes(rows: Sequence[Row], run: Run, lanes: Sequence[Lane]) -> None:
    """Add the cells of the writes that store the value which is already there."""
    for number in run.acts:
        repeated = run.repeated_writes(number)
        for lane in lanes if repeated else ():
            slots = [slot for slot in lane.slots if evolve(slot, field_names=False) in repeated]
            if slots and lane.head in run.lanes:
                text = ", ".join(f"{slot.named(run.states[number])} (again)" for slot in slots)
                rows[number].cells[lane.head] = (text,)
                rows[number].named[lane.head] = text


def _with_stateless_lanes(picture: Picture, run: Run) -> Picture:
    """Add a column for each lane that acts, although all its variables are hidden."""
    columns = {column.name: column for column in picture.lanes}
    acting = {row.actor for row in picture.rows}
    ordered = [
        columns.pop(head, Column(head, "owner"))
        for head in dict.fromkeys([*run.model.collapsed, *run.heads])
        if head in columns or head in acting
    ]
    return evolve(picture, lanes=(*ordered, *columns.values()))


def _add_term(rows: Sequence[Row], name: str, term: Term, values: ValueByState, full: bool) -> None:
    before = None
    for row in (row for row in rows if row.taken):
        is_defined = row.number in values
        value = visible(show(term.type, values[row.number])) if is_defined else "(undefined)"
        if full or value != before:
            row.cells[name] = (value,)
            row.named[name] = value
        before = value


def _reading(read: LaneRead, state: State, field_names: bool) -> Reading:
    texts = (evolve(slot, field_names=field_names).named(state) for slot in read.slots)
    return Reading(read.lane, ", ".join(texts), *(read.stale or (None, None, None)))


def _with_interactions(
    picture: Picture, interactions: Interactions, trace: Trace, field_names: bool
) -> Picture:
    run = interactions.run
    messages = interactions.named_messages if field_names else interactions.messages
    rows = list(picture.rows)
    for number, act in run.acts.items():
        state = run.states[number]
        reads = tuple(_reading(read, state, field_names) for read in interactions.reads[number])
        rows[number] = evolve(rows[number], actor=act.actor, reads=reads)
    no_op_steps = interactions.private_reasons if run.model.shows_private else interactions.reasons
    for number, reasons in no_op_steps.items():
        rows[number] = evolve(rows[number], reasons=reasons)
    shown = tuple(with_module_steps(rows, run.model, trace))
    return evolve(picture, rows=shown, messages=messages)


def _fields(model: Model, rows: Sequence[Row], named_in_cells: bool) -> tuple[str, ...]:
    """List the variants with several fields that need a legend, with their field names."""
    in_steps = _applied_names(text for row in rows for text in (row.text, *row.calls))
    in_cells = _applied_names(text for row in rows for text in row.named.values())
    occur = in_steps - in_cells if named_in_cells else in_steps | in_cells
    return tuple(record for record in _records(model) if record.partition("(")[0] in occur)


def _records(model: Model) -> tuple[str, ...]:
    """List the variants with several fields, with their field names."""
    types = [variable.type for variable in model.variables]
    types += [binder.type for action in model.actions for binder in action.binders]
    results = (node.shown_result for node in walk(model.actions) if isinstance(node, Effect))
    types += [function.result for function in results if function is not None]
    variants = (
        variant for type_ in types for union in _unions(type_) for variant in union.variants
    )
    return tuple(
        f"{variant.name}({', '.join(field.name for field in variant.fields)})"
        for variant in {variant.name: variant for variant in variants}.values()
        if len(variant.fields) > 1
    )


def _applied_names(texts: Iterable[str]) -> set[str]:
    """Return the names that are followed by a parenthesis in the texts."""
    return {name for text in texts for name in re.findall(r"\b(\w+)\(", text)}


def _unions(type_: Type) -> Iterator[Union]:
    match type_:
        case Union(_, variants):
            yield type_
            for inner in dict.fromkeys(
                field.type for variant in variants for field in variant.fields
            ):
                yield from _unions(inner)
        case Set(inner) | Bag(inner) | Seq(inner) | Option(inner) | Map(_, inner):
            yield from _unions(inner)
        case _:
            pass

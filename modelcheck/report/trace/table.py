"""A trace as text: a column for each lane, a row for each step, changed cells only.

         step                      store     n1              network
                                   value     role
      0  init                      0         Leading(1, 0)
      1  send(n1)                            Waiting(1, 0)   + Write(n1, 1, 1)
      2! crash(n1)                           down
      3  accept(Write(n1, 1, 1)) < 1 ------o                 - Write(n1, 1, 1)

`!` marks a fault, and `>` a step that depends on an edit or a setting. Calls into modules stand
below the name of their step.
A message is an arrow in the row that receives it. A table that is wider than the terminal wraps its
cells; if that is too tall, or would split a name from its key or argument, the steps are a list.
No cell is cut off. The cells show records with their field names, `Write(by=n1, token=1, value=1)`,
unless cells would wrap for it; then a legend below the table has the names. A long list prints
the fields of a repeated record once (see `repeats.py`).
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from functools import partial
from itertools import accumulate, zip_longest

from attrs import evolve

from modelcheck.core.analysis.dependencies import variables_read
from modelcheck.core.model.model import Model
from modelcheck.core.results.runs.cells import Cell, owner_name
from modelcheck.core.results.runs.channels import Message
from modelcheck.core.results.runs.explained import Deciding, ExplainedTrace
from modelcheck.core.results.trace import Trace
from modelcheck.report.trace.abridged import after_blocking, after_faults
from modelcheck.report.trace.picture.build import picture_of
from modelcheck.report.trace.picture.data import Column, Picture, Row
from modelcheck.report.trace.repeats import with_numbered_records
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.text import WIDTH, plural, wrap, wrap_call, wrap_values

LONGEST_TRACE = 200
_NARROWEST = 14  # columns to which a lane may be squeezed
_TALLEST = 1.5  # times the lines of the list, beyond which a squeezed table is not worth it
_LONGEST_NAMED_LIST = 1.25  # times the lines of the list without field names
_LONG_TRACE = 15  # steps
_LONG_LIST = 20  # lines, which fill a screen together with the rest of a failure
_NUMBERED_FROM = 10  # steps, from which a list prints the fields of a repeated record once
_LINES_PER_STEP = 4  # what a long trace should take at most
_MOST_REMARKS = 6


def table(
    explained: ExplainedTrace,
    *,
    abstract: Model | None = None,
    full: bool = False,
    width: int = WIDTH,
    start: str = "init",
    only: Collection[str] = (),
    deciding: Deciding | None = None,
    blocked: int | None = None,
    faults_end: int | None = None,
) -> str:
    """Format a trace as a text table, or as a list if it is too wide; no trailing newline.

    start     what the first row is called; if that is no initial state, every lane and
              control point is shown
    deciding  the steps to mark, and the sentences about them that stand above the table
    blocked   the step after which a goal is out of reach. A long list only names the later steps,
              other than the marked ones, unless `full` or `only` is given
    faults_end  the last step with a fault in a random run that hangs. A long list only counts the
              later steps that are like an earlier one, with the same exceptions
    The other options are those of `picture_of`.
    """
    model = explained.model
    trace = explained.trace
    build = partial(
        picture_of,
        abstract=abstract,
        full=full,
        only=only,
        most=LONGEST_TRACE,
        control_points=start != "init",
    )
    lay_out = partial(
        _laid_out,
        deciding,
        _actors(model, trace),
        width=width,
        start=start,
        only=only,
        relevant=_relevant_if_idle(model, trace),
        blocked=blocked,
        faults_end=faults_end,
        is_whole=full or bool(only),
        numbers_records=not full and len(trace.steps) >= _NUMBERED_FROM,
    )
    best = _best_layout(partial(build, explained), lay_out)
    shorter = explained.without_proof_variables
    if shorter and best.is_too_tall(len(trace.steps)) and not (best.is_table or only or full):
        # Proof variables influence neither the steps nor the verdict, so they go first.
        best = _best_layout(partial(build, shorter), lay_out)
    if deciding is None:
        return "\n".join(best.lines)
    headline = [f"> {line}" for line in wrap(deciding.headline, width - 2)]
    detail = [f"  {line}" for line in wrap(deciding.detail, width - 2) if line]
    return "\n".join([*headline, *detail, "", *best.lines])


def _relevant_if_idle(model: Model, trace: Trace) -> set[str] | None:
    """Name the lanes whose values may explain a trace although they never change; None for all.

    These are the single groups that a step reads, and its arguments from the groups that it reads.
    """
    if any(initial.choice is not None for initial in model.initial):
        return None  # the file does not tell which values this run has
    read = [(step, variable) for step in trace.steps for variable in variables_read(step.action)]
    return {variable.owner.name for _, variable in read if variable.owner.kind == "single"} | {
        owner_name(variable, argument)
        for step, variable in read
        for binder, argument in zip(step.action.binders, step.arguments, strict=False)
        if binder.type == variable.owner.key
    }


def _actors(model: Model, trace: Trace) -> dict[int, str]:
    """Name the single `process` that takes each step; no argument of the step names it."""
    processes = {action.group for action in model.actions if action.control_guard is not None}
    if len(processes) < 2:
        return {}
    return {
        number: step.process.owner
        for number, step in enumerate(trace.steps, 1)
        if step.action.control_guard is not None and step.action.process is None
        if not step.action.name.startswith(f"{step.process.owner}.")
    }


def _best_layout(build: Callable[..., Picture], lay_out: Callable[[Picture], _Layout]) -> _Layout:
    """Lay out a trace with the names of record fields if there is space, and otherwise without."""
    picture = build()
    best = lay_out(picture)
    if picture.fields:
        # The notes below the table quote a message as the steps do, without field names.
        named = lay_out(evolve(build(field_names=True), messages=picture.messages))
        if best.is_table:
            fits = named.is_table and len(named.lines) <= len(best.lines)
        else:  # a list stays readable if a few more of its lines wrap
            fits = len(named.lines) <= _LONGEST_NAMED_LIST * len(best.lines)
            fits &= best.is_too_tall(picture.last) or not named.is_too_tall(picture.last)
        if fits:
            best = named
    return best


@frozen
class _Layout:
    """The lines of a trace; `is_table` is false if the steps are a list."""

    lines: list[str]
    is_table: bool

    def is_too_tall(self, steps: int) -> bool:
        """Return true if the trace, which has this many steps, is long and takes too many lines."""
        return steps >= _LONG_TRACE and len(self.lines) > _LINES_PER_STEP * steps


def _laid_out(
    deciding: Deciding | None,
    actors: Mapping[int, str],
    picture: Picture,
    *,
    width: int,
    start: str,
    only: Collection[str],
    relevant: Collection[str] | None,
    blocked: int | None,
    faults_end: int | None,
    is_whole: bool,
    numbers_records: bool,
) -> _Layout:
    """Lay out a trace as a table if it fits `width`, and otherwise as a list."""
    picture = evolve(picture, deciding=deciding)
    if not only:
        picture = evolve(picture, rows=tuple(map(_with_reads, picture.rows)))
    lanes = list(picture.lanes) if only or start != "init" else busy_lanes(picture)
    needed = 0, picture.loop, picture.last, *picture.blamed
    rows = [row for row in picture.rows if row.cells or not only or row.number in needed]
    margin = len(str(picture.last)) + 3
    labels = [_label(row, actors) if row.number else start for row in rows]
    arrows = [[m for m in picture.messages if m.arrives and m.ended == r.number] for r in rows]
    listed = [
        _listed(*row_parts, lanes, width - margin)
        for row_parts in zip(rows, labels, arrows, strict=True)
    ]
    tabled = _tabled(rows, labels, arrows, lanes, width - margin, listed)
    if tabled is not None and any(row.calls for row in rows):
        # A call that wraps in the column of the steps may take fewer lines across the whole table.
        across = _tabled(rows, labels, arrows, lanes, width - margin, listed, calls_across=True)
        if across is not None and sum(map(len, across)) < sum(map(len, tabled)):
            tabled = across
    head, *blocks = tabled or [[], *listed]
    lines = [" " * margin + line for line in head]
    gaps = left_out(picture)
    idle = [lane for lane in picture.lanes if lane not in lanes]
    notes = footnotes(picture, [lane for lane in idle if relevant is None or lane.name in relevant])
    is_long_list = tabled is None and sum(map(len, listed)) > _LONG_LIST
    abridged = {}
    if is_long_list and not (gaps or is_whole):
        abridged = after_faults(picture, faults_end) or after_blocking(picture, blocked)
    if tabled is None and numbers_records:
        blocks = [
            _listed(*row_parts, lanes, width - margin)
            for row_parts in zip(_numbered(rows, lanes, abridged), labels, arrows, strict=True)
        ]
    for row, (first, *more) in zip(rows, blocks, strict=True):
        if row.number in abridged:
            if names := abridged[row.number]:
                lines += [" " * margin + line for line in wrap(names, width - margin, "  ")]
            continue
        if row.number in gaps:
            lines.append(" " * margin + gaps[row.number])
        mark = ">" if row.number in picture.blamed else " "
        lines.append(f"{mark}{row.number:>{margin - 3}}{'!' if row.fault else ' '} {first}")
        lines += [" " * margin + line for line in more]
        for reason in row.reasons:
            lines += [" " * margin + line for line in wrap(f"  {reason}", width - margin, "    ")]
        if 0 < row.number == faults_end:
            lines.append(" " * margin + "the faults end here")
    for note in notes:
        lines += [" " * margin + line for line in wrap(note, width - margin, "  ")]
    return _Layout([line.rstrip() for line in lines], tabled is not None)


def _with_reads(row: Row) -> Row:
    """Fill a row that would be blank with what its step has read."""
    if not row.only_reads:
        return row
    named = {read.lane: f"read {read.text}" for read in row.reads}
    return evolve(row, named=named, cells={lane: (text,) for lane, text in named.items()})


def _label(row: Row, actors: Mapping[int, str]) -> str:
    return f"{row.label} by {actors[row.number]}" if row.number in actors else row.label


def busy_lanes(picture: Picture) -> list[Column]:
    """Return the lanes that change, send or receive in a trace; all lanes if none does."""
    busy = {name for row in picture.rows[1:] for name in row.cells}
    busy |= {end for m in picture.messages if m.arrives for end in (m.sender, m.receiver) if end}
    return [lane for lane in picture.lanes if lane.name in busy or lane.is_derived or not busy]


def heading(lane: Column) -> Cell:
    """Return the heading lines of a table column: its name, then those of its unnamed values."""
    return (lane.name, *(f"{name}," for name in lane.variables[:-1]), *lane.variables[-1:])


def left_out(picture: Picture) -> dict[int, str]:
    """Map the number of each row that follows omitted steps to a note on the omission."""
    pairs = zip(picture.rows, picture.rows[1:], strict=False)
    return {
        b.number: f"... {plural(missing, 'step')} left out; --format json has all of them"
        for a, b in pairs
        if (missing := b.number - a.number - 1)
    }


def footnotes(picture: Picture, idle: Sequence[Column]) -> Iterator[str]:
    """Yield the notes below a trace table: loop, stale reads, the `idle` lanes, names."""
    if picture.loops:
        start = f"step {picture.loop}" if picture.loop else "the initial state"
        if any(row.fault and row.number == picture.loop for row in picture.rows):
            start = f"the state after {start}"  # or the fault would seem to be repeated
        yield picture.with_shift(f"loop back to {start}")
    elif picture.loop is not None:
        yield "from here on the goal is never reached"
    remarks = [text for _, text in picture.remarks()]
    yield from remarks[:_MOST_REMARKS]
    if len(remarks) > _MOST_REMARKS:
        yield f"and {len(remarks) - _MOST_REMARKS} more of these; --html shows them"
    if unchanged := picture.unchanged(idle):
        yield unchanged
    if picture.arguments:
        yield f"arguments: {', '.join(picture.arguments)}"
    if picture.fields:
        yield f"record fields: {', '.join(picture.fields)}"


def _calls(row: Row, width: int) -> list[str]:
    """Return the lines of a step's calls into modules, indented below the name of the step."""
    return [f"  {line}" for call in row.calls for line in wrap_call(call, width - 2, "  ")]


# --- as a list -----------------------------------------------------------------------


def _numbered(rows: Sequence[Row], lanes: Sequence[Column], hidden: Collection[int]) -> list[Row]:
    """Number the records that the changes repeat. Steps stay whole, as a scenario needs them.

    hidden  the steps whose changes are not printed, and so cannot introduce a number
    """
    printed = dict.fromkeys(  # lanes with the same change share one text
        (row.number, row.named[lane.name])
        for row in rows
        for lane in lanes
        if lane.name in row.named and row.number not in hidden
    )
    texts = dict(zip(printed, with_numbered_records([text for _, text in printed]), strict=True))
    return [
        evolve(row, named={lane: texts.get((row.number, t), t) for lane, t in row.named.items()})
        for row in rows
    ]


def _listed(
    row: Row, label: str, arrows: Sequence[Message], lanes: Sequence[Column], width: int
) -> list[str]:
    """The step, and below it what it changes; lanes share a line where they fit."""
    routes = (f"{m.sender} --{_tip(m, '>')} {m.receiver}" for m in arrows)
    lines = wrap(f"{label}  {', '.join(dict.fromkeys(routes))}".rstrip(), width, "    ")
    lines += _calls(row, width)
    alike: dict[str, list[str]] = {}
    for lane in lanes:
        if lane.name in row.named:
            alike.setdefault(row.named[lane.name], []).append(lane.name)
    below: list[str] = []
    for text in (f"{', '.join(who)}: {what}" for what, who in alike.items()):
        if below and not below[-1].startswith(" ") and len(f"  {below[-1]};  {text}") <= width:
            below[-1] += f";  {text}"
        else:
            below += wrap_values(text, width - 2, "  ")
    return lines + [f"  {line}" for line in below]


# --- as a table ----------------------------------------------------------------------


def _tabled(
    rows: Sequence[Row],
    labels: Sequence[str],
    arrows: Sequence[Sequence[Message]],
    lanes: Sequence[Column],
    available: int,
    listed: Sequence[Sequence[str]],
    *,
    calls_across: bool = False,
) -> list[list[str]] | None:
    """The lines of the header and of each row; None if the list is the better choice.

    calls_across  put the calls of a step below all its cells, and not into the first column
    """
    below = [_calls(row, available) if calls_across else [] for row in rows]
    if calls_across:
        rows = [evolve(row, calls=()) for row in rows]
    names = [lane.name for lane in lanes]
    arrows = [
        [m for m in row_arrows if m.sender in names and m.receiver in names]
        for row_arrows in arrows
    ]
    gap = 3 if any(arrows) else 2
    cells = [[("step",), *map(heading, lanes)]]
    cells += [
        [(text, *_calls(row, available)), *(row.cells.get(n, ()) for n in names)]
        for row, text in zip(rows, labels, strict=True)
    ]
    natural = _widths(cells)
    squeezed = (most for most in range(available, _NARROWEST - 1, -1))
    available -= gap * len(lanes)
    most = next((m for m in squeezed if sum(min(m, width) for width in natural) <= available), None)
    if most is None:
        return None
    whole = [line for row in cells for cell in row for line in cell if len(line) > most]
    if any(_splits_a_name(line, most) for line in whole):
        return None
    cells = [[_wrapped(cell, most) for cell in row] for row in cells]
    for in_row, row, text in zip(cells[1:], rows, labels, strict=True):
        in_row[0] = (*_wrapped((text,), most), *_calls(row, most))
    widths = [width + gap for width in _widths(cells)]
    blocks = [
        [
            "".join(map(str.ljust, line, widths, strict=False))
            for line in zip_longest(*row, fillvalue="")
        ]
        for row in cells
    ]
    if most < max(natural) and sum(map(len, blocks[1:])) > _TALLEST * sum(map(len, listed)):
        return None
    before = {name: start - 2 for name, start in zip(names, accumulate(widths), strict=False)}
    for block, here, calls in zip(blocks[1:], arrows, below, strict=True):
        block[0] = _with_arrows(block[0], here, before)
        block.extend(calls)
    return blocks


def _widths(cells: Sequence[Sequence[Cell]]) -> list[int]:
    return [
        max(len(line) for cell in column for line in cell) for column in zip(*cells, strict=True)
    ]


def _wrapped(cell: Cell, width: int) -> Cell:
    return tuple(part.rstrip() for line in cell for part in wrap_values(line, width, "  "))


def _splits_a_name(line: str, width: int) -> bool:
    """Return true if a line would wrap inside a word or `name[key]`, or right after a bracket."""
    parts = _wrapped((line,), width)
    if re.findall(r"\w+", line) != re.findall(r"\w+", " ".join(parts)):
        return True
    return any(re.search(r"[(\[{]$|[\w\]]\[[^\]]*$", part) for part in parts)


def _with_arrows(line: str, arrows: Sequence[Message], before: dict[str, int]) -> str:
    """Draw message arrows in the blanks of a table line, from an `o` at the sender to a tip."""
    drawn = list(line)
    ends = dict[int, str]()
    blanks = [blank.start() for blank in re.finditer(r"(?<= ) (?= )", line)]
    for message in arrows:
        begin = before[message.sender or ""]
        end = before[message.receiver or ""]
        for at in blanks:
            if min(begin, end) < at < max(begin, end):
                drawn[at] = "-"
        ends |= {begin: "o", end: _tip(message, ">" if begin < end else "<")}
    return "".join(ends.get(at, character) for at, character in enumerate(drawn))


def _tip(message: Message, otherwise: str) -> str:
    return "|" if message.fate == "ignored" else otherwise

"""The content of a trace's picture as plain data: names, step numbers, and values as text.

The table in the terminal, the SVG, the page and Mermaid are drawn from this alone. It is the key
`picture` of a finding in JSON, and `build.py` computes it.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Literal

from modelcheck.core.results.runs.cells import Cell
from modelcheck.core.results.runs.channels import Message
from modelcheck.core.results.runs.explained import Deciding
from modelcheck.report.trace.picture.activity import TraceSummary
from modelcheck.support.lazy_attrs import frozen


@frozen
class Column:
    """A lane of a trace's picture: a process, channel, module, abstract process or expression.

    variables  the names of the values that its cells show without a name; of a module, the name of
               its template
    """

    name: str
    kind: Literal["owner", "channel", "module", "abstract", "expression"]
    variables: tuple[str, ...] = ()

    @property
    def can_act(self) -> bool:
        """True if it stands for a component of the system."""
        return self.kind in ("owner", "module")

    @property
    def is_derived(self) -> bool:
        """True if its cells are computed from the state. Such a lane is shown even if idle."""
        return self.kind not in ("owner", "channel")


@frozen
class Reading:
    """A read of another lane's variables by the updates of a step, as shown in a picture.

    variable  for a stale read, the name of the variable whose value changes
    changed   for a stale read, the step that changes the value before the reader acts on it
    used      for a stale read, the step in which the reader acts on it
    """

    lane: str
    text: str
    variable: str | None = None
    changed: int | None = None
    used: int | None = None


@frozen
class Row:
    """One row of a trace's picture: a step and its changes. Row 0 is the initial state.

    cells    by lane what has changed, as a column shows it; in row 0 all values
    named    the cells as one line each, every value with its name
    budget   of a bounded fault how much is used: "1/2"
    taken    false for a last step that raises a runtime error
    actor    the lane that takes the step; for a fault, the lane that it strikes
    down     the lanes whose `up` is false after the step
    calls    the step's calls into modules, with their results: `db.insert(k1, Paid) -> Written`
    reasons  in a run that misses a goal, the conditions because of which the step had no effect
    """

    number: int
    text: str
    cells: dict[str, Cell]
    named: dict[str, str]
    fault: bool = False
    budget: str | None = None
    taken: bool = True
    actor: str | None = None
    reads: tuple[Reading, ...] = ()
    down: tuple[str, ...] = ()
    calls: tuple[str, ...] = ()
    reasons: tuple[str, ...] = ()

    @property
    def only_reads(self) -> bool:
        """True if the reads are all that there is to show of the step, as after a false `if`."""
        return bool(self.reads) and not (self.cells or self.calls or self.reasons or self.fault)

    @property
    def label(self) -> str:
        """The step's text, with the used fault budget or `(not taken)`: `crash(n1) [1/2]`."""
        if not self.taken:
            return f"{self.text} (not taken)"
        return f"{self.text} [{self.budget}]" if self.budget else self.text


@frozen
class Operation:
    """An operation of a history in a picture; `placed` is false if it violates consistency."""

    lane: str
    text: str
    called: int
    ended: int | None
    answer: str | None
    placed: bool


@frozen
class SourceLine:
    """A source line in a picture, split into pieces that are annotated with their values.

    pieces  pairs of text and value; the value is "" if the text is only underlined, and None if it
            is not marked
    """

    file: str
    line: int
    pieces: tuple[tuple[str, str | None], ...]


@frozen
class Finding:
    """The verdict shown with a trace's picture: a title, the violated source lines, and notes.

    violated  false for the witness of a `reachable` property
    doc       the property's doc comment
    lines     the source lines that decide the verdict
    message   what went wrong in the property's own words; "" if it has no `otherwise` line
    blocked_at  the step after which a goal is out of reach; the trace may go on from there
    """

    title: str
    violated: bool
    doc: str = ""
    lines: tuple[SourceLine, ...] = ()
    notes: tuple[str, ...] = ()
    message: str = ""
    blocked_at: int | None = None


@frozen
class Picture:
    """The content of a trace's picture, from which the table, SVG and Mermaid views are drawn.

    rows     of a very long run only the first and the last ones
    loop     the step after which the run goes on when the last is done; the last if it stands still
    initial  by lane the initial values of only those variables that the run changes
    fields   the records that occur, with the names of their fields: "Write(by, token, value)"
    arguments  the actions whose numbers the rows show without names, with those: "put(key, size)"
    shift    how each round of the loop differs: "with `epoch` 2 higher each time"; "" if none does
    summary  what the diagram shows of each step, if the trace was analysed for it; not in JSON
    """

    lanes: tuple[Column, ...]
    rows: tuple[Row, ...]
    loop: int | None
    initial: dict[str, str]
    fields: tuple[str, ...] = ()
    arguments: tuple[str, ...] = ()
    messages: tuple[Message, ...] = ()
    operations: tuple[Operation, ...] = ()
    finding: Finding | None = None
    deciding: Deciding | None = None
    shift: str = ""
    summary: TraceSummary | None = None

    @property
    def last(self) -> int:
        """The number of the last step of the trace."""
        return self.rows[-1].number

    @property
    def loops(self) -> bool:
        """True if the trace ends in a loop of at least one step."""
        return self.loop not in (None, self.last)

    def with_shift(self, text: str) -> str:
        """Append to a phrase about the loop how its rounds differ, if they do."""
        return f"{text}, {self.shift}" if self.shift else text

    @property
    def violated_at(self) -> int | None:
        """The number of the step marked as the violation; None for a livelock or witness."""
        if self.finding is None or not self.finding.violated:
            return None
        if self.finding.blocked_at is not None:
            return self.finding.blocked_at
        return None if self.loops else self.last

    @property
    def blamed(self) -> tuple[int, ...]:
        """The numbers of the steps that are marked as depending on an edit or a setting."""
        return () if self.deciding is None else self.deciding.steps

    def opening(self) -> list[str]:
        """Return the sentences that come first: the property's message, then the marked steps."""
        message = [self.finding.message] if self.finding and self.finding.message else []
        deciding = self.deciding
        about_steps = () if deciding is None else (deciding.headline, deciding.detail)
        return [*message, *filter(None, about_steps)]

    def involved(self) -> list[Column]:
        """Return the lanes worth drawing: the active ones, except channels shown as arrows."""
        acting = {row.actor for row in self.rows} | {o.lane for o in self.operations}
        acting |= {end for m in self.messages if m.arrives for end in (m.sender, m.receiver)}
        touched = {name for row in self.rows[1:] for name in row.cells}
        touched |= {read.lane for row in self.rows for read in row.reads}
        return [
            lane
            for lane in self.lanes
            if lane.name in acting
            or lane.is_derived
            or (lane.name in touched and (lane.kind == "owner" or not self.messages))
        ] or list(self.lanes)

    def unchanged(self, lanes: Iterable[Column]) -> str:
        """Format the `unchanged:` line, with the values of hidden lanes; "" if there are none."""
        if len(self.rows) <= self.last:  # they may change in the steps that are left out
            return ""
        alike: dict[str, list[str]] = {}
        for lane in lanes:
            if lane.name in self.initial:  # the others have no variable to show
                alike.setdefault(self.rows[0].named.get(lane.name, "empty"), []).append(lane.name)
        listed = "; ".join(f"{', '.join(who)} ({what})" for what, who in alike.items())
        return listed and f"unchanged: {listed}"

    def remarks(self) -> list[tuple[tuple[int, ...], str]]:
        """Describe the last stale read of each variable, with the steps that read and use it."""
        remarks: dict[str, tuple[tuple[int, ...], str]] = {}
        for row in self.rows:
            for read in row.reads:
                if not read.used:
                    continue
                name = f"{read.lane}.{read.variable}"
                text = (
                    f"Stale read: step {read.used} uses `{name}` as {row.actor} read it in step "
                    f"{row.number}; step {read.changed} changed it."
                )
                remarks[name] = (row.number, read.used), text
        return sorted(remarks.values())

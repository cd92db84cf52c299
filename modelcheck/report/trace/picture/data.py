"""What a run tells a picture, as plain data: names, numbers of steps, and values as text.

The table in the terminal, the SVG, the page and Mermaid are drawn from this alone. It is the key
`picture` of a finding in JSON; docs/pictures.md has the rules by which it is worked out.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Literal, TypeAlias

from attrs import Factory

from modelcheck.lazy_attrs import frozen
from modelcheck.report.trace.cells import Cell

Fate: TypeAlias = Literal["received", "ignored", "lost", "cleared", "in flight"]


@frozen
class Column:
    """A lane: an owner, a channel, an owner in the abstract protocol, or a term of the user's.

    variables  the names of the values that its cells show without a name
    """

    name: str
    kind: Literal["owner", "channel", "abstract", "term"]
    variables: tuple[str, ...] = ()


@frozen
class Reading:
    """What the updates of a step read of another owner.

    outdated  the step that changes it before the reader acts on it, which is in step `used`
    """

    lane: str
    text: str
    outdated: int | None = None
    used: int | None = None


@frozen
class Row:
    """A step; number 0 is the initial state.

    cells    by lane what has changed, as a column shows it; in row 0 all values
    named    the same in one line, each value with its name
    budget   of a bounded fault how much is used: "1/2"
    taken    false for a last step that is one of the four errors
    actor    the lane on which it stands; of a fault the one that it strikes
    epochs   by lane, after the step; a lane without one is left out
    down     the lanes whose `up` is false after the step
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
    epochs: dict[str, int] = Factory(dict)
    down: tuple[str, ...] = ()

    @property
    def label(self) -> str:
        """`crash(n1) [1/2]`"""
        if not self.taken:
            return f"{self.text} (not taken)"
        return f"{self.text} [{self.budget}]" if self.budget else self.text


@frozen
class Message:
    """One way of a message: what several steps receive is there once for each.

    sent, ended  steps; what is there at first is sent in step 0, what is in flight has no end
    late         why it is late, as a clause; None if it is not
    """

    text: str
    sender: str | None
    sent: int
    receiver: str | None = None
    ended: int | None = None
    fate: Fate = "in flight"
    late: str | None = None

    @property
    def arrives(self) -> bool:
        """Whether it comes from one lane to another."""
        return self.fate in ("received", "ignored") and self.sender not in (None, self.receiver)


@frozen
class Zombie:
    """An owner whose time is over since one step, and which has an effect until another."""

    lane: str
    since: int
    until: int


@frozen
class Operation:
    """A call on an object; `placed` is false for the one that fits into no order."""

    lane: str
    text: str
    called: int
    ended: int | None
    answer: str | None
    placed: bool


@frozen
class SourceLine:
    """A line of a file in pieces, each with the value it had: "" if only marked, else None."""

    file: str
    line: int
    pieces: tuple[tuple[str, str | None], ...]


@frozen
class Finding:
    """What the run shows.

    violated  false for the example of something reachable
    doc       the property's doc comment
    lines     the part of the file that decides
    fairness  how a loop is fair, in clauses
    """

    title: str
    violated: bool
    doc: str = ""
    lines: tuple[SourceLine, ...] = ()
    notes: tuple[str, ...] = ()
    fairness: tuple[str, ...] = ()


@frozen
class Picture:
    """A run.

    rows     of a very long run only the first and the last ones
    loop     the step after which the run goes on when the last is done; the last if it stands still
    initial  by lane the initial values of only those variables that the run changes
    fields   the records that occur, with the names of their fields: "Write(by, token, value)"
    epoch    the name of the type whose numbers are shown as epochs
    """

    lanes: tuple[Column, ...]
    rows: tuple[Row, ...]
    loop: int | None
    initial: dict[str, str]
    fields: tuple[str, ...] = ()
    epoch: str | None = None
    messages: tuple[Message, ...] = ()
    zombies: tuple[Zombie, ...] = ()
    operations: tuple[Operation, ...] = ()
    finding: Finding | None = None

    @property
    def last(self) -> int:
        """The number of the last step."""
        return self.rows[-1].number

    @property
    def loops(self) -> bool:
        """Whether some steps are repeated for ever."""
        return self.loop not in (None, self.last)

    def involved(self) -> list[Column]:
        """The lanes that something happens to, but for channels that arrows show."""
        acting = {row.actor for row in self.rows} | {each.lane for each in self.operations}
        acting |= {end for m in self.messages if m.arrives for end in (m.sender, m.receiver)}
        touched = {name for row in self.rows[1:] for name in row.cells}
        touched |= {read.lane for row in self.rows for read in row.reads}
        return [
            lane
            for lane in self.lanes
            if lane.name in acting
            or lane.kind in ("term", "abstract")
            or (lane.name in touched and (lane.kind == "owner" or not self.messages))
        ] or list(self.lanes)

    def unchanged(self, lanes: Iterable[Column]) -> str:
        """A line on lanes that are not shown, with their values; "" for none."""
        alike: dict[str, list[str]] = {}
        for lane in lanes:
            alike.setdefault(self.rows[0].named.get(lane.name, "empty"), []).append(lane.name)
        said = "; ".join(f"{', '.join(who)} ({what})" for what, who in alike.items())
        return said and f"unchanged: {said}"

    def remarks(self) -> list[tuple[tuple[int, ...], str]]:
        """What a picture shows in red, in words; each with the steps that it is about."""
        said: list[tuple[tuple[int, ...], str]] = [
            (
                (m.sent, m.ended),
                f"late: {m.text} of step {m.sent} arrives in step {m.ended}; {m.late}",
            )
            for m in self.messages
            if m.late and m.ended
        ]
        for row in self.rows:
            for read in row.reads:
                if read.outdated and read.used:
                    what = f"what {row.actor} reads of {read.lane} in step {row.number}"
                    when = (
                        f"changes in step {read.outdated}, before it acts there in step {read.used}"
                    )
                    said.append(((row.number, read.used), f"outdated: {what} {when}"))
        for z in self.zombies:
            text = f"zombie: {z.lane}, since step {z.since}, still has an effect in step {z.until}"
            said.append(((z.since, z.until), text))
        return said

"""Reads the broker's state through Observer.java, without asking the instances."""

import json
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from examples.support.gates import Call, Gate
from examples.support.java import Jvm
from examples.support.servers import attempts


@dataclass(frozen=True)
class Transaction:
    """What the transaction coordinator knows about a transactional.id."""

    state: str
    epoch: int


@dataclass(frozen=True)
class Partition:
    """The values that a consumer has read, its position, and the end offset of the log."""

    values: list[str]
    position: int
    end: int


@dataclass(frozen=True)
class Coordinators:
    """The transactions and the group's members, at a time when no marker is outstanding."""

    transactions: Mapping[str, Transaction]
    members: list[str]


@dataclass(frozen=True)
class Contents:
    """The committed offset of the input, and what consumers have read."""

    offset: int
    output: Partition
    changelog: Partition

    def variables(self, last_commit: Contents) -> dict[str, object]:
        """Return the values of the model's variables, given the contents after the last commit.

        A zombie's open transaction can hold a consumer back from records that were committed
        later. What that consumer will read is then not known yet, and is left out.
        """
        known: dict[str, object] = {"group.offset": self.offset}
        if self.output.position >= last_commit.output.end:
            pairs = (map(int, value.split(":")) for value in self.output.values)
            known["output.rows"] = [{"event": event, "total": total} for event, total in pairs]
        if self.changelog.position >= last_commit.changelog.end:
            totals = self.changelog.values
            known["changelog.total"] = int(totals[-1]) if totals else 0
        return known


class Observer(Jvm):
    """A process with an admin client, and with consumers of the output and of the changelog."""

    def __init__(self, path: str, broker: str) -> None:
        super().__init__(path)
        self._gate = Gate()
        self._idle: Call | None = None
        self.run("Observer", self._gate.path, broker)

    def create(self, application: str, events: int, isolation: str) -> None:
        """Create the topics of an application, with the events 1 to `events` in its input."""
        self._ask("create", application, events, isolation)

    def coordinators(self, transactional_ids: Iterable[str]) -> Coordinators:
        """Ask the coordinators about the application that was created last."""
        reply = self._ask("coordinators", *transactional_ids)
        transactions = {
            name: Transaction(**fields) for name, fields in reply["transactions"].items()
        }
        return Coordinators(transactions, reply["members"])

    def contents(self) -> Contents:
        """Read the topics of the application that was created last."""
        reply = self._ask("read")
        output, changelog = Partition(**reply["output"]), Partition(**reply["changelog"])
        return Contents(reply["offset"], output, changelog)

    def close(self) -> None:
        """Kill the process, and delete its gate."""
        super().close()
        self._gate.close()

    def _ask(self, *words: object) -> dict[str, Any]:
        (self._idle or self._next_call()).answer(" ".join(map(str, words)))
        self._idle = self._next_call()
        return json.loads(self._idle.name)

    def _next_call(self) -> Call:
        """Raises RuntimeError, with the output of the process, if it has failed."""
        return next(filter(None, (self._gate.poll(0.5) for _ in attempts(self))))

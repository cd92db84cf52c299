"""The modules of generated models: random templates, and some of the shipped ones."""

from __future__ import annotations

from random import Random
from textwrap import indent

from attrs import Factory, define


@define
class Module:
    """A template, and what its user needs to know about it.

    In the texts, `CLIENT` stands for the type of the clients, `WHO` for a client, and `@` for the
    name of the instance.

    text       the declarations or imports that the file needs
    arguments  those that a `use` must give
    call       a statement that changes the module's state
    reads      conditions on the module's state
    number     the suffix of the names in a generated template; 0 for a shipped one
    """

    name: str
    text: str
    arguments: str
    call: str
    reads: list[str]
    rules: list[str] = Factory(list)
    faults: list[str] = Factory(list)
    number: int = 0


def filled(text: str, alias: str, who: str = "") -> str:
    """Put the name of an instance and a client into a text of a `Module`."""
    return text.replace("@", alias).replace("WHO", who)


SHIPPED = (
    Module(
        "ObjectStore",
        'import "object_store.model" (ObjectStore)\ntype Path = OnlyPath\n',
        "Client = CLIENT, Key = Path, Value = bool",
        "@.put(WHO, OnlyPath, true)",
        ["@.get(OnlyPath) != none"],
        faults=["@.time_out"],
    ),
    Module(
        "Topic",
        'import "topic.model" (Topic)\ntype Shard = OnlyShard\n',
        "Consumer = CLIENT, Partition = Shard, Value = bool",
        "@.send(OnlyShard, true)",
        ["len(@.log[OnlyShard]) > 0", "not empty(@.log[OnlyShard])", "@.lag(OnlyShard) > 0"],
        faults=["@.gap", "@.time_out"],
    ),
    Module(
        "Sql",
        'import "sql.model" (Sql)\ntype RowId = OnlyRow\n',
        "Client = CLIENT, Key = RowId, Value = bool, initial(_) = none",
        "@.insert(WHO, OnlyRow, true)",
        ["not empty(@.uncommitted_keys)"],
        faults=["@.abort"],
    ),
    Module(
        "Lease",
        'import "lease.model"\n',
        "Holder = CLIENT, TERM = 1",
        "@.grant(WHO)",
        ["@.believes(WHO)", "WHO.ticks > 0", "not @.free"],
        faults=["@.drift"],
    ),
    Module(
        "Network",
        'import "network.model" (Network)\n',
        "Message = CLIENT",
        "@.send(WHO)",
        ["size(@.ready) > 0"],
        rules=["@.at_most_once"],
        faults=["@.lose"],
    ),
)


class TemplateWriter:
    """Writes a random template. Each `%` in its names becomes `number`, so that they are unique."""

    def __init__(self, random: Random, number: int) -> None:
        self.random = random
        self.number = number
        self.before = ""
        self.members = ["let room% = CAP%", "let is_filled% = store%.level% > 0"]
        self.groups: list[str] = []
        self.updates = ["caller%.busy% := true"]
        self.parameters = ["Client%: type", "CAP%: int = 1", "stride%: int = 1"]
        self.reads = ["@.is_filled%", "@.level% > 0", "WHO.@.busy%"]
        self.rules = ["@.counts%"]
        self.faults: list[str] = []

    def write(self, inner: Module | None, *, is_used_once: bool = True) -> Module:
        """Return the module, which uses `inner` if that is given."""
        self._state(is_used_once=is_used_once)
        features = (self._own_type, self._fault, self._action, self._helper, self._property)
        for feature in self.random.sample(features, self.random.choice((1, 1, 1, 2))):
            feature()
        if self.random.random() < 0.3:
            self.members.append('requires CAP% > 0 otherwise "too small"')
        if self.random.random() < 0.3:
            self.parameters.append("admits%(who%: Client%): bool = true")
            self.updates[0] = "caller%.busy% := admits%(caller%)"
        if inner is not None:
            self._nest(inner)
        self._entry()
        self.members.append("state\n" + indent("\n".join(self.groups), "  "))
        head = ", ".join(self.parameters)
        text = f"{self.before}template Store%({head})\n" + indent("\n".join(self.members), "  ")
        return Module(
            self._numbered("Store%"),
            self._numbered(f"{text}\n"),
            self._numbered("Client% = CLIENT"),
            self._numbered("@.put%(WHO)"),
            list(map(self._numbered, self.reads)),
            list(map(self._numbered, self.rules)),
            list(map(self._numbered, self.faults)),
            self.number,
        )

    def _numbered(self, text: str) -> str:
        return text.replace("%", str(self.number))

    def _privacy(self) -> str:
        return self.random.choice(("", "private "))

    def _state(self, *, is_used_once: bool) -> None:
        privacy = self._privacy()
        self.groups.append(f"store%\n  {self._privacy()}volatile level%: 0..CAP% = 0")
        self.groups.append(f"each Client%\n  {privacy}volatile busy%: bool = false")
        if is_used_once and not privacy:
            self.reads.append("WHO.busy%")

    def _entry(self) -> None:
        self.updates.append("counts%: store%.level% := min(stride%, room%)")
        keyword = "effect"
        # Only an operation can call the operation of a nested module.
        if "operation" in self.before or self.random.random() < 0.2:
            keyword = "operation"
            self.updates.insert(0, "when not caller%.busy%")
            self.members.append(
                "on lose lost% in Client%\n  if lost%.busy%\n    store%.tears% := 1"
            )
            self.groups[0] += "\n  tears%: 0..1 = 0"
        body = indent("\n".join(self.updates), "  ")
        self.members.append(f"{keyword} put%(caller%: Client%)\n{body}")

    def _own_type(self) -> None:
        values, first = self.random.choice((("Left% | Right%", "Left%"), ("0..1", "0")))
        self.members.append(f"type Slot% = {values}")
        self.groups.append(f"each Slot%\n  {self._privacy()}volatile mark%: bool = false")
        self.updates.append(f"for slot% in Slot% where slot% == {first}\n  slot%.mark% := true")
        self.members.append("let is_marked% = exists some% in Slot%: some%.mark%")
        self.reads.append("@.is_marked%")

    def _fault(self) -> None:
        budget = self.random.choice(("", " at most 0", " at most 1"))
        self.members.append("assumption no_decay% unless decay%")
        self.members.append(f"fault decay%{budget}\n  when used(is_intact%)\n  store%.level% := 0")
        # Only the protocol reads this `let`, so `inline.py` can tell what `used` answers.
        self.members.append("let is_intact% = store%.level% == CAP%")
        self.reads.append("@.is_intact%")
        self.faults.append("@.decay%")

    def _action(self) -> None:
        update = "lose served%" if self.random.random() < 0.3 else "served%.busy% := false"
        self.members.append("assumption waits%")
        self.members.append(
            f"fair action settle%(served% in Client%)\n  waits%: when served%.busy%\n  {update}"
        )
        self.rules.append("@.waits%")

    def _helper(self) -> None:
        """Use declarations of the template's file, which its user need not import."""
        self.before += "param FLOOR%: int = 0\ntype Gauge%(height%: 0..2)\n"
        self.before += "let is_high%(gauge%: Gauge%) = gauge%.height% > FLOOR%\n"
        self.members.append("reachable High%\n  is_high%(Gauge%(store%.level%))")

    def _property(self) -> None:
        self.members.append(
            "invariant Counted%\n  forall any% in Client%: any%.busy% implies is_filled%"
        )

    def _nest(self, inner: Module) -> None:
        self.before += inner.text
        arguments = inner.arguments.replace("CLIENT", "Client%")
        if self.random.random() < 0.5:
            arguments += f", CAP{inner.number} = CAP%, stride{inner.number} = stride%"
        self.members.append(f"use {inner.name}({arguments}) as inner%")
        # A crash that spares the inner module can leave the number of states as it is.
        self.members.append(f"invariant InStep%\n  is_filled% == inner%.is_filled{inner.number}")
        self.updates.append(filled(inner.call, "inner%", "caller%"))
        self.reads += (each.replace("@", "@.inner%") for each in inner.reads if "@" in each)
        self.rules += (filled(each, "@.inner%") for each in inner.rules)
        self.faults += (filled(each, "@.inner%") for each in inner.faults)

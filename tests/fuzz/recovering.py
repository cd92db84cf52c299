"""Random small designs with messages, finite faults and liveness goals, each with an exact twin.

The twin states the bounded claim in the language itself, so a plain search decides it:

- Its counter goes on to `TOP`, and one more step sets `overflowed`.
- Its finite faults happen, and its waits begin, only while the counter is at most `MAX`.
- Each goal `G` of the design is there twice. `G` is met once the counter has overflowed, so it
  fails only by a real hang. `GBounded` is missed then, so it holds only if the claim is true.

Both texts come from the same sequence of random choices.
"""

from __future__ import annotations

from random import Random
from typing import NamedTuple

MAX = 1
TOP = MAX + 6
"""At least the raised limit of the bounded claim."""

GOALS = tuple(f"G{number}" for number in range(6))
CHANNELS = ("set", "module", "inbox", "map", "volatile inbox")

type Lines = list[str]


class Design(NamedTuple):
    """The texts of a design and its twin, each with the check `c`, and what they have."""

    text: str
    twin: str
    features: frozenset[str]


def random_design(seed: int) -> Design:
    design, twin = _Writer(seed, is_twin=False), _Writer(seed, is_twin=True)
    return Design(design.text(), twin.text(), frozenset(design.features))


def _block(first: str, lines: Lines) -> Lines:
    return [first, *(f"  {line}" for line in lines)]


class _Writer:
    """Writes one text. `n` is always the name of a node, and `m` that of a received message."""

    def __init__(self, seed: int, is_twin: bool) -> None:
        self.random, self.is_twin = Random(seed), is_twin
        (self.channel,) = self.random.choices(CHANNELS, (6, 4, 4, 3, 1))
        self.features = {self.channel}
        self.counts = self.has("limit", 0.45)
        self.has_stamps = self.counts and self.has("terms in messages", 0.3)
        self.counts_in_ghost = self.counts and not self.has_stamps and self.has("ghost limit", 0.15)
        self.nodes = 3 if not self.counts and self.has("three nodes", 0.25) else 2
        self.kinds = 2 if self.has_stamps or self.nodes == 3 else 3
        self.has_ghost = self.has("ghost", 0.2)
        self.reads_messages = self.random.choice((0, 0.3, 0.6))
        self.groups: dict[str, list[str]] = {}

    def has(self, feature: str, chance: float) -> bool:
        if is_so := self.random.random() < chance:
            self.features.add(feature)
        return is_so

    def pick[T](self, *options: T) -> T:
        return self.random.choice(options)

    def kind(self, least: int = 0) -> int:
        return self.random.randrange(min(least, self.kinds - 1), self.kinds)

    # Messages

    def box(self, node: str) -> str:
        """Return the set that has the messages for a node."""
        shared = {"set": "net.sent", "module": "net.sent", "map": f"net.sent[{node}]"}
        return shared.get(self.channel, f"{node}.inbox")

    def mail(self, node: str, kind: object, term: str = "g.term") -> str:
        return f"Mail({node}, {kind}, {term})" if self.has_stamps else f"Mail({node}, {kind})"

    def send(self, node: str, mail: str) -> str:
        return f"net.send({mail})" if self.channel == "module" else f"{self.box(node)} += {mail}"

    def take(self, mail: str = "m") -> str:
        return f"net.take({mail})" if self.channel == "module" else f"{self.box('n')} -= {mail}"

    def receiver(self) -> tuple[str, Lines]:
        """Return the parameters that choose `m`, and the lines that then bind `n`."""
        if self.channel in ("set", "module") and not self.has("selection", 0.3):
            return "m in net.sent", ["let n = m.to"]
        if self.channel in ("set", "module"):
            return f"n in Node, m in {self.pick('mail_for(n)', 'net.sent where m.to == n')}", []
        return f"n in Node, m in {self.box('n')}", []

    # Conditions

    def of_core(self) -> str:
        s = self.random.randrange(3)
        return self.pick(f"n.s == {s}", f"n.s != {s}", "n.s < 2", "n.s < 2", "g.on", "not g.on")

    def of_messages(self) -> str:
        box, kind = self.box("n"), self.kind()
        others = f"(forall p in Node: p == n or empty({self.box('p')}))"
        return self.pick(
            *(f"empty({box})", "is_quiet", "is_quiet", "empty(mail_for(n))", others),
            f"(forall x in {box}: x.kind != {kind})",
            f"(exists x in {box}: x.kind == {kind})",
            f"{self.mail('n', kind)} not in {box}",
            f"{self.mail('n', kind)} in {box}",
            f"size({box}) {self.pick('<', '<', '>=', '==')} {self.pick(1, 2)}",
        )

    def guard(self) -> str:
        core = self.of_core()
        if not self.has("guard reads messages", self.reads_messages):
            return f"when {core}"
        return f"when {core} {self.pick('and', 'and', 'and', 'or')} {self.of_messages()}"

    # Updates

    def sending(self, least: int) -> Lines:
        kind = self.kind(least)
        if self.random.random() < 0.6:
            return [self.send("n", self.mail("n", kind))]
        return _block("for p in Node where p != n", [self.send("p", self.mail("p", kind))])

    def purging(self, is_alone: bool) -> Lines:
        box, kind = self.box("n"), self.kind()
        if is_alone and self.channel != "module" and self.random.random() < 0.5:
            return [f"{box} := {{x | x in {box} where x.kind != {kind}}}"]
        if self.random.random() < 0.6:
            return _block(f"for x in {box} where x.kind == {kind}", [self.take("x")])
        return [self.take(self.mail("n", kind))]

    def updates(self, least: int = 0, takes: bool = False) -> Lines:
        """Return some updates, which send no kind below `least`, so that most designs settle."""
        places = self.random.sample(("s", "s", "s", "mail", "mail", "on"), self.pick(1, 2, 2))
        lines = []
        if "s" in places:
            lines.append(f"n.s := {self.pick(0, 1, 2, 2, 2, 'min(2, n.s + 1)', 'min(2, n.s + 1)')}")
        if "on" in places:
            lines.append(f"g.on := {self.pick('true', 'true', 'true', 'false', 'not g.on')}")
        if "mail" in places:
            lines += self.sending(least)
        is_alone = not takes and "mail" not in places
        if (is_alone or self.channel != "module") and self.has("purge", 0.08):
            lines += self.purging(is_alone)
        if self.has_ghost and self.random.random() < 0.4:
            lines.append(f"g.seen := {self.pick('true', 'not g.seen')}")
        return lines

    def counting(self, chance: float, is_finite: bool = False) -> Lines:
        """Return the last guards of a step, and perhaps the update that raises the counter."""
        calm = ["limit is_within"] if self.is_twin and is_finite and self.counts else []
        if not (self.counts and self.random.random() < chance):
            return calm
        if is_finite or not self.is_twin:
            return ["limit g.term < MAX", "g.term += 1"]
        return [f"if g.term < {TOP}", "  g.term += 1", "else", "  g.overflowed := true"]

    # Steps

    def action(self, name: str, parameters: str, body: Lines) -> Lines:
        fairness = self.pick(*["fair "] * 12, *["strongly fair "] * 3, "")
        if fairness == "strongly fair ":
            self.features.add("strong fairness")
        if self.has("one of", 0.12):
            self.groups.setdefault(fairness or "fair ", []).append(name)
            fairness = ""
        elif fairness and parameters.startswith("n in Node, ") and self.has("per", 0.3):
            return _block(f"{fairness}per n action {name}({parameters})", body)
        return _block(f"{fairness}action {name}({parameters})", body)

    def own_step(self, name: str) -> Lines:
        return self.action(name, "n in Node", [self.guard(), *self.counting(0.4), *self.updates()])

    def delivery(self, kind: int) -> Lines:
        parameters, body = self.receiver()
        body.append(f"when m.kind == {kind}")
        if self.random.random() < 0.2:
            body.append(self.guard())
        body += self.counting(0.08)
        if not self.has("redelivery", 0.07):
            body.append(self.take())
        updates = self.updates(self.pick(kind + 1, kind + 1, kind + 1, 0), takes=True)
        if self.has_stamps and self.random.random() < 0.6:
            updates = _block("if m.term == g.term", updates)
        elif self.random.random() < 0.6 or kind == self.kinds - 1:
            updates = _block(f"if {self.of_core()}", updates)
        return self.action(f"on{kind}", parameters, body + updates)

    def joint_delivery(self) -> Lines:
        box = self.box("n")
        body = ["when m.to == n and m.kind < k.kind", self.take(), *self.updates(2, takes=True)]
        return self.action("join", f"n in Node, m in {box}, k in {box}", body)

    def process(self) -> Lines:
        update = f"n.s := {self.random.randrange(3)}"
        first = _block("action first", [self.guard(), *self.pick([update], self.sending(0))])
        body = self.pick([self.take()], [update], [self.take(), update])
        second = _block(f"action second(m in {self.box('n')})", body)
        body = self.pick([*first, *second], [*_block("either", first), *_block("or", second)])
        fairness = self.pick("fair", "fair", "strongly fair")
        return _block(f"{fairness} process worker(n in Node)", _block("loop", body))

    def faults(self) -> Lines:
        lines = []
        for number in range(self.pick(1, 1, 2)):
            budget = self.pick(*[" finitely often"] * 6, " at most 1", " at most 1", "")
            self.features.add({" at most 1": "budget", "": "endless fault"}.get(budget, "fault"))
            body = [self.guard()] if self.random.random() < 0.4 else []
            body += self.counting(0.5, is_finite="often" in budget)
            crashes = self.channel == "volatile inbox" and number == 0
            body += ["lose n"] if crashes else self.updates()
            lines += _block(f"fault upset{number}(n in Node){budget}", body)
        loss = self.pick(*[" finitely often"] * 4, " at most 1", "", None, None)
        if loss is not None:
            parameters, body = self.receiver()
            body += [*self.counting(0, is_finite="often" in loss), self.take()]
            lines += _block(f"fault drop({parameters}){loss}", body)
        return lines

    # Goals

    def condition(self) -> str:
        if self.has_ghost and self.random.random() < 0.2:
            return self.pick("g.seen", "not g.seen")
        if self.has_stamps and self.has("goal over terms", 0.05):
            return f"(forall t in Term: {self.mail('n', self.kind(), 't')} not in {self.box('n')})"
        if self.has("goal reads messages", 0.15):
            return self.of_messages()
        return self.pick(self.of_core(), self.of_core(), "n.s == 2", "n.s > 0")

    def goal(self, name: str) -> Lines:
        goal, premise, assumed = self.condition(), self.condition(), self.condition()
        form = self.pick(
            *("eventually {q}", "eventually always {q}", "always eventually {q}"),
            *("{p} ~> {q}", "{p} ~> {q}", "{p} ~> always {q}", "exists"),
        )
        assumption = self.pick(*[""] * 8, "always eventually", "eventually always")
        if self.is_twin and self.counts:
            premise = f"{premise} and is_within"
            assumed = f"{assumed} or g.overflowed"
            form = "is_within ~> {q}" if form.startswith("always") else form

        def line(goal: str) -> Lines:
            if form == "exists":
                return [f"exists n in Node: eventually always ({goal})"]
            condition = f"if {assumption} ({assumed}) then " if assumption else ""
            return [f"forall n in Node: {condition}{form.format(p=f'({premise})', q=f'({goal})')}"]

        if not (self.is_twin and self.counts):
            return _block(f"liveness {name}", line(goal))
        return [
            *_block(f"liveness {name}", line(f"{goal} or g.overflowed")),
            *_block(f"liveness {name}Bounded", line(f"{goal} and not g.overflowed")),
        ]

    # The file

    def state(self) -> Lines:
        ghost = "ghost " if self.counts_in_ghost else ""
        shared, own, channel = ["on: bool = false"], [f"s: 0..2 {self.pick('= 0', 'in 0..1')}"], []
        if self.counts:
            shared.append(f"{ghost}term: Term = 0")
        if self.counts and self.is_twin:
            shared.append(f"{ghost}overflowed: bool = false")
        if self.has_ghost:
            shared.append("ghost seen: bool = false")
        if self.channel == "set":
            first = self.pick("{}", "{}", f"{{{self.mail('n', 0, '0')} | n in Node}}")
            channel = _block("channel net", [f"sent: set of Mail = {first}"])
        elif self.channel == "map":
            channel = _block("channel net", ["sent: map Node to Box = {}"])
        elif self.channel != "module":
            own.append(f"{self.channel}: set of Mail = {{}}")
        return _block("state", [*_block("g", shared), *_block("each Node", own), *channel])

    def text(self) -> str:
        is_module = self.channel == "module"
        term = ", term: Term" if self.has_stamps else ""
        lines = [
            "protocol Random",
            *['import "network.model" (Network)'] * is_module,
            *[f"param MAX: int = {MAX}"] * self.counts,
            "sort Node",
            *[f"type Term = 0..{TOP if self.is_twin else 'MAX'}"] * self.counts,
            f"type Mail(to: Node, kind: 0..{self.kinds - 1}{term})",
            "type Box = set of Mail",
            *["use Network(Message = Mail) as net"] * is_module,
            *self.state(),
            f"let mail_for(n: Node) = {{x | x in {self.box('n')} where x.to == n}}",
            f"let is_quiet = forall p in Node: empty({self.box('p')})",
            *["let is_within = g.term <= MAX"] * (self.is_twin and self.counts),
        ]
        for number in range(self.pick(1, 2, 2, 3)):
            lines += self.own_step(f"own{number}")
        for kind in range(self.kinds):
            lines += self.delivery(kind)
        if self.has("two messages", 0.08):
            lines += self.joint_delivery()
        if not self.counts and self.nodes == 2 and self.has("process", 0.25):
            lines += self.process()
        lines += self.faults()
        lines += [f"{how}one of {', '.join(names)}" for how, names in self.groups.items()]
        lines.append("stops when true")
        for name in GOALS:
            lines += self.goal(name)
        check = [f"Node = {self.nodes}", *["faults net.lose = 0"] * is_module, "expect holds"]
        return "\n".join([*lines, *_block("check c", check), ""])

"""Random designs with sets of messages, for `test_covering.py`.

Most of their code meets the conditions of `core/analysis/covering/`, and some does not. In the
patterns below, `S` is a set of messages, `M` a message for it, and `V(m)` a number from 0 to 2 that
depends on the message `m`. `K` is a random number, and `E` one that may be undefined.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from contextlib import suppress
from random import Random
from typing import NamedTuple

from modelcheck.support.diagnostics import SpecError
from tests.loading import load


class Channel(NamedTuple):
    """A kind of set. `places` and `messages` may name the members `n` and `c`."""

    declaration: str
    places: tuple[str, ...]
    element: str
    messages: tuple[str, ...]
    value: str = "{}"


def _own(name: str, type_: str, element: str, messages: tuple[str, ...], value: str) -> Channel:
    declaration = f"  channel {name}\n    sent: set of {type_} = {{}}"
    return Channel(declaration, (f"{name}.sent",), element, messages, value)


_NUMBERS = ("K", "K", "p.x", "p.y")

CHANNELS = {
    "numbers": _own("net", "0..2", "0..2", _NUMBERS, "{}"),
    "preloaded": Channel(
        "  channel old\n    sent: set of 0..2 = {K, K}", ("old.sent",), "0..2", _NUMBERS
    ),
    "capacity": _own("few", "0..2 up to 2", "0..2", _NUMBERS, "{}"),
    "short list": _own("far", "0..300 up to 3", "0..300", _NUMBERS, "min({}, 2)"),
    "map": Channel(
        "  channel post\n    box: map 0..1 to set of 0..1 = {}",
        ("post.box[0]", "post.box[1]", "post.box[side]"),
        "0..1",
        ("0", "1", "side"),
    ),
    "inbox": Channel(
        "    volatile inbox: set of 0..1 = {}",
        ("n.inbox",),
        "0..1",
        ("0", "1", "side"),
    ),
    "union": Channel(
        "",
        ("wire.ready",),
        "Letter",
        ("Ask(n)", "Ask(n)", "Tell(0)", "Tell(side)"),
        "worth({})",
    ),
    "int": _own(
        "clock",
        "Stamp",
        "Stamp",
        ("Stamp(K)", "Stamp(p.x)", "Stamp(40 * p.y + 2)"),
        "min(max({}.number, 0), 2)",
    ),
    "sequence": _own(
        "feed",
        "Batch",
        "Batch",
        ("Batch([])", "Batch([side])", "Batch([1, 0])"),
        "min(len({}.items), 2)",
    ),
    "wide": _own(
        "bulk",
        "Wide",
        "Wide",
        ("Wide(7, 1099511627775, K)", "Wide(1099511627775, 0, 1)", "Wide(7, 1099511627775, p.x)"),
        "{}.tag",
    ),
    "two sorts": _own(
        "link", "Route", "Route", ("Route(n, c)",), "(if {}.source.up then 1 else 0)"
    ),
    "members": _own("votes", "Node", "Node", ("n",), "(if {}.up then 2 else 0)"),
}

_TYPES = {
    "union": "type Letter = Ask(to: Node) | Tell(value: 0..1)\n"
    "use Network(Message = Letter) as wire\n"
    "let worth(letter: Letter): 0..2 = if letter is Tell(told) then told else 2",
    "int": "type Stamp(number: int)",
    "sequence": "type Batch(items: seq of 0..1)",
    "wide": "type Wide(low: 0..1099511627775, high: 0..1099511627775, tag: 0..2)",
    "two sorts": "sort Client\ntype Route(source: Node, target: Client)",
}

_HEAD = """sort Node
state
  p
    x: 0..2 = 0
    volatile y: 0..2 = 0
    volatile got: set of 0..2 = {}
    ghost seen: set of 0..2 = {}
  each Node
    volatile up: bool = false
    phase: 0..2 = 0"""

_LOCAL = ["p.x == K", "p.x != K", "p.y != K", "p.x < 2", "p.x <= p.y", "not n.up", "p.x == 0"]
_RISING = [
    *["M in S", "M in S", "not empty(S)", "size(S) >= 2", "(exists q in S: V(q) > p.x)"],
    *["(count q in S: V(q) != K) > 1", "size(p.got) >= 2", "K in p.got", "(p.y == K or M in S)"],
    "not empty({q | q in S where V(q) != p.y})",
]
_ABSENT = [
    *["M not in S", "M not in S", "empty(S)", "S == {}", "size(S) == 0"],
    *["(forall q in S: V(q) != K)", "(not exists q in S: V(q) == p.x)"],
    *["(count q in S: V(q) > 0) == 0", "(p.x == K or M not in S)", "(M in S implies p.y == K)"],
    *["(M in S implies size(S) >= 2)", "empty({q | q in S where V(q) < 2})", "quiet"],
    *["(forall o in Node: o.up implies M not in S)", "not (M in S or M in S)"],
]
_MIXED = ["size(S) == 1", "size(S) < 2", "(M not in S or M not in S)", "(M in S) == (p.x == 1)"]
_RISKY = [
    *["(M in S or E > 0)", "(M in S and E > 0)", "(empty(S) implies E > 0)", "E > 0"],
    *["(exists q in S: [1, 0][V(q) + 1] > 0)", "(forall q in S: [0, 1][V(q) + 1] > 0)"],
    "(M not in S and E > 0)",
]
_WRITES = [
    ["p.y := K", "p.y := p.x", "n.up := true", "n.up := not n.up", "p.got += K", "p.seen += p.x"],
    ["p.x := K", "p.x := min(p.x + 1, 2)", "p.x := min(p.x + 1, 2)", "p.x := p.y"],
]
_READS = ["p.y := V(m)", "p.x := V(m)", "p.got += V(m)", "p.seen += V(m)"]
_SENDS = [
    *6 * ["S += M"],
    *["S += {M, M}", "if p.y == K\n    S += M", "for o in Node\n    S += M", "S -= M"],
]
_REWRITES = [
    "for q in S where V(q) < K\n    S -= q",
    "for q in S\n    if V(q) == p.x\n      S -= q",
    "S -= {q | q in S where V(q) != K}",
    "S := {q | q in S where V(q) != K}",
    "S := S union {M}",
    "S := {}",
    "S := {M}",
    "S -= S",
    "for q in S where V(q) == K\n    S += M",
    "for q in S\n    p.got += V(q)",
    "p.seen += {V(q) | q in S}",
    "p.got := {V(q) | q in S}",
    "p.got -= K",
    "lose n",
]
_REFUSED = ["if M in S\n    p.y := K", "p.y := min(size(S), 2)", "S += {M} minus S"]
_FAILING = ["p.got += E", "if E > 0\n    S -= M", "p.y += 1"]
_STOPS = [
    *["true", "true", "false", "p.x == 2", "p.x != K", "p.x > 0 and empty(S)", "empty(S)"],
    *["p.x == K or M in S", "size(S) != 1", "p.x == 2 or size(p.got) > 0"],
]

_PROCESS = """process client(n in Node)
  action request
    S += M
  either
    action reply(m in S)
      S -= m
      p.y := V(m)
  or
    action give_up
      when GUARD"""

_OPERATIONS = """object Cell
  state
    value: 0..2 = 0
  operation read(): 0..2
    returns value
linearizable cell: Cell
action begin(n in Node)
  when n.phase == 0
  n.phase := 1
  S += M
  call cell.read() by n
action finish(n in Node, m in S)
  when n.phase == 1 and GUARD
  n.phase := 2
  return V(m) by n"""


class Design(NamedTuple):
    """A design in parts, so that what it violates can be left out.

    properties  the declaration of each, by its name
    features    the names of its channels, and of its rare parts
    """

    code: str
    properties: dict[str, str]
    stops: str
    check: str
    features: tuple[str, ...]

    def text(self, without: Collection[str] = ()) -> str:
        """Return the file, whose check is `c`. Without `deadlock`, it may stop anywhere."""
        properties = (text for name, text in self.properties.items() if name not in without)
        stops = "true" if "deadlock" in without else self.stops
        return "\n".join((self.code, *properties, f"stops when {stops}", self.check, ""))


def random_design(seed: int) -> Design:
    """Return the design of a seed."""
    random = Random(seed)
    while True:
        design = _Writer(random).design()
        with suppress(SpecError):  # as when two writes always conflict
            load(design.text())["c"]
            return design


class _Writer:
    def __init__(self, random: Random) -> None:
        self._random = random
        self._names = random.sample(list(CHANNELS), random.choice([1, 1, 2]))
        self._features = list(self._names)
        self._risk = int(random.random() < 0.15)

    def design(self) -> Design:
        random, names = self._random, self._names
        lines = ["protocol Random", *('import "network.model" (Network)',) * ("union" in names)]
        lines += [*(_TYPES[name] for name in names if name in _TYPES), _HEAD]
        declarations = (self._filled(CHANNELS[name].declaration) for name in names)
        lines += sorted(declarations)  # the inbox comes first, since it belongs to `Node`
        lines.append("let side: 0..1 = if p.y == 0 then 0 else 1")
        lines.append(f"let quiet = {self._closed('forall q in S: V(q) == K', 'forall')}")
        lines += (self._sender(name) for name in names)
        lines += (self._action(f"a{number}") for number in range(random.randint(2, 3)))
        lines += (self._loss(number, name) for number, name in enumerate(names) if name != "union")
        if self._has("crash", 0.2):
            lost = random.choice(["n", "p"])
            lines.append(
                f"fault crash(n in Node){random.choice(['', ' at most 1'])}\n  lose {lost}"
            )
        for feature, text, chance in ("process", _PROCESS, 0.12), ("history", _OPERATIONS, 0.06):
            if "two sorts" not in names and self._has(feature, chance):
                lines.append(self._filled(text.replace("GUARD", self._guard())))
        stops = self._closed(random.choice(_STOPS + 3 * self._risk * ["E > 0"]))
        properties = self._properties()
        return Design("\n".join(lines), properties, stops, self._check(), tuple(self._features))

    def _has(self, feature: str, chance: float) -> bool:
        if has := self._random.random() < chance:
            self._features.append(feature)
        return has

    def _check(self) -> str:
        random = self._random
        is_large = len(self._names) > 1 or {"process", "history"} & {*self._features}
        sizes = f"Node = {random.choice([1, 2] if is_large else [1, 2, 2, 3])}"
        if "two sorts" in self._names:
            sizes = "Node = 2, Client = 2"
        lines = ["check c", sizes, "expect holds"]
        if "union" in self._names and self._has("budget", 0.25):
            lines.append(f"faults wire.lose = {random.randrange(2)}")
        if self._has("constraint", 0.08):
            bound = random.choice(["p.x < 2", "p.x + p.y < 3", "p.y != 1", "size(S) < 2"])
            lines.append(f"constraint {self._closed(bound, 'forall')}")
        return "\n  ".join(lines)

    # --- actions ---

    def _guard(self) -> str:
        kinds = [_LOCAL, _RISING, _ABSENT, _MIXED, _RISKY]
        return self._random.choice(self._random.choices(kinds, (14, 8, 10, 0.3, 8 * self._risk))[0])

    def _declared(self, name: str, parameters: Sequence[str], body: Sequence[str]) -> str:
        """Return a declaration, with the members that its code names as its first parameters."""
        code = " ".join((*parameters, *body))
        listed = ", ".join((*_members_in(code), *parameters))
        return "\n  ".join((f"{name}({listed})" if listed else name, *body))

    def _sender(self, channel: str) -> str:
        """Return an action whose choices leave the same core, so that unions invent states."""
        random = self._random
        number = self._names.index(channel)
        once = [f"when p.x == {number}", f"p.x := {number + 1}"]
        body = random.choice(
            [once, once, once, ["when p.x != K"], ["when not n.up", "n.up := true"]]
        )
        first, *others = (self._filled("S += M", channel) for _ in range(4))
        second = next((other for other in others if other != first), first)
        choice = f"if choice\n    {first}\n  else\n    {second}"
        body = [self._filled(body[0]), choice, *body[1:]]
        return self._declared(f"action send{number}", ["choice in bool"], body)

    def _action(self, name: str) -> str:
        random = self._random
        source = random.choice(self._names)
        place = random.choice(CHANNELS[source].places)
        receives = name == "a0" or random.random() < 0.55
        parameters = []
        if receives:
            tests = ["V(m) != K", "V(m) >= p.x", self._guard()]
            tests += 3 * ["m is Tell(v)", "m is Ask(to)"] * (source == "union")
            where = f" where {random.choice(tests)}" if random.random() < 0.35 else ""
            parameters.append(self._filled(f"m in {place}{where}", source))
        lines = [
            self._filled(f"when {self._guard()}") for _ in range(random.choice([0, 0, 1, 1, 1, 2]))
        ]
        if self._has("let", 0.12):
            use = random.choice(["when not empty(some)", "when size(some) > 1", "p.got += some"])
            lines += [self._filled("let some = {V(q) | q in S where V(q) != K}"), use]
        if self._has("limit", 0.15):
            limit = random.choice(6 * ["p.x < 2", "p.y != K"] + ["size(p.seen) < 2", "size(S) < 2"])
            lines.append(self._filled(f"limit {limit}"))
            lines.sort(key=lambda line: line.startswith("p."))
        kinds = [_REWRITES, _REFUSED, _FAILING, _SENDS, []]
        chosen = random.choices(kinds, (4, 0.1, 2 * self._risk, 9, 14), k=2)
        updates = [self._filled(random.choice(kind)) for kind in chosen if kind]
        is_assigned = any(f"{place} :=" in update for update in updates)
        if receives and not is_assigned and random.random() < 0.8:
            updates.insert(random.randrange(3), self._filled(f"{place} -= m"))
        writes = [random.choice(writes) for writes in _WRITES if random.random() < 0.6]
        if receives and random.random() < 0.75:
            read = random.choice(_READS)
            writes = [self._filled(read, source), *(w for w in writes if w[:3] != read[:3])]
        updates += map(self._filled, writes)
        kind = "fault" if random.random() < 0.08 else "action"
        return self._declared(f"{kind} {name}", parameters, [*lines, *(updates or ["p.y := 0"])])

    def _loss(self, number: int, channel: str) -> str:
        random = self._random
        place = CHANNELS[channel].places[-1].replace("side", "key")
        parameters = [*("key in 0..1",) * ("key" in place), f"m in {place}"]
        guard = random.choice(12 * ["true"] + ["V(m) != K", "p.x != K"] + self._risk * ["E > 0"])
        body = [self._filled(f"when {guard}", channel), f"{place} -= m"]
        head, rest = self._declared(f"fault drop{number}", parameters, body).split("\n", 1)
        budget = f" at most {random.randrange(3)}" if self._has("budget", 0.15) else ""
        return f"{head}{budget}\n{rest}"

    # --- properties ---

    def _properties(self) -> dict[str, str]:
        random = self._random
        pairs = random.sample([(x, y) for x in range(3) for y in range(3)][1:], 3)
        lines = {f"Not{x}{y}": f"invariant @\n  not (p.x == {x} and p.y == {y})" for x, y in pairs}
        cores = ["size(p.got) < 2", "K not in p.seen", "(count o in Node: o.up) < 2"]
        lines["Few"] = f"invariant @\n  {self._filled(random.choice(cores))}"
        for number in range(2):
            kinds = [_ABSENT, _RISING, _MIXED, _RISKY]
            test = random.choice(random.choices(kinds, (10, 2, 0.1, 3 * self._risk))[0])
            line = random.choice(
                [
                    f"p.x == K implies {test}",
                    f"p.y != K or {test}",
                    "forall q in S: V(q) == K implies p.x != K",
                    "M in S and M in S implies p.y == K",
                    "size(S) < 2",
                ]
            )
            if "size(S) >= 2)" not in line:  # that has no direction
                lines[f"Sets{number}"] = f"invariant @\n  {self._closed(line, 'forall')}"
        if self._has("goal", 0.35):
            lines["Goal"] = f"reachable @\n  {self._closed(f'p.x == K and {self._guard()}')}"
        if self._has("step", 0.3):
            on = random.choice(["", "", " on a0", " on a1", " on send0"])
            line = random.choice(
                ["p.x' >= p.x", "p.x' != p.x or p.y' != K", "p.y == K implies p.x' > 0"]
            )
            lines["Moves"] = f"step @{on}\n  {self._filled(line)}"
        return {name: text.replace("@", name) for name, text in lines.items()}

    # --- patterns ---

    def _closed(self, pattern: str, quantifier: str = "exists") -> str:
        """Fill in a pattern, and bind the members that it names."""
        text = self._filled(pattern)
        members = ", ".join(_members_in(text))
        return f"{quantifier} {members}: {text}" if members else text

    def _filled(self, pattern: str, name: str | None = None) -> str:
        random = self._random
        channel = CHANNELS[name or random.choice(self._names)]
        text = re.sub(r"\bV\((\w)\)", lambda found: channel.value.format(found[1]), pattern)
        text = re.sub(r"\bM\b", lambda _: random.choice(channel.messages), text)
        text = re.sub(r"\bS\b", random.choice(channel.places), text)
        if "for o in Node" in text:
            text = re.sub(r"\bn\b", "o", text)
        text = re.sub(r"wire.ready \+= (?!\{)(.*)", r"wire.send(\1)", text)
        text = re.sub(r"wire.ready -= (\w|Ask.*|Tell.*)$", r"wire.take(\1)", text, flags=re.M)
        text = re.sub(r"wire.ready [-+:]= .*", "wire.send(Tell(1))", text)
        text = re.sub(r"\bE\b", "[1, 0][p.x + 1]", text)
        return re.sub(r"\bK\b", lambda _: str(random.randrange(3)), text)


def _members_in(code: str) -> list[str]:
    sorts = {"n": "Node", "c": "Client"}
    return [f"{name} in {sort}" for name, sort in sorts.items() if re.search(rf"\b{name}\b", code)]

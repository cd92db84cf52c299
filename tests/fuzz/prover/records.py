"""Draws protocols whose messages hold collections, with a goal that is inductive or nearly so.

The same value is spelt in several ways, so a proof must compare contents. Now and then a spelling
is replaced by a slightly different value, or a guard is left out.

Two oracles judge a goal, and neither uses handles: the searches of `oracle.py`, and the solver in
finite instances, whose counterexamples to induction the interpreter confirms.

    python -m tests.fuzz.prover.records 1000    # prints the counts for so many seeds
"""

from __future__ import annotations

import sys
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from random import Random
from string import Template
from unittest.mock import patch

from attrs import frozen

from modelcheck.engines.proving.solver_trace import Disagreement, replayed
from modelcheck.engines.solver.counterexample import Examples
from modelcheck.engines.solver.formulas import listing
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.queries import ProofOptions
from modelcheck.engines.solver.steps import SLOTS
from modelcheck.language.resolve.proof import instances, open_proof

from . import oracle
from .comparison import Result, compare, load_uncached
from .payloads import PAYLOADS, TYPES
from .protocols import CHECK, PROOF, Drawn

_FINITE_WORK = 1_500_000
"""For one query in one instance. To find a counterexample takes far less than to rule one out."""

_SIZES = tuple({"Node": nodes, "N": n, "M": "1"} for nodes, n in ("11", "22", "31"))

_MISTAKES = 0.25
"""The chance of a mistake at each place that may have one."""


@frozen
class _Message:
    """
    declaration  that of the type `Msg`
    made         the message of the node `$p` with the collection `$a`
    data         the collection in the message `$m`
    has_data     the condition that `$m` has one
    """

    declaration: str
    made: str = "Msg($p, $a)"
    data: str = "$m.data"
    has_data: str = "true"


_MESSAGES = (
    _Message("type Msg(from: Node, data: Data)"),
    _Message("type Msg(from: Node, data: Data, peers: Group)", "Msg($p, $a, Node minus {$p})"),
    _Message(
        "type Msg = Ping(from: Node) | Tell(from: Node, data: Data) | Ask(from: Node, to: Group)",
        "Tell($p, $a)",
        has_data="$m is Tell",
    ),
    _Message(
        "type Body(data: Data)\ntype Msg(from: Node, body: Body)",
        "Msg($p, Body($a))",
        "$m.body.data",
    ),
    _Message(
        "type Body(data: Data)\ntype Msg(from: Node, body: Body?)",
        "Msg($p, Body($a))",
        "$m.body.data",
        "$m.body != none",
    ),
)

_FILE = Template("""\
protocol Records
sort Node
param N, M: int
axiom Sizes
  N >= 1
$types
type Data = $data
$message
state
  each Node
    flag: bool in bool
    data: Data = $empty
    held: Msg? = none
  net
    sent: $network of Msg = $initial
    done: set of Msg = {}
$actions
invariant Goal
  $goal
proof $proof
  for any Node, N, M
  Goal by induction
check $check
  Node = 2, N = 2, M = 2
  expect holds
""")


@frozen
class _Theme:
    """The actions, each a header and its lines; the lines of the goal; what is sent at first."""

    actions: tuple[tuple[str, ...], ...]
    goal: tuple[str, ...]
    initial: str = "{}"


class _Drawer:
    def __init__(self, seed: int) -> None:
        self.random = Random(seed)
        self.pick = self.random.choice
        self.payload = self.pick(PAYLOADS)
        self.message = self.pick(_MESSAGES)
        self.network = self.pick(("set", "set", "set", "bag"))
        self.parameters = f"p in Node, v in {self.payload.item}"

    def text(self) -> str:
        themes: tuple[Callable[[], _Theme], ...] = (
            self.published,
            self.replaced,
            self.tracked,
            self.growing,
            self.unique,
            self.forwarded,
            self.copied,
            self.counted,
            *([self.beyond_the_type] * 2 if self.payload.wide else ()),
        )
        theme = self.pick(themes)()
        return _FILE.substitute(
            types=TYPES,
            data=self.payload.type,
            message=self.message.declaration,
            empty=self.pick(self.payload.empty),
            network=self.network,
            initial=theme.initial,
            actions="\n".join("action " + "\n  ".join(lines) for lines in theme.actions),
            goal="\n  ".join(theme.goal),
            proof=PROOF,
            check=CHECK,
        )

    # --- expressions ---

    def errs(self) -> bool:
        return self.random.random() < _MISTAKES

    def guard(self, condition: str) -> str:
        return f"when {'true' if self.errs() else condition}"

    def fill(self, text: str, a: str = "p.data", b: str = "", p: str = "p") -> str:
        return Template(text).substitute(a=a, b=b, p=p, v="v")

    def copy(self, data: str, node: str = "p") -> str:
        return self.fill(self.pick(("$a", *self.payload.copies)), data, p=node)

    def nearly(self, right: str) -> str:
        """The expression, or else by mistake another one. Both may read `p` and `v`."""
        return self.fill(self.pick(self.payload.others)) if self.errs() else right

    def made(self, node: str, data: str) -> str:
        return self.fill(self.message.made, data, p=node)

    def current(self, node: str) -> str:
        return self.made(node, self.copy(f"{node}.data", node))

    def data(self, message: str) -> str:
        return Template(self.message.data).substitute(m=message)

    def has_data(self, message: str) -> str:
        return Template(self.message.has_data).substitute(m=message)

    def each(self, messages: str, domain: str, claim: str) -> str:
        """Say that the claim holds of all messages with data, which have names of one letter."""
        binders = ", ".join(f"{m} in {domain}" for m in messages)
        have = " and ".join(map(self.has_data, messages))
        return f"forall {binders}: {have} implies ({claim})"

    def everyone_at_first(self) -> str:
        return "{" + self.made("n", self.pick(self.payload.empty)) + " | n in Node}"

    # --- actions ---

    def grow(self, *more: str) -> tuple[str, ...]:
        assignments = (f"$a := {grown}" for grown in self.payload.grown)
        update = self.pick((self.payload.statement, self.payload.statement, *assignments))
        in_loop = "for q in Node where q == p", "  " + self.fill(update, "q.data", p="q")
        lines = self.pick(((self.fill(update),), in_loop))
        return f"grow({self.parameters})", f"when {self.fill(self.payload.room)}", *more, *lines

    def new_message(self) -> str:
        """The message about the data after `grow`. A bag has no expression for that."""
        return self.made("p", self.nearly(self.fill(self.pick(self.payload.grown or ("$a",)))))

    def send(self, *guards: str) -> tuple[str, ...]:
        message = self.made("p", self.nearly(self.copy("p.data")))
        room = f"when {self.fill(self.payload.room)}"
        return f"send({self.parameters})", room, *guards, f"net.sent += {message}"

    # --- themes ---

    def published(self) -> _Theme:
        """The data of each node has been sent."""
        if not self.payload.grown:
            return self.tracked()
        claim = self.pick(
            (f"{self.current('n')} in net.sent", f"exists m in net.sent: m == {self.current('n')}")
        )
        grow = self.grow(f"net.sent += {self.new_message()}")
        return _Theme((grow,), (f"forall n in Node: {claim}",), self.everyone_at_first())

    def replaced(self) -> _Theme:
        """A node withdraws its message when its data changes."""
        self.network = "set"
        old = self.made("p", self.nearly(self.copy("p.data")))
        grow = self.grow(f"net.sent -= {old}")
        return _Theme(
            (grow, self.send()), (f"forall m in net.sent: m == {self.current('m.from')}",)
        )

    def tracked(self) -> _Theme:
        """A node remembers its one message until the answer comes."""
        self.network = "set"
        ask = (
            *self.send(self.guard("p.held == none")),
            f"p.held := {self.current('p')}",
        )
        answer = "answer(m in net.sent)", "net.sent -= m", "net.done += m"
        finish = "finish(m in net.done)", "net.done -= m", "if m.from.held == m"
        goal = [
            "forall m in net.sent union net.done: m.from.held == m",
            "forall m in net.done: m not in net.sent",
        ]
        actions = self.grow(), ask, answer, (*finish, "  m.from.held := none")
        return _Theme(actions, tuple(goal[:1] if self.errs() else goal))

    def growing(self) -> _Theme:
        """A message has an earlier value of its sender's data."""
        relation = self.payload.alike if self.errs() else self.payload.below
        claim = self.fill(relation, self.data("m"), "m.from.data")
        return _Theme((self.grow(), self.send()), (self.each("m", "net.sent", claim),))

    def unique(self) -> _Theme:
        """Two messages of a node are equal if their parts are."""
        relation = self.payload.below if self.errs() else self.payload.alike
        alike = self.fill(relation, self.data("a"), self.data("b"))
        conclusion = f"{self.data('a')} == {self.data('b')}"
        if "peers" not in self.message.declaration:
            conclusion = self.pick((conclusion, "a == b"))
        claim = f"a.from == b.from and {alike} implies {conclusion}"
        return _Theme((self.grow(), self.send()), (self.each("ab", "net.sent", claim),))

    def forwarded(self) -> _Theme:
        """A message that is put together again is found among those that were sent."""
        rebuilt = self.made("m.from", self.copy(self.data("m"), "m.from"))
        record = (
            f"record({self.parameters})",
            f"when {self.fill(self.payload.room)}",
            self.guard(f"{self.current('p')} in net.sent"),
            f"net.done += {self.made('p', self.nearly(self.copy('p.data')))}",
        )
        goal = self.each("m", "net.done", f"{rebuilt} in net.sent")
        return _Theme((self.grow(), self.send(), record), (goal,))

    def copied(self) -> _Theme:
        """All messages are put together again, in a loop or a comprehension."""
        data = self.nearly(self.copy(self.data("m"), "m.from"))
        binder = f"m in net.sent where {self.has_data('m')}"
        rebuilt = self.made("m.from", data)
        lines = self.pick(
            (
                (f"for {binder}", f"  net.done += {rebuilt}"),
                (f"net.done := {{{rebuilt} | {binder}}}",),
                (f"for {binder}", "  net.done += m"),
            )
        )
        copy = f"copy({self.parameters})", *lines
        is_plain = f"{self.has_data('m')} and m == {self.made('m.from', self.data('m'))}"
        goal = "forall m in net.done: m in net.sent", f"forall m in net.sent: {is_plain}"
        return _Theme((self.grow(), self.send(), copy), goal)

    def counted(self) -> _Theme:
        """A message is counted once, unless it is sent to a bag again."""
        send = self.send(self.guard(f"{self.current('p')} not in net.sent"))
        most = 0 if self.errs() else 1
        goal = f"forall a in net.sent: (count b in net.sent: b == a) <= {most}"
        if self.network == "bag":
            goal = f"forall a in net.sent: net.sent[a] <= {most}"
        return _Theme((self.grow(), send), (goal,))

    def beyond_the_type(self) -> _Theme:
        """A value that may be outside the type is compared with the data of messages."""
        data = self.data("m")
        wide = self.fill(self.pick(self.payload.wide), self.pick((data, "m.from.data")), p="m.from")
        alike = self.fill(self.payload.alike, data, "w")
        claim = self.pick(
            (f"{data} != w", f"{data} == w", f"w not in {{{data}}}", f"({data} == w) == {alike}")
        )
        claim = f"forall v in {self.payload.item}: let w = {wide}: {claim}"
        return _Theme((self.grow(), self.send()), (self.each("m", "net.sent", claim),))


def draw_records(seed: int) -> Drawn:
    """The protocol of this seed."""
    return Drawn(_Drawer(seed).text())


def compare_records(seed: int) -> Result:
    """Compare the prover with both oracles, and count the inductive goals that it proves."""
    drawn = draw_records(seed)
    with patch.object(oracle, "SIZES", _SIZES):
        result = compare(drawn)
    if not result.counts["protocols"]:
        return result
    is_proved = result.counts["goals proved"] + result.counts["goals conditional"] > 0
    inductive = _is_inductive_in_small_instances(drawn)
    if inductive is None:
        result.counts["goals without a finite instance"] += 1
    elif inductive:
        result.counts["inductive goals"] += 1
        result.counts["inductive goals proved"] += is_proved
    else:
        result.counts["goals that are not inductive"] += 1
        if is_proved:
            result.counts["false claims"] += 1
            result.findings.append("`Goal` is proved, and has a counterexample to induction")
    return result


# Slots are encoded several times faster than the tables that `prove` would choose.
@patch.multiple(listing, _MOST_ROWS=8, _MOST_NESTED_ROWS=8)
def _is_inductive_in_small_instances(drawn: Drawn) -> bool | None:
    """Whether the goal is inductive up to size 2; None if no such instance can be encoded."""
    file = load_uncached(drawn.text).resolved
    proof = open_proof(file, PROOF)
    (step,) = proof.steps
    induction = Induction(proof, step)
    examples = Examples(induction, instances(file, PROOF), SLOTS)
    queries = list(induction.queries())
    for query in queries:
        if (example := examples.small(query, ProofOptions(work=_FINITE_WORK))) is not None:
            with suppress(Disagreement):  # a listed set may be too short
                replayed(proof, example)
                return False
    return examples.examined.issuperset(queries) or None


if __name__ == "__main__":
    total = Counter[str]()
    for number in range(int(sys.argv[1])):
        found = compare_records(number)
        total += found.counts
        print(number, *found.counts - Counter(protocols=1, goals=1), *found.findings, sep="; ")
    print(dict(total))

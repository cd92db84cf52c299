"""Draws a protocol: its types, its state, what may happen and what is said of it."""

from __future__ import annotations

from math import inf
from pathlib import Path
from random import Random

from attrs import define, evolve, field, frozen

from .kinds import (
    TRUTH,
    BagOf,
    Form,
    Forms,
    Kind,
    MapTo,
    Maybe,
    Num,
    SeqOf,
    SetOf,
    Sort,
    Truth,
    bits,
    defined,
    has_members,
    plain,
    size,
    written,
)
from .part import Part, lines
from .scope import FEW, Let, Named, Variable
from .terms import SPREADS, Terms, number
from .updates import Effect, Updates

WORDS = 40
"""The most words of 64 bits that a state takes."""

RUNTIME = Path(__file__).with_name("plain.py")


@frozen
class Protocol:
    """A drawn protocol."""

    seed: int
    whole: Part
    variables: tuple[Variable, ...]

    def model(self) -> str:
        """The `.model` file."""
        return f"protocol Drawn{self.seed}\n\n" + self.whole.text("model") + "\n"

    def program(self) -> str:
        """The Python program: all of it, so that it can be kept and run."""
        return f"{RUNTIME.read_text()}\n{self.whole.text('plain')}\n"


@define
class Draw:
    """Draws the parts of a protocol, one after the other."""

    rnd: Random
    named: list[Named] = field(factory=list)
    variables: list[Variable] = field(factory=list)
    lets: list[Let] = field(factory=list)
    effects: list[Effect] = field(factory=list)

    def number_kind(self) -> Num:
        """A range without a name."""
        if self.rnd.random() < 0.12:
            return Num(0, 2 ** self.rnd.choice((16, 31, 32, 33, 40, 48)) - self.rnd.choice((0, 1)))
        low = self.rnd.choice((0, 0, 0, 1, 1, -3, 7))
        return Num(low, low + self.rnd.choice(SPREADS) - 1)

    def simple(self) -> Kind:
        """What may be an element, a key or a field without a name of its own."""
        chance = self.rnd.random()
        if chance < 0.65 and self.named:
            big = [each for each in self.named if size(each) > 50]
            kind = self.rnd.choice(self.named + 2 * big)
            return Maybe(kind) if chance < 0.1 else kind
        return TRUTH if chance < 0.75 else self.number_kind()

    # --- types ---------------------------------------------------------------------

    def types(self) -> Part:
        """Two named ranges that have the same numbers, a sort, and forms."""
        spread = self.rnd.choice((1, 2, 2, 3, 3, 4))
        low = self.rnd.choice((0, 0, 1, -1))
        self.named.append(Num(low, low + spread - 1, "Slot"))
        if self.rnd.random() < 0.7:
            self.named.append(Num(low, low + spread - 1, "Disk"))
        if self.rnd.random() < 0.7:
            self.named.append(Sort("Node", self.rnd.choice((1, 2, 2, 3, 3, 4))))
        if self.rnd.random() < 0.8:
            low = self.rnd.choice((0, 1))
            self.named.append(Num(low, low + self.rnd.choice(SPREADS[6:]) - 1, "Big"))
        if self.rnd.random() < 0.5:
            many = self.rnd.choice((1, 2, 3, 3, 4, 5, 64, 65))
            forms = tuple(Form(f"E{place}") for place in range(many))
            self.named.append(Forms("Mark", forms))
        if self.rnd.random() < 0.6:
            fields = self.fields("a", 2, 5)
            if self.rnd.random() < 0.3:  # more bits than a word has
                fields += tuple(
                    (f"b{place}", Num(0, 2**40)) for place in range(self.rnd.choice((1, 2, 4)))
                )
            self.named.append(Forms("Pair", (Form("Pair", fields),)))
        if self.rnd.random() < 0.5:
            letters = self.rnd.choice(("xyz", "xxx"))  # forms may share a field's name
            forms = tuple(
                Form(f"F{place}", self.fields(letters[place], 0, 2)) for place in range(3)
            )
            self.named.append(Forms("Claim", forms))
        return lines([Part(*defined(each)) for each in self.named])

    def fields(self, letter: str, least: int, most: int) -> tuple[tuple[str, Kind], ...]:
        many = self.rnd.randint(least, most)
        return tuple((f"{letter}{place}", self.simple()) for place in range(1, many + 1))

    # --- state ---------------------------------------------------------------------

    def variable_kind(self) -> Kind:
        """What a variable holds."""
        of = self.simple()
        match self.rnd.choice(("one", "one", "option", "set", "set", "bag", "seq", "map", "map")):
            case "option" if not isinstance(of, Maybe | Num | Truth):
                return Maybe(of)
            case "set":
                if size(of) <= 256 and self.rnd.random() < 0.7:
                    return SetOf(of)
                return SetOf(of, self.rnd.choice((1, 2, 3, 5)))
            case "bag":
                return BagOf(of, self.rnd.choice((1, 2, 3, 5)))
            case "seq":
                return SeqOf(of, self.rnd.choice((1, 2, 3, 5)))
            case "map":
                keys = [each for each in self.named if size(each) <= 130]
                inner = self.variable_kind()
                if keys and not isinstance(inner, Maybe):
                    return MapTo(self.rnd.choice(keys), inner)
        return of

    def state(self) -> Part:
        """One to three groups."""
        rnd, room = self.rnd, WORDS * 64
        members = [each for each in self.named if size(each) <= 4 and has_members(each)]
        groups: list[tuple[str, Named | None]] = [("main", None)]
        groups += [(each.name, each) for each in members if rnd.random() < 0.7]
        if rnd.random() < 0.4:
            groups.append(("wire", None))
        texts = []
        for name, each in groups:
            head = f"each {name}" if each else f"channel {name}" if name == "wire" else name
            inside = []
            for letter in "pqr"[: rnd.choice((1, 2, 2, 3))]:
                kind = self.variable_kind()
                copies = size(each) if each else 1
                if bits(kind) * copies > room:
                    kind = Num(0, 3)
                room -= bits(kind) * copies
                variable = Variable(name, letter + name[0].lower(), kind, each, rnd.random() < 0.3)
                inside.append(self.declared(variable))
            texts.append(Part(f"{head}$block0", "$0", (lines(inside),)))
        return Part("state$block0", "$0", (lines(texts),))

    def declared(self, variable: Variable) -> Part:
        """A variable and what it starts with."""
        terms = Terms(self.rnd, self.named)
        inner = variable.kind
        while isinstance(inner, MapTo):
            inner = inner.to
        first = terms.literal(inner)
        how, value = "=", "[$0]"
        if first is None:
            if not isinstance(inner, Sort) or inner != variable.kind:
                inner = Num(0, 3)
                variable = evolve(variable, kind=inner)
                first = number(self.rnd.choice((0, 3)))
            else:
                variable = evolve(variable, volatile=False)
                how, value = "in", "every($0)"
                first = Part(inner.name, inner.name)
        self.variables.append(variable)
        kind, whole = variable.kind, plain(variable.kind)
        keys: list[Kind] = []
        if variable.each:
            whole = f'("map", {plain(variable.each)}, {whole})'
            keys.append(variable.each)
        while isinstance(kind, MapTo):
            keys.append(kind.key)
            kind = kind.to
        for key in reversed(keys):
            value = f"all_maps({plain(key)}, {value})"
        at = variable.key
        named = "volatile " * variable.volatile + variable.name
        texts = (
            f"{named}: {written(variable.kind)} {how} $any0",
            f'STATE["{at}"] = {whole}\nINITIAL["{at}"] = {value}',
        )
        return Part(*texts, (first,))

    # --- what terms and steps share ------------------------------------------------

    def let(self) -> Part:
        """A function; it may read the state."""
        takes = tuple(self.simple() for _ in range(self.rnd.choice((0, 1, 1, 2))))
        gives = self.simple()
        terms = Terms(self.rnd, self.named, self.variables, list(self.lets), room=200)
        names, head, check = self.arguments(terms, takes)
        value = terms.term(gives, 2) or terms.truth(1)
        gives = gives if value.kind == gives or not isinstance(value.kind, Truth) else TRUTH
        name = f"l{len(self.lets) + 1}"
        texts = (
            f"let {name}{head and f'({head})'}: {written(gives)} = $any0",
            f"def {name}(s{names}):\n{check}  return fitting({plain(gives)}, $0)",
        )
        self.lets.append(Let(name, takes, gives))
        return Part(*texts, (value,))

    def effect(self) -> Part:
        """A block of updates."""
        takes = tuple(self.simple() for _ in range(self.rnd.choice((0, 1, 1, 2))))
        updates = Updates(self.rnd, self.named, self.variables, self.lets, room=FEW)
        names, head, check = self.arguments(updates, takes)
        block = updates.block(self.rnd.choice((1, 1, 2)), 1)
        if not block.parts:
            return lines([])
        name = f"e{len(self.effects) + 1}"
        self.effects.append(Effect(name, takes, updates.written))
        texts = f"effect {name}({head})$block0", f"def {name}(s, step{names}):\n{check}$block0"
        return Part(*texts, (block,))

    def arguments(self, terms: Terms, takes: tuple[Kind, ...]) -> tuple[str, str, str]:
        """Binds some; what follows `s` in Python, the head in a file, and Python's checks."""
        names = [(terms.fresh(), kind) for kind in takes]
        terms.names += [Part(name, name, kind=kind) for name, kind in names]
        head = ", ".join(f"{name}: {written(kind)}" for name, kind in names)
        check = "".join(
            f"  {name} = {name}()\n  fitting({plain(kind)}, {name})\n" for name, kind in names
        )
        return "".join(f", {name}" for name, _ in names), head, check

    # --- actions -------------------------------------------------------------------

    def choice(self, updates: Updates, name: str, before: str) -> Part:
        """An argument of an action; of a large domain few are left."""
        large = 63 if updates.room > 1000 and self.rnd.random() < 0.4 else 0
        domain, kind, passes = updates.domain(updates.room, large)
        updates.room //= max(1, passes)
        updates.names.append(Part(name, name, kind=kind))
        condition = None
        if passes > 20 and isinstance(kind, Num) and self.rnd.random() < 0.85:
            some = number(self.rnd.randint(kind.low, kind.high))
            near = updates.fitted(kind, updates.number(1)) or some
            condition = self.rnd.choice(
                (
                    Part(f"{name} == $with0", f"({name} == $0)", (near,)),
                    Part(f"{name} in {{$*}}", f"({name} in ($*,))", (near, some)),
                    Part(f"{name} mod 997 == $0", f"({name} % 997 == $0)", (some,)),
                )
            )
        elif self.rnd.random() < 0.3:
            condition = updates.likely(1)
        if condition is None:
            return Part(f"{name} in $any0", f"[lambda s{before}: $0, lambda *_: True]", (domain,))
        texts = (
            f"{name} in $any0 where $any1",
            f"[lambda s{before}: $0, lambda s{before}, {name}: $1]",
        )
        return Part(*texts, (domain, condition))

    def guard(self, updates: Updates) -> Part:
        """`when`, or a `let` between such lines."""
        if self.rnd.random() < 0.2:
            kind = self.simple()
            value = None if isinstance(kind, Maybe) else updates.term(kind, 1)
            if value is not None and value.kind is not None:
                name = updates.fresh()
                updates.names.append(Part(name, name, kind=value.kind))
                return Part(f"let {name} = $any0", f"{name} = $0", (value,))
        condition = (self.rnd.random() < 0.3 and updates.match()) or updates.likely(2)
        return Part("when $any0", "if not $0: return", (condition,))

    # --- properties ----------------------------------------------------------------

    def property(self, place: int) -> Part:
        """Something that is said of states or of steps."""
        terms = Terms(
            self.rnd, self.named, self.variables, self.lets, room=self.rnd.choice((FEW, FEW, 2000))
        )
        what = self.rnd.choice(("invariant", "invariant", "reachable", "step"))
        lined = [terms.truth(3) for _ in range(self.rnd.choice((1, 1, 2)))]
        if what == "step":
            lined = [self.of_step(terms) for _ in lined]
        holes = "$block0"
        name = f"P{place}"
        states = "s, t" if what == "step" else "s"
        said = Part(
            "$&", "$&", tuple(Part("$any0", "if not $0: return False", (p,)) for p in lined)
        )
        texts = (
            f"{what} {name}{holes}",
            f"def {name}({states}):$block0\n  return True\n"
            f'PROPERTIES.append(("{name}", "{what}", {name}))',
        )
        return Part(*texts, (said,))

    def of_step(self, terms: Terms) -> Part:
        """A term over the state before and the one after."""
        one = terms.read(lambda kind: not isinstance(kind, MapTo))
        if one is None or one.kind is None:
            return terms.truth(1)
        after = Part("$0'", "(lambda s: $0)(t)", (one,), one.kind)
        texts = "$with0 == $with1 or $and2", "($0 == $1 or $2)"
        return Part(*texts, (after, one, terms.truth(2)), TRUTH, "or")

    # --- all of it -----------------------------------------------------------------

    def protocol(self, seed: int, clock: int | None) -> Protocol:
        """Everything; with a clock, at most so many steps are taken."""
        parts = [self.types(), self.state()]
        if clock is not None:
            texts = (
                f"  time\n    left: 0..{clock} = {clock}",
                (f'STATE["time.left"] = ("number", 0, {clock})\nINITIAL["time.left"] = [{clock}]'),
            )
            parts.append(Part(*texts))
        parts += [self.let() for _ in range(self.rnd.choice((0, 1, 2)))]
        parts += [self.effect() for _ in range(self.rnd.choice((0, 0, 1, 2)))]
        actions = range(1, self.rnd.choice((2, 3, 4)) + 1)
        parts += [self.action(place, clock is not None) for place in actions]
        if clock is not None:
            parts.append(
                Part("stops when time.left == 0", 'def ENOUGH(s): return s["time.left"] == 0')
            )
        parts += [self.property(place) for place in range(1, self.rnd.choice((3, 4, 5)))]
        sorts = [f"{each.name} = {each.size}" for each in self.named if isinstance(each, Sort)]
        parts.append(
            Part("\ncheck all$block0", "", (Part("\n".join([*sorts, "expect holds"]), ""),))
        )
        return Protocol(seed, lines(parts), tuple(self.variables))

    def action(self, place: int, clock: bool) -> Part:
        """An action or a fault."""
        rnd = self.rnd
        updates = Updates(
            rnd, self.named, self.variables, self.lets, room=6000, effects=self.effects
        )
        names, head = "", []
        for _ in range(rnd.choice((0, 1, 1, 2, 2, 3))):
            name = updates.fresh()
            head.append(self.choice(updates, name, names))
            names += f", {name}"
        updates.room = min(updates.room, rnd.choice((FEW, FEW, 1100)))
        guards = [self.guard(updates) for _ in range(rnd.choice((0, 0, 1, 1, 2)))]
        block = updates.block(rnd.choice((1, 2, 2, 3, 4)), 2)
        fault = rnd.random() < 0.2
        most = rnd.choice((1, 2, None)) if fault else None
        name = f"a{place}"
        if clock:
            guards.insert(0, Part("when time.left > 0", 'if not s["time.left"] > 0: return'))
            tick = Part("time.left -= 1", 'step.write(("time.left",), "-=", 1)')
            block = lines([tick, *block.parts])
        while guards and guards[-1].model.startswith("let"):
            block = lines([guards.pop(), *block.parts])  # part of the step
        shown = f"({'$any0'})" if head else ""
        limit = f" at most {most}" if most else ""
        more = f', "most": {most or inf}' if fault else ""
        texts = (
            f"{'fault' if fault else 'action'} {name}{shown}{limit}$block1$block2",
            f"def {name}(s, step{names}):$block1\n  step.taken = True$block2\n"
            f'ACTIONS.append({{"name": "{name}", "head": [$0], "step": {name}{more}}})',
        )
        return Part(*texts, (Part("$*", "$*", tuple(head)), lines(guards), block))


def draw(seed: int, clock: int | None = 3) -> Protocol:
    """The protocol of this number, always the same."""
    return Draw(Random(seed)).protocol(seed, clock)

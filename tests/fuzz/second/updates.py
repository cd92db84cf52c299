"""Draws what a step does: updates of every kind of place, alone, in loops and several of one."""

from __future__ import annotations

from attrs import define, field, frozen

from .kinds import BagOf, Form, Forms, Kind, MapTo, Num, SeqOf, SetOf, size
from .part import Part, lines
from .scope import FEW, Variable, alike
from .terms import Terms, span


@frozen
class Target:
    """A place: how it is read, and what a printed program calls it.

    when  what must be so for it to be there: forms of unions on the way
    """

    variable: Variable
    read: Part
    place: Part
    kind: Kind
    when: tuple[Part, ...] = ()


@frozen
class Effect:
    """A block of updates that actions share."""

    name: str
    takes: tuple[Kind, ...]
    writes: dict[Variable, bool]


@define
class Updates(Terms):
    """Draws the updates of one action."""

    effects: list[Effect] = field(factory=list)
    written: dict[Variable, bool] = field(factory=dict)
    """What the action writes; True if all writes to it can be combined."""

    def targets(self) -> list[Target]:
        """The variables that can be written."""
        found = []
        for each in self.variables:
            if each.each is None:
                read = Part(each.key, f's["{each.key}"]', kind=each.kind)
                found.append(Target(each, read, Part(each.key, f'("{each.key}",)'), each.kind))
                continue
            for member in self.reads():
                if member.kind == each.each:
                    texts = f"$0.{each.name}", f's["{each.key}"][$0]'
                    read = Part(*texts, (member,), each.kind)
                    place = Part(texts[0], f'("{each.key}", ("key", $0))', (member,))
                    found.append(Target(each, read, place, each.kind))
        return found

    def target(self) -> Target | None:
        """A place, perhaps one that the action has written before."""
        found = self.targets()
        again = [each for each in found if each.variable in self.written]
        if again and self.rnd.random() < 0.35:
            found = again
        if not found:
            return None
        chosen = self.rnd.choice(found)
        while self.rnd.random() < 0.75:
            inner = self.inner(chosen)
            if inner is None:
                break
            chosen = inner
        return chosen

    def inner(self, of: Target) -> Target | None:
        """A place in a place."""
        match of.kind:
            case MapTo(key, to):
                where = self.term(key, 0)
                texts, way, kind = ("$0[$any1]", "under($0, $1)"), '("key", $1)', to
            case SeqOf(to, most):
                where = self.fitted(Num(1, most), self.number(0))
                texts, way, kind = ("$0[$any1]", "at($0, $1)"), '("at", $1)', to
            case Forms(_, (Form(_, fields),)) if fields:
                place = self.rnd.randrange(len(fields))
                name, kind = fields[place]
                where = Part("", "")
                texts = f"$0.{name}", f"$0[{place + 1}]"
                way = f'("field", ((0, {place + 1}),))'
            case Forms(_, forms) if filled := [i for i, f in enumerate(forms) if f.fields]:
                return self.in_form(of, forms, self.rnd.choice(filled))
            case _:
                return None
        if where is None:
            return None
        read = Part(*texts, (of.read, where), kind)
        place_ = Part(texts[0], f"(*$0, {way})", (of.place, where))
        return Target(of.variable, read, place_, kind, of.when)

    def in_form(self, of: Target, forms: tuple[Form, ...], which: int) -> Target:
        """A field of one form of a union."""
        name, kind = self.rnd.choice(forms[which].fields)
        same = [
            (number, place)
            for number, form in enumerate(forms)
            for place, each in enumerate(form.fields, 1)
            if each == (name, kind)
        ]
        read = Part(f"$0.{name}", f"$0[{dict(same)[which]}]", (of.read,), kind)
        place = Part(f"$0.{name}", f'(*$0, ("field", {tuple(same)}))', (of.place,))
        there = Part(f"$0 is {forms[which].name}", f"$0[0] == {which}", (of.read,))
        return Target(of.variable, read, place, kind, (*of.when, there))

    # --- statements ----------------------------------------------------------------

    def block(self, many: int, depth: int) -> Part:
        """Some statements, at least one."""
        found: list[Part] = []
        while not found:
            found = [each for _ in range(many) if (each := self.statement(depth)) is not None]
        return lines(found)

    def statement(self, depth: int) -> Part | None:
        """An update, or several."""
        chance = self.rnd.random()
        if depth > 0 and chance < 0.1:
            return self.choice_of_blocks(depth - 1)
        if depth > 0 and chance < 0.25 and self.room > 1:
            return self.loop(depth - 1)
        if chance < 0.3:
            return self.lost()
        if chance < 0.4 and self.effects and self.room >= FEW:
            return self.call()
        return self.update()

    def choice_of_blocks(self, depth: int) -> Part:
        """`if`."""
        with self.inside():
            condition = self.match() if self.rnd.random() < 0.4 else None
            condition = condition or self.truth(1)
            then = self.block(self.rnd.choice((1, 1, 2)), depth)
        if self.rnd.random() < 0.5:
            return Part("if $any0$block1", "if $0:$block1", (condition, then))
        other = self.block(1, depth)
        if self.rnd.random() < 0.5:
            texts = "if $any0$block1\nelse$block2", "if $0:$block1\nelse:$block2"
            return Part(*texts, (condition, then, other))
        texts = (
            "if $any0$block1\nelif $any2$block3\nelse$block4",
            "if $0:$block1\nelif $2:$block3\nelse:$block4",
        )
        more = self.truth(1), self.block(1, depth)
        return Part(*texts, (condition, then, *more, other))

    def loop(self, depth: int) -> Part:
        """`for`."""
        with self.inside():
            over = self.binder()
            body = self.block(self.rnd.choice((1, 1, 2)), depth)
        name = over.model.split()[0]
        return Part("for $any0$block1", f"for {name} in ({name} $0):$block1", (over, body))

    def lost(self) -> Part | None:
        """`lose`."""
        volatile = [each for each in self.targets() if each.variable.volatile]
        if not volatile:
            return None
        chosen = self.rnd.choice(volatile).variable
        group = [
            each.key for each in self.variables if each.volatile and each.group == chosen.group
        ]
        if chosen.each is None:
            return Part(f"lose {chosen.group}", f"step.lose({group})")
        member = self.read(lambda kind: kind == chosen.each)
        return member and Part("lose $any0", f"step.lose({group}, $0)", (member,))

    def call(self) -> Part | None:
        """An `effect`."""
        effect = self.rnd.choice(self.effects)
        arguments = [self.term(each, 1) for each in effect.takes]
        there = [each for each in arguments if each is not None]
        if len(there) < len(arguments):
            return None
        holes = ", ".join(f"$any{place}" for place in range(len(there)))
        plain = "".join(f", lambda: ${place}" for place in range(len(there)))
        found = Part(f"{effect.name}({holes})", f"{effect.name}(s, step{plain})", tuple(there))
        return self.beside(found, effect.writes)

    def update(self) -> Part | None:
        """An update of one place, or several that are combined."""
        target = self.target()
        found = None if target is None else self.update_of(target)
        for there in () if target is None or found is None else reversed(target.when):
            found = Part("if $any0$block1", "if $0:$block1", (there, found))
        return found

    def update_of(self, target: Target) -> Part | None:
        """The updates of a place that is there."""
        if isinstance(target.kind, Num | SetOf | BagOf) and self.rnd.random() < 0.75:
            many = self.rnd.choice((1, 1, 2, 2, 3))
            changes = [one for _ in range(many) if (one := self.change(target)) is not None]
            return lines(changes) if changes else None
        appends = isinstance(target.kind, SeqOf) and self.rnd.random() < 0.6
        if appends and isinstance(target.kind, SeqOf):
            how, value = "append", self.term(target.kind.of, 1)
        else:
            how, value = ":=", self.term(target.kind, 2)
        return value and self.written_to(target, how, value)

    def change(self, target: Target) -> Part | None:
        """What is added to a number, a set or a bag, or taken from it."""
        kind = target.kind
        value: Part | None
        if isinstance(kind, Num):
            by = self.fitted(Num(0, min(3, size(kind) - 1)), self.number(1))
            value = by if by and max(map(abs, span(by))) < 2**30 else self.literal(Num(0, 3))
        elif isinstance(kind, SetOf | BagOf) and self.rnd.random() < 0.7:
            one = self.term(kind.of, 1)
            value = one and Part(one.model, f"({one.plain},)", one.parts, None, one.level)
        else:
            value = self.read(lambda other: alike(other, kind))
        return value and self.written_to(target, self.rnd.choice(("+=", "-=")), value)

    def written_to(self, target: Target, how: str, value: Part) -> Part:
        """The update."""
        texts = f"$0 {'+=' if how == 'append' else how} $any1", f'step.write($0, "{how}", $1)'
        found = Part(*texts, (target.place, value))
        return self.beside(found, {target.variable: how in ("+=", "-=")})

    def beside(self, update: Part, writes: dict[Variable, bool]) -> Part:
        """An update; under an `if`, where it would never go together with what was written before.

        writes  variables; True for what combines with others of its kind
        """
        alone = True
        for variable, combines in writes.items():
            before = self.written.get(variable)
            alone = alone and (before is None or (before and combines))
            self.written[variable] = combines and before is not False
        return (
            update if alone else Part("if $any0$block1", "if $0:$block1", (self.truth(1), update))
        )

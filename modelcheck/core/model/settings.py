"""The settings of a check or proof: sizes, parameters, named rules, properties and faults."""

from __future__ import annotations

import re
from collections.abc import Container, Iterable, Mapping
from typing import Any, Final, Literal, TypeAlias

from attrs import evolve, field

from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span

SettingValue: TypeAlias = int | bool | str
"""A number, a Boolean, or any other expression as a file would write it: `"Plain"`, `"{1, 2}"`."""

FINITE: Final = "finite"
FaultBudget: TypeAlias = int | Literal["finite"] | None
"""How often a fault may happen. With None, it may go on for ever."""

WITH = "with"
WITHOUT = "without"
"""The keywords that keep and remove a named rule or a property."""

LINES = ("faults", "init", "constraint")
"""The keywords of the other lines of a check. `Settings.written` uses them as names."""


def as_names(given: str | Iterable[str]) -> tuple[str, ...]:
    """Return the names that a caller gave. A string is one name, not a collection of letters."""
    return (given,) if isinstance(given, str) else tuple(given)


def _copied(given: Mapping[str, Any]) -> Mapping[str, Any]:
    if not isinstance(given, Mapping):
        raise TypeError(f"expected a mapping from names to values, found {given!r}")
    return dict(given)


@frozen(eq=False, repr=False)
class Settings:
    """What a check or proof sets, or what a caller overrides in one. Immutable and hashable.

    values        the sizes of sorts and the values of parameters, by name
    rules         for each named rule that is mentioned, False to remove it or True to keep it
    properties    for each property that is mentioned, False to leave it out or True to check it.
                  Unlike a removed rule, a property that is left out does not change the design
    budgets       how often each fault may happen; None is any number of times, and "finite" is
                  any finite number
    other_faults  False disables the faults that `budgets` does not list, as `faults only ...` and
                  `faults none` do
    restrictions  the text of a check's `init` and `constraint` lines, by keyword. They describe a
                  check, and cannot be overridden
    order         the order in which values, rules and properties are shown; by default this one

    Raises TypeError for a field of another shape. Names and expressions are only validated when
    the settings are applied to a file. Expressions are compared by their text.

    >>> settings = Settings({"Node": 3}, rules={"fenced": False}, budgets={"crash": 1})
    >>> print(settings)
    Node = 3, without fenced, faults crash = 1
    >>> (settings | Settings({"Node": 2})).values
    {'Node': 2}
    """

    values: Mapping[str, SettingValue] = field(factory=dict, converter=_copied)
    rules: Mapping[str, bool] = field(factory=dict, converter=_copied, kw_only=True)
    properties: Mapping[str, bool] = field(factory=dict, converter=_copied, kw_only=True)
    budgets: Mapping[str, int | str | None] = field(factory=dict, converter=_copied, kw_only=True)
    other_faults: bool = field(default=True, kw_only=True)
    restrictions: Mapping[str, str] = field(factory=dict, converter=_copied, kw_only=True)
    order: tuple[str, ...] = field(default=(), kw_only=True)

    def __attrs_post_init__(self) -> None:
        expected = (
            (self.values, int | str, "a number, a Boolean or the text of an expression"),
            (self.rules, bool, "True or False"),
            (self.properties, bool, "True or False"),
            (self.budgets, int | str | None, "a number, None or the text of an expression"),
        )
        for given, allowed, description in expected:
            for name, value in given.items():
                if not isinstance(name, str):
                    raise TypeError(f"the name of a setting must be a string, not {name!r}")
                if not isinstance(value, allowed):
                    raise TypeError(f"`{name}` must be set to {description}, not {value!r}")
        if not isinstance(self.other_faults, bool):
            raise TypeError(f"`other_faults` must be True or False, not {self.other_faults!r}")

    @classmethod
    def of(cls, given: Settings | Mapping[str, SettingValue] | None) -> Settings:
        """Convert the argument of a public function: a mapping gives `values`, None nothing."""
        return given if isinstance(given, Settings) else cls({} if given is None else given)

    @classmethod
    def from_text(cls, written: Iterable[tuple[str, str]], claims: Container[str] = ()) -> Settings:
        """Read values, rules and properties from (name, text) pairs; a name's last pair counts.

        This is for text from outside: a file, the command line, or a place in a matrix.

        claims  the names of properties that are written in lower case, as those of rules are

        >>> Settings.from_text([("Node", "3"), ("fenced", "without")])
        Settings({'Node': 3}, rules={'fenced': False})
        """
        texts = dict(written)
        kept = {
            name: text == WITH
            for name, text in texts.items()
            if name not in LINES and text in (WITH, WITHOUT)
        }
        rules = {name: kept[name] for name in kept if is_rule(name) and name not in claims}
        properties = {name: kept[name] for name in kept if name not in rules}
        values = {name: value_from_text(text) for name, text in texts.items() if name not in kept}
        return cls(values, rules=rules, properties=properties, order=tuple(texts))

    # --- queries --------------------------------------------------------------------

    @property
    def names(self) -> tuple[str, ...]:
        """The names of the values, rules and properties, in the order in which they are shown."""
        mentioned = (*self.values, *self.rules, *self.properties)
        return tuple(name for name in dict.fromkeys((*self.order, *mentioned)) if name in mentioned)

    @property
    def removed_rules(self) -> tuple[str, ...]:
        """The names of the rules that are removed."""
        return tuple(name for name, is_kept in self.rules.items() if not is_kept)

    @property
    def left_out(self) -> tuple[str, ...]:
        """The names of the properties that are not checked."""
        return tuple(name for name, is_kept in self.properties.items() if not is_kept)

    @property
    def sets_faults(self) -> bool:
        """True if there is a budget, or if faults are disabled."""
        return bool(self.budgets) or not self.other_faults

    @property
    def numbers(self) -> dict[str, int]:
        """The values and then the budgets that are plain numbers, by name."""
        both = (*self.values.items(), *self.budgets.items())
        return {name: value for name, value in both if type(value) is int}

    def __bool__(self) -> bool:
        return bool(self.names or self.sets_faults or self.restrictions)

    # Comparing the text keeps `1` and `true` apart, which are equal in Python.
    def __eq__(self, other: object) -> bool:
        return isinstance(other, Settings) and self.written() == other.written()

    def __hash__(self) -> int:
        return hash(frozenset(self.written().items()))

    # --- other settings -------------------------------------------------------------

    def __or__(self, other: Settings | Mapping[str, SettingValue]) -> Settings:
        """Return these settings overridden by `other`. A name keeps its place in the order."""
        other = Settings.of(other)
        # `faults only ...` and `faults none` replace all earlier budgets.
        inherited = self.budgets if other.other_faults else {}
        return Settings(
            {**self.values, **other.values},
            rules={**self.rules, **other.rules},
            properties={**self.properties, **other.properties},
            budgets={**inherited, **other.budgets},
            other_faults=self.other_faults and other.other_faults,
            restrictions={**self.restrictions, **other.restrictions},
            order=tuple(dict.fromkeys((*self.names, *other.names))),
        )

    def excluding(self, names: Container[str]) -> Settings:
        """Return a copy that does not mention the values and rules with these names."""
        return evolve(
            self,
            values={name: value for name, value in self.values.items() if name not in names},
            rules={name: is_kept for name, is_kept in self.rules.items() if name not in names},
        )

    def excluding_properties(self) -> Settings:
        """Return a copy that says nothing about properties: what remains describes the design."""
        return evolve(self, properties={})

    def excluding_faults(self) -> Settings:
        """Return a copy that says nothing about faults."""
        return evolve(self, budgets={}, other_faults=True)

    def changes_to(self, numbers: Mapping[str, int]) -> Settings:
        """Return the overrides that give some of these values and budgets other numbers.

        >>> Settings({"Node": 2}, budgets={"crash": 1}).changes_to({"Node": 2, "crash": 2})
        Settings(budgets={'crash': 2})
        """

        def changed(old: Mapping[str, object]) -> dict[str, int]:
            return {
                name: numbers[name] for name in old if numbers.get(name, old[name]) != old[name]
            }

        return Settings(changed(self.values), budgets=changed(self.budgets))

    # --- text -----------------------------------------------------------------------

    def written(self) -> dict[str, str]:
        """Return the text of each setting by name, as JSON output has it.

        >>> Settings({"FAST": True}, rules={"fenced": False}, other_faults=False).written()
        {'FAST': 'true', 'fenced': 'without', 'faults': 'none'}
        """
        texts = {name: value_text(value) for name, value in self.values.items()}
        texts |= {name: WITH if is_kept else WITHOUT for name, is_kept in self.rules.items()}
        texts |= {name: "checked" if kept else "left out" for name, kept in self.properties.items()}
        faults = {"faults": self._budgets_text(" = ", ", ")} if self.sets_faults else {}
        return {**{name: texts[name] for name in self.names}, **faults, **self.restrictions}

    def phrases(self) -> dict[str, str]:
        """Return each setting by name as results show it: `without fenced`, `Ends left out`."""

        def phrase(name: str, text: str) -> str:
            if name in self.values:
                return f"{name} = {text}"
            return f"{text} {name}" if name in self.rules else f"{name} {text}"

        return {name: phrase(name, text) for name, text in self.written().items()}

    def __str__(self) -> str:
        return ", ".join(self.phrases().values())

    def __repr__(self) -> str:
        keywords = {
            "rules": self.rules,
            "properties": self.properties,
            "budgets": self.budgets,
            "restrictions": self.restrictions,
        }
        arguments = [repr(self.values)] if self.values else []
        arguments += (f"{keyword}={value!r}" for keyword, value in keywords.items() if value)
        arguments += [] if self.other_faults else ["other_faults=False"]
        return f"Settings({', '.join(arguments)})"

    def arguments(self) -> list[str]:
        """Return the command-line arguments that select these settings, except restrictions.

        >>> Settings({"Node": 3}, budgets={"crash": 1, "suspect": None}).arguments()
        ['-D', 'Node=3', '--faults', 'crash=1,suspect=any']
        """
        written = self.written() | dict.fromkeys(self.properties, WITH)
        removed = (*self.removed_rules, *self.left_out)
        words = []
        for name in self.names:
            words += ["--without", name] if name in removed else ["-D", f"{name}={written[name]}"]
        return [*words, "--faults", self.faults_argument] if self.sets_faults else words

    @property
    def faults_argument(self) -> str:
        """The budgets as `--faults` takes them; "" if nothing is said about faults."""
        return self._budgets_text("=", ",")

    def _budgets_text(self, equals: str, comma: str) -> str:
        listed = comma.join(
            f"{fault}{equals}{value_text(budget)}" for fault, budget in self.budgets.items()
        )
        if self.other_faults:
            return listed
        return f"only {listed}" if listed else "none"


SettingsLike: TypeAlias = Settings | Mapping[str, SettingValue] | None
"""What public functions accept: `{"Node": 3}` is short for `Settings({"Node": 3})`."""


UndoneKind: TypeAlias = Literal["rule", "parameter", "faults", "edit", "setting"]


@frozen
class Undone:
    """What a baseline of a check takes back: a setting of the check or of a stage, or an edit.

    name           of the rule, the parameter or the stage's setting; else the same as `kind`
    value, before  the value as written for the check, and for the baseline. For an edit, `before`
                   has the old lines; for budgets, the check that has them, unless through `like`
    places         the edited lines, or the argument or `use` that gives a setting its value
    stage          the `use` whose arguments differ in the baseline; "" unless there is exactly one
    is_default     true for a stage's setting that the file does not mention
    second_rule    another rule that is restored too, because neither is enough alone
    """

    kind: UndoneKind
    name: str
    value: str = ""
    before: str = ""
    places: tuple[Span, ...] = ()
    stage: str = ""
    is_default: bool = False
    second_rule: str = ""


def is_rule(name: str) -> bool:
    """Return true if a name has the form of a named rule: no part of it is capitalised."""
    return not any(part[:1].isupper() for part in name.split(".")) and name not in LINES


def value_from_text(text: str) -> SettingValue:
    """Convert a literal to its number or Boolean, and return any other expression unchanged.

    A spelling that `value_text` would not give back, such as `007`, stays text. So does a number
    that is far too long for the language, which the parser reports.
    """
    if re.fullmatch(r"0|-?[1-9][0-9]{0,19}", text):
        return int(text)
    return {"true": True, "false": False}.get(text, text)


def value_text(value: SettingValue | None) -> str:
    """Format a value or a fault budget as a file writes it."""
    if isinstance(value, bool):
        return "true" if value else "false"
    return "any" if value is None else str(value)

"""What the variables and local names of a model stand for, at one place of its translation."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping

from attrs import Factory, evolve, field

from modelcheck.core.model.terms import Term
from modelcheck.engines.tla import build
from modelcheck.engines.tla.syntax import BoundName, Expr, LocalName, Symbol
from modelcheck.engines.tla.type_sets import TypeSets
from modelcheck.support.lazy_attrs import frozen


@frozen(eq=False)
class TlaScope:
    """The context in which an expression is translated.

    variables  for each variable of the model, by position: a state variable, its value if it is
               constant, or in the abstract model of a refinement its mapping
    is_primed  true inside a primed expression
    rounds     numbers the rounds computed within the outermost enclosing fold; None outside folds
    """

    translate: Callable[[Term, TlaScope], Expr]
    sets: TypeSets
    variables: Mapping[int, Expr]
    names: Mapping[str, Expr] = Factory(dict)
    is_primed: bool = False
    rounds: Iterator[int] | None = None
    _translated: dict[int, tuple[Term, Expr]] = field(init=False, factory=dict)

    def of(self, term: Term) -> Expr:
        """Translate an expression, at most once in this scope.

        Some callers ask twice for an operand, which would double the work at each level of nesting.
        """
        if id(term) not in self._translated:
            # The entry keeps the expression alive, so that no other one gets its `id`.
            self._translated[id(term)] = term, self.translate(term, self)
        return self._translated[id(term)][1]

    def knowing(self, name: str, value: Expr) -> TlaScope:
        """Return the scope in which a name of the model stands for `value`."""
        return evolve(self, names={**self.names, name: value})

    def binding(self, name: str) -> tuple[Symbol, TlaScope]:
        """Return a new variable for a quantifier, and the scope in which `name` stands for it."""
        symbol = BoundName(name)
        return symbol, self.knowing(name, symbol)

    def naming(self, name: str, value: Expr) -> tuple[build.Lets, TlaScope]:
        """Return the `LET` for a value, unless it needs none, and the scope inside it."""
        if build.is_atom(value):
            return [], self.knowing(name, value)
        symbol = LocalName(name)
        return [(symbol, value)], self.knowing(name, symbol)

    def letting(self, definitions: Iterable[tuple[str, Term]]) -> tuple[build.Lets, TlaScope]:
        """Do as `naming` for expressions of the model, each of which may read the earlier ones."""
        lets: list[tuple[Symbol, Expr]] = []
        scope = self
        for name, term in definitions:
            more, scope = scope.naming(name, scope.of(term))
            lets += more
        return lets, scope

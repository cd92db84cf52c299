"""Converts between Z3 models and the concrete values and states that the engines use."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, assert_never

import z3
from attrs import field

from modelcheck.core.model.model import Model
from modelcheck.core.model.types import (
    Bag,
    Bool,
    Int,
    Map,
    Nothing,
    Option,
    Range,
    Seq,
    Set,
    Sort,
    Type,
    Union,
)
from modelcheck.core.model.values import State, Value, make_bag, make_set
from modelcheck.core.results.proof_stop import Cutoff
from modelcheck.engines.solver.formulas.algebra import Expr
from modelcheck.engines.solver.formulas.symbols import (
    Entries,
    Slots,
    Sym,
    Tagged,
    Unordered,
    Unsupported,
    field_types,
    scalar,
    universe,
)
from modelcheck.engines.solver.no_answer import SolverEnded
from modelcheck.engines.solver.process.calls import Attempt
from modelcheck.engines.solver.process.client import Ended, current_process
from modelcheck.engines.solver.process.script import written
from modelcheck.support.lazy_attrs import define
from modelcheck.support.stopping import OutOfTime, is_time_up


@define(eq=False)
class Decoder:
    """Reads concrete values of a finite instance from a Z3 model. Unconstrained ones are zero.

    renaming  by the id of a constant, the one that stands for it in the Z3 model
    """

    solution: z3.ModelRef
    renaming: Mapping[int, Any] = field(factory=dict, kw_only=True)

    def number(self, expr: Expr) -> int:
        """Evaluate an integer term in the Z3 model."""
        if isinstance(expr, int):
            return expr
        value = self._evaluated(expr)
        assert isinstance(value, z3.IntNumRef)
        return value.as_long()  # type: ignore[no-any-return]

    def truth(self, expr: Expr) -> bool:
        """Evaluate a Boolean formula in the Z3 model."""
        if isinstance(expr, bool):
            return expr
        value = self._evaluated(expr)
        if z3.is_true(value) or z3.is_false(value):
            return bool(z3.is_true(value))
        # What is left is a quantifier over a large range, with nothing unknown in it.
        attempt = Attempt(written([value]), [0], "full", None, {}, work=0)
        reply = current_process().call(lambda: attempt, None, is_time_up)
        if isinstance(reply, Ended):  # a missing answer must not be read as false
            raise SolverEnded(Cutoff.DIED) if reply is Ended.DIED else OutOfTime
        return reply.status == "sat"

    def _evaluated(self, term: Any) -> Any:
        return self.solution.eval(self.renaming.get(term.get_id(), term), model_completion=True)

    def value(self, type_: Type, sym: Sym) -> Value:
        """Evaluate a symbolic value of a finite type to a concrete value."""
        match type_:
            case Bool():
                return self.truth(scalar(sym))
            case Range() | Int() | Sort():
                return self.number(scalar(sym))
            case Union() | Option():
                assert isinstance(sym, Tagged)
                variant = (
                    int(self.truth(sym.tag)) if len(sym.variants) == 2 else self.number(sym.tag)
                )
                fields = tuple(
                    map(
                        self.value,
                        field_types(type_, variant),
                        sym.variants[variant] or (),
                        strict=False,
                    )
                )
                return (variant, *fields) if isinstance(type_, Union) else fields
            case Set(element) | Bag(element):
                assert isinstance(sym, Unordered)
                make = make_set if isinstance(type_, Set) else make_bag
                if sym.is_listed:
                    used = (value for there, value in sym.items or () if self.truth(there))
                    return make(self.value(element, member) for member in used)
                copies = self.truth if isinstance(type_, Set) else self.number
                return make(v for v, weight in sym.table.items() for _ in range(copies(weight)))
            case Seq(element):
                assert isinstance(sym, Slots)
                length = self.number(sym.length)
                return tuple(self.value(element, slot) for slot in sym.slots[:length])
            case Map(key, item):
                assert isinstance(sym, Entries)
                return tuple(self.value(item, sym.table[k]) for k in universe(key))
            case Nothing():
                raise ValueError("there is no value of the type without values")
            case _:
                assert_never(type_)

    def state(self, model: Model, state: Sequence[Sym]) -> State:
        """Evaluate a symbolic state to a concrete state.

        Raises Unsupported if the Z3 model may be spurious.
        """
        if self.solution.num_sorts():
            # In a finite instance only handles have such a sort, and it may lack some values.
            raise Unsupported("nested collections with this many possible values")
        values = [
            self.value(variable.whole_type, state[variable.position])
            for variable in model.variables
        ]
        for action in model.counters:
            assert action.counter is not None
            values.append(self.number(scalar(state[action.counter])))
        return tuple(values)

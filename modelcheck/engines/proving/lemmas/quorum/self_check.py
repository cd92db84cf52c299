"""Compares the proved lemmas about votes with the random runs, by means of the interpreter.

`proving/self_check.py` covers the goals, but its models lack the variable that these lemmas read.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from modelcheck.core.interpreter.frame import Frame
from modelcheck.core.model.model import Invariant
from modelcheck.core.model.terms import And
from modelcheck.core.model.values import State
from modelcheck.engines.proving.lemmas.atoms import Operand
from modelcheck.engines.proving.lemmas.instance import FiniteInstance
from modelcheck.engines.proving.lemmas.quorum.remembered import RememberedVotes
from modelcheck.engines.proving.solver_trace import Disagreement
from modelcheck.engines.solver.engine import refutes_initial_state
from modelcheck.engines.solver.options import ProofOptions

_RUNS = 12
_STRIDE = 8
"""The lemmas are evaluated in the longest runs of each instance, in one of so many states."""


def self_check(
    votes: RememberedVotes,
    lemmas: Sequence[Invariant],
    sampled: Mapping[FiniteInstance, Sequence[Sequence[State]]],
    options: ProofOptions,
) -> None:
    """Raise Disagreement if a run contradicts what the solver has proved of the extended model."""
    for plain, runs in sampled.items():
        if any(runs) and refutes_initial_state(votes.proof, plain.sizes, options):
            raise Disagreement("the solver rejects the initial states once votes are remembered")
        instance = votes.interpreted(plain)
        all_cast = instance.evaluator(Operand(votes.all_cast))
        tests = {lemma.name: instance.evaluator(Operand(And(lemma.parts))) for lemma in lemmas}
        for run in sorted(runs, key=len)[-_RUNS:]:
            remembered = ()
            for number, state in enumerate(run):
                frame = Frame((*state[: len(plain.proof.model.variables)], remembered), {})
                for name, holds in tests.items() if number % _STRIDE == 0 else ():
                    if not holds(frame):
                        raise Disagreement(f"the solver proves {name}, but a run violates it")
                remembered = all_cast(frame)

"""`Task`: a proof that is being run, with all that its stages share."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from attrs import Factory, evolve

from modelcheck.core.model.model import Invariant
from modelcheck.core.model.proof import Instances, Proof, ProofStep
from modelcheck.core.results.proof import QueryResult
from modelcheck.engines.solver.certificate import Certificate
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.memory import Memory
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.query import Answer, Query
from modelcheck.support.lazy_attrs import frozen


@frozen(eq=False)
class Task:
    """A proof for any size, the source of its finite instances, and the options of this run.

    on_progress  called with what is being done, in a few words
    certificate  receives the queries on which the proof rests
    violated_at  receives the sizes at which the search for lemmas has seen a run violate a claim
    """

    proof: Proof
    instances: Instances
    options: ProofOptions
    on_progress: Callable[[str], None] = lambda _: None
    certificate: Certificate | None = None
    violated_at: list[Mapping[str, int]] = Factory(list)

    def induction(self, step: ProofStep, known: tuple[Invariant, ...]) -> Induction:
        """Return the induction for a proof step. It assumes the `known` lemmas, and omits them."""
        return Induction(self.proof, step.without(known), known, memory=self.options.memory)

    def about(self, proof: Proof) -> Task:
        """Return the task for a changed model. The two share the solver's answers."""
        memory = (self.options.memory or Memory()).for_another_model()
        return evolve(self, proof=proof, options=evolve(self.options, memory=memory))

    def proved(self, query: Query, answer: Answer) -> QueryResult:
        """Add an unsatisfiable query to the certificate, and return its result. Raises OSError."""
        if self.certificate is not None:
            for part, its_answer in answer.parts or [(query, answer)]:
                self.certificate.add(part.without(its_answer.left_out), "unsat")
        result = QueryResult(query.about, query.name, query.conjunct, "proved", answer.seconds)
        return evolve(result, is_cached=answer.is_cached)

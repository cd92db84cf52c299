"""The result of the proof of a pipeline."""

from __future__ import annotations

from collections.abc import Iterator

from modelcheck.core.results.caveats import Caveats, Gap
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.proof import ProofResult, ProofVerdict
from modelcheck.core.results.proof_assumptions import assumptions
from modelcheck.core.results.result import Status
from modelcheck.pipelines.proofs.model import ProofGap, SinkProof
from modelcheck.support.diagnostics import listing
from modelcheck.support.lazy_attrs import frozen


@frozen(repr=False)
class PipelineProofResult(ProofResult):
    """The result of proving a pipeline with the settings of one check, whose name the proof has.

    sinks        what is proved for each sink, and its gaps
    outcome      the result of the check, which is run first
    unattempted  the safety properties that belong to no sink, and so have no lemmas
    trusted      a clause for each `replace`, `proves`, axiom and extended template of the user's

    `goal_results` has the lemmas of the stages. One that is false or not proved is a gap, because
    the pipeline may be correct for another reason.
    """

    sinks: tuple[SinkProof, ...] = ()
    outcome: Outcome | None = None
    unattempted: tuple[str, ...] = ()
    trusted: tuple[str, ...] = ()

    @property
    def verdict(self) -> ProofVerdict:
        """VIOLATED only if the check fails; PROVED if something is, and every gap is waived."""
        if self.outcome is not None and self.outcome.status is Status.FAIL:
            return ProofVerdict.VIOLATED
        is_proved = any(sink.properties for sink in self.sinks) and not self.caveats.open
        return ProofVerdict.PROVED if is_proved else ProofVerdict.UNKNOWN

    @property
    def caveats(self) -> Caveats:
        """The gaps, which are named after their sinks, and what the proved properties rest on."""
        proved = [sink for sink in self.sinks if sink.properties]
        gaps = tuple(self._gaps())
        if not proved:  # no waiver could make it pass
            return Caveats(tuple(Gap(None, gap.description, at=gap.at) for gap in gaps))
        bounds = (f"`{stage}`: {text}" for sink in proved for stage, text in sink.bounds)
        clauses = (*bounds, *self.trusted, *assumptions(self.proof, self.size_conditions))
        return Caveats(gaps, tuple(dict.fromkeys(clauses)), self.waivers)

    def _gaps(self) -> Iterator[Gap]:
        for sink in self.sinks:
            yield from (Gap(sink.name, _description(sink, gap), at=gap.at) for gap in sink.gaps)
        yield from self.fixed_limits.gaps()
        for name in self.unattempted:
            yield Gap(name, f"`{name}`, because the stages have lemmas only for their sinks")


def _description(sink: SinkProof, gap: ProofGap) -> str:
    subject = listing([sink.name] if gap.is_whole else gap.properties)
    cause = "" if gap.stage == sink.name else f", because of `{gap.stage}`"
    return f"{subject}{cause}: {gap.reason}"

"""`modelcheck.prove`."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager

from modelcheck.core.model.settings import SettingsLike, as_names
from modelcheck.core.results.proof import Interrupted, ProofResult, ProofResults
from modelcheck.engines.solver.main_context import holding_main_context
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.frontends.api.arguments import (
    StrPath,
    as_file,
    as_path,
    require_integer,
    require_optional_integer,
    require_range,
    require_string,
    thread_count,
)
from modelcheck.frontends.api.reporter import Relay, Reporter
from modelcheck.frontends.api.time_limit import raising_timeout_after
from modelcheck.frontends.running.proof_names import named_proofs
from modelcheck.language.loading.file import File
from modelcheck.proving.decide import decide
from modelcheck.support.stopping import raising_timeout, stopping_when


def prove(
    file: File | StrPath,
    name: str | None = None,
    *,
    settings: SettingsLike = None,
    seconds: float | None = None,
    query_seconds: float | None = None,
    memory: int | None = None,
    threads: int | None = None,
    seed: int = 0,
    certificate: StrPath | None = None,
    cache: StrPath | None = None,
    only: str | Iterable[str] | None = None,
    waive: str | Iterable[str] = (),
    reporter: Reporter | None = None,
) -> ProofResults:
    """Do what `modelcheck prove` does: run a file's proof `name`, or all its proofs.

    file           a path, the name of a shipped protocol, or a loaded file
    settings       as for `check`; a name in the proof's `for any` line is then fixed
    seconds        the time limit of each proof
    query_seconds  the time limit of each query to the solver. By default the solver's work is
                   limited instead, so that the load of the machine changes no answer
    memory         the bytes that each proof may add to this process and the solver's; by default
                   4 GB, or 80% of the free memory if that is less
    threads        how many queries run at a time; by default one per processor
    seed           for the solver's random choices
    certificate    a directory to which every query is written in SMT-LIB format
    cache          a directory for the solver's answers, so that only changed queries are asked
    only           the goals, lemmas and actions to work on. The result is then never true
    waive          the names of the gaps to accept
    reporter       gets the stage, and the result of each proof. It gets counterexamples to
                   induction earlier, before lemmas are looked for

    The results are a sequence with one item for each proof. It is true only if all are proved.
    For a file without a `proof` block there is one result, of the default proof: the invariants
    and `step` properties that checks expect to hold, `by inference`, with the sizes left open. A
    safety property that it cannot attempt is a gap, which makes the result undecided.
    `result.proof.uncovered` names the properties that no proof of the file covers.

    A pipeline has a `PipelineProofResult` for each check that expects it to hold, under the name of
    that check. Its stages bring their own lemmas, and what they do not cover is a gap.

    If several threads call this function, their proofs run one at a time. The wait does not count
    towards `seconds`. A reporter that asks to stop during the wait causes a TimeoutError.

    Raises SpecError if the file has nothing to prove, no proof of that name, or an invalid one;
    OSError if the certificate cannot be written; and ValueError or TimeoutError as `check` does.

    Cost: a query for each line of a goal and each action that can change it. Without `seconds`,
    the search for the lemmas of a line `by inference` gets a fixed amount of work.
    """
    if name is not None:
        require_string("name", name)
    require_range("seconds", seconds, 0)
    require_optional_integer("memory", memory, 1)
    require_integer("seed", seed, 0, 2**32 - 1)
    if query_seconds is not None and not query_seconds > 0:
        raise ValueError(f"`query_seconds` must be positive, not {query_seconds!r}")
    options = ProofOptions(
        seconds=query_seconds,
        threads=thread_count(threads),
        seed=seed,
        certificate=as_path(certificate),
        only=as_names(only or ()),
        cache=as_path(cache),
        most_bytes=memory,
    )
    relay = Relay(reporter)
    loaded = as_file(file).for_proofs
    waivers = as_names(waive)

    def report(stage: str) -> None:
        relay.progress(stage)
        if relay.should_stop():
            options.deadline.cancel()  # the deadline of each proof is derived from this one

    def prove_one(proof: str | None) -> ProofResult:
        try:
            with raising_timeout_after(seconds):
                (result,) = decide(
                    loaded,
                    proof,
                    options.with_time_limit(seconds),
                    progress=report,
                    settings=settings,
                    early=relay.partial_result,
                    waive=waivers,
                )
        except Interrupted as interrupted:
            relay.partial_result(interrupted.proof_result)
            raise
        relay.partial_result(result)
        return result

    # The time limits begin inside this block, so the wait for another thread does not count.
    with _holding_solver(relay):
        if name is None and (proofs := named_proofs(loaded)):
            return ProofResults(tuple(prove_one(proof.name) for proof in proofs), loaded.warnings)
        return ProofResults((prove_one(name),), loaded.warnings)


@contextmanager
def _holding_solver(relay: Relay) -> Iterator[None]:
    """Wait until no other thread uses the solver. Raises TimeoutError if the reporter ends that."""

    def must_end() -> bool:
        relay.progress("waiting for another thread's proof")
        return relay.should_stop()

    with ExitStack() as held:
        timeout = raising_timeout("stopped while waiting for another thread's proof")
        with timeout, stopping_when(must_end):
            held.enter_context(holding_main_context())
        yield

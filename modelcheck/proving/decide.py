"""The verdict of a user's proof. Every front end that shows one gets it from `decide`.

This is all that a proof may run, in order. `decide` says which of it `proved` needs.
Files without a folder are in `engines/proving`, whose `prove.py` runs 1 to 10.

Budgets count work, so the load of the machine changes no answer. *Units* are those of `WorkLimit`;
a million take a few seconds. A *query* gets a list of strategies with a fixed amount of Z3's work
each (`engines/solver/strategies.py`), and `table.py` defines the *rounds*. `--seconds`,
`--total-seconds` and Ctrl-C end everything. Memory, 4 GB by default, ends 1 to 10, and bounds the
searches of 12 only if the user has limited it. The proof is then `unknown` unless it has failed
already, and `ProofResult.stopped` has the cause.

1. Expected violations (`violations.py`)
   when    a check expects a goal to fail, and has no more faults than the proof
   budget  5,000,000 states for each such check
   result  `violated`. Here and in 4 to 7 and 10, a run that violates a goal of an induction or
           of inference ends the proof at once
2. A live instance (`non_vacuity.py`)
   when    always
   budget  500,000 units for the interpreter; if that fails, a query for each small instance
   result  the claim is not vacuous. Without one the work goes on, but 8, 9, 11 and 12 do not run

Each written proof step then gets 4 and perhaps 5, or else 6, in the order of the file. Before a 5
or a 6, and after 7, the open queries of all proof steps so far get their further rounds.

3. The lemmas of modules and limits (`decision.py`)
   when    once: before the first proof step of 4, even one that `--only` leaves out, or when the
           plain induction of 6 fails
   budget  the usual strategies for each query of a module; three short attempts for a limit's
   result  lemmas that later proof steps assume. One that is not proved is dropped
4. Induction (`table.py`)
   when    the proof step is `by induction`, or has the lemmas of one `by rank`
   budget  a first round of cheap attempts for every query. The four further rounds add strategies,
           split goals, and finite instances with up to 1,000,000 units for a query; the last two
           run only while nothing has failed.
           The first sign of a false goal starts one search of 30,000 states
   result  the proof step is proved, `not inductive`, `violated` or `unknown`. Later ones assume it
           in any case, and are `conditional` unless it is proved
5. Ranking functions (`engines/solver/rank`)
   when    the proof step is `by rank`, and its lemmas and all that it assumes are proved
   budget  a query for each condition, and the inductions again if there are limits to remove.
           After a failure, `rank.py` searches small instances, each as in 10
   result  the proof step is proved, `not inductive`, `violated` or `unknown`
6. Inference (`lemmas/`)
   when    the proof step is `by inference`, as in a default proof, and all it assumes is proved
   budget  a brief plain induction, again after 3. If that fails: 1,500,000 units for the argument
           of an election, if the model may have votes; 10,000,000 units or 150 processor seconds
           for a lemma, which `--seconds` replaces; after a failure, 10 processor seconds for a
           partial result, and then the searches of 10
   result  the proof step is proved, if `decision.py` can repeat the induction with what was found;
           otherwise `violated` or `unknown`
7. Runtime errors (`prove.py`)
   when    always, as an implicit last proof step
   budget  queries for the sizes and the initial values. If those fit, as 4. If the proof uses
           inference, a plain induction comes first, and 6 follows a counterexample. If an
           invariant was left unproved and is not assumed, only a plain induction
   result  as 4. Unless it is proved, the other proof steps are `conditional` at best

With `--cache`, an induction of 4 or 7 that an earlier run has proved is not encoded again, and 9,
11 and 12 are not repeated if they have found nothing in the same proof.

`--only` leaves out what it does not name in 4 to 7, and ends the proof here, at best as `unknown`.

8. Sizes and limits (`engines/solver/assumed_sizes.py`, `fixed_limits.py`)
   when    2 has succeeded, every proof step is proved, and a proof file adds a condition on the
           sizes or a `limit` is not removed by an open parameter
   budget  a short query for each condition; the inductions again, up to three times
   result  a gap for sizes that only the proof file excludes, and for goals that need the limit
9. The self-check (`self_check.py`)
   when    2 has succeeded, and every proof step is proved
   budget  a short query, and 10,000 states for each search of an instance with 1, 2 or 3 members
   result  nothing, or Disagreement, which is a bug of ours
10. The explanation (`explanation.py`)
   when    in place of 8 and 9, if a query is open, or a proof step not `by rank` is `unknown`
   budget  the search of 30,000 states, the early report, and the fourth round. Then searches of
           small instances and at the sizes of the checks, each 500,000 states or 10 processor
           seconds. If they find no run: a lemma to suggest for a counterexample, with the work of
           the proof so far or 450,000 units, and larger instances unless it completes the proof.
           Where the search for lemmas has seen a violation, up to 200,000 random runs follow
   result  `violated` or `not inductive`, never a success
11. The checks outside the proof (`modelcheck/proving/uncovered_checks.py`)
   when    the proof is `proved` so far, and a check that it does not cover expects a goal to hold
   budget  for each check 10,000 states, and then 40,000,000 words of successor states
   result  a failure makes a default proof `violated`, and is a gap of a written one, as is a check
           that is rejected. A search that does not finish is only a note
12. Triggers (`modelcheck/proving/untriggered_goals.py`)
   when    the proof is still `proved`, and a goal has a condition that may never be true
   budget  the checks with that goal, until one triggers it: 50,000 states each, then 1,000,000,
           then the whole of `checking/decide.py`. If no check has it, the instances of 9
   result  a gap for each goal that nothing triggers

A pipeline without a `proof` block runs this instead, for each check (`pipelines/proofs/run.py`):

A. The check: up to 5,000,000 states. A failure ends the proof; nothing rests on a pass.
B. 24 random runs of up to 300 steps, if any sink has lemmas. A false lemma, or a sink that no run
   reaches, is a gap. These runs stand in for 2 and 9.
C. An induction for each line of lemmas that a sink still needs, with all strategies. The first
   query that is not proved is a gap of those sinks. Nothing is inferred or explained.
D. Runtime errors, if a sink is left: the initial values and each stage, as in C.
E. Without a query, a gap for each sink that relies on a limit which no open size raises.

A proof runs no scenarios, except as part of a check in 12. `prove --bounded` gives no proof, and
does not come here: `modelcheck/proving/bounded_check.py` follows the scenarios of a check, and then
asks the solver for a violation of each length.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable

from attrs import evolve

from modelcheck.core.model.proof import Proof
from modelcheck.core.model.settings import Settings, SettingsLike, as_names
from modelcheck.core.results.proof import Interrupted, ProofResult, ProofResults, ProofVerdict
from modelcheck.core.results.proof_stop import LateStage, ProofStop
from modelcheck.engines.proving.prove import prove
from modelcheck.engines.proving.self_check import claims_digest
from modelcheck.engines.solver.main_context import holding_main_context
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.language.loading.file import File
from modelcheck.language.loading.long_chains import rejecting_long_chains
from modelcheck.language.loading.settings import as_overrides
from modelcheck.language.resolve.proof import (
    check_models,
    check_scopes,
    instances,
)
from modelcheck.pipelines.proofs.claims import is_proved_by_stages
from modelcheck.pipelines.proofs.run import prove_pipeline
from modelcheck.proving.selection import require_selectable, selected_proofs
from modelcheck.proving.uncovered_checks import with_uncovered_check
from modelcheck.proving.untriggered_goals import untriggered_goals
from modelcheck.support.callbacks import ignore
from modelcheck.support.stopping import OutOfTime


@holding_main_context()
@rejecting_long_chains()
def decide(
    file: File,
    name: str | None = None,
    options: ProofOptions | None = None,
    progress: Callable[[str], None] | None = None,
    settings: SettingsLike = None,
    early: Callable[[ProofResult], None] | None = None,
    *,
    waive: str | Iterable[str] = (),
) -> ProofResults:
    """Run a file's proof `name`, or all its proofs, and return the results.

    The verdict is `proved` only if all of these are true. The numbers are those of the list above.

    - Some instance meets the axioms and can take a step, so the claim is not vacuous (2).
    - Each proof step is proved, in the order of the file (4 to 6). By induction, that means that Z3
      has found every query of `engines/solver/induction.py` unsatisfiable. A proof step assumes
      only the invariants of those before it, and the lemmas of modules and limits, which are proved
      the same way (3). The argument of an election is an induction in a model with one more
      variable. One `by rank` also needs its conditions, for the design without limits.
    - A last, implicit proof step has ruled out runtime errors, in the initial values and in each
      step (7). The others treat a step with an error as disabled, which is right in every run up to
      its first error. So this is not circular.
    - The self-check has found no violation in small instances (9).
    - For a default proof, whose scope the tool has chosen: no check outside that scope was seen to
      violate a goal that it expects to hold, or to have an unexpected runtime error (11).
    - Nothing has stopped the work before the end of 12, and `--only` was not given.

    A proof that is `proved` passes only if each of its gaps is waived. It has one for:

    - each property, fault and `without` of the checks that a default proof leaves out;
    - the sizes that only a proof file excludes, and the goals that need a fixed limit (8);
    - each check outside its scope that fails or is rejected (11);
    - each goal that nothing triggers (12).

    A file without a `proof` block gets the default proof. If it is a pipeline, it gets a proof for
    each check instead, in which a property of a sink is proved if B reaches the sink, and C and D
    prove all that it needs. Any other property is a gap.

    Raises SpecError if the file has nothing to prove, no proof of that name, or an invalid one;
    Interrupted at Ctrl-C; Disagreement if the solver and a search contradict each other; and
    OSError if a certificate cannot be written.

    options   the limits, threads and seed. Only tests clear `self_check`, which skips 9, 11, 12 and
              B; `suggest`, which skips 1 and parts of 10; and `checks_first`, which skips A
    settings  as for `File.instance`; a name in the proof's `for any` line is then fixed
    progress  called with what is being done, in a few words
    early     called with counterexamples to induction, before lemmas are looked for; for a
              pipeline, with its declared gaps
    waive     the names of the gaps to accept
    """
    file = file.for_proofs
    waivers = as_names(waive)
    options = options or ProofOptions()
    progress = progress or ignore
    results: Iterable[ProofResult]
    if is_proved_by_stages(file.resolved):
        require_selectable(options.only, ())
        results = prove_pipeline(file, name, options, progress, settings, early)
    else:
        given = Settings.of(settings)
        file, proofs = selected_proofs(file, name, given, options.only)
        results = (_decide_one(file, proof, given, options, progress, early) for proof in proofs)
    return ProofResults(tuple(evolve(result, waivers=waivers) for result in results))


def _decide_one(
    file: File,
    proof: Proof,
    settings: Settings,
    options: ProofOptions,
    progress: Callable[[str], None],
    early: Callable[[ProofResult], None] | None,
) -> ProofResult:
    """Run 1 to 12 for one proof."""
    others = as_overrides(settings).settings
    finite = instances(file.resolved, proof.name, others)
    models = check_models(file.resolved, proof, others)
    scopes = check_scopes(file.resolved, proof)
    result = prove(proof, finite, models, options, progress, early, scopes)
    if result.verdict is not ProofVerdict.PROVED or not options.self_check:
        return result
    memory = options.new_memory()
    key = _key_of_checks(file, proof, settings)
    if memory.recall(key):
        return result
    started = time.monotonic()
    try:
        with options.stopping():
            # `result` keeps what each check has shown, in case a later one is stopped.
            for info in file.checks:
                if result.verdict is ProofVerdict.PROVED:
                    result = with_uncovered_check(file, info, result, settings, options, progress)
            if result.verdict is ProofVerdict.PROVED:
                gaps = untriggered_goals(file, result.proof, finite, options, progress)
                result = evolve(result, untriggered=tuple(gaps))
    except (OutOfTime, KeyboardInterrupt) as error:
        result = evolve(result, stopped=ProofStop(options.why_raised(error), LateStage.CHECKS))
        if isinstance(error, KeyboardInterrupt):
            raise Interrupted(result) from None
    # A search may be unfinished for lack of memory. The verdict cache keeps those that are not.
    has_remarks = result.failing_checks or result.unfinished_checks or result.untriggered
    if result.verdict is ProofVerdict.PROVED and not (has_remarks or options.deadline.is_over()):
        memory.keep(key, content=True)
    return evolve(result, seconds=result.seconds + time.monotonic() - started)


def _key_of_checks(file: File, proof: Proof, settings: Settings) -> list[str]:
    """Return all that 11 and 12 depend on. Comments count, since one may accept a gap."""
    texts = (source.text for source in file.resolved.sources)
    return ["checks", proof.name, str(settings), claims_digest(proof), *texts]

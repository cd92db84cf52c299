"""The verdict of a user's check: `decide` is one loop over `PHASES`, all the work that can give it.

The phases up to `recovery runs` share one `--seconds`. Each later one gets it anew, and so does a
search that goes on alone after a limit. `--states` and `--memory` bound each search separately, but
a neighbour has its own limit on states.

The budget of a proof, a trap or a loop is that of one attempt. The failed attempts at properties
that stay undecided share one and a half of them, and each later one gets an eighth
(`hangs/shared_budget.py`). A goal that would pass always gets a whole budget.

After the verdict, `explaining/advisers.py` may search again, in this order, and only for advice:

1. For a blocked goal: a small trap that explains it, with the solver.
2. After a failure with faults: once without faults, then for the faults behind each symptom of a
   pipeline, and then with each smaller set of faults. Before the last of these, and for each run
   that is shown later: short searches of the interpreter, for the setting or edit that it needs.
3. For the first searched check of a command that a limit leaves undecided: up to five smaller ones.
4. After a failure in sampling: the same runs with fewer members.
5. With `--grow`, after `holds`: larger instances. A failure there takes the pass away.

If a limit has stopped the search, 2 to 4 share a fifth of its time, or three seconds.
After the last check of a file, `explaining/file_advisers.py` searches for what is vacuous, which
`--vacuity error` makes a failure, and with `--base` for violations of the old claims.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import closing
from enum import Flag, auto
from typing import NamedTuple

from attrs import evolve

from modelcheck.checking.deciding import Deciding
from modelcheck.checking.monitor import SearchMonitor
from modelcheck.checking.options import CheckOptions
from modelcheck.core.model.model import Check
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.phase import Phase
from modelcheck.language.loading.long_chains import rejecting_long_chains
from modelcheck.support.deadline import Deadline
from modelcheck.support.lost_calls import lost_calls


class May(Flag):
    """What a phase may conclude about a property, or about the check."""

    FAIL = auto()
    HOLD = auto()
    DOUBT = auto()
    """It may leave a check undecided that would otherwise pass."""


class Row(NamedTuple):
    """One turn of a phase. `when` and `budget` say in words what `is_due` and `run` do.

    alternates  the number of rows before it with which it takes turns, for as long as it is due
    """

    phase: Phase
    when: str
    is_due: Callable[[Deciding], bool]
    budget: str
    run: Callable[[Deciding], None]
    may: May
    alternates: int = 0


PHASES = (
    Row(
        Phase.SAMPLING,
        "the check asks for random runs, in place of all other phases",
        Deciding.is_sampled,
        "its scenarios; its N runs; N that test recovery; N or 2 N for fault budgets not used up",
        Deciding.sample,
        May.FAIL | May.HOLD | May.DOUBT,
    ),
    Row(
        Phase.SCENARIOS,
        "the check has scenarios",
        Deciding.has_scenarios,
        "none",
        Deciding.run_scenarios,
        May.FAIL | May.HOLD,
    ),
    Row(
        Phase.RANDOM_RUNS,
        "they are allowed here. A thread makes them once the native search has taken 3 seconds, "
        "while it has not failed and its end is not near",
        Deciding.can_hunt,
        "a tenth of the search's time; half of it until 500 runs have tested recovery",
        Deciding.allow_hunt,
        May.FAIL,
    ),
    Row(
        Phase.SEARCH,
        "the check is not sampled",
        Deciding.is_searched,
        "`WORK_ALONE`, about a second, if the model has a set of messages; otherwise none",
        Deciding.begin_search,
        May.FAIL | May.HOLD,
    ),
    Row(
        Phase.COVERING,
        "the search waits at a level, has not failed, and its levels do not shrink yet",
        Deciding.may_cover,
        "as much work as the search has had, up to eight times that while its levels grow fast; "
        "a quarter if it cannot give a pass",
        Deciding.cover,
        May.FAIL | May.HOLD,
    ),
    Row(
        Phase.BOUNDED,
        "the same, and the check has a liveness property; a pass waits for `recovery runs`",
        Deciding.may_bound_beside,
        "half of that work, and all of it once the covering search has ended",
        Deciding.bound_beside,
        May.FAIL,
    ),
    Row(
        Phase.SEARCH,
        "the search waits",
        Deciding.is_waiting,
        "until the next turn of the covering search; it ends if that has decided the check",
        Deciding.continue_search,
        May.FAIL | May.HOLD,
        alternates=2,
    ),
    Row(
        Phase.COVERING,
        "`--states` or the memory has stopped the search, or `--seconds` has before its first turn",
        Deciding.may_finish_covering,
        "those limits again, but at most a minute for `--seconds`",
        Deciding.finish_covering,
        May.FAIL | May.HOLD,
    ),
    Row(
        Phase.BOUNDED,
        "the same, and the covering search has decided all but the liveness properties",
        Deciding.may_finish_bounded,
        "the same, for this and the later rows about hangs",
        Deciding.finish_bounded,
        May.FAIL | May.HOLD,
    ),
    Row(
        Phase.REAL_HANGS,
        "the search is complete, and misses a goal by a run that may rely on a `limit`",
        Deciding.has_hang_at_limit,
        "one search of at most twice as many states",
        Deciding.seek_real_hangs,
        May.FAIL,
    ),
    Row(
        Phase.EXACT_GRAPH,
        "the search is complete and has reached a `limit`, and a goal is not refuted",
        Deciding.has_open_goals,
        "`PROOF_WORK`, 2 to 10 seconds; it gives up once its graph grows too fast, and after a "
        "hang at a limit at the first sign of that. It keeps a loop that it meets for `loops`",
        Deciding.prove,
        May.HOLD | May.DOUBT,
    ),
    Row(
        Phase.TRAPS,
        "a goal is still missed at a limit",
        Deciding.needs_traps,
        "`_SOLVER_WORK`, about ten seconds, and up to five searches for each property",
        Deciding.seek_traps,
        May.FAIL,
    ),
    Row(
        Phase.LOOPS,
        "a proof has given up at the first sign",
        Deciding.has_given_up,
        "`LOOP_WORK`, 1 to 5 seconds",
        Deciding.refute_given_up,
        May.FAIL,
    ),
    Row(
        Phase.EXACT_GRAPH,
        "that goal is not refuted",
        Deciding.has_given_up,
        "`PROOF_WORK` again",
        Deciding.prove_given_up,
        May.HOLD | May.DOUBT,
    ),
    Row(
        Phase.BOUNDED,
        "a liveness property is neither proved nor refuted; a pass waits for the next two rows",
        Deciding.has_unbounded_goals,
        "a fixed amount of work: see `hangs/bounded/`",
        Deciding.bound,
        May.FAIL,
    ),
    Row(
        Phase.LOOPS,
        "a goal is neither proved nor refuted; only after this can it pass",
        Deciding.has_open_goals,
        "`LOOP_WORK`, unless there is no sign of a loop or it is spent above. If the goal would "
        "pass but its graph was too large, also one more search for runs to the limits, and a "
        "third of that work from their ends",
        Deciding.seek_loops,
        May.FAIL | May.HOLD | May.DOUBT,
    ),
    Row(
        Phase.RECOVERY,
        "a liveness property has its bounded claim, or no sign of a hang",
        Deciding.has_untested_goals,
        "`RUNS`, 500 ordinary runs and as many that test recovery, with a fixed seed",
        Deciding.test_recovery,
        May.FAIL | May.HOLD | May.DOUBT,
    ),
    Row(
        Phase.STOPPED_FAULTS,
        "the check holds, has reached a `limit`, and may not have used up a fault's budget",
        Deciding.has_faults_in_doubt,
        "one search, and at most one of 50,000 states without the limits",
        Deciding.count_faults,
        May.DOUBT,
    ),
    Row(
        Phase.NEIGHBOURS,
        "the check holds with at most 50,000 states",
        Deciding.has_neighbours,
        "each is compiled, searched for 50,000 states or `WORK`, and briefly examined for hangs. "
        "After `WORK_OF_ALL`, about 5 seconds, only those with one more member are begun",
        Deciding.search_neighbours,
        May.DOUBT,
    ),
    Row(
        Phase.TRIGGERS,
        "the check passes, but has not triggered a property",
        Deciding.lacks_triggers,
        "the other checks of the file, to 50,000 states, to a million, and then decided in full",
        Deciding.seek_triggers,
        May.DOUBT,
    ),
)


@rejecting_long_chains()
def decide(
    check: Check,
    options: CheckOptions,
    monitor: SearchMonitor | None = None,
    *,
    label: str | None = None,
    deadline: Deadline | None = None,
) -> CheckResult:
    """Return the verdicts of a check, without explanations. Raises SpecError.

    The verdict is `holds` only if all of these are true:

    1. Every scenario that the check expects can be followed, and violates no safety property on the
       way (`scenarios.py`).
    2. The search has expanded every reachable state, and found no violation, deadlock or runtime
       error (`search.py`). Or else the covering search has, and one of the two has a real run to
       every `reachable` goal (`covering.py`).
    3. The model has an initial state and a step (`empty_check.py`).
    4. Wherever a `limit` may have ended an endless retry, the search for that loop has used up its
       budget of work, not its time, and has found none (`hangs/hang_proofs.py`).
    5. If the search has reached a `limit`, each liveness property is proved without the limits, or
       has its bounded claim. One that is only sampled makes the verdict `sampled`
       (`hangs/goal_verdicts.py`).

    A search that begins at the end of a given run never gives it (`from_a_run.py`). Nor does a
    check that asks for random runs, whose conditions are in `sampled.py`.

    `core/results/expectations.py` compares the verdicts with the `expect` lines. A check that meets
    them passes only if these are true as well:

    - No `limit` keeps every run from using up a fault's budget (`stopped_faults.py`).
    - If it is small and holds, one more member or a higher limit breaks nothing (`neighbours.py`).
    - Some check of its file triggers each property that it needs to hold (`triggers.py`).
    - No phase that was due is in `options.skipped`.

    A caller that wants only some expected violations names them in `options.search.until`. The
    check's other expectations are then dropped, if the search has left them open.

    label     names the search in progress reports; by default the name of the check
    deadline  the caller's, beside the time limit of the options
    """
    monitor = monitor or SearchMonitor()
    work = Deciding(check, options, monitor, label or check.name, deadline or Deadline(), decide)
    lost_before = lost_calls()
    with closing(work):
        work.start()
        position = 0
        while position < len(PHASES):
            row = PHASES[position]
            is_due = row.is_due(work)
            if is_due and row.phase in options.skipped:
                work.skip(row.phase)
            elif is_due:
                work.take_turn(row.phase, row.run, may_hold=May.HOLD in row.may)
            position += -row.alternates if row.alternates and row.is_due(work) else 1
        result = work.final_result()
    return evolve(result, lacked_solver=True) if lost_calls() > lost_before else result

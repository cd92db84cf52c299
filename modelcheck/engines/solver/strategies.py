"""The configurations of Z3 with which a query is attempted, in their order.

Each attempt has a limit on *work*, which Z3 counts itself (`rlimit`). So it ends in the same way on
a slow or a busy machine. A million units take about a third of a second.

Besides the model, a query has *facts*: quantified axioms about the sizes, majorities and sums of
sets of any size. Too many of them swamp the solver. So they carry labels such as `COSTLY` or `CUT`,
and each strategy leaves some out. "unsat" is then still a proof, but "sat" may be spurious.

The comment after a strategy names a shipped proof, a benchmark or a test with a query that it is
the first to prove, with the default seed. Those without one are for other seeds and other designs.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any, Literal, NamedTuple, TypeAlias

import z3

from modelcheck.engines.solver.formulas.finite_sets import (
    CHANGE,
    COSTLY,
    CUT,
    HALF,
    POSITION,
    PREFIX,
    SIZE,
)
from modelcheck.engines.solver.formulas.sums import MANY_INSTANCES
from modelcheck.engines.solver.process.calls import Preprocessing, Rewriting

_BASIC = "basic"
"""The label of the facts that have no other, such as those that define the members of a set."""

_LABELS = frozenset({_BASIC, CHANGE, COSTLY, CUT, HALF, POSITION, PREFIX, MANY_INSTANCES, SIZE})
_USUAL = frozenset({_BASIC, HALF, POSITION, MANY_INSTANCES, SIZE})
_WITH_COSTLY = _USUAL | {COSTLY}
_WITH_CHANGES = _USUAL - {MANY_INSTANCES} | {CHANGE}
"""The facts about changes replace those of `MANY_INSTANCES`, since both together are too many."""
_WITHOUT_SIZES = frozenset({_BASIC, HALF})
"""For a filtered sequence. Its length is a size, whose facts name too many of its positions."""

_Hypotheses: TypeAlias = Literal["all", "before", "basic"]


class Strategy(NamedTuple):
    """A solver configuration for one attempt at a query.

    work     the limit on Z3's work
    options  those of Z3. A `random_seed` is added to the seed of the proof
    facts    the labels of the facts that the attempt gets
    only_for  a label. A query without such a fact skips the attempt, and only "unsat" counts
    rewriting  "order" turns quantified numbers into ordered sorts, "positions" restates quantifiers
             for each offset, and "roles" gives them more patterns
    hypotheses  "before" leaves out those about the state after the step, and "basic" keeps only
             those for which `Query.is_basic` is true
    long     whether the attempt takes a second or two when it fails. It is not spent on a
             `Consequence`, which is only a shortcut and often false
    """

    work: int
    options: dict[str, Any]
    facts: frozenset[str] = _USUAL
    only_for: str | None = None
    rewriting: Rewriting | None = None
    preprocessing: Preprocessing = "full"
    hypotheses: _Hypotheses = "all"
    long: bool = False

    def __repr__(self) -> str:
        """Return a text that is the same in every process, since it is a key in the cache."""
        return repr((*self[:2], sorted(self.facts), *self[3:]))

    @property
    def only_proves(self) -> bool:
        """True if any answer but "unsat" is about a different query, and so means nothing."""
        is_weakened = self.only_for is not None or self.hypotheses != "all"
        return is_weakened or self.rewriting in ("positions", "roles")


_MATCHING = {"auto_config": False, "mbqi": False}
"""Z3 options that instantiate quantifiers by E-matching only, not from candidate models."""


def _shallow(first: float, last: float, **more: Any) -> dict[str, Any]:
    """Return Z3 options that limit the depth of eager and of lazy quantifier instantiation."""
    return {**_MATCHING, "qi.eager_threshold": first, "qi.lazy_threshold": last, **more}


def _for_filters(work: int) -> tuple[Strategy, Strategy]:
    """Return the attempts for a query with a filtered sequence: without its cut, and with."""
    plain = Strategy(work, _MATCHING, _WITHOUT_SIZES, only_for=CUT, preprocessing="simple")
    # With this `case_split`, Z3 follows the structure of the formulas, and finds the cut sooner.
    options = {**plain.options, "case_split": 3}
    return plain, plain._replace(options=options, facts=_WITHOUT_SIZES | {CUT})


def _through_filters(work: int) -> Strategy:
    """Return the attempt that follows single elements through filters, as a pipeline's sinks do."""
    facts = _WITHOUT_SIZES | {POSITION}
    return Strategy(work, _shallow(5.0, 20.0), facts, only_for=CUT, preprocessing="simple")


def _by_roles(work: int, depth: float, facts: Iterable[str], hypotheses: _Hypotheses) -> Strategy:
    """Return an attempt with the patterns of `solver/roles.py`."""
    # Z3 then takes the cases of the goal one at a time, and each brings only its own terms.
    options = _shallow(depth, depth + 4, case_split=3)
    return Strategy(work, options, frozenset(facts), None, "roles", "none", hypotheses)


_FEW_MODELS = {"mbqi": True, "mbqi.max_iterations": 3}
"""Z3 options that try a few candidate models once E-matching has found all that it can."""

SHARED = Strategy(200_000, _shallow(5.0, 20.0, **_FEW_MODELS), _WITH_CHANGES - {HALF})
"""The strategy of the solver that the queries about one action share."""

_DEFAULT = Strategy(100_000, {})
_COUNTING = Strategy(600_000, {**_MATCHING, **_FEW_MODELS}, _WITH_CHANGES, only_for=CHANGE)
_CHEAP = _DEFAULT, Strategy(200_000, _shallow(5.0, 20.0), preprocessing="simple"), _COUNTING
_QUICK = (
    _DEFAULT,  # fencing/region_files
    _through_filters(600_000),  # every pipeline
    # The hardest query of `consensus/zab` needs most of this.
    *_for_filters(3_000_000),
    # In `forall a: forall b: P(a, b)`, no term mentions only `a`. Z3 may then choose an arithmetic
    # pattern for the outer quantifier, which never matches. This option merges the two.
    Strategy(100_000, _shallow(4.0, 8.0, pull_nested_quantifiers=True)),  # streams/spark_microbatch
    Strategy(100_000, _shallow(3.0, 8.0, relevancy=0)),  # streams/flink_2pc_kafka
    # Z3 eliminates `x` from `forall x: f(x) and x == t implies ...`. If `t` has an if-then-else, as
    # a local of a process does, `f(t)` is no pattern. This option moves the condition out of it.
    Strategy(600_000, _shallow(5.0, 20.0) | {"q.lift_ite": 1}, preprocessing="simple"),  # raft
    Strategy(1_000_000, _shallow(3.0, 8.0), preprocessing="light"),  # consensus/raft
    _by_roles(300_000, 6.0, (), "basic"),  # kafka_replication
    _by_roles(700_000, 3.0, {_BASIC}, "before"),  # kafka_replication
    _COUNTING,
    # With any facts, Z3 finds no candidate model, and so misses a witness that no pattern matches.
    Strategy(300_000, {}, frozenset(), only_for=_BASIC),  # consensus/raft
    Strategy(100_000, _MATCHING, _WITH_COSTLY),  # test_any_size.py
)
_SHORT = (
    # test_count_of_a_prefix.py
    Strategy(2_000_000, {}, _WITHOUT_SIZES | {PREFIX}, only_for=PREFIX, rewriting="order"),
    Strategy(1_000_000, {}, rewriting="order"),  # consensus/log_recovery
    _by_roles(2_000_000, 3.0, _WITH_CHANGES, "before"),  # kafka_replication
    # delta_txn_version
    Strategy(600_000, _shallow(3.0, 6.0, mbqi=True), rewriting="positions", preprocessing="light"),
    _through_filters(4_000_000),
)
_FEW = (
    _by_roles(6_000_000, 6.0, (), "all"),  # kafka_replication
    Strategy(1_000_000, {}),  # consensus/log_recovery
    _by_roles(2_000_000, 4.0, _WITH_CHANGES, "all"),
)
"""For a query from which the hypotheses that it seems not to need have been left out."""
_LONG = (
    # For a large action, preprocessing alone can take a third of these limits.
    Strategy(4_000_000, {}, long=True),
    Strategy(5_000_000, _shallow(3.0, 8.0), long=True),
)
_LAST = (
    Strategy(1_000_000, {"random_seed": 17}, _WITH_COSTLY),
    Strategy(2_000_000, {"random_seed": 17}, _WITH_COSTLY, rewriting="order"),
)
_LONG_RETRIES = tuple(
    strategy._replace(
        work=strategy.work * 3**n, options=strategy.options | {"random_seed": n}, long=True
    )
    for n in range(1, 6)
    for strategy in (
        *_LONG,
        *_for_filters(6_000_000),
        Strategy(6_000_000, {}, _WITH_COSTLY, rewriting="order"),
    )
)
"""The attempts that fill the time of an explicit `--query-seconds`: more work, and other seeds."""

GROUPS: dict[str, Sequence[Strategy]] = {
    "cheap": _CHEAP,
    "quick": _QUICK,
    "few": _FEW,
    "short": _SHORT,
    "long": _LONG,
    "last": _LAST,
    "overtime": _LONG_RETRIES,
}


def assertions_for(strategy: Strategy, labels: Sequence[str | None]) -> list[int] | None:
    """Return the indices of the assertions that an attempt gets; None to skip the attempt.

    Leaving out assertions is sound: if the others contradict each other, so do all.
    """
    if strategy.only_for is not None and strategy.only_for not in labels:
        return None
    return [i for i, label in enumerate(labels) if label is None or label in strategy.facts] or None


def shared_assertions(strategy: Strategy, labels: Sequence[str | None]) -> list[int] | None:
    """Return `assertions_for` the shared solver, whose one strategy serves filters too."""
    facts = _WITHOUT_SIZES if CUT in labels else strategy.facts
    return assertions_for(strategy._replace(facts=facts), labels)


def labels_of(assertions: Sequence[Any]) -> list[str | None]:
    """List the label of each assertion that is a fact, and None for the others.

    Only the facts have instantiation patterns.
    """
    return [
        (assertion.qid() if assertion.qid() in _LABELS else _BASIC)
        if isinstance(assertion, z3.QuantifierRef) and assertion.num_patterns() > 0
        else None
        for assertion in assertions
    ]

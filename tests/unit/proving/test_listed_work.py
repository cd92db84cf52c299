"""The list of work in `proving/decide.py` has the budgets that the code uses."""

from __future__ import annotations

import re

from modelcheck.checking import triggers
from modelcheck.engines.proving import lemmas, non_vacuity, proof_search, self_check, violations
from modelcheck.engines.proving.lemmas.quorum import prove as quorum
from modelcheck.engines.solver import counterexample
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.pipelines.proofs import random_runs, run
from modelcheck.proving import decide, uncovered_checks

BUDGETS = {
    "1": [violations._EXPECTED.states],
    "2": [non_vacuity._WORK],
    "4": [counterexample.FULL_WORK, violations._FIRST.states],
    "6": [quorum._WORK, ProofOptions().inference_work, lemmas._MOST_PROCESSOR_SECONDS],
    "9": [self_check.BUDGET.states],
    "10": [violations._FIRST.states, proof_search.LIMITS.states, lemmas.LEAST_SUGGESTION_WORK],
    "11": [self_check.BUDGET.states, uncovered_checks._MOST_WORK],
    "12": triggers.ROUNDS,
    "A": [run._MOST_STATES],
    "B": [random_runs._RUNS, random_runs._MOST_STEPS],
}


def test_each_entry_has_its_budgets() -> None:
    entries = dict(re.findall(r"(?m)^(\d+|[A-Z])\. (.*(?:\n .*)*)", decide.__doc__ or ""))
    for number, budgets in BUDGETS.items():
        listed = re.findall(r"\d+(?:,\d{3})*", entries[number])
        assert {f"{budget:,}" for budget in budgets} <= set(listed), number

"""Patterns by role find the instances that Z3's own miss, and prove nothing false."""

from __future__ import annotations

import pytest
import z3

from modelcheck.core.results.query_subject import BaseCase
from modelcheck.engines.solver import strategies
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.queries import ask
from modelcheck.engines.solver.query import build_query

from .test_repeatable import only

BY_ROLES = strategies._by_roles(100_000, 6.0, (), "all")


def status(last_epoch):
    """Z3's pattern for `e` has the node that has not acknowledged, which no other term names."""
    script = f"""
        (declare-fun kept (Int Int) Bool) (declare-fun acked (Int Int) Bool)
        (declare-const now Int)
        (assert (forall ((e Int)) (=> (<= e now) (forall ((n Int)) (acked e n))
                (and (forall ((i Int)) (kept e i)) (forall ((i Int)) (kept i e))))))
        (assert (exists ((e Int) (i Int))
                (and (<= e {last_epoch}) (forall ((n Int)) (acked e n)) (not (kept e i)))))"""
    query = build_query(BaseCase(), "Kept", 0, list(z3.parse_smt2_string(script)))
    return ask(query, ProofOptions()).status


@pytest.mark.parametrize(("rewriting", "expected"), [("roles", "unsat"), (None, "unknown")])
def test_a_nested_quantifier_gets_the_terms_of_the_goal(rewriting, expected, monkeypatch):
    only(monkeypatch, quick=[BY_ROLES._replace(rewriting=rewriting)])
    assert status("now") == expected


def test_a_false_goal_gets_no_answer(monkeypatch):
    only(monkeypatch, quick=[BY_ROLES])
    assert status("(+ now 1)") == "unknown"

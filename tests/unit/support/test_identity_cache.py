"""Results that are remembered by the identity of a node."""

from __future__ import annotations

import weakref

from modelcheck.core.model.terms import Number, literal
from modelcheck.support.identity_cache import cached_by_identity


@cached_by_identity
def values_in(node: Number) -> set[int]:
    return {node.value}


def test_a_node_that_reuses_an_address_gets_its_own_result() -> None:
    assert all(values_in(literal(each)) == {each} for each in range(100))


def test_a_result_lives_exactly_as_long_as_its_node() -> None:
    node = literal(1)
    result = weakref.ref(values_in(node))
    assert values_in(node) is result()
    del node
    assert result() is None

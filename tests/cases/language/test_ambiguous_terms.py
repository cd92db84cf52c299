"""Terms of which the engines would not agree are refused."""

from __future__ import annotations

import pytest

from modelcheck import SpecError
from modelcheck.language.loading import loader

TYPES = "type R(a: 0..3, c: 0..3)\ntype U = A(x: bool) | B(x: bool?)\n"


@pytest.mark.parametrize(
    ("term", "id"),
    [
        ("R((sum y in 0..2: y), 1) is R(y, z) and y == 3 and z == 1", "shadowed-name"),
        ("u with (x = true)", "with-field"),
    ],
)
def test_it_is_refused(term: str, id: str) -> None:
    with pytest.raises(SpecError) as refused:
        loader.load_source(loader.decode("a.model", f"{TYPES}let it(u: U) = {term}\n".encode()))
    assert [each.id for each in refused.value.diagnostics] == [id]

"""Small files, and what all engines say of them."""

from __future__ import annotations

import pytest

from modelcheck.language.loading import loader
from modelcheck.language.loading.file import File
from modelcheck.language.parse.formatter import format_text
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.source import Source
from tests.differential.solver.cross_check import Agreement, cross_check
from tests.outcomes import NEVER, compare
from tests.searching import plain_search


def formatted_protocol(text: str) -> File:
    """After the formatter has been over it."""
    return loader.load_source(
        Source("t.model", format_text(Source("t.model", f"protocol T\n{text}")))
    )


def comes_out(text: str, *, solver: bool = True) -> None:
    """Every check is as the file expects; native engine, referee and solver agree."""
    for check in map((file := formatted_protocol(text)).instance, file):
        outcome = plain_search(check)
        assert outcome.as_expected, (check.name, outcome.unmet_expectations)
        compare(check, NEVER, threads=(2,))
        assert not solver or isinstance(cross_check(outcome), Agreement), check.name


def is_as_expected(file: File) -> bool:
    """Whether each check is as the file expects. To test the resolver, one engine is enough."""
    return all(plain_search(file[name], engine="reference").as_expected for name in file)


def refusal(text: str) -> str:
    """The id and the help of the first error."""
    with pytest.raises(SpecError) as refused:
        for name in (file := formatted_protocol(text)):
            plain_search(file[name])
    first = next(each for each in refused.value.diagnostics if each.severity.value == "error")
    return ": ".join([first.id, first.headline, *first.help])

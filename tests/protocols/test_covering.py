"""About a shipped check, the covering search says only what the plain search says."""

from __future__ import annotations

import pytest

from modelcheck.core.analysis.covering.variant import choose
from modelcheck.core.model.model import has_only_scenarios
from tests.covering_alone import covering_search, differences, whole_search
from tests.loading import load_once

from .catalog import FILES, path_of


@pytest.mark.release
@pytest.mark.parametrize("name", FILES)
def test_both_searches_agree_on_each_check_with_a_covered_set(name: str) -> None:
    file = load_once(path_of(name))
    for declared in file.checks:
        check = file[declared.name]
        if has_only_scenarios(check.expectations) or check.model.pipeline.stages:
            continue
        if choose(check.model).variant is None:
            continue
        if (plain := whole_search(check, "native", states=500_000)).complete:
            assert differences(covering_search(check), plain) == [], declared.name

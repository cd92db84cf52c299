"""Each model beside this file is as its checks expect, or gets the error that a comment names."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from modelcheck.language.loading import loader
from modelcheck.support.diagnostics import SpecError
from tests.cases.language.written import is_as_expected

FILES = sorted(Path(__file__).parent.glob("*.model"))


@pytest.mark.slow
@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_case(path: Path) -> None:
    if expected := re.findall(r"^# error: (.*)", path.read_text(), re.MULTILINE):
        with pytest.raises(SpecError) as rejected:
            loader.load_file(path)
        assert [each.id for each in rejected.value.diagnostics] == expected
    else:
        assert is_as_expected(loader.load_file(path))

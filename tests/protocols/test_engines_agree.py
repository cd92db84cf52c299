"""The native engine and the reference engine agree on every shipped protocol.

The engines are tested on small frozen models. This confirms, before a release, that the published
verdicts do not rest on a combination of constructs that those models lack.
"""

from __future__ import annotations

import pytest

from modelcheck.support.limits import Limits
from tests import outcomes
from tests.differential.native import agreement

from .catalog import FILES
from .mechanisms import shipped_protocol


@pytest.mark.release
@pytest.mark.sample(15)
@pytest.mark.parametrize("name", FILES)
def test_the_engines_agree_on_the_first_checks(name: str) -> None:
    file = shipped_protocol(name)
    for check in list(file)[:2]:
        agreement.compare(file[check].model, 20)
        outcomes.compare(file[check], ({}, Limits(states=2_000)), threads=(2,))

"""The shipped `fencing/fenced_leader`, for tests of front ends that edit it or search it often."""

from __future__ import annotations

import re

from tests.corpus import ROOT

PATH = ROOT / "protocols" / "fencing" / "fenced_leader.model"

LEADER = re.sub(r"(?m)^liveness .*\n.*\n\n", "", PATH.read_text("utf-8"))
"""Its text without the liveness property, whose proof beyond the limits takes seconds a check."""

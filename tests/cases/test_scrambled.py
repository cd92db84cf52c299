"""No decision reads a message: with all of them replaced by nonsense, the verdicts stay."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.cases.verdicts import messages, verdicts
from tests.samples import Sample

HERE = Path(__file__).parent


def compare_with_scrambled(files: list[Path], cache: Path) -> None:
    command = [sys.executable, "-m", "tests.cases.verdicts", *map(str, files)]
    # With a cache of its own, the process cannot use what was made with the real messages.
    env = os.environ | {"XDG_CACHE_HOME": str(cache)}
    done = subprocess.run(
        command, cwd=HERE.parents[1], env=env, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    scrambled = json.loads(done.stdout)
    for real, nonsense in zip(messages(), scrambled["messages"], strict=True):
        assert " " in real and " " not in nonsense
    for path in files:
        assert scrambled["files"][path.stem] == verdicts(path), path.name


@pytest.mark.nightly
def test_inferred_bounds_grow_whatever_the_messages_say(tmp_path: Path) -> None:
    compare_with_scrambled(sorted(HERE.glob("inferred_*.model")), tmp_path)


@pytest.mark.release
def test_all_cases_keep_their_verdicts_whatever_the_messages_say(
    tmp_path: Path, sample: Sample
) -> None:
    compare_with_scrambled(sample(sorted(HERE.glob("*.model")), 30), tmp_path)

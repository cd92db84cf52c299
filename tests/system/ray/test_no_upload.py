"""Ray's hooks do not make it send the current directory, which is `/` in the child, to a cluster.

These tests only ask Ray what it would send. They never connect, so a failure uploads nothing.
"""

from __future__ import annotations

import json
import os
import shlex
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path
from typing import Any

import pytest

if find_spec("ray") is None or sys.platform != "linux":
    pytest.skip("needs Ray, and Linux", allow_module_level=True)

from modelcheck.engines.native.cluster.ray_exchange import driver_environment

pytestmark = pytest.mark.nightly

_QUESTION = """
import json
from ray._private.worker import _maybe_modify_runtime_env
print(json.dumps(_maybe_modify_runtime_env({}, False)))
"""


def runtime_env_under_uv(environment: dict[str, str]) -> Any:
    """Return what `ray.init` adds to a job. It takes any ancestor called `uv run` for uv."""
    Path("run").write_text(f"{shlex.join([sys.executable, '-c', _QUESTION])}\nexit $?\n", "utf-8")
    return json.loads(subprocess.check_output(["uv", "run"], executable="/bin/sh", env=environment))


@pytest.mark.parametrize(
    "variables",
    [
        {},
        {"RAY_ENABLE_UV_RUN_RUNTIME_ENV": "1"},
        {
            "RAY_ENABLE_UV_RUN_RUNTIME_ENV": "0",
            "RAY_RUNTIME_ENV_HOOK": "ray._private.runtime_env.uv_runtime_env_hook.hook",
        },
    ],
    ids=["default", "switched on", "named hook"],
)
def test_no_directory_is_uploaded_under_uv_run(
    here: Path, monkeypatch: pytest.MonkeyPatch, variables: dict[str, str]
) -> None:
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    assert Path(runtime_env_under_uv(dict(os.environ))["working_dir"]).samefile(here)
    assert runtime_env_under_uv(driver_environment("auto")) == {}

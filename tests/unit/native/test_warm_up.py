"""The kernel is compiled while files are read, and no thread is left that would prevent a fork."""

from __future__ import annotations

import threading

import pytest

from modelcheck.native import warm_up
from modelcheck.native.jit import BadIR


@pytest.mark.filterwarnings("error")
def test_the_kernel_is_compiled_beside_the_block_and_its_errors_are_left_to_the_search(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    together = threading.Barrier(2, timeout=60)

    def failing(part: str) -> bytes:
        together.wait()
        raise BadIR(part)

    monkeypatch.setattr(warm_up, "kernel_code", failing)
    with warm_up.compiling_kernel():
        together.wait()
    assert "kernel" not in [each.name for each in threading.enumerate()]

"""Code for macOS and Windows needs only those symbols of the system that we know to be there.

LLVM may call a helper function of its own choice, and the JIT aborts if the process lacks it.
"""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path
from unittest.mock import patch

import llvmlite.binding as llvm
import pytest

from modelcheck.engines.native import background_compile, jit
from modelcheck.engines.native.kernel import build
from modelcheck.engines.native.search import prepare
from tests import corpus
from tests.loading import load_once
from tests.searching import plain_search

NM = "llvm-nm-22"

pytestmark = [pytest.mark.nightly, pytest.mark.skipif(not shutil.which(NM), reason=f"needs {NM}")]

OF_THE_C_LIBRARY = {"memcmp", "memcpy", "memmove", "memset"}

OF_OTHER_MODELS = {"HISTORY_CACHE", "HISTORY_CALLBACK", "POLL", "evaluate_predicates"}
"""Our own symbols, which are defined for the checks that need them."""

Module = tuple[str, int, Sequence[str]]
"""The arguments of `jit.object_code`."""


@pytest.fixture(scope="module")
def modules() -> list[Module]:
    """Each kernel file, and all that a check compiles, with and without optimisation."""
    check = load_once(Path(corpus.TWO_PHASE))["correct"]
    background_compile.compile_ir.cache_clear()  # an earlier test may have searched this check
    with (
        patch.dict("os.environ", MODELCHECK_CACHE="off"),
        patch.object(background_compile, "object_code", wraps=jit.object_code) as compiler,
    ):
        for level in (0, 2):
            with patch.object(prepare, "AT_ONCE", level):
                assert plain_search(check)
    of_the_model = [call.args for call in compiler.call_args_list if call.args[0]]
    assert {level for _, level, *_ in of_the_model} >= {0, 2}
    return [*of_the_model, *(("", 1, [part]) for part in build.PARTS)]


@pytest.mark.parametrize(
    ("triple", "processor", "prefix", "known"),
    [
        ("arm64-apple-darwin", "apple-m1", "_", {"bzero"}),
        ("x86_64-pc-windows-msvc", "x86-64-v3", "", {"__chkstk", "_fltused"}),
    ],
    ids=["macOS", "Windows"],
)
def test_the_code_needs_only_known_symbols_of_the_system(
    triple: str, processor: str, prefix: str, known: set[str], modules: list[Module], tmp_path: Path
) -> None:
    llvm.initialize_all_targets()
    llvm.initialize_all_asmprinters()
    target = llvm.Target.from_triple(triple)

    def machine(level: int, *_: str) -> llvm.TargetMachine:
        return target.create_target_machine(cpu=processor, opt=level, jit=True)

    with patch("modelcheck.engines.native.compiler.target_machine", machine):
        for number, module in enumerate(modules):
            (tmp_path / f"{number}.o").write_bytes(jit.object_code(*module))

    def symbols(option: str) -> set[str]:
        command = [NM, "--just-symbol-name", option, *tmp_path.iterdir()]
        words = subprocess.check_output(command, text=True).split()
        return {word.removeprefix(prefix) for word in words if not word.endswith(":")}

    needed = symbols("--undefined-only") - symbols("--defined-only") - OF_OTHER_MODELS
    assert needed and needed <= known | OF_THE_C_LIBRARY

"""The shipped bitcode is that of the source, suits other processors, and fits Python's view."""

from __future__ import annotations

import ctypes
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from modelcheck.engines.native import compiler, jit
from modelcheck.engines.native.kernel import abi, build

ROOT = Path(__file__).resolve().parents[5]
CLANG_FORMAT = "clang-format-22"

needs_clang = pytest.mark.skipif(not shutil.which(build.CLANG), reason=f"needs {build.CLANG}")


@pytest.mark.ci_cases(3)
@pytest.mark.slow
@needs_clang
@pytest.mark.parametrize("part", build.PARTS)
def test_the_bitcode_is_fresh(part: str) -> None:
    shipped = (abi.FOLDER / "bitcode" / f"{part}.bc").read_bytes()
    fresh = build.bitcode(part) == shipped
    assert fresh, "run: python -m modelcheck.engines.native.kernel.build"


@pytest.mark.nightly
@needs_clang
def test_python_sees_structs_and_enums_as_the_compiler_does() -> None:
    checked = set()
    for path in abi.FOLDER.glob("*.[ch]"):
        text = path.read_text("utf-8")
        enums = " ".join(re.findall(r"\nenum {[^}]*}", text))
        facts = [f"{k} == {v}" for k, v in vars(abi.C).items() if re.search(rf"\b{k}\b", enums)]
        for name in re.findall(r"^} (\w+);", text, re.MULTILINE):
            kind = type(abi.struct(name))
            checked.add(name)
            facts.append(f"sizeof({name}) == {ctypes.sizeof(kind)}")
            for field, type_ in kind._fields_:
                facts.append(
                    f"__builtin_offsetof({name}, {field}) == {getattr(kind, field).offset}"
                )
                facts.append(f"sizeof((({name} *)0)->{field}) == {ctypes.sizeof(type_)}")
        text += "".join(f'_Static_assert({fact}, "");\n' for fact in facts)
        command = [build.CLANG, "-std=gnu23", "-fsyntax-only", "-w", "-x", "c", "-"]
        subprocess.run(command, input=text, text=True, cwd=abi.FOLDER, check=True)
    assert checked == abi._STRUCTS.keys()


@pytest.mark.skipif(not shutil.which(CLANG_FORMAT), reason=f"needs {CLANG_FORMAT}")
def test_the_source_is_formatted() -> None:
    paths = sorted(abi.FOLDER.glob("*.[ch]"))
    subprocess.run([CLANG_FORMAT, "--dry-run", "--Werror", *paths], check=True)
    # The formatter is told to leave the text of comments alone, so their width is checked here.
    lines = [line for path in paths for line in path.read_text("utf-8").splitlines()]
    assert not [line for line in lines if len(line) > 100]


def test_a_misspelt_field_is_an_error() -> None:
    with pytest.raises(AttributeError):
        abi.struct("Store", line=1)


@pytest.mark.parametrize("part", build.PARTS)
def test_nothing_in_it_names_a_processor(part: str) -> None:
    text = re.sub(r"(?m)^target .*", "", jit.linked_text("", [part]))
    assert not re.findall(r"x86|avx|target-|byval|sret", text)


def test_an_interrupted_compiler_leaves_no_module_to_the_garbage_collector() -> None:
    with (
        pytest.raises(KeyboardInterrupt),
        compiler.linked("", jit.kernel_of(["search"]), 0) as (module, _),
    ):
        raise KeyboardInterrupt
    assert module.closed


def test_bitcode_of_another_source_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(jit, "CHECKSUM", "0")
    jit._bitcode.cache_clear()
    with pytest.raises(compiler.BadIR, match=r"kernel\.build"):
        jit.object_code("", 0, ["search"])

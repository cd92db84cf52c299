"""Compiles the C kernel to LLVM bitcode: `python -m modelcheck.engines.native.kernel.build`.

This needs clang 22, the version of llvmlite's LLVM. LLVM reads older bitcode but not newer, and a
fixed version produces the same bytes everywhere.
"""

from __future__ import annotations

import re
import shutil
import subprocess
import sys

from modelcheck.engines.native.kernel.abi import CHECKSUM, FOLDER

CLANG = "clang-22"
PARTS = sorted(path.stem for path in FOLDER.glob("*.c"))

WARNINGS = "-Wall -Wextra -Werror -Wno-unused-parameter -Wno-static-in-inline"
# Loops are optimised at run time, when their trip counts and the processor are known.
_OPTIONS = (
    "-std=gnu23 -O2 -DBITCODE -mavx512f -nostdlibinc -fno-pic -fno-strict-aliasing"
    " -fno-builtin-bcmp -fno-unroll-loops -fno-vectorize -fno-slp-vectorize"
    " -fno-asynchronous-unwind-tables"
)
_UNPORTABLE = re.compile(r' "[\w-]+"(="[^"]*")?(?=.* }$)|, !llvm\.loop !\d+|^!llvm\..*', re.M)
"""Matches the IR to remove: processor attributes, loop hints and the compiler's version."""


def bitcode(part: str) -> bytes:
    """Compile `part`.c to bitcode for any 64-bit little-endian CPU. Raises CalledProcessError."""
    text = _UNPORTABLE.sub("", _clang(f"-S {_OPTIONS} {WARNINGS} {part}.c").decode())
    text = text.replace("= { }", "= { nounwind }")
    return _clang("-c -Xclang -disable-llvm-passes -x ir -", text.encode())


def _clang(options: str, text: bytes = b"") -> bytes:
    command = f"{CLANG} --target=x86_64-linux-gnu -emit-llvm -o - {options}"
    return subprocess.check_output(command.split(), input=text, cwd=FOLDER)


if __name__ == "__main__":
    if shutil.which(CLANG) is None:
        sys.exit(f"error: building the kernel needs {CLANG}")
    for part in PARTS:
        (FOLDER / "bitcode" / f"{part}.bc").write_bytes(bitcode(part))
    (FOLDER / "bitcode" / "checksum").write_text(CHECKSUM, "ascii")

"""Puts the parser and the kernel's machine code into the wheel. Hatch runs this.

They are entries of the cache (`prebuilt` in modelcheck/support/cache.py). Their keys name the
versions of Lark and LLVM, the platform and the processor's features. So the wheel still fits every
platform: an installation that differs in one of these never finds the entry, and makes its own.
For the same reason, an entry that cannot be built is only left out.
"""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface
from packaging.tags import platform_tags

_PROGRAMS = {
    "the parser": """
from modelcheck.language.parse.parser import grammar

grammar()
""",
    "the kernel": """
from modelcheck.engines.native.background_compile import kernel_code
from modelcheck.engines.native.kernel.build import PARTS

for part in PARTS:
    kernel_code(part)
""",
}

_WITH_LLVMLITE = re.compile(r"manylinux_.*_(x86_64|aarch64)|macosx_.*_arm64|win_amd64")
"""The platforms for which llvmlite has a wheel. Elsewhere, asking for it would fail the build."""


class Prebuild(BuildHookInterface):
    def dependencies(self) -> list[str]:
        """Return those of the project's dependencies that the programs import."""
        names = ["attrs", "lark"]
        if any(map(_WITH_LLVMLITE.fullmatch, platform_tags())):
            names += ["llvmlite", "psutil"]
        required = self.metadata.core.dependencies_complex
        return [text for text, requirement in required.items() if requirement.name in names]

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        self._cache = TemporaryDirectory()
        if version == "editable":  # it runs the checkout, and reads nothing from the wheel
            return
        for subject, program in _PROGRAMS.items():
            self._run(subject, program)
        for entry in sorted(Path(self._cache.name).glob("modelcheck/*")):
            entry.chmod(0o644)  # every user of the installation reads it
            build_data["force_include"][str(entry)] = f"modelcheck/shipped/prebuilt/{entry.name}"

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        self._cache.cleanup()

    def _run(self, subject: str, program: str) -> None:
        """Run a program that fills the cache, in a process of its own, because LLVM may abort."""
        variables = {
            "XDG_CACHE_HOME": self._cache.name,
            "MODELCHECK_CACHE": "",
            "PYTHONSAFEPATH": "",  # the program imports the package from the working directory
        }
        done = subprocess.run(
            [sys.executable, "-B", "-c", program],
            cwd=self.root,
            env=os.environ | variables,
            capture_output=True,
        )
        if done.returncode != 0:
            lines = done.stderr.decode(errors="replace").strip().splitlines()
            reason = lines[-1] if lines else f"exit code {done.returncode}"
            self.app.display_warning(
                f"the wheel lacks {subject}, which a first run builds: {reason}"
            )

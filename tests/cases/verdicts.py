"""Everything that the tool decides about a case, without any of its messages.

`python -m tests.cases.verdicts FILE...` prints it as JSON, with all messages scrambled.
The package is imported inside the functions, because the import hook must come first.
"""

from __future__ import annotations

import json
import sys
from pathlib import Path
from typing import TYPE_CHECKING, Any

from . import scramble

if TYPE_CHECKING:
    from modelcheck import Check, Outcome


def verdicts(path: Path) -> dict[str, Any]:
    """For each check and each proof of the file, by name, what is decided."""
    from modelcheck import SpecError
    from modelcheck.engines.solver.options import ProofOptions
    from modelcheck.language.loading import loader
    from modelcheck.proving.decide import decide

    file = loader.load_file(path)
    decided: dict[str, Any] = {}
    for name in file:
        try:
            decided[f"check {name}"] = _of_check(file[name])
        except SpecError as refused:
            decided[f"check {name}"] = [each.id for each in refused.diagnostics]
    for proof in file.proofs:
        try:
            (proved,) = decide(file, proof.name, ProofOptions(suggest=False))
            lines = [each.verdict.name for each in proved.goal_results]
            decided[f"proof {proof.name}"] = [proved.verdict.name, *lines]
        except SpecError as refused:
            decided[f"proof {proof.name}"] = [each.id for each in refused.diagnostics]
    return decided


def _of_check(check: Check) -> dict[str, Any]:
    from modelcheck.checking.too_large import is_too_large
    from modelcheck.support.limits import Limits
    from tests.searching import plain_search

    limited = plain_search(check, Limits(states=2), engine="reference")
    return {
        "native": _of_outcome(plain_search(check)),
        "reference": _of_outcome(plain_search(check, engine="reference")),
        "limited": _of_outcome(limited),
        "too large": is_too_large(limited),
    }


def _of_outcome(outcome: Outcome) -> dict[str, Any]:
    return {
        "verdict": outcome.verdict,
        "as expected": outcome.as_expected,
        "states": outcome.stats.distinct,
        "found": {each.name: [each.verdict.name, each.steps] for each in outcome.results},
    }


def messages() -> list[str]:
    """One message each from several parts of the package, to see that they are scrambled."""
    from modelcheck.core.model.error_text import division_message
    from modelcheck.pipelines.proofs.usage_errors import no_proofs
    from modelcheck.support.diagnostics import there_are

    return [there_are(["a"]), division_message("div", 0), no_proofs("a.model").headline]


if __name__ == "__main__":
    scramble.install()
    files = {Path(each).stem: verdicts(Path(each)) for each in sys.argv[1:]}
    json.dump({"messages": messages(), "files": files}, sys.stdout)

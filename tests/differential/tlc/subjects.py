"""The checks that are compared, by names such as `protocols/consensus/raft:larger`."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache
from hashlib import sha256
from pathlib import Path

from attrs import frozen

from modelcheck.core.model.model import Check
from modelcheck.language.loading.loader import load_file
from modelcheck.language.resolve.file import ResolvedFile
from modelcheck.language.resolve.instance import instantiate
from tests import declared
from tests.fuzz.generate import generate
from tests.fuzz.generate.loading import fixed, resolve_files

ROOT = Path(__file__).resolve().parents[3]

FOLDERS = {
    "protocols": ROOT / "protocols",
    "starters": ROOT / "modelcheck" / "frontends" / "starters",
    "specs": ROOT / "specs",
    "corpus": ROOT / "tests" / "corpus",
}
GENERATED = "generated"
SEEDS = range(350)


@frozen(order=True)
class ComparedCheck:
    """One check of a model.

    group  a key of `FOLDERS`, or `GENERATED`
    model  a path below that folder without its suffix, or the seed of a generated model
    """

    group: str
    model: str
    name: str

    def __str__(self) -> str:
        return f"{self.group}/{self.model}:{self.name}"

    def load(self) -> Check:
        check = instantiate(_resolved(self.group, self.model), self.name)
        # The values of a generated model often grow without end.
        return fixed(check) if self.group == GENERATED else check

    def fingerprint(self) -> str:
        """Return a hash of the model and its imports, without lines that are only a comment."""
        texts = (each.text for each in _resolved(self.group, self.model).sources)
        code = sorted(re.sub(r"(?m)^ *(#.*)?\n", "", text) for text in texts)
        return sha256("".join(code).encode()).hexdigest()[:8]


def all_checks() -> Iterator[ComparedCheck]:
    """Yield every check to compare. This resolves no model."""
    for seed in SEEDS:
        yield ComparedCheck(GENERATED, f"{seed:03}", "small")
    for group, folder in FOLDERS.items():
        for path in sorted(folder.rglob("*.model")):
            model = path.relative_to(folder).with_suffix("").as_posix()
            for name in declared.checks(path):
                yield ComparedCheck(group, model, name)


@lru_cache(maxsize=1)
def _resolved(group: str, model: str) -> ResolvedFile:
    if group == GENERATED:
        return resolve_files(generate(int(model)).files).resolved
    return load_file(FOLDERS[group] / f"{model}.model").resolved

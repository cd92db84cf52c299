"""Switches on a bug by editing the source of an implementation as it is loaded.

The bugs of an example are in its `bugs.toml`, so the implementation has no flags for them.
"""

import tomllib
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Bug:
    """A deliberate mistake.

    about   what goes wrong
    edits   replacements, each with the keys `old` and `new`
    in_log  false if the mistake leaves no trace in the log of the example's workload
    """

    name: str
    about: str
    edits: list[dict[str, str]]
    in_log: bool = True

    def applied_to(self, source: str) -> str:
        """Return the edited source. Raises ValueError unless each old text occurs exactly once."""
        for edit in self.edits:
            count = source.count(edit["old"])
            if count != 1:
                raise ValueError(f"bug {self.name}: {edit['old']!r} occurs {count} times, not once")
            source = source.replace(edit["old"], edit["new"])
        return source


def bugs_of(folder: Path) -> dict[str, Bug]:
    """Read the bugs of the example in a folder, by name."""
    tables = tomllib.loads((folder / "bugs.toml").read_text("utf-8"))
    return {name: Bug(name, **table) for name, table in tables.items()}

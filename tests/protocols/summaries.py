"""The table .ci/summaries.json, from which an installed `list` and gallery answer at once.

    python -m tests.protocols.summaries [--all]

adds the entries of the protocols and records that have changed, and removes the old ones. After a
change of the code that words them, `--all` works out every entry again.
"""

from __future__ import annotations

import json
from collections.abc import Callable
from functools import cache, partial
from pathlib import Path

import click

from modelcheck.frontends.browse.gallery import headlines_of
from modelcheck.frontends.commands.list import listing
from modelcheck.frontends.running.records import read_record
from modelcheck.frontends.running.summaries import key_of
from modelcheck.language.loading import shipped
from modelcheck.language.loading.loader import load_file
from modelcheck.support.recursion import deep_recursion

from .gallery_list import exhibits
from .mechanisms import ROOT

TABLE = ROOT / ".ci" / "summaries.json"

_load = cache(load_file)


def makers() -> dict[str, Callable[[], list[str]]]:
    """For the key of each shipped file and record, the function that works out its lines."""
    found = {}
    for path in [*shipped.protocols(), *shipped.library()]:
        found[key_of(path)] = partial(_listing, path.absolute())
    for exhibit in exhibits():
        model = ROOT / "protocols" / f"{exhibit.file}.model"
        key = key_of(model, exhibit.record.read_bytes())
        found[key] = partial(_headlines, model, exhibit.record)
    return found


def _listing(model: Path) -> list[str]:
    return listing(_load(model))


@deep_recursion()
def _headlines(model: Path, record: Path) -> list[str]:
    recorded = read_record(record)
    return headlines_of(recorded, _load(model)[recorded.check])


def table() -> dict[str, list[str]]:
    return json.loads(TABLE.read_bytes())


@click.command(help=__doc__)
@click.option("--all", "anew", is_flag=True, help="Keep no entry of the present table.")
def main(anew: bool) -> None:
    old = {} if anew else table()
    new = {key: old[key] if key in old else make() for key, make in makers().items()}
    TABLE.write_text(json.dumps(new, indent=1, ensure_ascii=False) + "\n", "utf-8")


if __name__ == "__main__":
    main()

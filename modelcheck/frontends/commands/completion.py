"""Shell completion of model files, shipped protocols, and the names of checks and proofs.

These are callbacks for click, which supplies the scripts for Bash, Zsh and fish. They parse a file
but never resolve it, so that they are quick and also work on a file that has errors.
"""

from __future__ import annotations

import glob
import os
from contextlib import suppress
from typing import TYPE_CHECKING

import click

if TYPE_CHECKING:
    from click.shell_completion import CompletionItem


def files(_: click.Context, __: click.Parameter, begun: str) -> list[CompletionItem]:
    """Complete the path of a model or a directory, or the name of a shipped file."""
    return _offer(begun, [])


def checks(context: click.Context, _: click.Parameter, begun: str) -> list[str]:
    """Complete the name of a check of the command's argument FILE."""
    return _declared(context.params.get("file") or "", "check", begun)


def checks_or_proofs(
    kind: str, context: click.Context, _: click.Parameter, begun: str
) -> list[str]:
    """Complete a check or proof (`kind`) of the files that are already named."""
    # While an option lacks its value, click leaves the arguments before it unparsed.
    given = context.params.get("arguments") or context.args
    return [name for path in given for name in _declared(path, kind, begun)]


def starters(_: click.Context, __: click.Parameter, begun: str) -> list[str]:
    """Complete the first argument of `new`."""
    from modelcheck.frontends.commands.new import STARTERS

    return [name for name in (*STARTERS, "adapter") if name.startswith(begun)]


def files_or_names(
    kind: str, context: click.Context, parameter: click.Parameter, begun: str
) -> list[CompletionItem]:
    """Complete a further file, or a check or proof (`kind`) of the files that are already named."""
    return _offer(begun, checks_or_proofs(kind, context, parameter, begun))


def _offer(begun: str, names: list[str]) -> list[CompletionItem]:
    """Return the names and the files that begin with `begun`."""
    from modelcheck.language.loading import shipped

    paths = sorted(glob.glob(f"{glob.escape(begun)}*"))
    words = [*names, *(path for path in paths if path.endswith(shipped.SUFFIX))]
    # With nothing typed, more than a hundred shipped names would bury the user's own.
    if begun or not words:
        words += [name for name in shipped.shipped_names() if name.startswith(begun)]
    from click.shell_completion import CompletionItem

    if not words:
        # Only the shell can complete a directory without a space after it, or expand `~`.
        return [CompletionItem(begun, type="file")]
    words += [path + os.sep for path in paths if os.path.isdir(path)]
    return [CompletionItem(word) for word in dict.fromkeys(words)]


def _declared(path: str, kind: str, begun: str) -> list[str]:
    """Return the names of a file's checks or proofs that begin with `begun`."""
    from modelcheck.language.loading import loader, shipped
    from modelcheck.support.diagnostics import SpecError

    with suppress(SpecError):  # a shell has no place for a diagnostic
        source = loader.read_source(shipped.find(os.path.expanduser(path)))
        return [name for name in loader.declared_names(source, kind) if name.startswith(begun)]
    return []

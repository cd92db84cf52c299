"""The `new` command, which copies a starter model, checks it, and suggests next steps.

The starters are the files in modelcheck/frontends/starters. Each begins with a line about itself,
has the check `correct`, and ends with a check that fails.
"""

from __future__ import annotations

import os
import re
import sys
from pathlib import Path

import click

from modelcheck.checking.options import CheckOptions
from modelcheck.frontends.commands.check import Checking
from modelcheck.frontends.commands.console import Console, write_file
from modelcheck.language.loading import loader, shipped
from modelcheck.support.diagnostics import Diagnostic, SpecError, did_you_mean
from modelcheck.support.text import command_line, visible
from modelcheck.support.writing import has_content

STARTERS = {
    "lock": "cleans_up",
    "lease": "waits",
    "election": "retries",
    "queue": "redelivers",
    "commit": "needs_all",
    "log": "replicates_first",
    "payment": "rolls_back",
    "outbox": "waits_for_ack",
    "migration": "waits_for_rollout",
    "reconcile": "keeps_watching",
    "worker": "keeps_failed_jobs",
    "pipeline": "deduplicates",
}
"""Six classic protocols and six designs from daily work, each with a rule to try leaving out."""


def new(options: CheckOptions, out: Console, starter: str | None, file: str | None) -> None:
    """Write a starter model to a new file, and run its checks. Raises click.UsageError."""
    if file is None and starter is not None and starter.endswith(shipped.SUFFIX):
        starter, file = None, starter
    starter = _ask(out, file) if starter is None else starter
    if starter not in STARTERS:
        close = did_you_mean(starter, STARTERS)
        raise click.UsageError(f"no starter `{starter}`; {close or 'there are'}\n\n{_menu()}")
    path = _path(starter, file)
    name = path.as_posix()
    with out.guarded(f"writing {name}"):
        text = renamed(text_of(starter), path.stem)
        if not os.path.lexists(path):
            write_file(path, text, "x")
            out.say(f"wrote {visible(name)}", blank_after=True)
        elif has_content(path, text.encode()):
            out.say(f"{visible(name)} already contains this starter", blank_after=True)
        else:
            other = _command("new", starter, path.with_stem(f"my_{path.stem}").as_posix())
            advice = f"choose another name: `{other}`"
            headline = f"cannot write `{name}`: the file already exists"
            raise SpecError([Diagnostic("unwritable-file", headline, help=(advice,))])
        loaded = loader.load_file(path)
        Checking(options, out).check_files([(loaded, ())])
        out.summarize()
        out.say(_next_steps(name, loaded.checks[-1].name, STARTERS[starter]))


def text_of(starter: str) -> str:
    """Return the source text of a shipped starter model."""
    return (Path(__file__).parent.parent / "starters" / f"{starter}.model").read_text("utf-8")


def renamed(text: str, stem: str) -> str:
    """Rename the protocol in a text after a file's stem: `JobLock` for `job-lock`.

    The text is unchanged if the result is not a valid name, or is already used in the text.
    """
    name = "".join(word[0].upper() + word[1:] for word in re.findall(r"[^\W_]+", stem))
    code = re.sub(r"#.*", "", text)
    if not re.fullmatch(r"[A-Z][A-Za-z0-9]*", name) or name in re.findall(r"\w+", code):
        return text
    return re.sub(r"(?m)^protocol \w+", f"protocol {name}", text)


def _menu() -> str:
    about = {name: text_of(name).partition("\n")[0].removeprefix("## ") for name in STARTERS}
    return "\n".join(f"  {name:<11}{line}" for name, line in about.items())


def _ask(out: Console, file: str | None) -> str:
    if not (sys.stdin.isatty() and sys.stdout.isatty()):
        example = _command("new", "lease", *filter(None, [file]))
        raise click.UsageError(f"choose a starter, as in `{example}`\n\n{_menu()}")
    out.printer.show(f"{_menu()}\n")
    prompt = "Which is closest to your design?"
    return str(click.prompt(prompt, type=click.Choice(list(STARTERS)), prompt_suffix=" "))


def _path(starter: str, file: str | None) -> Path:
    if not file or os.path.isdir(file) or file.endswith(("/", os.sep)):
        return Path(file or "", starter + shipped.SUFFIX)
    return Path(file.removesuffix(shipped.SUFFIX) + shipped.SUFFIX)


def _command(*words: str) -> str:
    return command_line(["modelcheck", *words])


def _next_steps(name: str, failing: str, rule: str) -> str:
    return f"""\
The check `{failing}` removes a safeguard, and passes because the bug appears.
See that bug step by step:
  {_command("trace", name, failing)}
Remove another safeguard, and see what breaks:
  {_command("check", name, "correct", "--without", rule)}
Take the steps yourself, in the browser:
  {_command("browse", name, "correct")}
Then open {visible(name)} and make it your own. Its comments explain the language."""

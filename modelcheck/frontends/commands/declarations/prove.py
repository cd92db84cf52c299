"""The arguments and options of `modelcheck prove`."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

import click

from modelcheck.frontends.commands.help import GroupedCommand
from modelcheck.frontends.commands.options import (
    COLOR,
    SETTINGS,
    THREADS,
    TIME_LIMITS,
    Bytes,
    Seconds,
    html_report,
    reports,
    selection,
    shared,
    waive,
)

if TYPE_CHECKING:
    from modelcheck.checking.options import CheckOptions
    from modelcheck.frontends.commands.console import Console
    from modelcheck.frontends.commands.loader import Selection


@click.command("prove", cls=GroupedCommand)
@click.option(
    "--query-seconds",
    type=Seconds(min=0, min_open=True),
    metavar="T",
    help="Give each solver query T seconds, instead of a fixed amount of work.",
)
@click.option(
    "--seed",
    type=click.IntRange(min=0, max=(1 << 32) - 1),
    default=0,
    metavar="S",
    help="Random seed for the solver.  [default: 0]",
)
@click.option(
    "--certificate",
    type=click.Path(file_okay=False, path_type=Path),
    metavar="DIR",
    help="Write every query to DIR in SMT-LIB format, so that another solver can check it.",
)
@click.option(
    "--bounded", "bound", type=click.IntRange(min=0), metavar="K",
    help="Run bounded model checking for K steps on the checks, instead of running the proofs.",
)  # fmt: skip
@click.option(
    "--watch", is_flag=True,
    help="Prove again whenever a file is saved, asking only the queries that the edit has changed.",
)  # fmt: skip
@click.option(
    "--only", multiple=True, metavar="NAME",
    help="Work only on this goal, lemma or action, and assume the rest. The proof then cannot "
    "pass. May be repeated.",
)  # fmt: skip
@click.option(
    "--cache", type=click.Path(file_okay=False, path_type=Path), metavar="DIR",
    help="Keep the solver's answers in DIR, and ask only the queries that an edit has changed.",
)  # fmt: skip
@click.option(
    "--memory", type=Bytes(), metavar="SIZE",
    help="Stop a proof that takes more memory than this, as in 500M or 8G.  "
    "[default: 4G, or 80% of free memory if that is less]",
)  # fmt: skip
@waive
@html_report
@reports()
@shared(*SETTINGS, *TIME_LIMITS, THREADS, COLOR)
@selection("proof")
def run(
    options: CheckOptions,
    out: Console,
    selected: Selection,
    query_seconds: float | None,
    seed: int,
    certificate: Path | None,
    bound: int | None,
    watch: bool,
    only: tuple[str, ...],
    cache: Path | None,
    memory: int | None,
    waivers: tuple[str, ...],
) -> None:
    """Prove properties for every size of the model.

    The command runs all proofs in the files, or only the named ones. A proof covers every size of
    the sorts and every value of the parameters that it does not set. Use -D to set one of them.
    A file needs no `proof` block: the command then takes the invariants and `step` properties that
    checks expect to hold, leaves the sizes open, looks for lemmas, and prints a block to paste.
    A pipeline is checked first, and then proved with the lemmas that its stages bring.
    A directory stands for the `proof` blocks and the pipelines in it. If there are none, the result
    is undecided, unless you give `--waive no-proofs`.
    With --bounded, the names after the files select checks, and -D and --faults apply to those.

    The exit code is 0 if everything is proved, 1 if a property is violated or not inductive, and 2
    if a file or the command line is invalid. It is 3 if the solver gives no answer, a limit is
    reached, a safety property cannot be attempted, --only has left something out, or bounded model
    checking finds no violation.
    """
    from modelcheck.engines.solver.options import ProofOptions
    from modelcheck.frontends.commands.prove import Proving
    from modelcheck.frontends.commands.usage_errors import NO_PROOFS

    # The pre-commit hook always waives this, and its user may add `--bounded`.
    waives_gaps = any(waiver != NO_PROOFS for waiver in waivers)
    of_proofs = {
        "--waive": waives_gaps,
        "--watch": watch,
        "--certificate": certificate,
        "--only": only,
        "--cache": cache,
    }
    if bound is not None and (flags := [flag for flag, given in of_proofs.items() if given]):
        raise click.UsageError(f"`{flags[0]}` cannot be combined with `--bounded`")
    if watch and (certificate is not None or out.wants_ci or out.format != "text"):
        raise click.UsageError(
            "`--watch` cannot be combined with `--certificate`, `--format` or reports"
        )
    proof_options = ProofOptions(
        seconds=query_seconds,
        threads=options.search.threads,
        seed=seed,
        certificate=certificate,
        only=only,
        cache=cache,
        most_bytes=memory,
    )
    proving = Proving(options, out, proof_options, waivers)
    if watch:
        proving.watch(selected)
    elif bound is None:
        proving.prove(selected)
    else:
        proving.search(selected, bound)

"""The `audit` command, which audits files and prints the results."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from attrs import evolve

from modelcheck.auditing.audit import run_audit
from modelcheck.auditing.report.audit_report import audit_report, diagnostics_of, paragraphs_of
from modelcheck.auditing.report.pipeline_runs import run_paragraphs
from modelcheck.auditing.result import Audit, Section
from modelcheck.auditing.settings import AuditSettings
from modelcheck.checking.audit_progress import AuditProgress
from modelcheck.checking.options import CheckOptions
from modelcheck.frontends.commands.console import Console
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.commands.terminal import NOT_AS_EXPECTED, stages
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File


def audit_file(
    options: CheckOptions,
    out: Console,
    file: File,
    checks: Sequence[str],
    settings: AuditSettings,
    shown_runs: Sequence[int] = (),
) -> None:
    """Audit the named checks of a file, or all, and print each section once it is known.

    shown_runs  the numbers of the runs of a pipeline to show after the verdict
    """
    called = shipped.called(file.path)
    command = partial(options.command, called)
    interruption.start_item(None)  # the audit watches `--seconds` by itself
    with out.guarded(f"audit of {file.path}"):
        with stages(called) as bar:

            def advance(so_far: AuditProgress) -> None:
                done = None if so_far.total is None else so_far.done
                bar.show(so_far.stage, done, so_far.total)

            def show(so_far: Audit, section: Section) -> None:
                bar.show("")
                with interruption.held():
                    out.report(diagnostics_of(so_far, section), NOT_AS_EXPECTED)
                    for paragraph in paragraphs_of(so_far, section, out.report_options, command):
                        out.say_apart(paragraph)

            result = run_audit(
                file,
                checks,
                settings,
                progress=advance,
                should_stop=interruption.acknowledge,
                on_section=show,
            )
        with interruption.held():
            report = audit_report(result, out.report_options, command)
            out.record(report)
            out.show(evolve(report, preamble=()))  # the sections have been printed
        for number in () if result.stopped else shown_runs:
            for paragraph in run_paragraphs(result, number, out.report_options.width):
                out.say_apart(paragraph)
    interruption.leave()

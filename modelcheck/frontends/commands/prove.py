"""The `prove` command, which runs the proofs of files, or bounded model checking on checks."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from functools import partial
from pathlib import Path

from attrs import evolve

from modelcheck.checking.options import CheckOptions
from modelcheck.core.model.model import Check
from modelcheck.core.results.proof import Interrupted, ProofResult
from modelcheck.core.results.runs.wanted import Wanted
from modelcheck.engines.proving.solver_trace import Disagreement
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.explaining.runs.outcomes import explain_runs
from modelcheck.explaining.runs.proofs import explain_proof
from modelcheck.frontends.commands import bug_report
from modelcheck.frontends.commands.console import Console
from modelcheck.frontends.commands.events import ExitCode, FileData, Selected
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.commands.loader import Loader, Selection, instance
from modelcheck.frontends.commands.terminal import (
    INVALID_INPUT,
    NOT_DECIDED,
    complain,
    report_bug,
    stages,
    terminal_width,
)
from modelcheck.frontends.commands.usage_errors import NO_PROOFS, nothing_proved
from modelcheck.frontends.running.proof_names import named_proofs, proofs_in_directory
from modelcheck.frontends.running.proof_report import proof_report
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File, no_checks
from modelcheck.pipelines.proofs.claims import is_proved_by_stages
from modelcheck.pipelines.proofs.report import early_gaps
from modelcheck.pipelines.proofs.result import PipelineProofResult
from modelcheck.proving.bounded_check import run_bounded
from modelcheck.proving.decide import decide
from modelcheck.report.checks.report import bounded_report
from modelcheck.report.proofs import text as proof_text
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.text import command_line


@frozen
class Proving:
    """The `prove` command: runs proofs or bounded model checking, and prints the results.

    waivers   the names of the gaps that the user accepts
    verdicts  in a round of `--watch`, those so far by file path and proof name; else None
    """

    options: CheckOptions
    out: Console
    proof_options: ProofOptions
    waivers: tuple[str, ...] = ()
    verdicts: dict[tuple[str, str], str] | None = None

    def _starting_now(self) -> ProofOptions:
        """Return the solver's options for a proof or bounded search that starts now."""
        # The solver is not stopped by the alarm of `--total-seconds`, so it gets that deadline.
        deadline = interruption.deadline
        if self.verdicts is not None:
            deadline = deadline.interrupted_by(interruption.acknowledge)  # a save ends a query
        options = evolve(self.proof_options, deadline=deadline)
        return options.with_time_limit(self.options.limits.seconds)

    def watch(self, selection: Selection) -> None:
        """Run the selected proofs after every save, until KeyboardInterrupt."""
        from modelcheck.frontends.commands.watch import Results, watch

        remembering = evolve(self.proof_options, memory=self.proof_options.new_memory(is_kept=True))

        def prove(out: Console) -> Results:
            verdicts = Results()
            Proving(self.options, out, remembering, self.waivers, verdicts).prove(selection)
            return verdicts

        watch(self.out, selection, prove)

    def prove(self, selection: Selection) -> None:
        """Run the selected proofs and print their results."""
        loader = Loader(self.out, proofs=True)
        selected = loader.load(selection)
        # The default proof guesses what to prove, so only a file that is named gets it.
        skipped = [f for f, _ in selected if f in loader.inside and not proofs_in_directory(f)]
        unnamed = (f for f, _ in selected if f not in skipped and not named_proofs(f))
        self.out.emit(Selected({file.path: 1 for file in unnamed}))
        pipelines = [file.path for file in skipped if is_proved_by_stages(file.resolved)]
        extended = {f.syntax.span.source.real_path for f, _ in selected if f.is_proof_file}
        unproved = (file for file in skipped if file.resolved.source.real_path not in extended)
        protocols = [file.path for file in unproved if file.protocol and file.path not in pipelines]
        self.out.skip(pipelines, "no check expects the pipeline to hold")
        self.out.skip(protocols, "no `proof` block; name a file to run its default proof")
        if len(skipped) == len(selected) and not loader.has_errors():
            self._report_nothing_proved()
        for file, names in selected:
            self.out.emit(FileData(file.path, {"proofs": []}))
            if file in skipped:
                continue
            self._prove_all(file, names or [proof.name for proof in named_proofs(file)] or [None])

    def _report_nothing_proved(self) -> None:
        """Say that the directories have no proof, which is undecided unless it is waived."""
        if NO_PROOFS in self.waivers:
            self.out.say(f"nothing was proved (waived: {NO_PROOFS})")
        else:
            self.out.report([nothing_proved()], NOT_DECIDED)

    def _prove_all(self, file: File, names: Sequence[str | None]) -> None:
        """Run the proofs of one file. None stands for the default proof."""
        self.out.heading(shipped.called(file.path))
        self.out.report(file.warnings)
        for name in names:
            interruption.leave()
            self.out.start_item()
            with self.out.guarded(_stage(file, name)):
                self._prove_one(file, name)

    def _prove_one(self, file: File, name: str | None) -> None:
        early: ProofResult | None = None

        # Counterexamples to induction are printed at once, before the slow search for lemmas.
        def show_early(proof_result: ProofResult) -> None:
            nonlocal early
            bar.show_or_leave("")
            if isinstance(proof_result, PipelineProofResult):  # its whole report follows
                self.out.say_apart(early_gaps(proof_result, terminal_width()))
                return
            with interruption.held():
                explained = explain_proof(proof_result)
                self.out.say_apart(
                    proof_text.findings(explained, self._command(file, name), terminal_width())
                )
                early = proof_result

        try:
            with stages(name or shipped.called(file.path)) as bar:
                replaced = self.options.settings
                (proof_result,) = decide(
                    file,
                    name,
                    self._starting_now(),
                    bar.show_or_leave,
                    replaced,
                    show_early,
                    waive=self.waivers,
                )
        except Interrupted as interrupted:
            self._show(file, name, interrupted.proof_result, early)
            raise
        except Disagreement as disagreement:
            self._report_bug(file, name, disagreement)
        except OSError as error:
            if self.proof_options.certificate is None:
                raise
            self.out.emit(ExitCode(INVALID_INPUT))
            complain(f"cannot write the certificate: {error}")
        else:
            self._show(file, name, proof_result, early)

    def _report_bug(self, file: File, name: str | None, disagreement: Disagreement) -> None:
        """Report that the solver and a search contradict each other, and save a reproducer."""
        self.out.emit(ExitCode(report_bug(_stage(file, name), disagreement)))
        arguments = [*filter(None, [name]), *map(shlex.quote, self.options.words)]
        command = ["modelcheck", "prove", "{}", *arguments]
        directory = bug_report.save(file, command, str(disagreement), Path.cwd())
        complain(f"  saved in {directory.name}")

    def _show(
        self, file: File, name: str | None, proof_result: ProofResult, early: ProofResult | None
    ) -> None:
        """Report a proof, of which an early result may have been shown."""
        if self.verdicts is not None:
            interruption.leave()  # the result of a round that was cut short is of no use
            verdict = proof_text.verdict_words(proof_result)
            self.verdicts[file.path, proof_result.proof.name] = verdict
        at = next((p.span for p in file.proofs if p.name == name), proof_result.proof.span)
        command = self._command(file, name)

        def trace(violated: str) -> str:
            if name is None:  # a pipeline without a check
                return command
            words = ["modelcheck", "trace", shipped.called(file.path), name, violated]
            return command_line([*words, *self.options.words])

        with (
            interruption.held(),
            self.out.guarded(f"report of {proof_result.proof.name} of {file.path}"),
        ):
            layout = self.out.report_options
            if early is not None or layout.pages:  # the parts of the report share the explanations
                proof_result = explain_proof(proof_result)
            report = proof_report(proof_result, layout, file.path, at, command, trace)
            if layout.pages:
                from modelcheck.frontends.browse.proof_pages import with_proof_pages  # slow to load

                report = with_proof_pages(report, file, proof_result, self.options, layout)
            if early is None:
                self.out.add(report)
                return
            self.out.record(report)
            # The findings have been printed. Add only the advice, and what has changed since.
            if text := proof_text.rest_of_report(early, proof_result, command, terminal_width()):
                self.out.say_apart(text)

    def search(self, selection: Selection, bound: int) -> None:
        """Run bounded model checking for `bound` steps on the selected checks."""
        for file, names in Loader(self.out).to_check(selection):
            self.out.emit(FileData(file.path, {"checks": []}))
            self.out.heading(shipped.called(file.path))
            if not file.checks:
                self.out.report([no_checks(file.path, library=file.protocol is None)])
            for name in names or file:
                interruption.leave()
                if check := instance(self.options, self.out, file, name):
                    with self.out.guarded(f"bounded search of {name} of {file.path}"):
                        self._search_one(file, check, bound)

    def _search_one(self, file: File, check: Check, bound: int) -> None:
        with stages(check.name, "steps") as bar:
            outcome = run_bounded(
                check,
                bound,
                self._starting_now(),
                lambda done, _: bar.show_or_leave("searching", done, bound),
            )
        with self.out.report_options.guard(f"report of {check.name} of {file.path}"):
            outcome = explain_runs(outcome, Wanted.ALL)
        command = self._command(file, check.name, "--bounded", str(bound))
        layout = self.out.report_options
        report = bounded_report(outcome, bound, layout, file.path, command)
        if layout.pages:
            from modelcheck.frontends.browse.static_report import with_pages  # slow to load

            with layout.guard(f"pages of {check.name} of {file.path}"):
                called = shipped.called(file.path)
                browse = partial(self.options.command, called, check.name, verb="browse")
                report = with_pages(report, file, outcome, browse)
        self.out.add(report)

    def _command(self, file: File, name: str | None, *mode: str) -> str:
        words = ["modelcheck", "prove", *mode]
        default = ProofOptions()
        if self.proof_options.seconds is not None:
            words += ["--query-seconds", f"{self.proof_options.seconds:g}"]
        if self.proof_options.seed != default.seed:
            words += ["--seed", str(self.proof_options.seed)]
        words += (word for name in self.proof_options.only for word in ("--only", name))
        words += [shipped.called(file.path), *filter(None, [name])]
        return command_line([*words, *self.options.words])


def _stage(file: File, name: str | None) -> str:
    return f"the default proof of {file.path}" if name is None else f"proof {name} of {file.path}"

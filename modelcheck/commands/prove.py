"""The `prove` command, which runs the proofs of files, or bounded model checking on checks."""

from __future__ import annotations

import shlex
from pathlib import Path
from typing import Any

from attrs import evolve

from modelcheck import api, shipped
from modelcheck.commands import bug_report
from modelcheck.commands.console import EXIT_CODES, Console
from modelcheck.commands.interruption import interruption
from modelcheck.commands.loader import Loader, Selection, instance
from modelcheck.commands.reports import STATUS
from modelcheck.commands.settings import Options
from modelcheck.commands.terminal import (
    INVALID_INPUT,
    asking,
    complain,
    line_width,
    report_bug,
    terminal_width,
)
from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import Check
from modelcheck.proving.solver_trace import Disagreement
from modelcheck.report import bounded, proof, proof_json
from modelcheck.report.ci import cases
from modelcheck.report.usage_errors import no_checks, no_proofs
from modelcheck.report.words import relevant_results
from modelcheck.results.outcome import VIOLATED
from modelcheck.results.proof import Interrupted, ProofResult, ProofVerdict
from modelcheck.solver.queries import ProofOptions
from modelcheck.text import command_line


@frozen
class Proving:
    """The `prove` command: runs proofs or bounded model checking, and prints the results.

    given  the solver's settings that the call names: seconds (of a query), seed, certificate
    """

    options: Options
    out: Console
    given: dict[str, Any]

    def _settings(self) -> ProofOptions:
        """Return the solver settings for a proof or bounded search that starts now."""
        threads = self.options.search.threads
        settings, seconds = ProofOptions(threads=threads, **self.given), self.options.limits.seconds
        if seconds is not None:
            settings = evolve(settings, pdr_seconds=seconds)
        # The solver does not hear the alarm of `--total-seconds`, so it gets that deadline too.
        return evolve(settings, deadline=interruption.deadline.within(seconds))

    def prove(self, selection: Selection) -> None:
        """Run the selected proofs and print their results."""
        loader = Loader(self.out, proofs=True)
        for file, names in loader.load(selection):
            self.out.files.setdefault(file.path, {"proofs": []})
            if file.proofs:
                self.out.heading(shipped.called(file.path))
            passed_over = file in loader.inside and any(each.proofs for each in loader.files)
            if not file.proofs and not passed_over:
                self.out.report([no_proofs(file.path)])
            for name in names or [each.name for each in file.proofs]:
                interruption.leave()
                self.out.start_item()
                with self.out.guarded(f"proof {name} of {file.path}"):
                    self._prove_one(file, name)

    def _prove_one(self, file: api.File, name: str) -> None:
        early: ProofResult | None = None

        def show_early(proof_result: ProofResult) -> None:
            nonlocal early
            advance("")
            with interruption.held():
                self.out.say_apart(
                    proof.findings(proof_result, self._command(file, name), terminal_width())
                )
                early = proof_result

        try:
            with asking(name) as advance:
                replaced = self.options.settings
                (proof_result,) = api.prove(
                    file, name, self._settings(), advance, replaced, show_early
                )
        except Interrupted as interrupted:
            self._show(file, interrupted.proof_result, early)
            raise
        except Disagreement as disagreement:
            self._report_bug(file, name, disagreement)
        except OSError as error:
            if "certificate" not in self.given:
                raise
            self.out.codes.append(INVALID_INPUT)
            complain(f"cannot write the certificate: {error}")
        else:
            self._show(file, proof_result, early)

    def _report_bug(self, file: api.File, name: str, disagreement: Disagreement) -> None:
        """Report that the solver and a search contradict each other, and save a reproducer."""
        self.out.codes.append(report_bug(f"proof {name} of {file.path}", disagreement))
        command = ["modelcheck", "prove", "{}", name, *map(shlex.quote, self.options.words)]
        directory = bug_report.save(file, command, str(disagreement), Path.cwd())
        complain(f"  saved in {directory.name}")

    def _show(self, file: api.File, proof_result: ProofResult, early: ProofResult | None) -> None:
        """Report a proof, of which an early result may have been shown."""
        name, status = proof_result.proof.name, proof_result.status
        command, width = self._command(file, name), terminal_width()
        with interruption.held(), self.out.guarded(f"report of {name} of {file.path}"):
            self.out.tally(status)
            self.out.files[file.path]["proofs"].append(proof_json.record(proof_result))
            if early is None:
                say = (
                    self.out.say
                    if proof_result.verdict is ProofVerdict.PROVED
                    else self.out.say_apart
                )
                say(proof.report(proof_result, command, width))
            elif text := proof.sequel(early, proof_result, command, width):
                self.out.say_apart(text)
            if self.out.wants_cases:
                at = next(each.span for each in file.proofs if each.name == name)
                ci_status = STATUS[EXIT_CODES[status]]
                self.out.record(cases.of_proof(file.path, at, proof_result, ci_status, command))

    def search(self, selection: Selection, bound: int) -> None:
        """Run bounded model checking to depth `bound` on the selected checks."""
        for file, names in Loader(self.out).to_check(selection):
            self.out.files[file.path] = {"checks": []}
            self.out.heading(shipped.called(file.path))
            if not file.checks:
                self.out.report([no_checks(file.path, library=file.protocol is None)])
            for name in names or file:
                interruption.leave()
                if check := instance(self.options, self.out, file, name):
                    with self.out.guarded(f"bounded search of {name} of {file.path}"):
                        self._search_one(file, check, bound)

    def _search_one(self, file: api.File, check: Check, bound: int) -> None:
        with asking(check.name) as advance:
            outcome = api.bounded(
                check, bound, self._settings(), lambda done, _: advance(f"{done} of {bound} steps")
            )
        self.out.tally(outcome.status)
        self.out.files[file.path]["checks"].append(bounded.record(outcome, bound))
        with self.out.guarded(f"report of {check.name} of {file.path}"):
            self.out.say(bounded.line(outcome, bound, line_width()))
            violated = [each for each in relevant_results(outcome) if each.verdict in VIOLATED]
            command = self._command(file, check.name, "--bounded", str(bound))
            self.out.show_findings(outcome, violated, lambda _: command)
            if self.out.wants_cases:
                text = f"{bounded.verdict(outcome, bound)}: {bounded.result_text(outcome, bound)}"
                case = cases.of_check(file.path, outcome, STATUS[self.out.codes[-1]], text)
                self.out.record(cases.with_violations(case, outcome, lambda _: command))

    def _command(self, file: api.File, name: str, *mode: str) -> str:
        words = ["modelcheck", "prove", *mode]
        for key, option, style in (("seconds", "--query-seconds", "g"), ("seed", "--seed", "d")):
            if key in self.given:
                words += [option, format(self.given[key], style)]
        return command_line([*words, shipped.called(file.path), name, *self.options.words])

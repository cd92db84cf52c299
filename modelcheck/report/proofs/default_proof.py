"""The parts of a report that only the default proof has: its scope, and the block to paste.

The *default proof* is the one that `prove` makes up for a file without a `proof` block. Its *scope*
is the choices behind it. The *block* is source text that repeats the proof, with the lemmas that
were inferred.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from modelcheck.core.model.proof import Proof
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.proof import ProofResult, ProofVerdict, StepResult
from modelcheck.support.diagnostics import listing
from modelcheck.support.text import wrap

_WIDTH = 96


def scope_notes(proof: Proof) -> Iterator[str]:
    """Yield what was chosen for a default proof and what it leaves out; nothing for another."""
    scope = proof.chosen
    if scope is None:
        return
    if scope.check is not None:
        yield f"the file has no `proof` block, so this one generalises the check `{scope.check}`"
    if scope.lower_bounds:
        yield f"axiom {scope.axiom} was added: {', '.join(scope.lower_bounds)}"
    fixed = proof.fixed_settings.phrases()
    by_reason = defaultdict[str, list[str]](list)
    for name, reason in scope.kept:
        by_reason[reason].append(fixed[name])
    for reason, settings in by_reason.items():
        yield f"kept fixed: {', '.join(settings)} ({reason})"
    if scope.constants:
        yield f"fixed in the file: {', '.join(scope.constants)}"
    yield from uncovered_checks_note(proof)


def uncovered_checks_note(proof: Proof) -> Iterator[str]:
    """Yield a note on the checks that a default proof does not generalise, if there are any."""
    scope = proof.chosen
    if scope is not None and scope.other_checks:
        yield f"not covered: the settings or fault budgets of {listing(scope.other_checks)}"


def advice(result: ProofResult, width: int) -> Iterator[str]:
    """Yield the last paragraph of a default proof's report: how to keep it, or how to go on."""
    if result.proof.chosen is None:
        return
    if result.verdict is ProofVerdict.PROVED:
        intro = "to keep this proof, add these lines to the file:"
    elif result.violated_check is not None:
        help_ = f"help: if the check `{result.violated_check}` is meant to fail, say so in `expect`"
        yield "\n".join(wrap(help_, width, "  "))
        return
    elif result.verdict is ProofVerdict.VIOLATED:
        help_ = (
            "help: if the protocol is not meant for this instance, exclude it with an `axiom`, or "
            "fix a size with `-D NAME=VALUE`; `--faults NAME=0` disables a fault"
        )
        yield from ["\n".join(wrap(help_, width, "  "))] if result.proof.general else []
        return
    else:
        intro = "to go on, add these lines to the file, and name your lemmas after `using`:"
    lines = [f"    {line}".rstrip() for line in block(result).splitlines()]
    yield "\n".join([*wrap(intro, width), "", *lines])


def block(result: ProofResult) -> str:
    """Return the declarations that repeat a default proof by induction, with the lemmas found."""
    proof = result.proof
    scope = result.proof.chosen
    assert scope is not None
    axiom = [f"axiom {scope.axiom}", *(f"  {bound}" for bound in scope.lower_bounds)]
    declarations = ["\n".join(axiom)] if scope.lower_bounds else []
    declarations += [found[1] for found in map(_lemma, result.steps) if found]
    head = f"proof {proof.name}"
    if removed := proof.settings.removed_rules:  # a block cannot remove a rule
        head += f"  # with {' '.join(f'--without {rule}' for rule in removed)}"
    lines = [f"for any {', '.join(proof.general)}"] if proof.general else []
    lines += [f"with {Settings(proof.settings.values)}"] if proof.settings.values else []
    lines += [proof.settings.phrases()["faults"]] if proof.settings.sets_faults else []
    lines += map(_line, result.goal_results)
    if _lemma(result.runtime_errors):
        lines.append(f"{result.runtime_errors.lemma_name} by induction")
    declarations.append("\n".join([head, *(part for line in lines for part in _wrapped(line))]))
    return "\n\n".join(declarations) + "\n"


def _lemma(result: StepResult) -> tuple[str, str] | None:
    """Return the name and text of the lemma that inference has proved, even if it is not enough."""
    is_proved = result.verdict in (ProofVerdict.PROVED, ProofVerdict.CONDITIONAL)
    found = result if is_proved else result.partial
    if found is None or found.lemma_name is None or found.lemma_text is None:
        return None
    return found.lemma_name, found.lemma_text


def _line(result: StepResult) -> str:
    lemmas = [lemma.name for lemma in result.proof_step.lemmas]
    lemmas += [found[0]] if (found := _lemma(result)) else []
    using = f" using {', '.join(lemmas)}" if lemmas else ""
    # The lemmas about votes read a variable that the file lacks, so they are derived each time.
    method = "induction" if result.quorum is None else "inference"
    return f"{', '.join(result.proof_step.names)} by {method}{using}"


def _wrapped(line: str) -> list[str]:
    """Break a line of a block after commas, which is where the language allows it."""
    first, *rest = line.split(", ")
    lines = [f"  {first}"]
    for piece in rest:
        if len(lines[-1]) + len(piece) + len(", ,") > _WIDTH:
            lines[-1] += ","
            lines.append(f"      {piece}")
        else:
            lines[-1] += f", {piece}"
    return lines

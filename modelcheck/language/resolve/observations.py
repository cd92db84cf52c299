"""Records what a file reads, and separately what each line of a `check` block reads.

A model leaves out the locals of processes and the features of modules that nothing reads. A
scenario or a constraint that reads them must not change the model of another check.
"""

from __future__ import annotations

from attrs import evolve

from modelcheck.core.model.scenario import Scenario
from modelcheck.core.model.terms import Function, Term
from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.protocol import Protocol
from modelcheck.language.resolve.declarations.usage import Usage
from modelcheck.language.resolve.scenarios import scenarios_of
from modelcheck.language.resolve.symbols.facts import Observations
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span


@frozen
class CheckLines:
    """The elaborated lines of all checks, and what the protocol had before they were added.

    lines        each `init`, `constraint` and `scenario` of a check, by its position
    constraints  those of `lines` that are constraints
    """

    own_init: tuple[Term, ...]
    own_constraint: Term | None
    own_lets: list[Function]
    lines: dict[Span, Term | Scenario]
    constraints: dict[Span, Term]


def with_check_lines(own: Protocol) -> tuple[Protocol, CheckLines]:
    """Type-check the lines of all checks. Return the protocol with all of them, and the lines."""
    own_lets = [function for function, _ in own.terms.lets.elaborated.values()]
    lines: dict[Span, Term | Scenario] = {}
    constraints: dict[Span, Term] = {}
    protocol = own
    for check in own.module.declarations:
        if not isinstance(check, tree.Check):
            continue
        for line in check.restrictions:
            condition = own.condition_of(line)
            protocol = protocol.restricted(line, condition)
            lines[line.span] = condition
            if line.word == "constraint":
                constraints[line.span] = condition
        scenarios = scenarios_of(check, own)
        lines.update(zip((scenario.span for scenario in check.scenarios), scenarios, strict=True))
        protocol = evolve(protocol, alone=(*protocol.alone, *scenarios))
    return protocol, CheckLines(own.init, own.constraint, own_lets, lines, constraints)


def record_observations(protocol: Protocol, checks: CheckLines) -> None:
    """Store in the file's facts what its lines observe, once all of them are type-checked."""
    if protocol.terms.collector.errors:
        return
    state = protocol.module.state
    common = Observations(decisive_reads=protocol.decisive_reads(checks.own_constraint))
    of_lines = {span: Observations() for span in checks.lines}
    for span, constraint in checks.constraints.items():
        of_lines[span] = Observations(decisive_reads=protocol.decisive_reads(constraint))

    for local, reads in state.observed.locals.items():
        for read in reads:
            lines = (observations for span, observations in of_lines.items() if span.contains(read))
            next(lines, common).add_read(local, read)

    for instance in {question.instance for question in protocol.terms.notes.usage_questions}:
        usage = Usage(protocol, instance)
        used = usage.of_protocol((checks.own_init, checks.own_constraint), checks.own_lets)
        common.add(Observations(used=used))
        for span, line in checks.lines.items():
            of_lines[span].add(Observations(used=usage.of_line(line)))
    state.facts.set_observations(common, of_lines)

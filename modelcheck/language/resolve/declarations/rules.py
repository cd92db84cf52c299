"""Named rules: the lines, conditions and actions that a check can remove with `without`.

In `fenced: when token >= store.fence`, the label `fenced` names the rule. Several lines may share a
label, and `without fenced` removes them all. A rule of the module instance `db` is `db.fenced`.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from modelcheck.core.model.settings import LINES
from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.module_uses import module_uses
from modelcheck.language.resolve.symbols.names import (
    EffectEntity,
    LetEntity,
    ObjectEntity,
    SymbolTable,
    TemplateEntity,
)
from modelcheck.support.diagnostics import Collector, Label, hint
from modelcheck.support.source import Span


def rules_in(part: tree.Node | tuple[object, ...]) -> Iterator[tree.Identifier]:
    """Yield the rule names in a syntax tree in source order; a name may occur several times."""
    return (n.rule for n in tree.nodes(part) if isinstance(n, tree.MayBeRule) and n.rule)


def rules_of(module: SymbolTable) -> list[str]:
    """Return the names of the rules that a check of the file may remove.

    These are its own, those of its modules, and those in the imported definitions that it reaches.
    """
    own = (d for d in module.declarations if not (isinstance(d, tree.Template) and d.members))
    names = list(rules_in(tuple(own)))
    for module_use in module_uses(module):
        names += map(module_use.outside, rules_in(module_use.template.declaration))
    return list(dict.fromkeys([*(name.name for name in names), *module.state.facts.rules.values()]))


def rule_guards(module: SymbolTable) -> dict[str, list[Span]]:
    """Return the lines of each named rule, outside templates, that labels only `when` lines."""
    own = tuple(d for d in module.declarations if not isinstance(d, tree.Template))
    labelled: dict[str, list[tree.Node]] = {}
    for node in tree.nodes(own):
        if isinstance(node, tree.MayBeRule) and node.rule:
            labelled.setdefault(node.rule.name, []).append(node)
    imported = {
        name for at, name in module.state.facts.rules.items() if at.source is not module.source
    }
    return {
        name: [line.span for line in lines]
        for name, lines in labelled.items()
        if name not in imported and all(isinstance(line, tree.When) for line in lines)
    }


def validate_rule_name(
    name: tree.Identifier, rules: Sequence[str], module: SymbolTable, collector: Collector
) -> bool:
    """Return true if `name` is one of the named rules; otherwise report an error."""
    if name.name not in rules:
        help = hint(
            name.name,
            rules,
            f"to declare it, put the name in front of a line: `{name.name}: when ...`",
        )
        for action in module.actions.values():
            if action.name.name == name.name and "." not in name.name:
                help = (
                    "`without` removes named rules; name the action first: `some_name: action "
                    f"{name.name}`"
                )
                if action.fault:
                    help = f"to disable the fault, set its budget to zero: `faults {name.name} = 0`"
        collector.error(
            "unknown-rule", f"unknown named rule `{name.name}`", name.span, help=(help,)
        )
        return False
    return _is_one_rule(name, module, collector)


def _is_one_rule(name: tree.Identifier, module: SymbolTable, collector: Collector) -> bool:
    """Return true, or else report an error, if all the lines with a label belong together.

    The file shares its labels with the definitions that it imports. But if it reaches a label only
    through other definitions of a library, then an equal name may be a coincidence.
    """
    places = [span for span, label in module.state.facts.rules.items() if label == name.name]
    if len({place.source for place in places}) < 2:
        return True
    imported = list(_definitions(module))
    for place in places:
        if place.source is not module.source and not any(d.contains(place) for d in imported):
            other = next(
                other_place for other_place in places if other_place.source is not place.source
            )
            collector.error(
                "ambiguous-rule",
                f"two files have a named rule `{name.name}`",
                name.span,
                labels=(Label(other, "one rule"), Label(place, "not imported by this file")),
                help=("rename one of them; to remove both, import the definitions that have them",),
            )
            return False
    return True


def _definitions(module: SymbolTable) -> Iterator[Span]:
    """Yield the text of each definition that a file names and that may have named rules."""
    if module.file and module.file.added:
        yield module.file.added
    words = (
        node
        for node in tree.nodes(module.declarations)
        if isinstance(node, tree.Name | tree.Identifier)
    )
    unmentioned = module.unlisted - {word.name for word in words}
    for entity in (*module.upper.values(), *module.lower.values()):
        if entity.name in unmentioned:
            continue
        match entity:
            case LetEntity():
                yield entity.value.span
            case EffectEntity() | ObjectEntity():
                yield entity.declaration.span
            case TemplateEntity():
                yield entity.written.span


def validate_rules(module: SymbolTable, rules: Sequence[str], collector: Collector) -> None:
    """Report rule names that are misplaced or reserved, and axes that name an unknown rule."""
    for node in tree.nodes(module.declarations):
        match node:
            case tree.RuleAxis(names):
                for name in names:
                    validate_rule_name(name, rules, module, collector)
            case tree.Variable(modifier="ghost" | "proof", rule=tree.Identifier() as rule):
                _reject_rule(
                    rule,
                    "a ghost variable cannot be removed",
                    "put the name on the variable's updates instead",
                    collector,
                )
            case tree.Not(tree.Parenthesized(rule=tree.Identifier() as rule)):
                _reject_rule(
                    rule,
                    "removing it would leave `not true`",
                    "move `not` inside the named rule",
                    collector,
                )
            case tree.Template(parameters=parameters) | tree.Object(parameters=parameters):
                for rule in rules_in(parameters):
                    reason = "it is in the default of a parameter"
                    _reject_rule(rule, reason, "test the rule in the template's body", collector)
            case tree.Assumption():
                for rule in rules_in(node):
                    reason = "it is in the condition of an assumption"
                    advice = f"to make the rule an assumption, write `assumption {rule.name}`"
                    _reject_rule(rule, reason, advice, collector)
            case tree.MayBeRule(rule=tree.Identifier() as rule) if rule.name in LINES:
                _reject_rule(rule, "it is a keyword in checks", "choose another name", collector)


def _reject_rule(rule: tree.Identifier, reason: str, advice: str, collector: Collector) -> None:
    headline = f"`{rule.name}` cannot be a named rule here: {reason}"
    collector.error("invalid-named-rule", headline, rule.span, help=(advice,))

"""Type-checks the `show`, `summary` and `setting` lines of templates, and builds their views.

A *view* is how reports present one `use`: the named expressions to display (`show`), a text
(`summary`), and the other values of its arguments that are worth trying (`setting`).

Like messages, these lines are elaborated by a copy of the type checker, which leaves no mark on the
model, and which keeps to itself the errors that only the settings of a check cause.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from attrs import evolve

from modelcheck.core.model.view import View
from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.module_settings import module_settings
from modelcheck.language.resolve.expressions.context import ElaborationContext
from modelcheck.language.resolve.symbols.names import Module
from modelcheck.language.resolve.symbols.scope import ExpressionSite, Scope

SHOWN = ExpressionSite("a displayed expression", ghosts=True)


def add_view(
    views: dict[str, View], e: ElaborationContext, template: tree.Template, table: Module, name: str
) -> None:
    """Add the lines of a template to the view of the outermost `use` around it.

    table  the symbol table of the template's instance, whose full name is `name`
    """
    user = name.partition(".")[0]
    if e.compared_modules is not None and user not in e.compared_modules:
        return
    outer = template.name if table.use is None else table.use.template
    for line in template.presentation:
        view = views.get(user, View(user, outer.name))
        if not _is_needed(line, e):
            views[user] = view
            continue
        aside = e.for_message()
        match line:
            case tree.Show():
                shown = line.name.name, aside.term(line.value, Scope(table, SHOWN))
                view = evolve(view, shown=(*view.shown, shown))
            case tree.Symptom():
                _require_property(aside, line.property, template)
                symptom = f"{name}.{line.property.name}", line.text
                view = evolve(view, symptoms=(*view.symptoms, symptom))
            case tree.Summary():
                view = evolve(view, summary=line.text)
            case tree.SettingList():
                settings = (*view.settings, *module_settings(aside, line, template, table))
                # The user can change only the arguments of the outermost `use`.
                view = evolve(view, settings=settings) if name == user else view
        if not aside.collector.errors:
            views[user] = view


def _is_needed(line: tree.Node, e: ElaborationContext) -> bool:
    if isinstance(line, tree.SettingList):
        return e.is_described and e.compared_modules is None
    return not (isinstance(line, tree.Show) and e.verdicts_only)


def _require_property(e: ElaborationContext, name: tree.Identifier, owner: tree.Template) -> None:
    if all(each.name.name != name.name for each in owner.properties):
        headline = f"`{owner.name.name}` has no property `{name.name}`"
        advice = "after `symptom`, name a property of this template"
        e.collector.error("unknown-property", headline, name.span, help=(advice,))


def link_stages(views: dict[str, View], declarations: Sequence[tree.Node]) -> None:
    """Give each view the earlier one that its argument `input` names, directly or through `let`."""
    lets = {each.name.name: each.value for each in declarations if isinstance(each, tree.Let)}
    upstream: dict[str, set[str]] = {}
    for use in (each for each in declarations if isinstance(each, tree.Use)):
        name = (use.alias or use.template).name
        if name not in views:
            continue
        given = [each.value for each in use.bindings if each.name.name == "input"]
        named = _names_in(given, lets) & upstream.keys()
        # An `if` may name a stage and also its input, for the checks that leave that stage out.
        earlier = {stage for each in named for stage in upstream[each]}
        upstream[name] = named | earlier
        if len(nearest := named - earlier) == 1:
            views[name] = evolve(views[name], input=nearest.pop())


def _names_in(expressions: Sequence[tree.Node], lets: Mapping[str, tree.Node]) -> set[str]:
    """Return the names in some expressions, and in the definitions that they refer to."""
    names = set[str]()
    waiting = list(expressions)
    while waiting:
        found = {each.name for each in tree.nodes(waiting.pop()) if isinstance(each, tree.Name)}
        waiting += (lets[each] for each in found - names if each in lets)
        names |= found
    return names

"""Puts the deciding step of a counterexample into words, for every view of its trace.

Step 3, `sell`, is possible only without `in_stock` (stock.model:13).
With the rule, `shop.sold < 2` is false (`shop.sold` is 2).

The *baseline* is the check with one setting undone, here with the rule `in_stock` restored. The
*deciding step* is the first at which the trace departs from it: the baseline forbids the step
(`Impossible`), gives it another result (`OtherResult`), or allows the whole trace but has a way
out of its loop or last state (`Exit`).
"""

from __future__ import annotations

import weakref
from collections import Counter
from collections.abc import Sequence
from pathlib import PurePath
from textwrap import shorten
from typing import assert_never

from attrs import evolve

from modelcheck.core.model.failure import Failure
from modelcheck.core.model.model import Check, Model
from modelcheck.core.model.settings import value_text
from modelcheck.core.model.types import Bag, Set
from modelcheck.core.model.values import show
from modelcheck.core.model.view import outermost
from modelcheck.core.results.outcome import PropertyResult
from modelcheck.core.results.trace import Trace
from modelcheck.report.diagnose.blame import blame_message, quoted
from modelcheck.report.diagnose.deciding_step import deciding_step
from modelcheck.report.diagnose.differences import Difference
from modelcheck.report.diagnose.disabled import BudgetSpent
from modelcheck.report.diagnose.first_difference import DecidingStep, Exit, Impossible, OtherResult
from modelcheck.report.diagnose.watched_step import DecidingCondition, NotOffered
from modelcheck.report.trace.cells import step_name
from modelcheck.report.trace.picture.collapsed import short_name
from modelcheck.report.trace.picture.data import Deciding
from modelcheck.support.source import Span, one_line
from modelcheck.support.text import listed, plural, prose, visible

_MOST_DIFFERENCES = 2
_LONGEST_RULE = 70  # characters of a rule's source text that are still quoted
_LONGEST_DOC = 190  # characters of an action's doc comment: two lines

_known: dict[tuple[object, ...], DecidingStep | None] = {}
"""The answers for the traces that are still in use. One report asks several times for each."""


def deciding_of(check: Check, result: PropertyResult) -> Deciding | None:
    """Find the deciding step of a result's trace and describe it; costs as `deciding_step`."""
    found = _remembered(check, result)
    if found is None or result.trace is None:
        return None
    return described(found, check.model, result.trace)


def blamed_stage(check: Check, result: PropertyResult) -> Span | None:
    """Return the `use` whose arguments cause a violation at a pipeline's sink; None if unknown."""
    if outermost(result.name) not in check.model.summaries:
        return None
    found = _remembered(check, result)
    return None if found is None else dict(check.model.uses).get(found.setting.stage)


def _remembered(check: Check, result: PropertyResult) -> DecidingStep | None:
    if result.trace is None:
        return None
    key = id(result.trace), result.name, check.edits is None, check.expectations
    if key not in _known:
        _known[key] = deciding_step(check, result)
        weakref.finalize(result.trace, _known.pop, key, None)
    return _known[key]


def described(found: DecidingStep, model: Model, trace: Trace) -> Deciding:
    """Return the sentences on a deciding step, with its number and place as plain data."""
    place = found.place
    effect = found.effect
    setting = _setting(found, trace)
    here = _cause(found, trace)
    names = [short_name(model, each.action.name) for each in trace.steps]
    subject = "This initial state"
    if found.number:
        subject = f"Step {found.number}, `{names[found.number - 1]}`,"
    match effect:
        case Impossible(why):
            headline = f"{subject} is possible only {here}."
            detail = f"{_baseline(found)}, {_obstacle(why)}."
            if _is_setting_itself(why, found):
                detail = f"{_baseline(found)}, a guard of the action is false."
        case OtherResult():
            headline = f"{subject} {'has this result' if found.number else 'occurs'} only {here}."
            detail = f"{_baseline(found)}, {_other_result(effect, names)}."
        case Exit():
            is_loop = trace.loop is not None and trace.loop < len(trace.steps)
            missing = "The exit from the loop" if is_loop else "A way to make progress"
            headline = f"{missing} is missing {here}."
            detail = f"{_baseline(found)}, {_exit(effect, found.number)}."
        case _:
            assert_never(effect)
    if isinstance(effect, Impossible) and found.number and found.setting.stage in model.collapsed:
        # The code of a stage means nothing to its user, so the action's doc comment replaces it.
        action = trace.steps[found.number - 1].action
        if outermost(action.name) in model.collapsed:
            doc = shorten(prose(action.doc), _LONGEST_DOC, placeholder=" ...")
            detail = doc or f"{_baseline(found)}, it is not allowed."
    return Deciding(
        found.number,
        isinstance(effect, Exit),
        found.setting.kind,
        visible(setting),
        None if place is None else place.source.path,
        None if place is None else place.line,
        visible(headline),
        visible(detail),
    )


def _cause(found: DecidingStep, trace: Trace) -> str:
    """Name the cause and its place, as the end of a sentence: "since your edit (stock.model:9)"."""
    undone = found.setting
    remarks = [] if found.place is None else [_file_and_line(found.place)]
    match undone.kind:
        case "rule":
            cause = f"without `{undone.name}`"
        case "edit":
            cause = "since your edit"
            remarks += [_file_and_line(each) for each in undone.places if each != found.place]
        case "setting":
            settings = {each.name: each for each in (undone, *found.others)}.values()
            cause = "with " + listed(f"`{each.name} = {each.value}`" for each in settings)
            if all(each.is_default for each in settings):
                cause += ", the default" if len(settings) == 1 else ", the defaults"
        case _:
            cause = f"with `{_setting(found, trace)}`"
    return f"{cause} ({', '.join(remarks)})" if remarks else cause


def _file_and_line(place: Span) -> str:
    return f"{PurePath(place.source.path).name}:{place.line}"


def _setting(found: DecidingStep, trace: Trace) -> str:
    """Format the setting as a check writes it: `fenced`, `MAX = 3` or `faults crash = 2`."""
    setting = found.setting
    if setting.kind in ("parameter", "setting"):
        return f"{setting.name} = {setting.value}"
    if setting.kind == "faults" and found.number and not isinstance(found.effect, Exit):
        action = trace.steps[found.number - 1].action
        if action.fault:
            return f"faults {action.name} = {value_text(action.at_most)}"
    return setting.name


def _baseline(found: DecidingStep) -> str:
    """Name what the trace is compared with, as the beginning of a sentence."""
    setting = found.setting
    effect = found.effect
    if setting.kind == "edit":
        is_update = isinstance(effect, OtherResult) and len(setting.places) == 1
        is_quoted = is_update and 0 < len(setting.before) <= _LONGEST_RULE
        return f"Before the edit (`{setting.before}`)" if is_quoted else "Before the edit"
    if setting.kind in ("parameter", "setting"):
        return f"With `{setting.name} = {setting.before}`"
    if setting.kind == "faults":
        return f"In the check `{setting.before}`" if setting.before else "With the original budgets"
    if setting.second_rule:
        return f"With this rule and `{setting.second_rule}`"
    # Where no condition is shown, the rule's own line says what it does.
    is_update = isinstance(effect, OtherResult) and effect.condition is None
    line = None if found.place is None else one_line(found.place)
    if is_update and line and len(line.text) <= _LONGEST_RULE and not line.text.startswith("rule "):
        return f"With the rule ({quoted(line)})"
    return "With the rule"


def _is_setting_itself(why: object, found: DecidingStep) -> bool:
    """Return true for a guard such as `when not FENCED`, whose value the baseline has just said."""
    span = why.why.span if isinstance(why, DecidingCondition) else None
    return (
        span is not None and found.setting.kind == "parameter" and span.text == found.setting.name
    )


def _obstacle(why: DecidingCondition | NotOffered | BudgetSpent | Failure | None) -> str:
    match why:
        case DecidingCondition():
            return _condition(why)
        case NotOffered(binder, value):
            span = binder.domain.span
            domain = "its domain" if span is None else quoted(span)
            return f"{binder.name} = {show(binder.type, value)} is not in {domain}"
        case BudgetSpent(most):
            return f"it can happen at most {plural(most, 'time')}" if most else "it cannot happen"
        case Failure():
            return why.reason
        case None:
            return "it is not allowed"
        case _:
            assert_never(why)


def _condition(condition: DecidingCondition) -> str:
    parts = {part.span.text: part for part in condition.why.parts}
    why = evolve(condition.why, parts=tuple(parts.values()))
    shown = {*parts, *(name for name, _ in why.witnesses)}
    names = [f"{name} = {value}" for name, value in condition.names if name not in shown]
    # The deciding part may be in the body of a `let`, whose arguments then give the names.
    names += [call.value for call in why.calls[-1:] if call.value]
    text = blame_message(why) + (f" for {', '.join(names)}" if names else "")
    return "; ".join([text, *why.choices])


def _other_result(result: OtherResult, actions: Sequence[str]) -> str:
    phrases = [_difference(each) for each in result.differences[:_MOST_DIFFERENCES]]
    if (left := len(result.differences) - len(phrases)) > 0:
        phrases.append(f"{plural(left, 'more value')} would differ")
    text = listed(phrases) or "it raises no error"
    if result.condition is not None:
        text = f"{_condition(result.condition)}, so {text}"
    if result.impossible is not None:
        action = actions[result.impossible - 1]
        text += f". Step {result.impossible}, `{action}`, would then be impossible"
    return text


def _difference(difference: Difference) -> str:
    """Say what a variable would be in the baseline; of a set or bag, by its elements."""
    place = difference.place
    ours = difference.type
    theirs = difference.baseline_type
    value = difference.value
    other = difference.baseline_value
    if not (isinstance(ours, Set | Bag) and isinstance(theirs, Set | Bag)):
        return f"`{place}` would be {show(theirs, other)} instead of {show(ours, value)}"
    assert isinstance(value, tuple) and isinstance(other, tuple)
    have = Counter(show(ours.element, each) for each in value)
    would_have = Counter(show(theirs.element, each) for each in other)
    phrases: list[str] = []
    for verb, items in ("have", would_have - have), ("not have", have - would_have):
        # A bag may hold the element in both states, but not equally often.
        shown = (f"another {each}" if have[each] and would_have[each] else each for each in items)
        phrases += [f"{verb} {', '.join(shown)}"] if items else []
    return f"`{place}` would {' and '.join(phrases)}"


def _exit(way: Exit, number: int) -> str:
    before = [f"step {number}"] if number else []
    before += (f"`{step_name(step)}`" for step in way.after)
    when = f"after {listed(before)}" if before else "in the initial state"
    return f"`{step_name(way.step)}` can be taken {when}"

"""Puts into words which steps of a counterexample depend on an edit or a setting, for every view.

Step 3, `sell`, is possible only without `in_stock` (stock.model:13).
With the rule, `shop.sold < 2` is false (`shop.sold` is 2).
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from textwrap import shorten
from typing import assert_never

from attrs import evolve

from modelcheck.core.model.failure import Failure
from modelcheck.core.model.model import Model
from modelcheck.core.model.settings import value_text
from modelcheck.core.model.types import Bag, Set
from modelcheck.core.model.values import show
from modelcheck.core.model.view import outermost
from modelcheck.core.results.runs.cells import short_name, step_name
from modelcheck.core.results.runs.excerpt import file_and_line, quoted
from modelcheck.core.results.runs.explained import Deciding
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.attempts import BudgetSpent
from modelcheck.explaining.diagnose.blame import blame_message
from modelcheck.explaining.diagnose.differences import Difference
from modelcheck.explaining.diagnose.differing_steps import (
    Dependence,
    DifferingStep,
    Impossible,
    Missing,
    OtherActionDue,
    OtherResult,
    WhyImpossible,
)
from modelcheck.explaining.diagnose.watched_step import DecidingCondition, NotOffered
from modelcheck.support.source import one_line
from modelcheck.support.text import first_of, listed, plural, prose, visible

_MOST_DIFFERENCES = 2
_MOST_NUMBERS = 8  # of steps in one sentence
_LONGEST_RULE = 70  # characters of a rule's source text that are still quoted
_LONGEST_DOC = 190  # characters of an action's doc comment: two lines


def described(found: Dependence, model: Model, trace: Trace) -> Deciding:
    """Return the sentences on a dependence, with its steps and its place as plain data."""
    names = [short_name(model, step.action.name) for step in trace.steps]
    marked = [step for step in found.steps if not isinstance(step.effect, Missing)]
    last = found.steps[-1]
    place = found.steps[0].place
    sentences = list(_details(found, model, trace, names))
    if found.changes_property:
        sentences.append("The property differs too, and would hold at the end of this trace.")
    if not found.is_complete:
        sentences.append("The later steps could not be compared.")
    numbers = [step.number for step in marked]
    # A design should tolerate its faults. The fault may only prepare the step that does the harm.
    is_fault = len(marked) == 1 and numbers[0] > 0 and trace.steps[numbers[0] - 1].action.fault
    if is_fault and isinstance(last.effect, OtherResult) and last.effect.impossible is not None:
        numbers.append(last.effect.impossible)
    if found.setting.kind == "faults" and marked:
        sentences.append("If the design should tolerate that, the mistake is in another step.")
    return Deciding(
        last.number if found.is_deciding and not is_fault else None,
        tuple(numbers),
        last.number if isinstance(last.effect, Missing) else None,
        found.setting.kind,
        visible(_setting(found, trace)),
        None if place is None else place.source.path,
        None if place is None else place.line,
        visible(f"{_claim(marked, names)} {_cause(found, trace)}."),
        visible(" ".join(sentences)),
    )


def _claim(marked: Sequence[DifferingStep], names: Sequence[str]) -> str:
    """Begin the headline: "Steps 2 and 6, `read`, are possible only"."""
    if not marked:
        return "A step is missing"
    is_impossible = all(isinstance(step.effect, Impossible) for step in marked)
    numbers = [step.number for step in marked]
    if numbers == [0]:
        return f"This initial state {'is possible' if is_impossible else 'occurs'} only"
    subject = _steps(numbers).capitalize()
    name, *other_names = {names[number - 1] if number else "init" for number in numbers}
    if not other_names:
        subject += f", `{name}`,"
    if len(marked) == 1:
        return f"{subject} {'is possible' if is_impossible else 'has this result'} only"
    return f"{subject} {'are possible' if is_impossible else 'have these results'} only"


def _steps(numbers: Sequence[int]) -> str:
    texts = list(map(str, numbers))
    if len(texts) == 1:
        return f"step {texts[0]}"
    return (
        f"steps {listed(texts) if len(texts) <= _MOST_NUMBERS else first_of(texts, _MOST_NUMBERS)}"
    )


def _details(found: Dependence, model: Model, trace: Trace, names: Sequence[str]) -> Iterator[str]:
    """Yield the sentences on what the baseline does instead.

    Of many steps, only the first and the last are explained, each with those that differ alike.
    """
    marked = [step for step in found.steps if not isinstance(step.effect, Missing)]
    texts = [_instead(found, step, model, trace, names) for step in marked]
    opening = f"{_baseline(found)}, "
    for text in dict.fromkeys(texts[:1] + texts[-1:]):
        alike = [step for step, its_text in zip(marked, texts, strict=True) if its_text == text]
        steps = "" if len(alike) == len(found.steps) else _steps([step.number for step in alike])
        if doc := _doc_in_stage(found, alike[0], model, trace):
            yield f"{steps.capitalize()}: {doc}" if steps else doc
        elif found.setting.kind != "edit" or text != _obstacle(None):  # else, a new action
            sentence = f"{opening}in {steps}, {text}." if steps else f"{opening}{text}."
            yield sentence[0].upper() + sentence[1:]
            opening = ""
    last = found.steps[-1]
    if isinstance(last.effect, Missing):
        yield f"{opening or 'Also, '}{_missing(last.effect, last.number)}."


def _is_in_stage(found: Dependence, step: DifferingStep, model: Model, trace: Trace) -> bool:
    """Return true for a forbidden step of a stage, whose code means nothing to its user."""
    if not (isinstance(step.effect, Impossible) and step.number):
        return False
    owner = outermost(trace.steps[step.number - 1].action.name)
    return found.setting.stage in model.collapsed and owner in model.collapsed


def _doc_in_stage(found: Dependence, step: DifferingStep, model: Model, trace: Trace) -> str:
    """Return the doc comment that replaces the explanation of a stage's step; "" if none does."""
    if not _is_in_stage(found, step, model, trace):
        return ""
    doc = prose(trace.steps[step.number - 1].action.doc)
    return shorten(doc, _LONGEST_DOC, placeholder=" ...")


def _instead(
    found: Dependence, step: DifferingStep, model: Model, trace: Trace, names: Sequence[str]
) -> str:
    """Say what happens in the baseline instead of a step of the trace."""
    effect = step.effect
    if isinstance(effect, OtherResult):
        return _other_result(effect, names)
    assert isinstance(effect, Impossible)
    if _is_in_stage(found, step, model, trace):
        return _doc_in_stage(found, step, model, trace) or _obstacle(None)
    if _is_setting_itself(effect.why, found):
        return "a guard of the action is false"
    return _obstacle(effect.why)


def _cause(found: Dependence, trace: Trace) -> str:
    """Name the cause and its place, as the end of a sentence: "since your edit (stock.model:9)"."""
    undone = found.setting
    places = [step.place for step in found.steps if step.place is not None]
    match undone.kind:
        case "rule":
            rules = filter(None, (undone.name, undone.second_rule))
            cause = "without " + listed((f"`{rule}`" for rule in rules), "or")
        case "edit":
            cause = "since your edit"
            places += undone.places
        case "setting":
            settings = {setting.name: setting for setting in (undone, *found.others)}.values()
            cause = "with " + listed(f"`{setting.name} = {setting.value}`" for setting in settings)
            if all(setting.is_default for setting in settings):
                cause += ", the default" if len(settings) == 1 else ", the defaults"
        case _:
            cause = f"with `{_setting(found, trace)}`"
    remarks = dict.fromkeys(map(file_and_line, places))
    return f"{cause} ({', '.join(remarks)})" if remarks else cause


def _setting(found: Dependence, trace: Trace) -> str:
    """Format the setting as a check writes it: `fenced`, `MAX = 3` or `faults crash = 2`."""
    setting = found.setting
    if setting.kind in ("parameter", "setting"):
        return f"{setting.name} = {setting.value}"
    if setting.kind == "faults":
        taken = (
            step for step in found.steps if step.number and not isinstance(step.effect, Missing)
        )
        actions = [trace.steps[step.number - 1].action for step in taken]
        budgets = (
            f"{action.name} = {value_text(action.budget)}" for action in actions if action.fault
        )
        return f"faults {', '.join(dict.fromkeys(budgets))}".rstrip()
    return setting.name


def _baseline(found: Dependence) -> str:
    """Name what the trace is compared with, as the beginning of a sentence."""
    setting = found.setting
    effects = [step.effect for step in found.steps]
    if setting.kind == "edit":
        is_update = all(isinstance(effect, OtherResult) for effect in effects)
        is_quoted = (
            is_update and len(setting.places) == 1 and 0 < len(setting.before) <= _LONGEST_RULE
        )
        return f"Before the edit (`{setting.before}`)" if is_quoted else "Before the edit"
    if setting.kind in ("parameter", "setting"):
        return f"With `{setting.name} = {setting.before}`"
    if setting.kind == "faults":
        return f"In the check `{setting.before}`" if setting.before else "With the original budgets"
    if setting.second_rule:
        return "With both rules"
    # Where no condition is shown, the rule's own line says what it does.
    is_update = all(
        isinstance(effect, OtherResult) and effect.condition is None for effect in effects
    )
    place, *other_places = {step.place for step in found.steps}
    line = None if place is None or other_places else one_line(place)
    if is_update and line and len(line.text) <= _LONGEST_RULE and not line.text.startswith("rule "):
        return f"With the rule ({quoted(line)})"
    return "With the rule"


def _is_setting_itself(why: object, found: Dependence) -> bool:
    """Return true for a guard such as `when not FENCED`, whose value the baseline has just said."""
    span = why.why.span if isinstance(why, DecidingCondition) else None
    return (
        span is not None and found.setting.kind == "parameter" and span.text == found.setting.name
    )


def _obstacle(why: WhyImpossible) -> str:
    match why:
        case DecidingCondition():
            return _condition(why)
        case NotOffered(binder, value):
            span = binder.domain.span
            domain = "its domain" if span is None else quoted(span)
            return f"{binder.name} = {show(binder.type, value)} is not in {domain}"
        case BudgetSpent(most):
            return f"it can happen at most {plural(most, 'time')}" if most else "it cannot happen"
        case OtherActionDue(("end",)):
            return "the process would have ended"
        case OtherActionDue(expected):
            return f"{listed((f'`{name}`' for name in expected), 'or')} would come next"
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
    phrases = [_difference(difference) for difference in result.differences[:_MOST_DIFFERENCES]]
    if (left := len(result.differences) - len(phrases)) > 0:
        phrases.append(f"{plural(left, 'more value')} would differ")
    text = listed(phrases) or "it raises no error"
    if result.condition is not None:
        text = f"{_condition(result.condition)}, and {text}"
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
    have = Counter(show(ours.element, element) for element in value)
    would_have = Counter(show(theirs.element, element) for element in other)
    phrases: list[str] = []
    for verb, items in ("have", would_have - have), ("not have", have - would_have):
        # A bag may hold the element in both states, but not equally often.
        shown = (
            f"another {element}" if have[element] and would_have[element] else element
            for element in items
        )
        phrases += [f"{verb} {', '.join(shown)}"] if items else []
    return f"`{place}` would {' and '.join(phrases)}"


def _missing(way: Missing, number: int) -> str:
    before = [f"step {number}"] if number else []
    before += (f"`{step_name(step)}`" for step in way.after)
    when = f"after {listed(before)}" if before else "in the initial state"
    verb = "would have another result" if way.is_enabled else "can be taken"
    return f"`{step_name(way.step)}` {verb} {when}"

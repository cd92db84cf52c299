"""The verdict for a random history equals that of trying every order of its operations.

The oracle shares no code with the tool: its objects are the Python ones of
`unit/core/linearizability`.
"""

from __future__ import annotations

import json
import random
from collections import Counter
from collections.abc import Iterable
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from modelcheck.conformance.histories.checker import HistoryChecker
from modelcheck.conformance.histories.objects import load_object
from modelcheck.support.limits import Limits
from tests.markers import nightly_after
from tests.unit.core.linearizability.objects import OBJECTS, Object

STYLES = ("lines", "ties", "intervals")
"""How the order is recorded: by line numbers, by coarse timestamps, or by intervals."""


class Call(NamedTuple):
    """An operation; `end` is None if it was abandoned."""

    caller: int
    key: int
    name: str
    arguments: tuple[Any, ...]
    answer: Any
    begin: int
    end: int | None


@cache
def checker_for(object: Object) -> HistoryChecker:
    arguments = object.bindings.replace("Digit", "int").replace("= Client", "= Text")
    return HistoryChecker(load_object(f"{object.name}({arguments})"), Limits())


def draw(object: Object, chance: random.Random) -> list[Call]:
    """Draw a history of a correct object, and often change one result."""
    keys = chance.choice((1, 1, 2))
    free_at = [0] * chance.randint(2, 4)
    planned = []
    for _ in range(chance.randint(3, 9)):
        caller = chance.randrange(len(free_at))
        begin = free_at[caller] + chance.randint(1, 6)
        end = begin + chance.randint(1, 9)
        free_at[caller] = end
        name, arguments = chance.choice(object.calls)
        arguments = tuple(f"c{caller}" if each == "me" else each for each in arguments)
        # Multiplying makes all times distinct.
        times = (begin * 4 + caller, end * 4 + caller)
        call = Call(caller, chance.randrange(keys), name, arguments, None, *times)
        planned.append((chance.uniform(*times), call))
    states = [object.first] * keys
    calls = []
    for _, call in sorted(planned):
        effect = object.run(call.name, call.arguments, states[call.key])
        abandoned = chance.random() < 0.2 or (effect is None and chance.random() < 0.7)
        if effect is not None and not (abandoned and chance.random() < 0.5):
            answer, states[call.key] = effect
            call = call._replace(answer=answer)
        calls.append(call._replace(end=None) if abandoned else call)
    if changeable := [n for n, c in enumerate(calls) if c.end and c.name in object.answers]:
        changed = chance.choice(changeable)
        answer = chance.choice(object.answers[calls[changed].name])
        calls[changed] = calls[changed]._replace(answer=answer)
    return sorted(calls, key=lambda call: call.begin)


def recorded(calls: list[Call], style: str, chance: random.Random) -> tuple[list[Call], list[Any]]:
    """Return the calls with the times that the file claims, and the lines of the file."""
    claimed, lines = [], []
    for call in calls:
        begin = time_of(call.begin, style, chance)
        opening = {"call": call.name, "args": call.arguments, "by": call.caller, "key": call.key}
        lines.append((call.begin, opening | stamp(begin, style)))
        if call.end is None:
            lines.append((call.begin + 0.5, {"abandon": call.caller}))
            claimed.append(call._replace(begin=begin[0]))
            continue
        end = time_of(call.end, style, chance)
        answer = next(iter(call.answer), None) if isinstance(call.answer, tuple) else call.answer
        lines.append((call.end, {"return": answer, "by": call.caller} | stamp(end, style)))
        claimed.append(call._replace(begin=begin[0], end=end[1]))
    return claimed, [line for _, line in sorted(lines, key=lambda pair: pair[0])]


def time_of(moment: int, style: str, chance: random.Random) -> tuple[int, int]:
    if style == "ties":
        return moment // 16, moment // 16
    # The earliest times stay in order, so that a caller's own order implies no tighter bound.
    return (moment - 5, moment + chance.randrange(24)) if style == "intervals" else (moment, moment)


def stamp(time: tuple[int, int], style: str) -> dict[str, Any]:
    return {"lines": {}, "ties": {"time": time[0]}, "intervals": {"time": time}}[style]


def has_an_order(object: Object, left: list[Call], states: dict[int, Any]) -> bool:
    """Try every order of the calls, which are listed in the order in which they were made."""
    if all(call.end is None for call in left):
        return True
    for position, call in enumerate(left):
        must_wait = any(
            other.end is not None
            and (other.end < call.begin or (other.caller == call.caller and earlier < position))
            for earlier, other in enumerate(left)
        )
        effect = None if must_wait else object.run(call.name, call.arguments, states[call.key])
        if effect is None or (call.end is not None and effect[0] != call.answer):
            continue
        if has_an_order(
            object, left[:position] + left[position + 1 :], states | {call.key: effect[1]}
        ):
            return True
    return False


def compare(object: Object, style: str, seeds: Iterable[int], path: Path) -> Counter[str]:
    verdicts = Counter[str]()
    checker = checker_for(object)
    for seed in seeds:
        chance = random.Random(seed)
        calls, lines = recorded(draw(object, chance), style, chance)
        if all(call.end is None for call in calls):
            continue
        path.write_text("".join(f"{json.dumps(line)}\n" for line in lines), "utf-8")
        expected = has_an_order(object, calls, dict.fromkeys((0, 1), object.first))
        (history,) = checker.read([str(path)])
        verdict = checker.check(history).verdict
        assert verdict == ("linearizable" if expected else "not linearizable"), (seed, lines)
        verdicts[verdict] += 1
    return verdicts


@pytest.mark.ci_cases(3)
@pytest.mark.slow
@pytest.mark.parametrize("style", nightly_after(2, STYLES))
@pytest.mark.parametrize("object", OBJECTS, ids=lambda each: each.name)
def test_the_verdict_is_that_of_brute_force(object: Object, style: str, tmp_path: Path) -> None:
    verdicts = compare(object, style, range(150), tmp_path / "history.jsonl")
    assert min(verdicts["linearizable"], verdicts["not linearizable"]) >= 15


@pytest.mark.nightly
def test_keys_whose_times_are_equal_get_the_verdict_of_brute_force(tmp_path: Path) -> None:
    register = next(each for each in OBJECTS if each.name == "Register")
    checker, path = checker_for(register), tmp_path / "history.jsonl"
    writes = [call for call in register.calls if call[0] == "write"]
    only_together = 0
    for seed in range(600):
        chance = random.Random(seed)
        calls = []
        for caller in range(3):
            keys = chance.sample(range(3), 3) if seed % 2 else chance.choices(range(2), k=3)
            times = sorted(chance.choices((0, 16), (9, 1), k=6))
            for key, begin, end in zip(keys, times[::2], times[1::2], strict=True):
                name, arguments = chance.choice(writes) if chance.random() < 0.5 else ("read", ())
                written = register.run(*chance.choice(writes), register.first)
                assert written is not None
                state = written[1]
                effect = register.run(name, arguments, chance.choice((register.first, state)))
                assert effect is not None
                calls.append(Call(caller, key, name, arguments, effect[0], begin, end))
        lines = [line for call in calls for line in recorded([call], "ties", chance)[1]]
        path.write_text("".join(f"{json.dumps(line)}\n" for line in lines), "utf-8")
        result = checker.check(checker.read([str(path)])[0])
        expected = has_an_order(register, calls, dict.fromkeys(range(3), register.first))
        assert result.verdict == ("linearizable" if expected else "not linearizable"), seed
        only_together += bool(result.violation and result.violation.keys)
    assert only_together >= 5


@pytest.mark.nightly
def test_new_histories_get_the_verdict_of_brute_force(
    new_seeds: Iterable[int], tmp_path: Path
) -> None:
    for seed in new_seeds:
        object, style = OBJECTS[seed % len(OBJECTS)], STYLES[seed % len(STYLES)]
        compare(object, style, [seed], tmp_path / "history.jsonl")

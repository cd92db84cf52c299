"""Compressed states give the outcomes of raw ones, however often their dictionaries grow."""

from __future__ import annotations

from pathlib import Path

import pytest
from attrs import evolve

from modelcheck.core.model.model import Check
from modelcheck.engines.native.engine import NativeRun
from modelcheck.engines.native.kernel_config import Tuning
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search import native as search
from modelcheck.language.loading import loader
from modelcheck.report.reasons import stop_texts
from modelcheck.support.limits import Limits
from tests.outcomes import differences
from tests.tuning import SANITY

MODELS = Path(__file__).parents[5] / "benchmarks/search/models"
RAW, CRAMPED = Tuning(wide=10**6), evolve(SANITY, same_hash=False)
WIDE = """protocol Wide
sort Node
type Bit = 1..{bits}
state
  each Node
    marks: set of Bit = {{}}
  s
    turn: Node in Node
    seen: set of Bit = {{}}
fair action mark(n in Node, b in {{1, {bits}}})
  when s.turn == n
  n.marks += b
  s.seen += b
action hand_over(n in Node)
  s.turn.marks -= 1
  s.turn := n
invariant Few
  exists n in Node: size(n.marks) == 0
always possible Clean
  size(s.seen) == 0
liveness Full
  forall n in Node: s.turn == n ~> size(n.marks) == 2
check c
  Node = 3
  expect holds
"""


def agree(check: Check, *tunings: Tuning, limits: Limits | None = None) -> None:
    how = SearchOptions(limits=limits or Limits(), threads=2, keep_going=True)
    right = search.native(check, evolve(how, symmetry=False, tuning=RAW))
    for tuning in tunings:
        assert not list(differences(search.native(check, evolve(how, tuning=tuning)), right))


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("bits", [16, 31, 32, 33, 63, 64, 65, 129, 256])
def test_parts_on_both_sides_of_each_border(bits: int) -> None:
    check = loader.load_source(loader.decode("wide.model", WIDE.format(bits=bits).encode()))["c"]
    assert NativeRun(check).config.compressed == (bits >= 64)
    agree(check, SANITY)


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(("name", "check"), [("mutex", "c8"), ("replicated_log", "e3n3")])
def test_threads_share_dictionaries_that_grow(name: str, check: str) -> None:
    agree(
        loader.load(MODELS / f"{name}.model")[check],
        Tuning(),
        CRAMPED,
        limits=Limits(states=30_000),
    )


@pytest.mark.slow
def test_dictionaries_count_for_the_limit_of_memory() -> None:
    run = NativeRun(
        loader.load(MODELS / "mutex.model")["c8"], SearchOptions(limits=Limits(memory=8 << 20))
    )
    assert stop_texts(run.explored.limits) == ("memory: 8M",)
    assert run.explored.bytes <= 8 << 20
    assert all(run.store.index_of(code) >= 0 for code in run.codes(5))


@pytest.mark.slow
def test_a_dictionary_doubles_only_while_memory_is_ample() -> None:
    limits = Limits(states=30_000, memory=2 << 30)
    store = NativeRun(loader.load(MODELS / "mutex.model")["c8"], SearchOptions(limits=limits)).store
    store.evict()
    dictionary, words = max(store._dictionaries, key=lambda pair: pair[0].capacity)
    before = dictionary.count = dictionary.capacity
    too_few_to_double = 8 * (words + 1) * (2 * before + store.config.block) - 1
    store.reserve(store.budget - store.bytes - too_few_to_double)
    store._grow_dictionaries()
    assert before < dictionary.capacity < 2 * before + store.config.block


@pytest.mark.slow
@pytest.mark.parametrize("keys", [255, 256, 257])
def test_the_widest_states_that_are_compressed(keys: int) -> None:
    text = f"protocol P\nstate\n  s\n    m: map 1..{keys} to set of 1..64 = {{}}\n"
    text += (
        f"action a(k in {{1, {keys}}}, b in {{1, 64}})\n  s.m[k] += b\ncheck c\n  expect holds\n"
    )
    run = NativeRun(loader.load_source(loader.decode("p.model", text.encode()))["c"])
    assert (run.stats.distinct, run.config.compressed) == (16, keys <= 256)


def counter(words: int, last: int) -> Check:
    """Return a model whose states differ in only one part, which compression cannot shorten."""
    text = "protocol P\nstate\n  s\n    n: 0..1099511627775 = 0\n"  # 40 bits
    text += "".join(f"    pad{i}: set of 1..64 = {{}}\n" for i in range(1, words))
    text += f"action a(k in 0..1)\n  when s.n < {last}\n  s.n := min(2 * s.n + k, {last})\n"
    text += f"stops when true\ninvariant Below\n  s.n < {last}\ncheck c\n  expect Below fails\n"
    return loader.load_source(loader.decode("p.model", text.encode()))["c"]


@pytest.mark.parametrize("words", [4, 5])
def test_the_narrowest_states_that_are_compressed(words: int) -> None:
    run = NativeRun(counter(words, 100))
    assert (run.config.words, run.config.compressed) == (words, words >= 5)
    agree(counter(words, 100), Tuning())

"""Which fragments of IR are reused. `tests/fuzz/test_edits.py` compares them with new ones."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from attrs import evolve

from modelcheck.core.model.model import Check, Invariant, Model, Refinement
from modelcheck.core.model.terms import Compare, Name, Number
from modelcheck.core.model.types import Range
from modelcheck.engines.native import background_compile, compiler
from modelcheck.engines.native.histories import Marker, histories_of
from modelcheck.engines.native.lower import fragments, program, steps, stored
from modelcheck.engines.native.lower.claims import Predicate, lower_claims, lower_walks
from modelcheck.engines.native.lower.context import Context
from modelcheck.engines.native.lower.mapping import lower_mapped
from modelcheck.engines.native.lower.pending import SearchAddresses, lower_pending
from modelcheck.engines.native.lower.program import Program, lower
from modelcheck.engines.native.lower.target import Target
from modelcheck.engines.native.symmetry import NO_SYMMETRY, symmetry_of
from modelcheck.language.loading import loader
from modelcheck.support import cache
from tests import corpus
from tests.outcomes import differences
from tests.searching import plain_search
from tests.uncached import cached, uncached

TEXT = """\
protocol P
sort Node
state
  s
    x: 0..3 = 0
    seen: set of Node = {}
  each Node
    volatile up: bool = true
fair action go(n in Node)
  when n.up and s.x < 2
  s.x += 1
  s.seen += n
fault crash(n in Node)
  n.up := false
stops when s.x >= 2
constraint s.x <= 3
invariant Low
  s.x < 3
check c
  Node = 2
  faults crash = 1
  expect holds
"""


@pytest.fixture(autouse=True)
def folder(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Iterator[Path]:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    # A slow machine must not make a search lower its model for the optimiser.
    monkeypatch.setattr("modelcheck.engines.native.tier_up._KERNEL_SECONDS", float("inf"))
    with cached():
        yield tmp_path / "modelcheck"
        monkeypatch.undo()  # first, or a patch of the same names would switch the cache on again


@pytest.fixture
def lowerings(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The name of an action or a property, each time that one is lowered."""
    names, write, require = list[str](), steps._Writer.write, program.report_unless
    monkeypatch.setattr(steps._Writer, "write", lambda w: (names.append(w.action.name), write(w)))

    def report_unless(c: Context, number: int, *more: Any) -> None:
        names.append(c.model.properties[number].name)
        require(c, number, *more)

    monkeypatch.setattr(program, "report_unless", report_unless)
    return names


ALL = ["go", "crash", "Low"]


def check_of(text: str = TEXT) -> Check:
    return loader.load_source(loader.decode("p.model", text.encode()))["c"]


def code(made: Program) -> tuple[object, ...]:
    module = made.module
    tables = made.record_words, made.choices, made.may_meet, made.result_types
    return module.text(), module.addresses, module.parts, module.polls, tables


def assert_fresh(make: Callable[[], Program]) -> None:
    """Whether it is written to the cache or read from it, the code is what lowering gives."""
    first, second = make(), make()
    with uncached():
        assert code(first) == code(second) == code(make())


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        ("fault ", "# new\n\n## It crashes.\nfault  ", []),
        ("s.x < 2", "s.x < 1", ["go"]),
        ("s.x < 3", "s.x < 1", ["Low"]),
        ("s.x >= 2", "s.x >= 1", []),
        ("crash = 1", "crash = 3", ["crash"]),
        ("x: 0..3", "x: 0..4", ALL),
    ],
)
def test_an_edit_is_lowered_and_nothing_else(
    old: str, new: str, expected: list[str], lowerings: list[str]
) -> None:
    lower(check_of().model, 0)
    lower(check_of(TEXT.replace(old, new)).model, 0)
    lower(check_of().model, 0)
    assert lowerings == ALL + expected


def test_a_fragment_cannot_read_what_is_not_in_its_key() -> None:
    c = program.context_of(check_of().model, Target(level=0))
    with pytest.raises(AssertionError, match="closure"):
        fragments.define(c, lambda _: c.model)
    seen = fragments.define(c, _model_of)
    assert not any(each.body for each in seen.actions) and not seen.property("Low").parts
    assert seen.stops is None and seen.constraint is None and not seen.settings


def _model_of(c: Context) -> Any:
    return c.model


def test_an_entry_drops_its_oldest_fragments(
    lowerings: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(stored, "_MOST_UNUSED", 1)
    for bound in (1, 2, 3, 2, 1):
        lower(check_of(TEXT.replace("s.x < 2", f"s.x < {bound}")).model, 0)
    assert lowerings == [*ALL, "go", "go", "go"]


def _variants(model: Model) -> Iterator[Callable[[], Program]]:
    """Ways to lower one model, each of which differs from an earlier one in a single input."""
    symmetry, kind = symmetry_of(model), Range(0, 1)
    one = (Number(1, type=kind),)
    goal = Invariant("goal", (Compare("<", (Name("k", type=kind),), one),))
    yield lambda: lower(model, 0)
    yield lambda: lower(model, 2)
    yield lambda: lower(model, 0, symmetry)
    yield lambda: lower(model, 0, detailed=True)
    yield lambda: lower_walks(model, (), 0)
    for value, fair in ((0, False), (1, False), (1, True)):
        claims = [Predicate(goal, {"k": (kind, value)})]
        yield lambda claims=claims, fair=fair: lower_claims(model, claims, 0, fair=fair)
    for known in ((8, 16, 24, 32, 40), (8, 16, 0, 32, 40), (48, 56, 64, 72, 80)):
        yield lambda known=known: lower_pending(model, SearchAddresses(*known), 0, NO_SYMMETRY)
    for line in (0, 1):
        flag = next(each for each in model.variables if each.name == "up")
        abstract = evolve(model, variables=(evolve(flag, position=0),), actions=())
        mapping = (("n", Compare("<", (Number(line, type=kind),), one)),)
        each = Refinement("r", abstract, mapping)
        yield lambda each=each: lower_mapped(model, each, 0)


def test_every_option_is_part_of_the_key() -> None:
    variants = list(_variants(check_of(TEXT.replace("Node = 2", "Node = 4")).model))
    for make in variants:
        assert_fresh(make)
    assert len({str(code(make())) for make in variants}) == len(variants)


def test_other_source_code_has_other_entries(
    lowerings: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    lower(model := check_of().model, 0)
    monkeypatch.setattr(stored, "code_stamp", lambda: "edited")
    lower(model, 0)
    assert lowerings == 2 * ALL


def test_a_process_that_is_older_than_the_source_uses_no_entry(
    lowerings: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    changed = max(os.stat(each).st_ctime_ns for each in cache._code())
    monkeypatch.setattr(stored, "is_code_current", cache.is_code_current)
    for started, expected in ((changed - 1, 1), (changed, 2), (changed, 2), (changed - 1, 3)):
        monkeypatch.setattr(cache, "_STARTED_NS", started)
        cache._file_times.cache_clear()
        lower(check_of().model, 0)
        assert lowerings == expected * ALL
    monkeypatch.setattr(cache, "_STARTED_NS", changed)
    cache._file_times.cache_clear()
    assert cache.is_code_current()
    monkeypatch.setattr(cache, "_STARTED_NS", changed - 1)  # as if a file had changed since
    monkeypatch.setitem(sys.modules, "imported_late", cache)
    assert not cache.is_code_current()
    cache._file_times.cache_clear()


def test_another_processor_compiles_the_cached_ir_again(
    lowerings: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    compiled, object_code = list[str](), background_compile.object_code
    monkeypatch.setattr(
        background_compile,
        "object_code",
        lambda text, *how: (compiled.append(text), object_code(text, *how))[1],
    )
    name, features = compiler.processor()
    for processor, expected in ((name, 1), (name, 1), ("generic", 2)):
        monkeypatch.setattr(
            compiler, "processor", lambda processor=processor: (processor, features)
        )
        background_compile.compile_ir.cache_clear()
        assert plain_search(check_of(TEXT.replace("s.x >= 2", "true"))).as_expected
        assert (lowerings, sum("@step" in each for each in compiled)) == (ALL, expected)
    background_compile.compile_ir.cache_clear()


@pytest.mark.parametrize("harm", ["cut", "bit", "swap"])
def test_a_harmed_entry_is_lowered_again(harm: str, folder: Path, lowerings: list[str]) -> None:
    model, other = check_of().model, check_of(TEXT.replace("x: 0..3", "x: 0..4")).model
    before = set(folder.iterdir())
    right = code(lower(model, 0))
    (entry,) = set(folder.iterdir()) - before
    lower(other, 0)
    (another,), data = set(folder.iterdir()) - before - {entry}, entry.read_bytes()
    flipped = data[:-9] + bytes([data[-9] ^ 1]) + data[-8:]
    entry.write_bytes({"cut": data[:-1], "bit": flipped, "swap": another.read_bytes()}[harm])
    assert code(lower(model, 0)) == code(lower(model, 0)) == right
    assert lowerings == 3 * ALL


def test_a_runtime_error_in_a_cached_step_property_is_described() -> None:
    """Its function is a fragment inside that of the action."""
    text = TEXT.replace("check c", "step Halves\n  [0, 1][s.x'] >= 0\ncheck c")
    for before in ("", "\n"):
        failure = plain_search(check_of(before + text))["undefined"].failure
        assert failure is not None and failure.span is not None
        assert failure.span.line == 20 + len(before)


def test_a_runtime_error_in_cached_code_points_into_the_current_text() -> None:
    text = TEXT.replace("s.x += 1", "s.x += 4")
    for before in ("", "\n\n"):
        failure = plain_search(check_of(before + text))["range"].failure
        assert failure is not None and failure.span is not None
        assert failure.span.line == 11 + len(before) and "would become 4" in failure.reason


@pytest.mark.slow
def test_equal_expressions_have_equal_code_whether_or_not_they_share_nodes() -> None:
    """The uses of a parameter share the nodes of its value, which a repeated literal does not."""
    literal = str(set(range(5, 16)))
    lets = "".join(f"let f{i + 1}(a: 0..3): 0..3 = max(f{i}(a), f{i}(a))\n" for i in range(4))
    for name in ("K", literal):
        text = (
            f"protocol P\nparam K: set of 5..15 = {literal}\nstate\n  g\n    x: 0..3 = 0\n"
            f"let f0(a: 0..3): 0..3 = if a + 1 in {name} or a + 2 in {name} then 0 else a\n{lets}"
            "action go\n  g.x := f4(g.x) + 2\ncheck c\n  expect holds\n"
        )
        failure = plain_search(check_of(text))["range"].failure
        assert failure is not None and "would become 4" in failure.reason


@pytest.mark.slow
def test_code_has_the_markers_of_its_own_history() -> None:
    def model() -> Model:
        file = loader.load(corpus.QUORUM_REGISTER)
        return file[next(iter(file))].model

    first, second, other = model(), model(), model()
    assert first.history and second.history and other.history
    assert lower(first, 0).module.text() == lower(second, 0).module.text()
    assert histories_of(second.history).markers() == histories_of(first.history).markers() != ()
    unused = Marker("abandon", (Range(0, 5),))
    histories_of(other.history).number(unused)  # all markers now get other numbers
    assert lower(other, 0).module.text() != lower(first, 0).module.text()


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("path", "check"),
    [
        (corpus.QUORUM_REGISTER, "returned_at_once"),
        (corpus.TWO_PHASE, "correct"),
        (corpus.TWO_PHASE, "forgets_yes"),
        (corpus.TWO_PHASE, "never_recovers"),
        (corpus.FENCED_LEADER, "read_before_fence"),
    ],
)
def test_a_second_search_finds_the_same(path: str, check: str, lowerings: list[str]) -> None:
    """With histories, refinement and violated liveness, whose code has addresses."""
    first = plain_search(loader.load(path)[check], threads=1)
    lowerings.clear()
    second = plain_search(loader.load(path)[check], threads=1)
    assert first.as_expected and (first.check.model.history or not lowerings)
    assert not list(differences(second, first))

"""The help of a diagnostic names a repair that works: following it leads to no second error."""

from __future__ import annotations

import pytest

import modelcheck
from modelcheck.support.diagnostics import Diagnostic

from .files import ELECTION, ids, invariant, opened


def errors(text: str) -> tuple[Diagnostic, ...]:
    with pytest.raises(modelcheck.SpecError) as rejected:
        opened(text)
    return rejected.value.diagnostics


def help_of(text: str) -> str:
    (error,) = errors(text)
    (help_,) = error.help
    return help_


# --- variables without their member --------------------------------------------------

ROWS = """\
protocol Rows

sort Row

state
  each {header}
    old: bool in bool
    copy: bool = {value}
"""


def test_an_initial_value_that_reads_its_own_member_is_told_to_name_the_member() -> None:
    assert help_of(ROWS.format(header="Row", value="old")) == "write `each r in Row`, and `r.old`"
    assert "`each r in Row`" in help_of(ROWS.format(header="Row", value="r.old"))
    assert help_of(ROWS.format(header="row in Row", value="old")).endswith("write `row.old`")
    assert ids(ROWS.format(header="r in Row", value="r.old")) == []


@pytest.mark.parametrize(
    ("wrong", "advice", "right"),
    [
        ("granted == 0", "write `service.granted`", "service.granted == 0"),
        ("forall x in Node: up", "write `x.up`", "forall x in Node: x.up"),
        ("forall x in Node, y in Node: up", "`x.up` or `y.up`", "forall x in Node: x.up"),
        ("up", "introduce `n in Node`", "forall n in Node: n.up"),
        ("forall n in Term: up", "`n2 in Node`", "forall n in Term, n2 in Node: n2.up"),
    ],
)
def test_a_variable_is_suggested_only_through_names_in_scope(
    wrong: str, advice: str, right: str
) -> None:
    assert advice in help_of(invariant(wrong))
    assert ids(invariant(right)) == []


# --- empty literals of the wrong kind ------------------------------------------------


def bucket(type_: str, initial: str, rest: str = "") -> str:
    return f"protocol Bucket\nsort Writer\nstate\n  s3\n    objects: {type_} = {initial}\n{rest}"


@pytest.mark.parametrize(
    ("entry", "wrong", "right"),
    [
        ("Writer?", "{}", "none"),
        ("Writer?", "[]", "none"),
        ("bool", "{}", "false"),
        ("0..3", "{}", "0"),
        ("2..3", "{}", "2"),
        ("0..3", "none", "0"),
        ("seq of Writer up to 2", "{}", "[]"),
        ("set of Writer", "[]", "{}"),
    ],
)
def test_a_map_is_initialised_with_the_value_of_all_keys(
    entry: str, wrong: str, right: str
) -> None:
    type_ = f"map 1..2 to {entry}"
    assert help_of(bucket(type_, wrong)) == f"a map has a value for every key; write `= {right}`"
    assert ids(bucket(type_, right)) == []


def test_a_map_whose_values_have_no_default_is_told_to_make_them_optional() -> None:
    assert "add `?` to the value type" in help_of(bucket("map 1..2 to Writer", "{}"))


@pytest.mark.parametrize(
    ("type_", "initial", "wrong", "right"),
    [
        ("seq of Writer up to 2", "[]", "{}", "[]"),
        ("set of Writer", "{}", "[]", "{}"),
        ("Writer?", "none", "{}", "none"),
        ("map Writer to bool", "false", "{}", "each k in Writer: false"),
    ],
)
@pytest.mark.parametrize(
    "use", ["action clear\n  s3.objects := {}\n", "invariant Empty\n  s3.objects == ({})\n"]
)
def test_an_empty_literal_of_the_wrong_kind_is_corrected(
    use: str, type_: str, initial: str, wrong: str, right: str
) -> None:
    assert f"write `{right}`" in help_of(bucket(type_, initial, use.format(wrong)))
    assert ids(bucket(type_, initial, use.format(right))) == []


def test_none_as_a_collection_is_not_told_to_make_the_elements_optional() -> None:
    assert help_of(bucket("set of Writer", "none")) == "write `{}` instead"
    assert help_of(bucket("seq of Writer up to 2", "none")) == "write `[]` instead"


def test_a_type_mismatch_names_the_expected_type_as_it_is_written() -> None:
    (error,) = errors(bucket("map 1..2 to Writer?", "{}"))
    assert error.headline == "expected `Writer?`, found the empty set"


def test_a_volatile_variable_is_not_told_to_start_with_a_choice() -> None:
    assert help_of("protocol P\nstate\n  s\n    volatile on: bool\n") == "add `= value`"


# --- temporal formulas ---------------------------------------------------------------


def liveness(formula: str) -> str:
    conditions = "let p = service.granted == 1\nlet q = service.granted == 2\n"
    return f"{ELECTION}\n{conditions}\nliveness Claim\n  {formula}\n"


@pytest.mark.parametrize(
    ("formula", "operator", "advice"),
    [
        ("p ~> eventually q", "eventually", "remove `eventually`"),
        ("p ~> eventually always q", "eventually", "`p ~> always q`"),
        ("p ~> q ~> p", "~>", "`check --tla`"),
        ("(p ~> q) or (q ~> p)", "~>", "`check --tla`"),
        ("eventually p ~> q", "~>", "`check --tla`"),
        ("(eventually always p) implies (eventually q)", "eventually", "`if` and `then`"),
        ("eventually p and eventually q", "eventually", "its own line"),
        ("eventually p or eventually q", "eventually", "`eventually (p or q)`"),
        ("p implies eventually q", "implies", "`p ~> q`"),
        ("not eventually p", "eventually", "`invariant`"),
        ("never p", "never", "`invariant`"),
        ("always p", "always", "`invariant Name`"),
        ("always (p implies eventually q)", "always", "`p ~> q`"),
        ("forall n in Node: n.up ~> eventually n.up", "eventually", "remove `eventually`"),
        ("p until q", "until", "`step`"),
        ("p ~> next q", "next", "`step`"),
    ],
)
def test_an_unsupported_temporal_formula_is_told_the_supported_ones(
    formula: str, operator: str, advice: str
) -> None:
    (error,) = errors(liveness(formula))
    assert error.primary is not None
    assert error.primary.span.text == operator
    assert advice in "".join(error.help)
    assert error.id == "unsupported-temporal"
    (note,) = error.notes
    forms = [line.strip() for line in note.split("\n\n")[1].splitlines()]
    assert forms == [
        *("p ~> q", "p ~> always q", "eventually q", "always eventually q", "eventually always q"),
        "exists x in S: eventually always q",
    ]


def test_the_listed_temporal_formulas_are_accepted() -> None:
    lines = ["p ~> q", "eventually q", "always eventually q", "eventually always q"]
    lines += [f"forall n in Node: {line}" for line in lines]
    assert ids(liveness("\n  ".join(lines))) == []


def test_a_field_named_like_a_temporal_operator_is_not_taken_for_one() -> None:
    assert ids(liveness("p ~> service.next q")) == ["missing-operator"]


# --- one mistake, one error ----------------------------------------------------------


def test_a_field_that_resembles_no_other_gets_no_suggestion() -> None:
    action = "action go(n in Node)\n  when n.role is Leading\n  n.role := n.role with (xyz = 0)\n"
    assert "did you mean" not in help_of(ELECTION + action)


def test_a_let_with_a_function_parameter_is_not_also_blamed_for_calling_it() -> None:
    base = f"{ELECTION}let apply(f(b: bool): bool) = f(true)\n"
    assert ids(invariant("apply(true)", base)) == ["parameter-kind"]


def test_a_result_outside_a_step_property_is_not_suggested_as_the_repair() -> None:
    assert ids(invariant("service.holder == some(result)")) == ["result-outside-step"]

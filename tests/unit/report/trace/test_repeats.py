"""A long trace prints the fields of a repeated record once."""

from __future__ import annotations

import random
import re

from modelcheck.report.trace.repeats import with_numbered_records
from tests.loading import load
from tests.rendering import table
from tests.searching import plain_search

FETCHES = """protocol Fetches

type Fetch(offset: 0..5, leader_epoch: 0..1, session: 0..1)
type Reply(request: Fetch, high_watermark: 0..5)

state
  follower
    offset: 0..5 = 0
    asking: Fetch? = none
  channel network
    fetches: set of Fetch = {{}}
    replies: set of Reply = {{}}

action ask
  when follower.asking == none
  follower.asking := Fetch(follower.offset, 1, 0)
  network.fetches += Fetch(follower.offset, 1, 0)

action serve(f in network.fetches)
  network.fetches -= f
  network.replies += Reply(f, 5)

action take(r in network.replies)
  when follower.offset < 5
  network.replies -= r
  follower.asking := none
  follower.offset += 1

invariant Behind
  follower.offset < {rounds}

check it
  expect Behind fails
"""


def fetches(rounds: int, **options) -> str:
    check = load(FETCHES.format(rounds=rounds))["it"]
    return table(check.model, plain_search(check)["Behind"].trace, **{"width": 70} | options)


def test_the_changes_of_a_long_trace_have_the_fields_of_a_record_once():
    text = fetches(4)
    assert text.count("offset=2, leader_epoch=1, session=0") == 1
    assert "asking=Fetch#3(offset=2, leader_epoch=1, session=0)" in text
    assert "Reply#3(request=Fetch#3, high_watermark=5)" in text
    assert "take(Reply(Fetch(2, 1, 0), 5))" in text  # a step can be pasted into a scenario


def test_a_short_trace_a_table_and_whole_states_have_no_numbers():
    assert "#" not in fetches(3) + fetches(4, width=400) + fetches(4, full=True)


def test_only_a_long_record_that_is_printed_again_gets_a_number():
    inner = "Fetch(offset=0, leader_epoch=1, session=0)"
    texts = [f"+ Reply(request={inner}), Ack(n=1)", f"- Reply(request={inner}), Ack(n=1) (again)"]
    assert with_numbered_records(texts) == [
        f"+ Reply#1(request={inner}), Ack(n=1)",
        "- Reply#1, Ack(n=1) (again)",
    ]


def expanded(text: str) -> str:
    """Undo the numbers as a reader would, from the left. One without fields must be known."""
    known: dict[str, str] = {}
    open_records = [["", ""]]  # the label and the text so far of each
    for token in re.findall(r"\w+(?:#\d+)?\(?|.", text):
        if token.endswith("("):
            open_records.append([token[:-1], re.sub(r"#\d+", "", token)])
        elif token == ")":
            label, record = open_records.pop()
            assert "#" not in label or label not in known
            known[label] = record + ")"
            open_records[-1][1] += known[label]
        else:
            open_records[-1][1] += known[token] if "#" in token else token
    return open_records[0][1]


def test_the_numbers_lose_nothing():
    def value(choose, depth: int) -> str:
        if not depth:
            return choose(["0", "{b1, b2}"])
        fields = (f"field_{n}={value(choose, choose(range(depth)))}" for n in range(2))
        return f"{choose(['Fetch', 'PreFetch'])}({', '.join(fields)})"

    for seed in range(50):
        choose = random.Random(seed).choice
        texts = [value(choose, choose([1, 2, 3])) for _ in range(30)]
        numbered = ";".join(with_numbered_records(texts))
        assert "#" in numbered
        assert expanded(numbered) == ";".join(texts)

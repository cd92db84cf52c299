"""`private` variables, effects and operations of modules: who may write, call and read them."""

from __future__ import annotations

import pytest

from .written import comes_out, refusal

SESSIONS = """
template Sessions(Client: type)
  state
    server
      private opened: 0..1 = 0
    each Client
      forgets: private volatile is_open: bool = false
  private effect note(c: Client)
    c.is_open := true
  private operation wait()
    when server.opened == 0
  operation open(c: Client)
    wait()
    server.opened := 1
    note(c)
sort Client
use Sessions(Client = Client) as db
"""


def test_private_state_can_be_read_and_is_lost_in_a_crash() -> None:
    # The states: initial, open, and crashed after opening.
    comes_out(f"""{SESSIONS}
action connect(c in Client)
  db.open(c)
action crash(c in Client)
  when c.db.is_open
  lose c
stops when true
invariant Counted
  forall c in Client: c.db.is_open implies db.opened == 1
check one
  Client = 1
  expect holds, distinct 3
""")


@pytest.mark.parametrize(
    "text",
    [
        "action a\n  db.opened := 0",
        "action a\n  db.opened -= 1",
        "action a(c in Client)\n  c.is_open := false",
        "action a(c in Client)\n  c.db.is_open := false",
        "effect e(c: Client)\n  c.db.is_open := false",
        "process p(c in Client)\n  action a\n    c.db.is_open := false",
        "action a(c in Client)\n  db.note(c)",
        "action a\n  db.wait()",
        "template Outer\n  use Sessions(Client = Client) as i\n  action a\n    i.opened := 0",
    ],
)
def test_only_the_module_itself_writes_or_calls_what_is_private(text: str) -> None:
    assert refusal(f"{SESSIONS}{text}\n").startswith("private-access")


def test_the_help_lists_only_what_the_module_itself_offers() -> None:
    text = "effect mine(c: Client)\n  db.note(c)\n"
    assert refusal(SESSIONS + text).endswith(": call `db.open`")

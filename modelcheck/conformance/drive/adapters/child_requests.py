"""Sends requests to a child process, and matches its replies to them by their `id`.

    {"id": 7, "op": "step", "action": "acquire", "args": {"c": "c1"}}    to the child
    {"id": 7, "return": true}                                            from the child

Several requests are open while a call is paused, and their replies may come in any order. Waiting
for one request therefore also stores the replies to the others.
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from typing import Any

from modelcheck.conformance.drive.adapters.adapter import AdapterFailure
from modelcheck.conformance.drive.adapters.child import Child
from modelcheck.conformance.drive.pausing.wire import hidden
from modelcheck.conformance.records.json_lines import RepeatedKey, line_span, unique_keys
from modelcheck.support.diagnostics import Diagnostic, Label
from modelcheck.support.lazy_attrs import define
from modelcheck.support.source import Span

_LONGEST_EXCERPT = 500
_OUTPUT = "<output of the adapter>"


@define
class SentRequest:
    """A request that was sent.

    subject  the action of a `step`, and otherwise the `op`
    reply    None until it has arrived
    """

    op: str
    subject: str
    text: str
    reply: dict[str, Any] | None = None
    line_number: int = 0
    line: str = ""

    @property
    def notes(self) -> tuple[str, ...]:
        """The notes of a diagnostic about this request."""
        return (f"the request was {self.text[:_LONGEST_EXCERPT]}",)

    @property
    def place(self) -> Span:
        """The line of the reply."""
        return line_span(_OUTPUT, self.line_number, self.line[:_LONGEST_EXCERPT])


class Requests:
    """The conversation with a child. Every method but `wake` may raise AdapterFailure.

    is_in_sync  false after a line that is no reply, a timeout, or Ctrl-C during a wait
    """

    def __init__(self, child: Child, command: str, timeout: float) -> None:
        self.command = command
        self.timeout = timeout
        self.is_in_sync = True
        self._child = child
        self._id = 0
        self._unanswered: dict[int, SentRequest] = {}
        self._line_number = 0
        self._line = ""
        self._fatal: AdapterFailure | None = None

    def send(self, op: str, **fields: object) -> SentRequest:
        """Send a request without waiting for its reply."""
        if self._fatal is not None:
            raise self._fatal
        self._id += 1
        text = json.dumps({"id": self._id, "op": op, **fields})
        request = self._unanswered[self._id] = SentRequest(op, str(fields.get("action", op)), text)
        self._child.send(f"{text}\n".encode())
        return request

    def wait(
        self,
        request: SentRequest,
        seconds: float | None = None,
        until: Callable[[], object] = lambda: False,
    ) -> None:
        """Read replies until the request has its own, or a condition holds after `wake`.

        seconds  when to return without a reply; if None, the timeout applies, which is a failure
        """
        end = time.monotonic() + (self.timeout if seconds is None else seconds)
        # Any exception skips the last line, and so leaves the conversation out of sync.
        was_in_sync = self.is_in_sync
        self.is_in_sync = False
        try:
            while request.reply is None and not until():
                try:
                    line = self._child.receive(end - time.monotonic())
                except TimeoutError:
                    if seconds is None:
                        raise self._timed_out(request) from None
                    break
                if line == b"":
                    raise self._exited(request)
                if line is not None:
                    self._accept(line)
        except AdapterFailure as failure:
            self._fatal = failure
            raise
        self.is_in_sync = was_in_sync

    def wait_for_all(self) -> None:
        """Wait for the replies to the calls that were abandoned, whatever they say."""
        for request in list(self._unanswered.values()):
            self.wait(request)

    def wake(self) -> None:
        """Make `wait` test its condition. Any thread may call this."""
        self._child.wake()

    def failure(
        self, request: SentRequest, message: str, *, aborted: bool = False
    ) -> AdapterFailure:
        """Return the failure for a reply that reports an error."""
        headline = f"`{request.subject}` failed: {hidden(message[:_LONGEST_EXCERPT])}"
        place = Label(request.place)
        diagnostic = Diagnostic("adapter-raised", headline, place, notes=request.notes)
        return AdapterFailure(diagnostic, aborted=aborted)

    def last_place(self) -> Span:
        """Return the last line of the child's output."""
        return line_span(_OUTPUT, self._line_number, self._line[:_LONGEST_EXCERPT])

    def invalid(self, problem: str, *help: str) -> AdapterFailure:
        """Return the failure for a last line that breaks the protocol."""
        headline = f"reply {self._line_number} of `{self.command}` {problem}"
        diagnostic = Diagnostic("invalid-reply", headline, Label(self.last_place()), help=help)
        return AdapterFailure(diagnostic, invalid=True, fatal=True)

    def _accept(self, line: bytes) -> None:
        self._line_number += 1
        self._line = line.decode(errors="replace").rstrip("\r\n")
        help = "the standard output is only for replies; write logs to the standard error"
        if not line.endswith(b"\n"):
            raise self.invalid("is cut off: it does not end with a newline")
        try:
            reply = json.loads(line, object_pairs_hook=unique_keys)
        except RepeatedKey as error:
            raise self.invalid(f"has the key `{error}` twice", "give each key once") from None
        except ValueError, RecursionError:
            raise self.invalid("is not valid JSON", help) from None
        if not isinstance(reply, dict):
            raise self.invalid("is not a JSON object", help)
        if type(reply.get("id")) is not int or reply["id"] not in self._unanswered:
            ids = " or ".join(f'`"id": {request_id}`' for request_id in self._unanswered)
            raise self.invalid(f"does not have {ids}, as its request does", help)
        if not isinstance(reply.get("aborted", False), bool):
            raise self.invalid("has an `aborted` that is neither true nor false")
        request = self._unanswered.pop(reply["id"])
        request.reply = reply
        request.line_number = self._line_number
        request.line = self._line

    def _timed_out(self, request: SentRequest) -> AdapterFailure:
        headline = f"`{self.command}` did not answer `{request.op}` within {self.timeout:g} s"
        help = ("end each reply with a newline and flush the output, or raise `--timeout`",)
        diagnostic = Diagnostic("adapter-timeout", headline, notes=request.notes, help=help)
        return AdapterFailure(diagnostic, fatal=True)

    def _exited(self, request: SentRequest) -> AdapterFailure:
        how = ending(self._child.exit_status())
        headline = f"`{self.command}` {how} before it answered `{request.op}`"
        diagnostic = Diagnostic("adapter-exited", headline, notes=request.notes)
        return AdapterFailure(diagnostic, fatal=True)


def ending(status: int | None) -> str:
    """Say how a child has ended, given its `exit_status`."""
    if status is None:
        return "closed its output"
    return f"was killed by signal {-status}" if status < 0 else f"exited with code {status}"

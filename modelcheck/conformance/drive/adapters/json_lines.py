"""The adapter for a child process in any language. docs/reference/drive.md has the protocol.

A conversation, without the `id` that each line has:

    {"op": "hello", "version": 1, "actions": {...}}       {"actions": ["put", ["grant", "deny"]]}
    {"op": "start"}                                       {}
    {"op": "step", "action": "put", "args": {"v": 1}}     {"return": true}
    {"op": "observe"}                                     {"state": {"store.value": 1}}
    {"op": "close"}                                       {}

Each run goes from `start` to `close`, and `finish` follows the last run. A child's calls can only
be paused at the TCP proxies that it asks for in its reply to `hello`. These find the `CallMonitor`
of the running call on the `Stage`, so `begin` does not need it.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext
from difflib import get_close_matches
from typing import Any

from modelcheck.conformance.drive.adapters.adapter import (
    AdapterFailure,
    Declarations,
    Interface,
    Job,
    Values,
    interface_of,
    values_of_call,
)
from modelcheck.conformance.drive.adapters.child import Child
from modelcheck.conformance.drive.adapters.child_requests import Requests, SentRequest, ending
from modelcheck.conformance.drive.adapters.json_events import JsonEvents
from modelcheck.conformance.drive.adapters.json_values import encoded
from modelcheck.conformance.drive.pausing.monitor import CallMonitor
from modelcheck.conformance.drive.pausing.proxy import Proxy
from modelcheck.conformance.drive.pausing.stage import Stage
from modelcheck.conformance.drive.schedule import Input
from modelcheck.core.model.model import Model
from modelcheck.support.diagnostics import Diagnostic, SpecError, hint
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span

VERSION = 1
_DECLARATIONS = (
    *("id", "actions", "never", "by_itself", "only_if_enabled", "start_in"),
    *("proxies", "shared", "atomic", "interrupts", "sequences"),
)
_ADDRESS = re.compile(r"(?:\[(?P<bracketed>[\w:.%]+)\]|(?P<host>[\w.-]+)):(?P<port>[0-9]{1,5})")
_HIGHEST_PORT = 65_535


@contextmanager
def child_adapter(command: Sequence[str], timeout: float) -> Iterator[JsonLinesAdapter]:
    """Start a command as an adapter, and stop its process group at the end of the `with` block.

    timeout  the seconds to wait for each reply

    Raises SpecError if the command cannot be started.
    """
    try:
        child = Child(command)
    except OSError as error:
        reason = (error.strerror or type(error).__name__).lower()
        headline = f"cannot start `{shlex.join(command)}`: {reason}"
        raise SpecError([Diagnostic("adapter-exited", headline)]) from None
    adapter = JsonLinesAdapter(child, shlex.join(command), timeout)
    try:
        yield adapter
    finally:
        try:
            child.stop()
        finally:
            adapter.stop_proxies()


class JsonLinesAdapter:
    """An `Adapter` that sends each call to a child process as one line of JSON."""

    def __init__(self, child: Child, command: str, timeout: float) -> None:
        self._child = child
        self._command = command
        self.timeout = timeout
        self._requests = Requests(child, command, timeout)
        self._invalid = self._requests.invalid
        self._stage = Stage({})
        self._interface = Interface({})
        self._model: Model | None = None

    def interface(self, model: Model) -> Interface:
        """Greet the child, and return what it declares. Raises SpecError and AdapterFailure."""
        self._model = model
        parameters = {a.name: [binder.name for binder in a.binders] for a in model.actions}
        reply = self._ask("hello", version=VERSION, actions=parameters)
        if "events" in reply:
            return Interface({}, events=JsonEvents(reply, model, self._ask, self._requests))
        for key in reply:
            if key not in _DECLARATIONS:
                raise self._invalid(f"has the unknown key `{key}`", hint(key, _DECLARATIONS))
        groups = reply.get("actions")
        if not isinstance(groups, list):
            raise self._invalid("has no list `actions`")
        declared = Declarations(reply.get, lambda _, problem: self._invalid(problem))
        # The actions of a group get one number, as if they shared a method. None leaves one out.
        methods: dict[str, int | None] = dict.fromkeys(declared.names("never"))
        for number, group in enumerate(groups):
            for name in declared.group("actions", group):
                if name in methods:
                    raise self._invalid(f"lists `{name}` twice")
                methods[name] = number
        help = "list each action under `actions`, `by_itself` or `never` in the reply to `hello`"
        self._interface = interface_of(
            model, methods, declared, can_start_in=declared.flag("start_in"), help=help
        )
        if not isinstance(proxies := reply.get("proxies", {}), dict):
            raise self._invalid("has a `proxies` that is not a JSON object")
        for name, address in proxies.items():
            try:
                self._stage.proxies[name] = Proxy(
                    self._address(address), lambda: self._stage.monitor, is_required=True
                )
            except OSError as error:
                raise _invalid_proxy(name, f"cannot be started: {error}".lower()) from None
        return self._interface

    def pausing(self) -> AbstractContextManager[Stage]:
        """Return the stage of the proxies, which are running."""
        return nullcontext(self._stage)

    def start(self, initial: Values) -> None:
        """Ask the child for a new system."""
        fields: dict[str, object] = {}
        if self._interface.can_start_in:
            fields["initial"] = encoded(initial)
        if proxies := self._stage.proxies:
            fields["proxies"] = {name: proxy.port for name, proxy in proxies.items()}
        self._ask("start", **fields)

    def begin(self, input_: Input, monitor: CallMonitor | None) -> _ChildJob:
        """Ask the child to take a step."""
        assert self._model is not None
        arguments = encoded(values_of_call(self._model, input_))
        name = self._interface.name_of(input_.action)
        request = self._requests.send("step", action=name, args=arguments)
        return _ChildJob(self._requests, request, lambda: self._reply(request).get("return"))

    def begin_observation(self) -> _ChildJob:
        """Ask the child for the variables that it knows."""
        request = self._requests.send("observe")

        def state() -> object:
            if "state" not in (reply := self._reply(request)):
                raise self._invalid("has no `state`")
            return reply["state"]

        return _ChildJob(self._requests, request, state)

    def observation_place(self) -> Span:
        """Return the last line of the child's output."""
        return self._requests.last_place()

    def wake(self) -> None:
        """Make the job that is being waited for test its condition."""
        self._requests.wake()

    def close(self) -> None:
        """Ask the child to stop the system of this run, unless it no longer answers."""
        # After a timeout, Ctrl-C or a line that is no reply, further replies cannot be relied on.
        if self._requests.is_in_sync:
            self._requests.wait_for_all()
            self._ask("close")

    def finish(self) -> None:
        """Close the child's input. Raises SpecError unless the child then exits with 0."""
        self._child.end_input()
        status = self._child.exit_status(self.timeout)
        if status is None:
            headline = f"`{self._command}` did not exit at the end of its input"
            raise SpecError([Diagnostic("adapter-timeout", headline)])
        if status != 0:
            headline = f"`{self._command}` {ending(status)} after the last run"
            raise SpecError([Diagnostic("adapter-exited", headline)])

    def stop_proxies(self) -> None:
        """Stop the proxies, if the child has asked for any."""
        for proxy in self._stage.proxies.values():
            proxy.close()

    def _ask(self, op: str, **fields: object) -> dict[str, Any]:
        return self._reply(self._requests.send(op, **fields))

    def _reply(self, request: SentRequest) -> dict[str, Any]:
        """Wait for the reply to a request, and raise AdapterFailure if it reports an error.

        The driver discards the failure for `aborted` if the call did overlap with another.
        """
        try:
            self._requests.wait(request)
        except AdapterFailure:
            self._require_servers()  # that would be the cause
            raise
        self._require_servers()
        assert request.reply is not None
        if request.reply.get("aborted"):
            message = "it aborted, although no other call was running"
            raise self._requests.failure(request, message, aborted=True)
        if request.reply.get("error") is not None:
            raise self._requests.failure(request, str(request.reply["error"]))
        for key in get_close_matches("error", request.reply.keys() - {"error"}, cutoff=0.75):
            if request.reply[key]:  # it would hide an exception
                raise self._invalid(f"has the unknown key `{key}`", "did you mean `error`?")
        return request.reply

    def _require_servers(self) -> None:
        """Raise AdapterFailure if the child has tried a server that has never been reached.

        A server that goes away later may be a fault, and the child then sees its connections close.
        """
        for name, proxy in self._stage.proxies.items():
            if proxy.error is not None and not proxy.has_connected:
                raise _invalid_proxy(name, proxy.error)

    def _address(self, value: object) -> tuple[str, int]:
        found = _ADDRESS.fullmatch(value) if isinstance(value, str) else None
        if found is None or not 0 < int(found["port"]) <= _HIGHEST_PORT:
            help = 'write `"proxies": {"db": "127.0.0.1:5432"}`'
            raise self._invalid("has an address in `proxies` that is not HOST:PORT", help)
        return found["bracketed"] or found["host"], int(found["port"])


@frozen
class _ChildJob(Job):
    """A request. If it is abandoned, `close` is still sent only after its reply."""

    requests: Requests
    request: SentRequest
    read: Callable[[], object]

    def wait(self, seconds: float | None, until: Callable[[], object] = lambda: False) -> bool:
        self.requests.wait(self.request, seconds, until)
        return self.request.reply is not None

    def result(self) -> object:
        return self.read()


def _invalid_proxy(name: str, problem: str) -> AdapterFailure:
    help = "start the server, or correct its address in `proxies`"
    diagnostic = Diagnostic("invalid-adapter", f"the proxy `{name}` {problem}", help=(help,))
    return AdapterFailure(diagnostic, invalid=True, fatal=True)

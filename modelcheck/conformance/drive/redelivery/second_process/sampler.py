"""Makes runs whose values are recorded, and gives their first worker those of another process."""

from __future__ import annotations

import dis
import re
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, nullcontext, suppress
from functools import partial
from types import CodeType
from typing import Any, Final, NamedTuple

from attrs import Factory

from modelcheck.conformance.drive.adapters.adapter import AdapterFailure
from modelcheck.conformance.drive.adapters.python_adapter import PythonAdapter
from modelcheck.conformance.drive.pausing.monitor import CallMonitor
from modelcheck.conformance.drive.pausing.pauses import CodeLine
from modelcheck.conformance.drive.pausing.stage import Stage
from modelcheck.conformance.drive.redelivery.broker import (
    ATTEMPTS,
    DeliveryRun,
    RedeliveringBroker,
    has_returned,
)
from modelcheck.conformance.drive.redelivery.memory.stores import MISSING, Cache, Dictionary
from modelcheck.conformance.drive.redelivery.memory.worker_memory import MemoryChange, WorkerMemory
from modelcheck.conformance.drive.redelivery.oracle import CleanRunOracle, NoBaseline
from modelcheck.conformance.drive.redelivery.second_process import elsewhere
from modelcheck.conformance.drive.redelivery.second_process.message import (
    assigning,
    fields_of_run,
    lasting_fields,
)
from modelcheck.conformance.drive.redelivery.second_process.tracer import Site, Spot, Tracer
from modelcheck.conformance.drive.redelivery.second_process.values import (
    Steps,
    altered,
    handles_in,
    mapped,
    translated,
)
from modelcheck.conformance.drive.redelivery.workers import DeliveryWorkers
from modelcheck.support.lazy_attrs import define

_TEXT = re.compile(rb"[ -~]+")
_HASHING = frozenset({"set", "frozenset", "hash"})


@define
class Sample:
    """What a run has shown.

    message  the part of `given` that is known before the first call
    kept     the scalars that mocks have held, each with the name of its variable
    sent     the texts that functions in C have sent through the proxy
    """

    message: dict[str, Any] = Factory(dict)
    given: dict[str, Any] = Factory(dict)
    values: dict[Spot, Any] = Factory(dict)
    kept: set[tuple[str, Any]] = Factory(set)
    sent: dict[bytes, CodeLine] = Factory(dict)
    lines: dict[Site, CodeLine] = Factory(dict)


class Samples(NamedTuple):
    """Two clean runs of a process.

    with_message  a third, which had the message of the first process, if that was possible
    """

    first: Sample
    second: Sample
    with_message: Sample | None = None


class Disguise(NamedTuple):
    """What makes a worker behave as if it were the process of a sample.

    spots     where it gets the sample's value
    variables those of mocks in which, at its death, a scalar that the sample lacks is altered. The
              tracer does not see a value that goes straight into a dict or a list
    """

    sample: Sample
    spots: Collection[Spot] = ()
    variables: Collection[str] = ()


class Sampler:
    """Traces the runs of one test. Its methods raise NoBaseline, NoTracing and AdapterFailure.

    latest  the sample of the latest traced run
    """

    def __init__(
        self,
        adapter: PythonAdapter,
        stage: Stage,
        broker: RedeliveringBroker,
        workers: DeliveryWorkers,
        memory: WorkerMemory,
    ) -> None:
        self.latest = Sample()
        self._adapter: Final = adapter
        self._stage: Final = stage
        self._broker: Final = broker
        self._workers: Final = workers
        self._memory: Final = memory
        self._code: Final[set[CodeType]] = set()
        self._attributes: dict[str, Any] = {}
        self._of_each_run: Final[set[str]] = set()
        self._has_sets = False

    @property
    def may_depend_on_seed(self) -> bool:
        """True if the calls use `hash` or a set. The result may then agree by chance."""
        return self._has_sets or any(
            not _HASHING.isdisjoint(code.co_names)
            or any(step.opname == "BUILD_SET" for step in dis.get_instructions(code))
            for code in self._code
        )

    def samples(self) -> Samples:
        """Record two clean runs."""
        self.sample()  # this finds out which code runs, and so what is data
        return Samples(self.sample(), self.sample())

    def in_second_process(self, oracle: CleanRunOracle, message: Mapping[str, Any]) -> Samples:
        """Do the same in a process that has made no run yet. `message` is the first one's."""
        with self._around(self._moving_start):
            self._broker.observe_after(())
        oracle.run_clean()
        samples = self.samples()
        if message != samples.second.message:
            # It fails if a fixture has already stored its own message, as in a table of orders.
            adapter = self._adapter.lasting[0]
            with suppress(NoBaseline, AdapterFailure), assigning(adapter, message, self._code):
                self.sample(message)  # the next adapter is then created from the replaced data
                return samples._replace(with_message=self.sample(message))
        return samples

    def clean_run(self) -> DeliveryRun:
        """Make a clean run, which is traced within `tracing`."""
        return self._broker.clean_run()

    @contextmanager
    def tracing(
        self, disguise: Disguise | None = None, message: Mapping[str, Any] | None = None
    ) -> Iterator[None]:
        """Trace all runs within the `with` block. `message` replaces the test's."""
        with self._around(partial(self._traced_run, disguise, message or {})):
            yield

    @contextmanager
    def _around(self, around: Callable[[], AbstractContextManager[object]]) -> Iterator[None]:
        self._broker.around = around
        try:
            yield
        finally:
            self._broker.around = nullcontext

    @contextmanager
    def _moving_start(self) -> Iterator[None]:
        message = (field.value for field in lasting_fields(self._adapter, ()))
        elsewhere.move_start(self._memory.all_stores(), list(message))
        yield

    def sample(self, message: Mapping[str, Any] | None = None) -> Sample:
        """Record one clean run."""
        with self.tracing(message=message):
            for _ in range(ATTEMPTS):  # a pool may hold connections that a kill has cut
                if all(map(has_returned, self.clean_run().records)):
                    return self.latest
        raise NoBaseline("a call raises in a clean run", "")

    # --- one run ---

    @contextmanager
    def _traced_run(self, disguise: Disguise | None, message: Mapping[str, Any]) -> Iterator[None]:
        self._memory.find_stores()
        sample = self.latest = Sample()
        self._read_message(sample, message)
        self._has_sets |= self._memory.has_sets
        is_alive = True

        def visit(spot: Spot, value: Any) -> Any:
            if not is_alive:
                return value
            self._note_handles(sample, value)
            if disguise is not None and spot in disguise.spots:
                other = disguise.sample
                value = translated(other.values[spot], other.given, sample.given)
            sample.values[spot] = value
            return value

        def die() -> None:
            nonlocal is_alive
            is_alive = False
            tracer.restore()
            if disguise is not None:
                self._alter_mocks(sample, disguise)

        def watch(monitor: CallMonitor) -> None:
            self._read_mocks(sample)
            monitor.on_contact = lambda _: self._read_mocks(sample)
            monitor.on_data = partial(self._read_request, sample, tracer)

        tracer = Tracer(visit)
        hooks = self._workers.on_call, self._memory.on_loss
        self._workers.on_call, self._memory.on_loss = watch, die
        try:
            with tracer.tracing():
                yield
        finally:
            self._workers.on_call, self._memory.on_loss = hooks
        self._read_mocks(sample)
        sample.lines = tracer.lines
        self._code.update(tracer.code)
        self._has_sets |= tracer.has_sets

    def _read_message(self, sample: Sample, replacement: Mapping[str, Any]) -> None:
        lasting = list(lasting_fields(self._adapter, self._code))
        attributes = list(fields_of_run(self._adapter.instance, self._code))
        # An attribute that is the same in every run may come from the process, like a hash.
        self._of_each_run.update(
            name for name, value, _ in attributes if self._attributes.get(name, value) != value
        )
        self._attributes = {name: value for name, value, _ in attributes}
        chosen = [*lasting, *(field for field in attributes if field.name in self._of_each_run)]
        ports = self._ports()
        fields = [field for field in chosen if not handles_in(field.value, ports)]
        sample.message = {name: replacement.get(name, value) for name, value, _ in fields}
        sample.given = dict(sample.message)
        if replacement:
            new = {id(value): sample.message[name] for name, value, _ in fields}
            for _, value, write in (*lasting, *attributes):
                if write is not None and new.get(id(value), value) != value:
                    write(new[id(value)])

    def _ports(self) -> set[int]:
        proxies = list(self._stage.proxies.items())
        return {port for name, p in proxies for port in (p.port, int(name.rpartition(":")[2]))}

    def _note_handles(self, sample: Sample, value: object) -> None:
        """Name ports and paths by the order of their first use, which is the same in every run."""
        for handle in handles_in(value, self._ports()):
            if handle not in sample.given.values():
                sample.given[f"handle {len(sample.given) - len(sample.message)}"] = handle

    def _read_request(self, sample: Sample, tracer: Tracer, data: bytes) -> None:
        if (line := tracer.line_in_c()) is not None:
            for text in _TEXT.findall(data):
                self._note_handles(sample, text)
                sample.sent.setdefault(text, line)

    def _read_mocks(self, sample: Sample) -> None:
        def note(variable: str, _: Steps, value: Any) -> Any:
            sample.kept.add((variable, value))
            return value

        for change in self._changes_of_mocks():
            mapped(_entry(change), partial(note, change.variable.name))

    def _alter_mocks(self, sample: Sample, disguise: Disguise) -> None:
        other = disguise.sample
        known = {(name, translated(value, other.given, sample.given)) for name, value in other.kept}
        # What has passed a spot has been replaced there, or was spared on purpose.
        traced = {*sample.values.values(), *sample.given.values()}

        def alter(variable: str, _: Steps, value: Any) -> Any:
            return value if value in traced or (variable, value) in known else altered(value)

        for change in self._changes_of_mocks():
            if (name := change.variable.name) in disguise.variables:
                key, value = mapped(_entry(change), partial(alter, name))
                if key is not None and key is not change.key:
                    change.store.write(change.key, MISSING)
                    change.store.write(key, value)
                elif value is not change.value:
                    change.store.write(change.key, value)

    def _changes_of_mocks(self) -> list[MemoryChange]:
        changes = self._memory.of_mocks()
        return [c for c in changes if c.value is not MISSING and not isinstance(c.store, Cache)]


def _entry(change: MemoryChange) -> tuple[object, object]:
    """Return the key, unless it is only a variable's name, and the value."""
    return change.key if isinstance(change.store, Dictionary) else None, change.value

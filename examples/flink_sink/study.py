"""Ties streams/flink_2pc_db to Flink."""

from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path

from examples.flink_sink import recording
from examples.flink_sink.reproduction import Steps
from examples.flink_sink.setups import SETUP_OF_CHECK, Setup
from examples.support import java
from examples.support.gates import GATE_SOURCE
from examples.support.ties import Counterexample, Departure, Event, Tie

_FOLDER = Path(__file__).parent
_VERSION = "2.3.0"
_JVM_OPTIONS = ("-Dlog4j2.level=WARN",)  # the reason why a task has failed is a warning

_COUNTEREXAMPLES = (
    Counterexample(
        "drops_sink_state",
        "ExactlyOnce.NoLoss",
        "The job is resubmitted with a new UID for its sink, and loses the pre-committed rows.",
        Departure(6, "abort_lingering"),
    ),
    Counterexample(
        "commits_twice",
        "ExactlyOnce.OneEffect",
        "The commit is not idempotent, and Flink repeats it after a crash.",
        Departure(7, "commit"),
    ),
    Counterexample(
        "commits_early",
        "ExactlyOnce.OneEffect",
        "The writer commits at the barrier, so a crash duplicates the row.",
        Departure(3, "commit"),
    ),
    Counterexample(
        "gives_up",
        "ExactlyOnce.NoLoss",
        "The Committer reports a failed commit with signalFailedWithKnownReason, and loses rows.",
        Departure(7, "abort_lingering"),
        # The job does not restart in this run, so the model's second attempt is never seen.
        {"waive": ["Attempt.pending_commit"]},
    ),
    Counterexample(
        "zombie_aborts",
        "ExactlyOnce.NoLoss",
        "The cleanup of a zombie aborts the transaction of its successor.",
        Departure(6, "abort_lingering"),
    ),
    Counterexample(
        "legacy_failed_commit",
        "InOrder",
        "TwoPhaseCommitSinkFunction goes on after a failed commit, so rows appear out of order.",
        Departure(8, "commit"),
    ),
)
_MISTAKES = ("commits_twice", "commits_early", "gives_up", "drops_sink_state")


@dataclass(frozen=True)
class _Flink:
    jvm: java.Jvm

    def record(self, seed: int, mistake: str | None) -> Sequence[Event]:
        if mistake:
            return recording.record_mistake(self.jvm, mistake)
        return recording.record_run(self.jvm, seed)

    def adapter(self, counterexample: str, is_control: bool) -> tuple[type, Sequence[object]]:
        return Steps, (self.jvm, Setup() if is_control else SETUP_OF_CHECK[counterexample])


@contextmanager
def _start() -> Iterator[_Flink]:
    jars = java.package_jars(f"apache-flink-libraries=={_VERSION}", "pyflink/lib")
    sources = [GATE_SOURCE, *sorted((_FOLDER / "java").glob("*.java"))]
    with closing(java.Jvm(java.class_path(jars, sources), _JVM_OPTIONS)) as jvm:
        yield _Flink(jvm)


def _conform_options(events: Sequence[Event]) -> dict[str, object]:
    """Return the run's configuration, and bounds that leave room for all its steps."""
    setup = events[0]["setup"]
    arguments = [event["args"] for event in events if "args" in event]
    checkpoints = max(args.get("id", 0) for args in arguments) + 1
    settings = {
        "EVENTS": recording.EVENTS,
        "NOISE": 1,
        "CHECKPOINTS": checkpoints,
        "IDLE_UNTIL": checkpoints,
        "RESTARTS": max(args.get("a", 0) for args in arguments) + 1,
        "CONCURRENT": setup["concurrent"],
        "LEGACY": setup["legacy"],
        "ENDLESS_FAULTS": True,
    }
    return {"settings": settings}


TIE = Tie(
    folder=_FOLDER,
    release=f"Flink {_VERSION}",
    model="streams/flink_2pc_db",
    check="every_fault",
    proof="AnySize",
    tools=("java",),
    start=_start,
    mistakes={
        counterexample.check: counterexample.about
        for counterexample in _COUNTEREXAMPLES
        if counterexample.check in _MISTAKES
    },
    counterexamples={counterexample.check: counterexample for counterexample in _COUNTEREXAMPLES},
    conform_options=_conform_options,
)

"""Ties the model streams/spark_structured to Spark."""

from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass, replace
from pathlib import Path

from examples.spark_query import recorder
from examples.spark_query.reproduction import Experiment, Reproduction
from examples.spark_query.settings import Settings
from examples.support import java
from examples.support.gates import GATE_SOURCE
from examples.support.ties import Counterexample, Departure, Event, Tie

FOLDER = Path(__file__).parent
VERSION = "4.3.0"

_OPENED_PACKAGES = "java.lang java.lang.invoke java.net java.nio java.util sun.nio.ch"
"""Spark reads private fields of these packages, which Java has to allow."""

_QUICK_START = (
    "-Xms500m",
    "-XX:MetaspaceSize=300m",
    "-XX:+UnlockDiagnosticVMOptions",
    "-XX:-BytecodeVerificationRemote",
)
"""Each SIGKILL needs a new JVM, whose start is mostly class loading and full collections."""

_BY_KEY = Settings()
_APPEND = Settings("Append")
_BY_BATCH = Settings("ByTask", tasks=1)
_SKIPS = replace(_BY_BATCH, skips_known_batches=True)
# The check zombie_overwrites starts a second driver during the first write of the offset log.
_UNVERIFIED = replace(_BY_BATCH, verifies_empty=False)


@dataclass(frozen=True)
class _Prediction:
    """What a broken check predicts, the experiment that should confirm it, and its control."""

    property: str
    about: str
    departure: Departure
    experiment: Experiment
    control: Experiment


_PREDICTIONS = {
    "retry_appends": _Prediction(
        "ExactlyOnce.OneEffect",
        "A task is retried after its write, and an appending sink gets the row twice.",
        Departure(8, "run_result_task"),
        Experiment(_APPEND),
        Experiment(_BY_KEY),
    ),
    "crash_appends": _Prediction(
        "ExactlyOnce.OneEffect",
        "The driver is killed before its commit, and an appending sink gets the row twice.",
        Departure(11, "run_result_task"),
        Experiment(_APPEND, kills=True),
        Experiment(_BY_KEY, kills=True),
    ),
    "zombie_appends": _Prediction(
        "ExactlyOnce.OneEffect",
        "Two drivers run the same batch, and an appending sink gets the row twice.",
        Departure(11, "run_result_task"),
        Experiment(_APPEND),
        Experiment(_BY_KEY),
    ),
    "zombie_overwrites": _Prediction(
        "ExactlyOnce.NoLoss",
        "A rename replaces an entry of the offset log, and a record never reaches the sink.",
        Departure(10, "construct_next_batch"),
        Experiment(replace(_UNVERIFIED, rename_overwrites=True)),
        Experiment(_UNVERIFIED),
    ),
    "random": _Prediction(
        "ExactlyOnce.OneEffect",
        "A non-deterministic job writes a record under two keys of an idempotent sink.",
        Departure(9, "run_state_stage"),
        Experiment(_BY_KEY, is_random=True),
        Experiment(_BY_KEY),
    ),
    "random_by_batch": _Prediction(
        "ExactlyOnce.Agree",
        "A non-deterministic job reruns a written batch, and saves a total that the sink lacks.",
        Departure(8, "run_map_stage"),
        Experiment(_BY_BATCH, is_random=True),
        Experiment(_SKIPS, is_random=True),
    ),
    "random_skips_zombie": _Prediction(
        "ExactlyOnce.Agree",
        "A non-deterministic job has a zombie, and keeps one driver's rows and the other's state.",
        Departure(8, "run_state_stage"),
        Experiment(_SKIPS, is_random=True),
        Experiment(_SKIPS),
    ),
    "defaults": _Prediction(
        "Restarts",
        "The driver is killed in its first write of the offset log, and cannot be restarted.",
        Departure(2, "crash"),
        Experiment(_BY_KEY, kills=True),
        Experiment(replace(_BY_KEY, verifies_empty=False), kills=True),
    ),
}
"""By the name of the check."""


@dataclass(frozen=True)
class Spark:
    """A JVM for each of two drivers. Each starts when it is first needed, and serves many runs."""

    jvms: Sequence[java.Jvm]

    def record(self, seed: int, mistake: str | None) -> Sequence[Event]:
        """Make a run with the faults that the seed selects, and return its log."""
        return recorder.record(self.jvms, seed, mistake)

    def adapter(self, counterexample: str, is_control: bool) -> tuple[type, Sequence[object]]:
        """Return the adapter for `drive`, and its arguments."""
        prediction = _PREDICTIONS[counterexample]
        experiment = prediction.control if is_control else prediction.experiment
        return Reproduction, (self.jvms, experiment)


def spark_jvm(*more_sources: Path) -> java.Jvm:
    """Return a JVM that can run Spark, with this folder's classes. Raises InstallError."""
    jars = java.package_jars(f"pyspark=={VERSION}", "pyspark/jars")
    path = java.class_path(jars, [GATE_SOURCE, *sorted(FOLDER.glob("*.java")), *more_sources])
    options = [f"--add-opens=java.base/{name}=ALL-UNNAMED" for name in _OPENED_PACKAGES.split()]
    return java.Jvm(path, [*options, *_QUICK_START])


@contextmanager
def _start() -> Iterator[Spark]:
    with closing(spark_jvm()) as first, closing(spark_jvm()) as second:
        yield Spark([first, second])


def _conform_options(events: Sequence[Event]) -> dict[str, object]:
    return {"settings": events[0]["parameters"]}


TIE = Tie(
    folder=FOLDER,
    release=f"Spark {VERSION}",
    model="streams/spark_structured",
    check="defaults",
    proof="DeduplicatingSink",
    tools=("java",),
    start=_start,
    mistakes={
        "appending_sink": "The sink does not deduplicate, and a task is retried after its write.",
        "overwriting_rename": "A rename replaces the entry that another driver has written.",
        "swallowed_error": "foreachBatch catches the exception of a write that has failed.",
    },
    counterexamples={
        check: Counterexample(check, prediction.property, prediction.about, prediction.departure)
        for check, prediction in _PREDICTIONS.items()
    },
    conform_options=_conform_options,
)

"""Fetches the jars of Kafka, Flink and Spark, compiles our Java sources, and runs a JVM."""

import hashlib
import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

from examples.support import releases
from examples.support.cache import InstallError, cached
from examples.support.servers import Server

POM = Path(__file__).parents[1] / "pom.xml"

_JVM_OPTIONS = (
    "-Xmx700m",
    # These processes live for seconds, so they spend less on compiling and on collector threads.
    "-XX:+UseSerialGC",
    "-XX:TieredStopAtLevel=1",
    "-XX:-UsePerfData",  # after SIGKILL, its file would stay behind
    "-Djava.net.preferIPv4Stack=true",
    "-Djava.io.tmpdir=.",
    "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
)


def missing(*tools: str) -> str:
    """Say what to install for "java" and "mvn"; return "" if nothing."""
    if "java" in tools and not (shutil.which("java") and shutil.which("javac")):
        return "a JDK is not installed (the examples need JDK 25)"
    if "mvn" in tools and not shutil.which("mvn"):
        return "Maven is not installed (Debian: apt install maven)"
    return ""


def maven_jars(profile: str) -> Path:
    """Return a folder with the jars of a profile of `pom.xml`. Raises InstallError."""

    def fetch(target: Path) -> None:
        options = ["--batch-mode", f"--file={POM}", f"--activate-profiles={profile}"]
        goal = ["dependency:copy-dependencies", f"-DoutputDirectory={target}"]
        _run_with_progress(f"fetching the jars for {profile}", ["mvn", *options, *goal])

    return cached(f"{profile}-{_digest([POM])}", fetch)


def package_jars(requirement: str, folder: str) -> Path:
    """Return a folder inside a pinned Python package, such as "pyspark/jars".

    Raises InstallError.
    """
    return releases.installed([requirement], show_progress=True) / folder


def class_path(jars: Path, sources: Sequence[Path] = ()) -> str:
    """Compile the sources against a folder of jars, and return the class path of both.

    Raises InstallError if they do not compile.
    """
    libraries = str(jars / "*")
    if not sources:
        return libraries

    def compile_into(target: Path) -> None:
        command = ["javac", "-proc:none", "-nowarn", "-cp", libraries, "-d", target, *sources]
        _run_with_progress("compiling the Java sources", command)

    classes = cached(f"classes-{_digest(sources, libraries)}", compile_into)
    return os.pathsep.join([str(classes), libraries])


class Jvm(Server):
    """A Java program in a temporary folder, which keeps its files across `kill` and `run`.

    Its output is in the folder's file `output`. Call `run` from a thread that lives as long as
    the program should: Linux kills the program when that thread ends.
    """

    def __init__(self, path: str, options: Sequence[str] = ()) -> None:
        super().__init__()
        self._java = ["java", *_JVM_OPTIONS, *options, "-cp", path]

    def run(self, main: str, *arguments: object) -> None:
        """Start the class `main`, without waiting for it."""
        self.spawn(*self._java, main, *map(str, arguments), stdin=subprocess.PIPE)

    @property
    def is_running(self) -> bool:
        """Whether the program has been started and has not ended."""
        return self.process is not None and self.process.poll() is None

    def send(self, *words: object) -> None:
        """Write a line to the program's standard input."""
        self.process.stdin.write(f"{' '.join(map(str, words))}\n".encode())
        self.process.stdin.flush()

    @contextmanager
    def paused(self) -> Iterator[None]:
        """Stop all threads with SIGSTOP, for the length of a `with` block."""
        self.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)

    def kill(self) -> None:
        """Send SIGKILL, and wait until the program has ended."""
        super().kill()
        if self.process is not None:
            with suppress(BrokenPipeError):
                self.process.stdin.close()


def _digest(files: Sequence[Path], text: str = "") -> str:
    contents = b"\0".join([text.encode(), *(file.read_bytes() for file in files)])
    return hashlib.sha256(contents).hexdigest()[:12]


def _run_with_progress(activity: str, command: Sequence[str | Path]) -> None:
    """Run a tool. A terminal shows the activity, and the number of files that Maven has fetched."""
    lines = []
    downloads = 0
    _show(f"{activity} ...")
    with subprocess.Popen(
        command,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        encoding="utf-8",
        errors="replace",
    ) as process:
        for line in process.stdout:
            lines.append(line)
            if "Downloaded from" in line:
                downloads += 1
                _show(f"{activity}: {downloads} files")
    _show("")
    if process.returncode != 0:
        raise InstallError(f"{activity} has failed:\n{''.join(lines)[-3000:]}")


def _show(status: str) -> None:
    if sys.stderr.isatty():
        print(f"\r\x1b[K{status}", end="", file=sys.stderr, flush=True)

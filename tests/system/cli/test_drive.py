"""`modelcheck drive` with a child process, and `modelcheck new adapter`."""

from __future__ import annotations

import json
import shutil
import signal
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import psutil
import pytest

from tests.command import Ran, run
from tests.unit.conformance.drive.conftest import LOCK

ROOT = Path(__file__).resolve().parents[3]
EXAMPLE = ROOT / "examples" / "job_queue"

CHILD = """
import json, os, signal, subprocess, sys, time
holder = None
for line in sys.stdin:
    request = json.loads(line)
    op, reply = request["op"], {"id": request["id"]}
    print(op, file=open("ops", "a"))
    if op == "hello":
        reply |= {"actions": ["acquire", "release"], "atomic": True}
        sleeper = subprocess.Popen(["sleep", "600"])
        print(os.getpid(), sleeper.pid, file=open("pids", "w"))
    elif op == "start":
        holder = None
    elif op == "observe":
        reply["state"] = {"service.holder": holder}
    elif op == "step" and request["action"] == "acquire":
        holder = holder or request["args"]["c"]
    elif op == "step" and holder == request["args"]["c"]:
        holder = None
    releases = request.get("action") == "release"
    MISTAKE
    print(json.dumps(reply), flush=True)
"""


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    (tmp_path / "lock.model").write_text(LOCK, "utf-8")
    return tmp_path


def arguments(folder: Path, mistake: str, *options: str, last: str = "") -> list[str]:
    (folder / "child.py").write_text(CHILD.replace("MISTAKE", mistake) + last, "utf-8")
    return ["drive", "lock.model", "correct", *options, "--", sys.executable, "-S", "child.py"]


def assert_all_stopped(folder: Path) -> None:
    for pid in map(int, (folder / "pids").read_text().split()):
        try:
            process = psutil.Process(pid)
            for _ in range(600):  # a killed process takes a moment to end
                if process.status() == psutil.STATUS_ZOMBIE:
                    break
                psutil.wait_procs([process], timeout=0.1)
            else:
                pytest.fail(f"process {pid} is still running")
        except psutil.NoSuchProcess:
            pass


def drive(folder: Path, mistake: str, *options: str, last: str = "") -> Ran:
    ran = run(*arguments(folder, mistake, "--steps", "40", *options, last=last), cwd=folder)
    assert_all_stopped(folder)
    return ran


def test_a_correct_child_passes(folder: Path) -> None:
    ran = drive(folder, "pass", "--junit", "out.xml")
    assert (ran.code, ran.out[:15]) == (0, "PASS  correct  ")
    ops = (folder / "ops").read_text().split()
    assert ops[:3] == ["hello", "start", "observe"]
    assert ops.count("start") == ops.count("close")
    suites = ElementTree.parse(folder / "out.xml").getroot()
    assert [suites.get(key) for key in ("tests", "failures", "errors")] == ["1", "0", "0"]


def test_an_error_of_null_is_no_error(folder: Path) -> None:
    assert drive(folder, "if op == 'step': reply['error'] = None").code == 0


def test_a_mismatch_is_reported_in_every_format(folder: Path) -> None:
    options = "--format", "json", "--junit", "out.xml", "--svg", "run.svg"
    ran = drive(folder, "if releases: holder = None", *options)
    result = json.loads(ran.out)["files"][0]["drive"]
    assert (ran.code, result["status"]) == (1, "fail")
    assert result["failure"]["differences"][0]["system"] == "none"
    assert len(result["failure"]["trace"]) == 3
    assert "(disabled) release" in ElementTree.parse(folder / "out.xml").find(".//failure").text
    assert ElementTree.parse(folder / "run.svg").getroot().tag.endswith("svg")
    page = (ROOT / "docs/reference/drive.md").read_text("utf-8")
    assert [key for key in (*result, *result["failure"]) if f"`{key}`" not in page] == []


def test_a_budget_that_is_too_small_is_undecided(folder: Path) -> None:
    ran = drive(folder, "pass", "--steps", "1")
    assert (ran.code, ran.out[:9]) == (3, "UNDECIDED")


@pytest.mark.parametrize(
    ("mistake", "code", "message"),
    [
        ("if releases: os._exit(0)", 1, "exited with code 0 before it answered `step`"),
        ("if releases: os.kill(os.getpid(), 9)", 1, "was killed by signal 9"),
        ("if releases: reply['error'] = 'no database'", 1, "`release` failed: no database"),
        ("if op == 'start': reply['error'] = 'no database'", 2, "`start` failed: no database"),
        ("if op == 'close': reply['error'] = 'busy'", 2, "`close` failed: busy"),
        ("if op == 'start': print('listening')", 2, "<output of the adapter>:2:1"),
        ('if releases: print(\'{"level": "info"}\')', 2, 'does not have `"id"'),
        ("if releases: print(json.dumps(reply))", 2, 'does not have `"id"'),
        ("if releases: reply = [reply]", 2, "is not a JSON object"),
        ("if releases: os.write(1, b'\\xff\\x1b[2J\\n')", 2, "is not valid JSON"),
        ("if releases: os.write(1, b'{\"id'); sleeper.kill(); os._exit(0)", 2, "is cut off"),
        ("reply.pop('state', None)", 2, "has no `state`"),
        ("if op == 'observe': reply['state'] = {'holder': 1}", 2, "[invalid-observation]"),
        ("if op == 'observe': reply['state'] = {}", 3, "nothing was tested"),
        ("if op == 'hello': reply['actions'] = ['acquire']", 2, "does not handle `release`"),
        ("if op == 'hello': reply['byitself'] = []", 2, "did you mean `by_itself`"),
        ("if op == 'hello': reply['never'] = ['release']", 2, "lists `release` twice"),
    ],
)
def test_a_bad_child_never_passes(folder: Path, mistake: str, code: int, message: str) -> None:
    ran = drive(folder, mistake)
    assert ran.code == code
    assert message in " ".join(ran.out.split())
    assert "PASS" not in ran.out and "\x1b" not in ran.out


def test_a_child_that_hangs_and_ignores_sigterm_is_killed(folder: Path) -> None:
    mistake = "if releases: signal.signal(15, signal.SIG_IGN); time.sleep(600)"
    ran = drive(folder, mistake, "--timeout", "2")
    assert ran.code in (2, 3) and "[adapter-timeout]" in ran.out


def test_a_child_that_fails_at_its_end_does_not_pass(folder: Path) -> None:
    ran = drive(folder, "pass", last="sys.exit(4)")
    assert ran.code == 2 and "exited with code 4 after the last run" in ran.out


def test_a_command_that_does_not_exist_is_an_error(folder: Path) -> None:
    ran = run("drive", "lock.model", "correct", "--", "./missing", cwd=folder)
    assert ran.code == 2 and "cannot start `./missing`" in ran.out


@pytest.mark.nightly
@pytest.mark.parametrize("then", ["pass", "time.sleep(600)"])
def test_an_interrupt_stops_the_process_group(folder: Path, then: str) -> None:
    once = "releases and not os.path.exists('sent') and open('sent', 'w')"
    mistake = f"if {once}: os.kill(os.getppid(), signal.SIGINT); {then}"
    done = subprocess.run(
        [sys.executable, "-m", "modelcheck", *arguments(folder, mistake)],
        cwd=folder,
        capture_output=True,
        timeout=120,
        check=False,
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
    )
    assert done.returncode == 130
    assert b"PASS" not in done.stdout
    assert_all_stopped(folder)


@pytest.mark.ci_cases(1)
@pytest.mark.skipif(shutil.which("node") is None, reason="needs Node.js")
@pytest.mark.parametrize(("flags", "code"), [((), 0), (("--duplicates",), 1)])
def test_the_node_example(flags: tuple[str, ...], code: int) -> None:
    command = "drive", "jobs.model", "correct", "--steps", "300", "--", "node", "adapter.js"
    ran = run(*command, *flags, cwd=EXAMPLE)
    assert ran.code == code
    assert ("check `duplicates` allows this run" in ran.out) == bool(flags)


@pytest.mark.nightly
def test_the_python_example(pytester: pytest.Pytester) -> None:
    shutil.copytree(EXAMPLE, pytester.path, dirs_exist_ok=True)
    pytester.runpytest_subprocess("test_jobs.py").assert_outcomes(passed=2)


def test_the_documentation_shows_the_example_as_it_is() -> None:
    page = (ROOT / "docs/how-to/test-your-code.md").read_text("utf-8")
    block = page.split("```python\n")[1].partition("```")[0]
    rest = (EXAMPLE / "test_jobs.py").read_text("utf-8")
    # The page leaves out some methods. The others must be in the order of the source.
    for piece in block.split("\n\n"):
        _, found, rest = rest.partition(piece)
        assert found, piece


def test_a_new_adapter_fails_until_it_is_filled_in(pytester: pytest.Pytester) -> None:
    (pytester.mkdir("specs") / "my-lock.model").write_text(LOCK, "utf-8")
    assert run("new", "adapter", "specs/my-lock.model", cwd=pytester.path).code == 0
    result = pytester.runpytest("test_my_lock.py")
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["*`Adapter.__init__` raised NotImplementedError*"])
    again = run("new", "adapter", "specs/my-lock.model", cwd=pytester.path)
    assert again.code == 2 and "already exists" in again.out


@pytest.mark.nightly
def test_a_new_adapter_passes_strict_type_checking(tmp_path: Path) -> None:
    from tests.unit.conformance.drive.test_planning import GATE, SWITCH

    for name, text in (("gate", GATE), ("switch", SWITCH)):
        (tmp_path / f"{name}.model").write_text(text, "utf-8")
    for model in ("gate.model", "switch.model", "commit/two_phase"):
        assert run("new", "adapter", model, cwd=tmp_path).code == 0
    command = [sys.executable, "-m", "mypy", "--strict", *map(str, tmp_path.glob("*.py"))]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout

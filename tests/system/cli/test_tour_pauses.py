"""`modelcheck tour` waits for a key between its sections, but only on a terminal."""

from __future__ import annotations

import os
import select
import subprocess
import sys
import time

import pytest

pty = pytest.importorskip("pty")
termios = pytest.importorskip("termios")

TOUR = [sys.executable, "-m", "modelcheck", "tour", "2"]
PROMPT = "Press Enter for section 2.2, or q to quit."


def read(terminal: int, until: str | None = None) -> str:
    """Read from a terminal until a text appears, or else until the program has ended."""
    data = b""
    while until is None or until.encode() not in data:
        assert select.select([terminal], [], [], 120)[0], f"the tour hangs after {data!r}"
        try:
            more = os.read(terminal, 4096)
        except OSError:  # how Linux reports that the other side is closed
            break
        if not more:
            break
        data += more
    return data.decode()


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("key", "continues", "code"), [(b"\r", True, 0), (b"q", False, 0), (b"\x03", False, 130)]
)
def test_the_tour_waits_for_a_key_on_a_terminal(key: bytes, continues: bool, code: int) -> None:
    terminal, device = pty.openpty()
    process = subprocess.Popen(TOUR, stdin=device, stdout=device, stderr=device)
    os.close(device)
    try:
        before = read(terminal, until=PROMPT)
        assert "== 2.1" in before and PROMPT in before and "== 2.2" not in before
        # The tour discards what is typed before it switches the terminal to single keys.
        while termios.tcgetattr(terminal)[3] & termios.ICANON:
            assert process.poll() is None, "the tour did not wait"
            time.sleep(0.01)
        os.write(terminal, key)
        after = read(terminal)
        assert ("== 2.2" in after) == continues and "Press Enter" not in after
        assert process.wait(120) == code
    finally:
        process.kill()
        os.close(terminal)


@pytest.mark.nightly
def test_the_tour_does_not_wait_if_its_output_is_piped() -> None:
    terminal, device = pty.openpty()
    try:
        done = subprocess.run(TOUR, stdin=device, capture_output=True, text=True, timeout=120)
    finally:
        os.close(device)
        os.close(terminal)
    assert done.returncode == 0 and "== 2.2" in done.stdout and "Press Enter" not in done.stdout

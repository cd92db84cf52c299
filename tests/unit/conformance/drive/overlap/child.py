"""An adapter process for `COUNTER` that handles each request in a thread.

Its arguments are the port of the counter server, the name of the function that serves as `add`, and
further keys for its reply to `hello`. It is run as a script, and imports nothing of the tests.
"""

import itertools
import json
import os
import socket
import sys
import threading
import time
from contextlib import contextmanager

PORT, ADD, DECLARED = int(sys.argv[1]), sys.argv[2], json.loads(sys.argv[3])
ports = {}
running = []
request_ids = itertools.count(os.getpid() * 10**6)
output_lock = threading.Lock()


class Conflict(Exception):
    pass


@contextmanager
def connected(port=None):
    with socket.create_connection(("127.0.0.1", port or ports.get("db", PORT))) as connection:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        yield connection


def ask(connection, *pieces):
    for number, piece in enumerate(pieces):
        time.sleep(number and 0.005)
        connection.sendall(piece.encode())
    return int(connection.recv(100))


def racy():
    with connected() as db:
        ask(db, f"SET {ask(db, 'G', 'E', 'T' + chr(10)) + 1}\n")


def atomic(request_id=None, port=None):
    with connected(port) as db:
        ask(db, f"ADD {request_id or f'r{next(request_ids)}'}\n")


def locking():
    with connected() as db:
        ask(db, f"SET {ask(db, 'LOCK' + chr(10)) + 1}\n")
        ask(db, "UNLOCK\n")


def retrying(request_id=None):
    try:
        atomic(request_id)
    except OSError, ValueError:
        atomic(request_id)


def idempotent():
    retrying(f"r{next(request_ids)}")


def repairing():
    with connected() as db:
        value = ask(db, "GET\n")
    try:
        with connected() as db:
            ask(db, f"SET {(value + 2) % 4}\n")
    finally:
        with connected() as db:
            ask(db, f"SET {value + 1}\n")


def bypassing():
    atomic(port=PORT)


def parallel():
    with connected() as first, connected() as second:
        ask(first, "LOCK\n")
        second.sendall(b"LOCK\n")
        time.sleep(0.02)
        ask(first, f"ADD r{next(request_ids)}\n")
        ask(first, "UNLOCK\n")
        second.recv(100)


def aborting():
    if len(running) > 1:
        raise Conflict
    atomic()


def aborting_too_late():
    atomic()
    if len(running) > 1:
        raise Conflict


def always_aborting():
    raise Conflict


def failing():
    assert len(running) == 1
    atomic()


def dying():
    if len(running) > 1:
        os._exit(3)
    atomic()


def hanging():
    if len(running) > 1:
        threading.Event().wait()
    atomic()


def sequential():
    atomic()


def handle(request):
    if request["op"] == "hello":
        return {"actions": ["add"], "proxies": {"db": f"127.0.0.1:{PORT}"}, **DECLARED}
    if request["op"] == "step":
        running.append(request)
        try:
            globals()[ADD]()
        finally:
            running.remove(request)
        return {}
    ports.update(request.get("proxies", {}))
    with connected(PORT) as db:
        value = ask(db, "SET 0\n" if request["op"] == "start" else "GET\n")
    return {"state": {"counter.value": value}}


def answer(request):
    try:
        reply = handle(request)
    except Conflict:
        reply = {"aborted": True}
    except Exception as error:
        reply = {"error": repr(error)}
    with output_lock:
        print(json.dumps({"id": request["id"], **reply}), flush=True)


if __name__ == "__main__":
    for line in sys.stdin:
        if ADD == "sequential":
            answer(json.loads(line))
        else:
            threading.Thread(target=answer, args=(json.loads(line),), daemon=True).start()

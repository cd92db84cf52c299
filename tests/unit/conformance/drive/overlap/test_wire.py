"""Requests are recognised however TCP splits them, and are shown without credentials."""

from __future__ import annotations

import pytest

from modelcheck.conformance.drive.pausing.framing import Framing
from modelcheck.conformance.drive.pausing.wire import hidden, statement


def message(kind: bytes, body: bytes = b"") -> bytes:
    return kind + (4 + len(body)).to_bytes(4) + body


def execution(name: bytes) -> bytes:
    bind = message(b"B", b"\0" + name + b"\0\0\0\0\1\0\0\0\6secret\0\0")
    return bind + message(b"D", b"P\0") + message(b"E", b"\0\0\0\0\0") + message(b"S")


TLS_REQUEST = message(b"", (80877103).to_bytes(4))
START_UP = message(b"", b"\0\3\0\0user\0secret\0\0")
PASSWORD = message(b"p", b"secret\0")
SIMPLE = message(b"Q", b"select\n 1\0")
EXTENDED = message(b"P", b"\0update job set owner = $1\0\0\0") + execution(b"")
PREPARE = message(b"P", b"s1\0select $1\0\0\0") + message(b"S")


def redis(command: str) -> bytes:
    words = command.encode().split()
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in words)


def sql(text: str) -> bytes:
    return START_UP + PASSWORD + message(b"Q", text.encode() + b"\0")


@pytest.mark.parametrize(
    ("data", "shown"),
    [
        (START_UP + PASSWORD, None),
        (START_UP + EXTENDED, "`update job set owner = $1`"),
        (START_UP + execution(b"s1"), "`EXECUTE s1`"),
        (sql("select\n 'Ann'"), "`select 'Ann'`"),
        (sql("alter role a password 'hunter2'"), "`alter role a password '...'`"),
        (
            sql("insert into u (n, token) values (1, 'a''b')"),
            "`insert into u (n, token) values (1, '...')`",
        ),
        (sql("update u set secret = $x$hunter2$x$"), "`update u set secret = '...'`"),
        (sql("select password from auth"), "`select password from auth`"),
        (redis("AUTH hunter2"), None),
        (redis("HELLO 3 AUTH ann hunter2") + redis("GET a"), "`HELLO 3 AUTH...`"),
        (redis("SET session:hunter2 ann"), "`SET session...`"),
        (redis("SET lock 9f86d081884c7d659a2feaa0c55ad015 NX"), "`SET lock ... NX`"),
        (b"GET /a HTTP/1.1\r\nCookie: hunter2\r\nX-Key: hunter2\r\n\r\nhunter2", "`GET /a`"),
        (b"GET /a?api_key=hunter2 HTTP/1.1\r\n", "`GET /a?api_key...`"),
        (b"\x17\x03\x03\x00\x06hunter2", "encrypted data"),
        (b"\x01\0ann\0hunter2", "13 bytes"),
        (b"\x09\0\0\0\x03select 1", "`select 1`"),
        (b"Q\r\nvalue\r\n", "`Q value`"),
    ],
)
def test_a_request_is_shown_with_its_statement_and_no_secret(data, shown):
    *_, (_, request, _) = Framing().feed(data)
    assert (request and request.show()) == shown


@pytest.mark.parametrize(
    "text",
    [
        "{'token': 'hunter2'}",
        'get(url, headers={"Authorization": "Bearer hunter2"})',
        "connect('host=db password=hunter2 user=ann')",
        "connect('postgres://ann:hunter2@db')",
        'cookies["session"] = "hunter2"',
        "OperationalError: invalid dsn: host=db password=hunter2",
        "HTTPError: 401 for url: http://shop/cart?access_token=hunter2",
        "Cookie: theme=dark; sessionid=hunter2",
        '{"user": "ann", "pass": "hunter2"}',
    ],
)
def test_a_line_of_code_or_a_reply_is_shown_without_its_secret(text):
    assert "hunter2" not in hidden(text)


def test_the_signature_of_a_statement_has_its_names_but_not_its_values():
    def signature(*values):
        return statement(
            "savepoint s{}; select * from t{} where a in ({})".format(*values)
        ).signature

    assert (
        signature("1403_x1", 1, "1, 2")
        == signature("2816_x2", 1, "'a'")
        != signature("1403_x1", 2, "1")
    )


@pytest.mark.parametrize("size", [1, 2, 3, 7, 50, 1000])
def test_the_requests_of_postgres_do_not_depend_on_how_they_are_split(size):
    parts = TLS_REQUEST, START_UP, PASSWORD, SIMPLE, EXTENDED, PREPARE, execution(b"s1")
    stream = b"".join(parts) + message(b"X")
    framing = Framing()
    chunks = (stream[start : start + size] for start in range(0, len(stream), size))
    pieces = [piece for chunk in chunks for piece in framing.feed(chunk)]
    assert b"".join(each.data for each in pieces) == stream
    requests = [each.request.show() for each in pieces if each.request]
    assert requests == ["`select 1`", "`update job set owner = $1`", "`select $1`"]


@pytest.mark.parametrize(
    "data", [b"G", b"\0\0\0\1x", message(b"", b"\0\3\0\0a request for metadata of Kafka")]
)
def test_another_protocol_is_passed_on_at_once(data):
    assert [each.data for each in Framing().feed(data)] == [data]


def test_the_requests_of_a_protocol_that_begins_like_postgres_are_still_contacts():
    request = message(b"", b"\0\3\0\0a request for metadata of Kafka")
    framing = Framing()
    pieces = [*framing.feed(request), *framing.feed(request)]
    assert [each.request is not None for each in pieces] == [True, True]

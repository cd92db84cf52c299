"""Describes a request: its signature for the driver, and its text without secrets for a person.

The *signature* is the request without the values that vary, so that the driver recognizes it in
another run: `DELETE FROM t WHERE id = ?` for SQL, the command for Redis, the method for HTTP.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import NamedTuple

_LONGEST = 70
_BYTES_READ = 2000

_REDIS_COMMAND = re.compile(rb"(?m)^\*\d+\r\n\$\d+\r\n([A-Za-z.]+)\r$")
_REDIS_LENGTH = re.compile(rb"(?m)^[*$]\d+\r$")
_REDIS_GREETINGS = {b"HELLO", b"AUTH", b"CLIENT", b"SELECT", b"PING"}
_HTTP_REQUEST = re.compile(rb"([A-Z]+ \S+) HTTP/\d")
_TLS_RECORD = re.compile(rb"[\x14-\x17]\x03[\x00-\x04]")
_BINARY = re.compile(rb"[\x00-\x08\x0e-\x1f]")
_TEXT = re.compile(rb"[ -~]+")
_SQL = re.compile(r"(?i)\b(select|insert|update|delete|begin|commit|rollback)\b.*")

_SECRET_NAME = (
    r"(?:pass(?:word|wd|phrase|code|\b)|pwd|secret|token|cookie|session|credential|api.?key|auth)"
)
_SENSITIVE = re.compile(rf"(?i){_SECRET_NAME}|identified by")
_LITERAL = re.compile(r"(?s)'(?:[^'\\]|''|\\.)*(?:'|$)|\$(\w*)\$.*?(?:\$\1\$|$)")
_SECRETS = (
    (re.compile(rf"""(?i)({_SECRET_NAME}\w*["']?]?\s*[:=]\s*b?(["'])).*?\2"""), r"\1...\2"),
    (re.compile(rf"""(?i)([?&\s"']\w*{_SECRET_NAME}\w*=)[^\s&"',)$?%]+(?![^\s&"'])"""), r"\1..."),
    (re.compile(r"""(?i)(\b(?:bearer|basic) )[^\s"']+"""), r"\1..."),
    (re.compile(r"(://[^\s:/@]*:)[^\s@]+@"), r"\1...@"),
    # A long word with several digits is a key or a random token, whatever stands before it.
    (re.compile(r"(?<![\w+-])(?=(?:[A-Za-z_+-]*\d){3})[\w+-]{20,}"), "..."),
)


class ServerRequest(NamedTuple):
    """A request to a server. `show` returns a phrase for it, and is rarely called."""

    signature: str
    show: Callable[[], str]


def statement(sql: str) -> ServerRequest:
    """Describe SQL."""
    words = re.sub(r"\w+", _without_number, _LITERAL.sub("?", sql))
    signature = re.sub(r"\?(?:\s*,\s*\$?\?)+", "?", " ".join(words.split()))
    return ServerRequest(signature, lambda: quoted(_without_secret_literals(sql)))


def message(data: bytes) -> ServerRequest | None:
    """Describe the bytes of another protocol than PostgreSQL's; None if they only greet."""
    if commands := [command.upper() for command in _REDIS_COMMAND.findall(data)]:
        if _REDIS_GREETINGS.issuperset(commands):
            return None
        signature = b" ".join(commands).decode()
        return ServerRequest(signature, lambda: _command(_text(_REDIS_LENGTH.sub(b"", data))))
    if _TLS_RECORD.match(data):
        return ServerRequest("", lambda: "encrypted data")
    if http := _HTTP_REQUEST.match(data):  # the headers and the body are never shown
        return ServerRequest(_text(http[1]).split()[0], lambda: _command(_text(http[1])))
    if not _BINARY.search(data[:_BYTES_READ]):
        return ServerRequest(re.split("[^A-Za-z]", _text(data))[0], lambda: _command(_text(data)))
    # Nothing says which of the words in a binary message is a password.
    sql = _SQL.search(_text(data))
    return statement(sql[0]) if sql else ServerRequest("", lambda: f"{len(data):,} bytes")


def quoted(text: str) -> str:
    """Put a statement on one line and in backquotes, and cut it off if it is long."""
    line = hidden(" ".join(text.split())[:_BYTES_READ])
    return f"`{line}`" if len(line) <= _LONGEST else f"`{line[: _LONGEST - 3]}...`"


def hidden(text: str) -> str:
    """Replace what looks like a password or a token in a line of code, a URL or a value.

    >>> hidden('connect("redis://ann:hunter2@cache", password="hunter2", token=token)')
    'connect("redis://ann:...@cache", password="...", token=token)'
    """
    for pattern, replacement in _SECRETS:
        text = pattern.sub(replacement, text)
    return text


def _without_secret_literals(sql: str) -> str:
    # In an `insert`, a value is far from the name of its column.
    return _LITERAL.sub("'...'", sql) if _SENSITIVE.search(sql) else sql


def _command(text: str) -> str:
    """Quote a command up to the first word that announces a secret."""
    found = _SENSITIVE.search(text)
    return quoted(text if found is None else f"{text[: found.end()]}...")


def _text(data: bytes) -> str:
    return b" ".join(_TEXT.findall(data[:_BYTES_READ])).decode()


def _without_number(word: re.Match[str]) -> str:
    """Keep `t1`, but not `17` or the name of a savepoint such as `s1403_x1`."""
    digits = sum(map(str.isdigit, word[0]))
    return "?" if digits > 2 or digits == len(word[0]) else word[0]

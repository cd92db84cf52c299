"""Renders page data as one self-contained HTML file."""

from __future__ import annotations

import json
import re
from base64 import b64encode
from hashlib import sha256
from html import escape
from importlib.resources import files
from typing import Any, TypeAlias

from modelcheck.report.trace.picture.svg import style
from modelcheck.support.text import visible

Document: TypeAlias = dict[str, Any]
"""Data for page.js, with a `kind` and a `title`. Only what stands under `svgs` is markup."""

_SCRIPTS = (
    *("picture.js", "fitting.js", "lanes.js", "state.js", "source.js", "sharing.js"),
    *("live.js", "matrix.js", "proof.js", "notes.js", "result.js", "index.js", "page.js"),
)
_DATA = '<script id="data" type="application/json">'
_LONG_NAME = re.compile(r"(?<![\\\w])\w{100,}", re.ASCII)


def shortened(text: str) -> str:
    """Abbreviate names of 100 or more characters in a text, with a hash to keep them distinct."""
    return _LONG_NAME.sub(lambda m: f"{m[0][:30]}…{sha256(m[0].encode()).hexdigest()[:6]}", text)


def document_in(text: str) -> Document:
    """Return the data of a page that `page` has rendered."""
    data = text.partition(_DATA)[2].partition("</script>")[0]
    document: Document = json.loads(data)
    return document


def page(document: Document) -> str:
    """Render page data as a self-contained HTML document.

    Its content security policy allows only our script, and no requests unless the page is live.
    """
    folder = files(__package__)
    script = "\n".join(folder.joinpath(name).read_text("utf-8") for name in _SCRIPTS)
    sheet = folder.joinpath("page.css").read_text("utf-8")
    digest = b64encode(sha256(script.encode()).digest()).decode()
    server = "'self'" if "live" in document else "'none'"
    policy = (
        f"default-src 'none'; script-src 'sha256-{digest}'; style-src 'unsafe-inline'; "
        f"img-src data:; connect-src {server}; form-action 'none'; base-uri 'none'"
    )
    data = shortened(json.dumps(document, separators=(",", ":")))
    data = re.sub(r"<(?=/s|!|s)", r"\\u003c", data, flags=re.IGNORECASE)  # nothing ends the element
    return f"""<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="{policy}">
<meta name="viewport" content="width=device-width">
<meta name="referrer" content="no-referrer">
<link rel="icon" href="data:,">
<title>{escape(visible(shortened(document["title"])))}</title>
<style>{style()}{sheet}</style>
<main><noscript>This page needs JavaScript.</noscript></main>
{_DATA}{data}</script>
<script>{script}</script>
</html>
"""

"""SARIF 2.1.0, within the limits of GitHub's code scanning: a result for each problem."""

from __future__ import annotations

import gzip
import hashlib
import json
import os
from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from typing import Any
from urllib.parse import quote

from modelcheck.report.ci.paths import path_from
from modelcheck.report.help import explanations
from modelcheck.report.reports import Problem, Report
from modelcheck.support.diagnostics import Label
from modelcheck.support.source import Span
from modelcheck.support.text import plural, visible_lines

MOST_RESULTS = 5000
MOST_RELATED = 100
MOST_BYTES_ZIPPED = 10_000_000

_FINGERPRINT = "modelcheck/v1"
"""The key of our fingerprint. GitHub's upload adds its own, `primaryLocationLineHash`."""


def sarif(reports: Sequence[Report], root: Path, version: str, command: str = "check") -> str:
    """Format reports as a SARIF document in ASCII, with paths relative to `root`.

    Errors come before warnings. GitHub accepts no result without a location, so such a problem
    becomes a notification; if it is an error, the run is marked as unsuccessful. The assumptions
    that a model declares are notifications too, because they are no alerts.
    """
    rules: dict[str, Any] = {}
    results = []
    notifications = []
    seen = Counter[str]()
    for report in sorted(reports, key=lambda report: report.ci_label == "warning"):
        for note in report.assumed:
            about = f"{path_from(root, report.path).as_posix()} {report.name}"
            notifications.append({"level": "note", "message": _message(f"{about}: {note}")})
        for problem in report.problems:
            level = "warning" if report.ci_label == "warning" else "error"
            description = {"level": level, "message": _message(problem.message)}
            if problem.at is None:
                notifications.append(description)
                continue
            if problem.rule not in rules:
                rules[problem.rule] = _rule(problem)
            seen[identity := _identity(report, problem, root)] += 1
            prints = {_FINGERPRINT: f"{identity}:{seen[identity]}"}
            description |= _places(problem.at, problem, root)
            results.append({"ruleId": problem.rule, **description, "partialFingerprints": prints})
    succeeded = all(notification["level"] != "error" for notification in notifications)
    # GitHub rejects two runs of one tool in one category. An `automationDetails` would tell them
    # apart too, but it would override the `category` with which a user uploads them.
    tool = "modelcheck" if command == "check" else f"modelcheck {command}"
    driver = {"name": tool, "version": version, "rules": list(rules.values())}
    kept = MOST_RESULTS
    # GitHub limits the compressed size, so halve the number of results until the document fits.
    while True:
        left = len(results) - kept
        cut = []
        if left > 0:
            cut.append({"message": _message(f"{plural(left, 'result')} left out")})
        call = {"executionSuccessful": succeeded, "toolExecutionNotifications": notifications + cut}
        run = {"tool": {"driver": driver}, "columnKind": "utf16CodeUnits", "invocations": [call]}
        document = {"version": "2.1.0", "runs": [run | {"results": results[:kept]}]}
        text = json.dumps(document, indent=1)
        if kept == 1 or len(gzip.compress(text.encode(), 1)) <= MOST_BYTES_ZIPPED:
            return text
        kept = max(1, min(kept, len(results)) // 2)


def _identity(report: Report, problem: Problem, root: Path) -> str:
    """Return a fingerprint made of names only, so that an alert survives edits of its file."""
    names = [path_from(root, report.path).as_posix(), report.name, problem.rule]
    if report.name == problem.rule and problem.at is not None:  # a diagnostic
        names.append(problem.at.text)
    return hashlib.sha256(json.dumps(names).encode()).hexdigest()[:16]


def _rule(problem: Problem) -> dict[str, Any]:
    title = {"text": problem.title}
    page = explanations.page(problem.rule)
    help = title if page is None else {"text": _escaped(page), "markdown": _escaped(page)}
    return {"id": problem.rule, "shortDescription": title, "fullDescription": title, "help": help}


def _places(at: Span, problem: Problem, root: Path) -> dict[str, Any]:
    labels = problem.related
    if problem.edit is not None:  # a pull request shows only the results on its changed lines
        at, labels = problem.edit, (Label(at, problem.title), *labels)
    places: dict[str, Any] = {"locations": [_location(Label(at), root)]}
    if related := [label for label in labels if os.path.isfile(label.span.source.path)]:
        numbered = enumerate(related[:MOST_RELATED], 1)
        places["relatedLocations"] = [{"id": n, **_location(label, root)} for n, label in numbered]
    if problem.flow:
        steps = [{"location": _location(label, root)} for label in problem.flow]
        places["codeFlows"] = [{"threadFlows": [{"locations": steps}]}]
    return places


def _location(label: Label, root: Path) -> dict[str, Any]:
    source = label.span.source
    region = dict[str, int]()
    for end, offset in (("start", label.span.start), ("end", label.span.end)):
        line, _ = source.position(offset)
        before = source.text[source.line_start(line) : offset].encode("utf-16-le", "surrogatepass")
        region |= {f"{end}Line": line, f"{end}Column": len(before) // 2 + 1}
    path = path_from(root, source.path)
    uri = path.as_uri() if path.is_absolute() else quote(os.fsencode(path.as_posix()))
    place = {"physicalLocation": {"artifactLocation": {"uri": uri}, "region": region}}
    return {**place, "message": _message(label.text)} if label.text else place


def _message(text: str) -> dict[str, str]:
    return {"text": _escaped("\n".join(visible_lines(text)))}


def _escaped(text: str) -> str:
    """Double the braces in a text, because a single brace begins a SARIF placeholder."""
    return text.replace("{", "{{").replace("}", "}}")

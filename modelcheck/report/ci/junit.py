"""JUnit XML, as Jenkins and GitLab read it: a suite for each file, a test for each check."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from xml.etree.ElementTree import Element, SubElement, indent, tostring

from modelcheck.report.reports import Report
from modelcheck.support.text import visible, visible_lines

_TAGS = {"failed": "failure", "not decided": "error", "error": "error"}
"""The XML element for each status. No result is `skipped`: CI services count that as success."""


def junit(
    reports: Sequence[Report], skipped: Mapping[str, str] | None = None, command: str = "check"
) -> str:
    """Format reports as a JUnit XML document in ASCII. Warnings are left out.

    skipped  the files of a directory that were passed over, each with the reason
    """
    skipped = skipped or {}
    tests = [report for report in reports if report.ci_label != "warning"]
    root = Element("testsuites", _totals(tests, len(skipped)), name="modelcheck")
    for path in dict.fromkeys(report.path for report in tests):
        here = [report for report in tests if report.path == path]
        name = visible(path) or "modelcheck"
        suite = SubElement(root, "testsuite", _totals(here), name=name)
        # Jenkins takes what stands before a dot for a package.
        classname = name.removesuffix(".model")
        for report, case in zip(here, _case_names(here, command), strict=True):
            time = f"{report.seconds:.3f}"
            description = visible(report.summary)
            test = SubElement(suite, "testcase", classname=classname, name=case, time=time)
            if report.ci_label == "passed":
                SubElement(test, "system-out").text = description
            else:
                element = SubElement(
                    test, _TAGS[report.ci_label], type=report.ci_label, message=description
                )
                element.text = "\n".join([description, "", *visible_lines(report.text())]).rstrip()
    for path, reason in skipped.items():
        name = visible(path)
        suite = SubElement(root, "testsuite", _totals([], 1), name=name, skipped="1")
        test = SubElement(suite, "testcase", classname=name.removesuffix(".model"), name="file")
        SubElement(test, "skipped", message=reason)
    indent(root)
    return tostring(root, "us-ascii", xml_declaration=True).decode()  # type: ignore[no-any-return]


def _case_names(reports: Sequence[Report], command: str) -> Iterator[str]:
    """Yield a distinct name for each report of a file: GitLab keeps one test of each name.

    A name gets a line only if it needs one, because CI services follow a test by its name.
    """
    counts = Counter(report.name for report in reports)
    seen = Counter[str]()
    for report in reports:
        name = visible(report.name)
        # A pipeline's proof and `--bounded` use the name of a check, and CI merges a job's files.
        if command == "prove" and report.notice is None and name[:1].islower():
            name = f"prove:{name}"
        if counts[report.name] > 1 and report.at is not None:
            name += f" (line {report.at.line})"
        seen[name] += 1
        yield name if seen[name] == 1 else f"{name} #{seen[name]}"


def _totals(reports: Sequence[Report], skipped: int = 0) -> dict[str, str]:
    tags = [_TAGS.get(report.ci_label) for report in reports]
    return {
        "tests": str(len(tags) + skipped),
        "failures": str(tags.count("failure")),
        "errors": str(tags.count("error")),
        "time": f"{sum(report.seconds for report in reports):.3f}",
    }

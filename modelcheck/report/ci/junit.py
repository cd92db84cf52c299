"""JUnit XML, as Jenkins and GitLab read it: a suite for each file, a test for each check."""

from __future__ import annotations

from collections.abc import Sequence
from xml.etree.ElementTree import Element, SubElement, indent, tostring

from modelcheck.report.reports import Report
from modelcheck.support.text import visible, visible_lines

_TAGS = {"failed": "failure", "not decided": "error", "error": "error"}
"""The XML element for each status. `skipped` is never used: CI services count it as success."""


def junit(reports: Sequence[Report]) -> str:
    """Format reports as a JUnit XML document in ASCII. Warnings are left out."""
    tests = [report for report in reports if report.ci_label != "warning"]
    root = Element("testsuites", _totals(tests), name="modelcheck")
    for path in dict.fromkeys(report.path for report in tests):
        here = [report for report in tests if report.path == path]
        name = visible(path) or "modelcheck"
        suite = SubElement(root, "testsuite", _totals(here), name=name)
        # Jenkins takes what stands before a dot for a package.
        classname = name.removesuffix(".model")
        for report in here:
            time = f"{report.seconds:.3f}"
            description = visible(report.summary)
            test = SubElement(
                suite, "testcase", classname=classname, name=visible(report.name), time=time
            )
            if report.ci_label == "passed":
                SubElement(test, "system-out").text = description
            else:
                element = SubElement(
                    test, _TAGS[report.ci_label], type=report.ci_label, message=description
                )
                element.text = "\n".join([description, "", *visible_lines(report.text())]).rstrip()
    indent(root)
    return tostring(root, "us-ascii", xml_declaration=True).decode()  # type: ignore[no-any-return]


def _totals(reports: Sequence[Report]) -> dict[str, str]:
    tags = [_TAGS.get(report.ci_label) for report in reports]
    return {
        "tests": str(len(tags)),
        "failures": str(tags.count("failure")),
        "errors": str(tags.count("error")),
        "time": f"{sum(report.seconds for report in reports):.3f}",
    }

"""JUnit XML, as Jenkins and GitLab read it: a suite for each file, a test for each check."""

from __future__ import annotations

from collections.abc import Sequence
from xml.etree.ElementTree import Element, SubElement, indent, tostring

from modelcheck.report.ci.cases import Case
from modelcheck.text import visible, visible_lines

_TAGS = {"failed": "failure", "not decided": "error", "error": "error"}
"""The XML element for each status. `skipped` is never used: CI services count it as success."""


def junit(cases: Sequence[Case]) -> str:
    """Format CI cases as a JUnit XML document in ASCII. Warnings are left out."""
    tests = [each for each in cases if each.status != "warning"]
    root = Element("testsuites", _totals(tests), name="modelcheck")
    for path in dict.fromkeys(each.path for each in tests):
        here = [each for each in tests if each.path == path]
        name = visible(path) or "modelcheck"
        suite = SubElement(root, "testsuite", _totals(here), name=name)
        # Jenkins takes what stands before a dot for a package.
        classname = name.removesuffix(".model")
        for case in here:
            time = f"{case.seconds:.3f}"
            description = visible(case.description)
            test = SubElement(suite, "testcase", classname=classname, name=case.name, time=time)
            if case.status == "passed":
                SubElement(test, "system-out").text = description
            else:
                element = SubElement(
                    test, _TAGS[case.status], type=case.status, message=description
                )
                element.text = "\n".join([description, "", *visible_lines(case.text)]).rstrip()
    indent(root)
    return tostring(root, "us-ascii", xml_declaration=True).decode()  # type: ignore[no-any-return]


def _totals(cases: Sequence[Case]) -> dict[str, str]:
    tags = [_TAGS.get(each.status) for each in cases]
    return {
        "tests": str(len(tags)),
        "failures": str(tags.count("failure")),
        "errors": str(tags.count("error")),
        "time": f"{sum(each.seconds for each in cases):.3f}",
    }

"""JUnit, SARIF, annotations and summaries: green only if the exit code is 0, and within limits."""

from __future__ import annotations

import gzip
import io
import json
import re
import signal
from contextlib import redirect_stdout
from pathlib import Path
from xml.etree import ElementTree

import cmarkgfm
import pytest
from attrs import evolve, frozen

from modelcheck.core.results.result import Status
from modelcheck.engines.search.dispatch import search
from modelcheck.frontends import cli
from modelcheck.report.ci import github, junit, sarif
from modelcheck.report.reports import Report, with_own_problem
from modelcheck.support.diagnostics import Label
from modelcheck.support.source import Source, Span
from tests.command import run
from tests.forking import run_forking
from tests.system.cli.test_cli import BROKEN, COUNTER, TOO_FAR
from tests.unit.report.runs import relay

WRONG = COUNTER.replace("expect Small fails in 3 steps", "expect holds")
IDLE = COUNTER + "\naction never\n  when centre.ticks > 3\n  centre.ticks := 0\n"
GROWS = COUNTER.replace("when centre.ticks < MAX", "limit centre.ticks < MAX")
PROOF = COUNTER + "\nproof P\n  with MAX = 2\n  Small by induction\n"


@frozen
class Reports:
    code: int
    log: str
    tests: list[str]
    """`large failure`"""
    run: dict
    summary: str

    @property
    def rules(self) -> list[str]:
        return [each["ruleId"] for each in self.run["results"] if each["level"] == "error"]


def reports(text: str | None, *words: str, command: str = "check") -> Reports:
    if text is not None:
        Path("a.model").write_text(text, "utf-8")
    files = ["--junit", "r.xml", "--sarif", "r.sarif", "--markdown", "r.md", "--format", "github"]
    with redirect_stdout(io.StringIO()) as log:
        code = cli._run([command, "a.model", *words, *files])
    tests = [
        f"{each.get('name')} {each[0].tag.replace('system-out', 'passed')}"
        for each in ElementTree.parse("r.xml").iter("testcase")
    ]
    (only,) = json.loads(Path("r.sarif").read_text())["runs"]
    made = Reports(code, log.getvalue(), tests, only, Path("r.md").read_text("utf-8"))
    green = [
        all(each.endswith(" passed") for each in tests),
        not made.rules and only["invocations"][0]["executionSuccessful"],
        "::error" not in made.log,
        made.summary.startswith("## ✅"),
    ]
    assert green == [code == 0] * 4
    return made


def text_at(location: dict) -> str:
    """As an editor finds it, which counts in UTF-16."""
    place = location["physicalLocation"]
    lines = Path(place["artifactLocation"]["uri"]).read_text("utf-8").splitlines(keepends=True)
    start, end = (
        len("".join(lines[: place["region"][f"{side}Line"] - 1]).encode("utf-16-le"))
        + 2 * (place["region"][f"{side}Column"] - 1)
        for side in ("start", "end")
    )
    return "".join(lines).encode("utf-16-le")[start:end].decode("utf-16-le")


def flow_of(result: dict) -> list[dict]:
    return [each["location"] for each in result["codeFlows"][0]["threadFlows"][0]["locations"]]


@pytest.mark.ci_cases(4)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "call", "code", "tests", "rules"),
    [
        (COUNTER, "check", 0, "small passed, large passed", ""),
        (COUNTER, "check large", 0, "large passed", ""),
        (WRONG, "check", 1, "small passed, large failure", "violated/Small"),
        (TOO_FAR, "check large", 1, "large failure", "violated/Small"),
        (COUNTER, "check large -D MAX=2", 1, "large failure", "not-as-expected"),
        (COUNTER, "check small -D MAX=1", 1, "small failure", "violated/Two"),
        (COUNTER, "check small --depth 2", 3, "small error", "not-decided"),
        (COUNTER, "check small -D MAX=true", 2, "small error, type-mismatch error", "not-decided"),
        (BROKEN, "check", 2, "unknown-variable error", "unknown-variable"),
        (None, "check", 2, "no-such-file error", ""),
        (IDLE, "check small --vacuity warn", 0, "small passed", ""),
        (IDLE, "check small --vacuity error", 1,
         "small passed, always-disabled failure", "always-disabled"),
        (GROWS, "check small --grow 600", 1, "small failure", "violated/Small"),
        (PROOF, "prove", 0, "P passed", ""),
        (PROOF, "prove -D MAX=3", 1, "P failure", "violated/Small"),
        (PROOF, "prove -D STEP=2", 1, "P failure", "not-inductive/Small"),
        (COUNTER, "prove --bounded 3", 3, "prove:small error, prove:large passed", "not-decided"),
        (WRONG, "prove large --bounded 3", 1, "prove:large failure", "violated/Small"),
    ],
    ids=lambda value: "" if "\n" in str(value) else value,
)  # fmt: skip
def test_each_ending_has_its_mark(text, call, code, tests, rules, junit_schema, sarif_schema):
    command, *words = call.split()
    made = reports(text, *words, command=command)
    assert (made.code, ", ".join(made.tests), " ".join(made.rules)) == (code, tests, rules)
    junit_schema.validate("r.xml")
    sarif_schema.validate(json.loads(Path("r.sarif").read_text()))


@pytest.mark.slow
def test_a_warning_is_told_where_there_is_a_place_for_it():
    made = reports(IDLE, "small", "--vacuity", "warn")
    assert [each["level"] for each in made.run["results"]] == ["warning"]
    assert "::warning title=always disabled," in made.log and "1 warning" in made.summary


def test_the_schemas_refuse_what_is_wrong(junit_schema, sarif_schema):
    reports(WRONG)
    assert not junit_schema.is_valid(Path("r.xml").read_text().replace("classname", "class"))
    wrong = Path("r.sarif").read_text().replace("threadFlows", "flows")
    assert not sarif_schema.is_valid(json.loads(wrong))


@pytest.mark.usefixtures("interruptible")
@pytest.mark.parametrize(("trouble", "code"), [(ValueError, 70), (MemoryError, 3), (None, 130)])
def test_a_search_that_breaks_off_is_an_error(trouble, code, monkeypatch):
    def check(asked, *rest, **how):
        if asked.name == "large":
            assert Path("r.xml").read_text() == "", "a kill would leave the older report"
            if trouble:
                raise trouble
            signal.raise_signal(signal.SIGINT)
            raise KeyboardInterrupt
        return search(asked, *rest, **how)

    Path("r.xml").write_text("older")
    monkeypatch.setattr("modelcheck.engines.search.dispatch.search", check)
    made = reports(COUNTER)
    assert (made.code, made.tests[:2]) == (code, ["small passed", "large error"])
    assert made.run["invocations"][0]["executionSuccessful"] == (code == 3)


def test_a_check_has_not_passed_if_its_larger_instances_hit_a_bug(monkeypatch):
    def grow(*_):
        raise ValueError("planted")

    monkeypatch.setattr("modelcheck.explaining.other_sizes.grow", grow)
    made = reports(COUNTER, "small", "--grow", "1")
    assert (made.code, made.tests[0]) == (70, "small error")


def test_a_report_that_cannot_be_written_is_refused_before_the_search(capsys):
    Path("a.model").write_text(COUNTER)
    assert cli._run(["check", "a.model", "--junit", "a.model/r.xml"]) == 2
    log = capsys.readouterr().out
    assert log.count("error[unwritable-file]") == 1 and "holds" not in log
    assert cli._run(["check", "a.model", "--junit", "r", "--sarif", "r"]) == 2
    assert cli._run(["check", "a.model", "--junit", "r", "--emit", "ir"]) == 2
    assert cli._run(["check", "a.model", "--junit", "r", "--watch"]) == 2


def test_a_report_file_leaves_the_log_alone(capsys):
    made = reports(WRONG)
    cli._run(["check", "a.model"])
    assert capsys.readouterr().out == re.sub(r"(?m)^::.*\n", "", made.log)


@pytest.mark.nightly
def test_workers_and_the_cache_change_no_report():
    for name, text in zip("abcde", [COUNTER, BROKEN, TOO_FAR, IDLE, WRONG], strict=True):
        Path(f"{name}.model").write_text(text)
    seen = []
    for more in (["-j1"], ["-j3", "--cache", "kept"], ["-j3", "--cache", "kept"]):
        start = run if more == ["-j1"] else run_forking
        ran = start("check", ".", "--format", "github", "--junit", "x", "--sarif", "s", *more)
        log = re.sub(r"; \d from the cache", "", ran.out)
        seen.append((log, re.sub(r'time="\S+"', "", Path("x").read_text()), Path("s").read_text()))
    assert seen[0] == seen[1] == seen[2] and seen[0][1].count("<testcase") == 9


# --- SARIF ---


def test_a_result_points_at_the_property_its_values_and_each_step():
    made = reports(WRONG)
    (result,) = (each for each in made.run["results"] if each["level"] == "error")
    assert text_at(result["locations"][0]) == "centre.ticks <= 2"
    assert [text_at(each) for each in result["relatedLocations"]] == ["centre.ticks"]
    flow = flow_of(result)
    assert list(map(text_at, flow)) == ["up\n  when centre.ticks < MAX"] * 3 + ["centre.ticks <= 2"]
    assert flow[1]["message"]["text"] == "step 2: up; centre: ticks=2"


def test_the_command_of_a_larger_instance_shows_its_violation(capsys):
    (result,) = reports(GROWS, "small", "--grow", "600").run["results"]
    assert cli._run(result["message"]["text"].partition("reproduce: modelcheck ")[2].split()) == 1
    assert "violated[invariant]: Small" in capsys.readouterr().out


@pytest.mark.parametrize("text", [WRONG, BROKEN], ids=["violation", "diagnostic"])
def test_a_fingerprint_survives_a_comment(text):
    before, after = (reports(each).run["results"][0] for each in (text, f"# more\n{text}"))
    assert before["partialFingerprints"] == after["partialFingerprints"]
    assert before["locations"] != after["locations"]


def test_two_checks_that_violate_one_line_have_two_fingerprints():
    results = reports(WRONG, "-D", "MAX=3").run["results"]
    assert len({str(each["partialFingerprints"]) for each in results}) == len(results) == 2


def case_at(path: str, text: str, word: str, summary="said", *, is_warning=False) -> Report:
    start = text.index(word)
    at = Span(Source(path, text), start, start + len(word))
    status, notice = (Status.PASS, "warning") if is_warning else (Status.FAIL, None)
    return with_own_problem(Report(path, "c", status, summary, at=at, notice=notice))


def test_columns_count_as_each_format_asks(here):
    Path("a.model").write_text(text := "\né😀 word", "utf-8")
    case = case_at("a.model", text, "word")
    (result,) = json.loads(sarif.sarif([case], here, "1"))["runs"][0]["results"]
    assert text_at(result["locations"][0]) == "word"
    assert "line=2,endLine=2,col=4,endColumn=8::" in next(github.annotate([case], here))


def test_a_violation_in_an_imported_file_points_at_the_use_from_the_workspace(monkeypatch):
    Path("sub").mkdir()
    monkeypatch.setenv("GITHUB_WORKSPACE", str(Path.cwd()))
    monkeypatch.chdir("sub")
    Path("lib.model").write_text("template Low(n: int)\n  invariant Is\n    n <= 2\n")
    text = WRONG.replace("invariant Small\n  centre.ticks <= 2", "use Low(n = centre.ticks)")
    made = reports(text.replace("\nparam MAX", '\nimport "./lib.model" (Low)\nparam MAX'), "large")
    assert made.rules == ["violated/Low.Is"] and ",file=sub/a.model," in made.log
    monkeypatch.chdir("..")
    assert text_at(made.run["results"][0]["locations"][0]) == "use Low"


@pytest.mark.nightly
@pytest.mark.parametrize(("steps", "left_out"), [(998, 0), (1100, 102)])
def test_every_step_of_a_trace_is_shown_or_counted(steps, left_out):
    made = reports(relay(steps, 2).partition("  expect")[0] + "  expect holds, deadlock\n")
    said = [each["message"]["text"] for each in flow_of(made.run["results"][0])]
    assert len(said) <= 1000 and sum(each.startswith("step ") for each in said) == steps - left_out
    assert (f"{left_out} steps left out" in said) == bool(left_out)
    assert f"{steps - 40:,} steps left out" in made.summary


@pytest.mark.nightly
def test_sarif_keeps_errors_first_and_counts_the_rest(here, monkeypatch):
    Path("a.model").write_text("word")
    error = case_at("a.model", "word", "word", "{0}")
    related = (Label(error.at, "here"),) * 101
    error = evolve(error, problems=(evolve(error.problems[0], related=related),))
    found = [case_at("a.model", "word", "word", is_warning=True)] * 5000 + [error]
    (only,) = json.loads(sarif.sarif(found, here, "1"))["runs"]
    first = only["results"][0]
    assert (len(only["results"]), len(first["relatedLocations"])) == (5000, 100)
    assert first["message"]["text"] == "c: {{0}}"
    assert "1 result left out" in str(only["invocations"])
    monkeypatch.setattr(sarif, "MOST_BYTES_ZIPPED", 2000)
    assert len(gzip.compress(sarif.sarif(found[-900:], here, "1").encode())) <= 2000


# --- GitHub ---


@pytest.mark.parametrize("count", [10, 11])
def test_there_are_ten_annotations_of_a_kind(count, here):
    found = [case_at("a", "x", "x", is_warning=flag) for flag in (True, False)] * count
    lines = list(github.annotate(found, here))
    assert [each.split()[0] for each in lines[:20]] == ["::error"] * 10 + ["::warning"] * 10
    more = ["::notice::1 more error in the log", "::notice::1 more warning in the log"]
    assert lines[20:] == more * (count - 10)


def test_no_text_breaks_out_of_its_place(here):
    evil = "100%\n::stop-commands::x\r\x1b\x00 </details> <img src=x> | [a](b) ``` ]]>"
    case = evolve(case_at("a,b:c%\n é.model", "x", "x", evil), line=f"```\n{evil}!"[::-1])
    (line,) = github.annotate([case], here)
    assert ",file=a%2Cb%3Ac%25%0A é.model," in line and "::c: 100%25%0A::stop" in line
    assert line.isprintable()
    assert "a%2Cb%3Ac%25%0A%20%C3%A9.model" in sarif.sarif([case], here, "1")
    assert len(list(ElementTree.fromstring(junit.junit([case])).iter("failure"))) == 1
    page = cmarkgfm.github_flavored_markdown_to_html(
        github.markdown([case, evolve(case, status=Status.PASS)]), cmarkgfm.Options.CMARK_OPT_UNSAFE
    )
    counts = {tag: page.count(f"<{tag}") for tag in ("img", "a ", "/details", "td", "pre")}
    assert counts == {"img": 0, "a ": 0, "/details": 1, "td": 3, "pre": 1}


@pytest.mark.parametrize("most", [github.COMMENT_BYTES, github.SUMMARY_BYTES])
def test_a_summary_fits_and_counts_what_it_leaves_out(most):
    text = github.markdown([evolve(case_at("a", "x", "x"), line="é" * 9000)] * 99, most)
    assert most - 20_000 < len(text.encode()) <= most and "99 failed" in text
    assert f"{99 - text.count('###')} more did not fit" in text


def test_the_title_of_the_summary_counts_as_the_terminal_does():
    passed = Report("a", "x", Status.PASS, "holds")
    expected = evolve(passed, is_expected_failure=True)
    text = github.markdown([expected, passed, case_at("a", "x", "x"), expected])
    assert text.startswith("## ❌ modelcheck: 1 failed, 1 passed, 2 failed as expected\n")
    assert "<summary>1 passed, 2 failed as expected</summary>" in text
    assert github.markdown([expected]).startswith("## ✅ modelcheck: 1 failed as expected\n")


@pytest.mark.parametrize(
    ("others", "mark"), [([], "🎲"), ([Status.PASS], "🎲"), ([Status.FAIL], "❌")]
)
def test_a_summary_with_a_sampled_check_lacks_the_mark_of_a_full_pass(others, mark):
    sampled = Report("m.model", "large", Status.PASS, "sampled", is_sampled=True)
    reports = [sampled, *(Report("m.model", "small", status, "") for status in others)]
    assert github.markdown(reports).startswith(f"## {mark} ")
    assert github.markdown([evolve(sampled, is_sampled=False)]).startswith("## ✅ ")


def test_no_two_junit_cases_have_the_same_name():
    typos = "protocol Light\nstate\n  lamp\n    lit: bool = false\n"
    typos += "action light\n  lamp.lat := true\naction dim\n  lamp.lut := false\n"
    Path("light.model").write_text(f"{typos}check small\n  expect holds\n", "utf-8")
    assert run("check", "light.model", "--junit", "report.xml").code == 2
    names = [case.get("name") for case in ElementTree.parse("report.xml").iter("testcase")]
    assert names == ["unknown-variable (line 6)", "unknown-variable (line 8)"]
    twice = junit.junit([Report("", "bad-setting", Status.UNDECIDED, "", notice="error")] * 2)
    assert re.findall('<testcase .* name="(.*?)"', twice) == ["bad-setting", "bad-setting #2"]


def test_in_junit_the_proof_of_a_pipeline_has_another_name_than_its_check():
    reports = [Report("m.model", name, Status.PASS, "") for name in ("orders", "AnySize")]
    for command, first in ("check", "orders"), ("prove", "prove:orders"):
        cases = ElementTree.fromstring(junit.junit(reports, command=command)).iter("testcase")
        assert [case.get("name") for case in cases] == [first, "AnySize"]


def test_the_sarif_files_of_two_commands_are_of_two_tools_and_have_no_category():
    """GitHub's upload tells runs apart by these two, and gives a category only to one without."""
    Path("broken.model").write_text(BROKEN, "utf-8")
    for command, tool in ("check", "modelcheck"), ("prove", "modelcheck prove"):
        run(command, "broken.model", "--sarif", "out.sarif")
        (written,) = json.loads(Path("out.sarif").read_text("utf-8"))["runs"]
        assert written["tool"]["driver"]["name"] == tool and "automationDetails" not in written


def test_the_summary_is_added_to_that_of_the_step(monkeypatch):
    monkeypatch.setenv("GITHUB_STEP_SUMMARY", "step.md")
    Path("step.md").write_text("before\n")
    made = reports(WRONG)
    assert Path("step.md").read_text("utf-8") == f"before\n{made.summary}"
    page = cmarkgfm.github_flavored_markdown_to_html(made.summary)
    assert '<pre lang="mermaid"><code>sequenceDiagram' in page and "<td>small</td>" in page


def test_a_link_in_a_name_lets_no_html_through():
    case = case_at(" www.a.b`<img src=x>`.model", "x", "x")
    unsafe = cmarkgfm.Options.CMARK_OPT_UNSAFE
    assert "<img" not in cmarkgfm.github_flavored_markdown_to_html(github.markdown([case]), unsafe)


def test_a_quoted_line_is_no_workflow_command():
    log = reports(WRONG.replace("ticks <= 2", "ticks <= 2  ##[stop-commands]x")).log
    assert "## [stop-commands]" in log


@pytest.mark.parametrize(
    "call",
    [
        "a.model --junit a.model/",
        "a.model --junit link.xml",
        "a.txt --junit ./a.txt",
        "a.model --junit r --sarif ./r",
    ],
)
def test_a_report_replaces_no_specification_and_no_other_report(call):
    for name in ("a.model", "a.txt"):
        Path(name).write_text(COUNTER)
    Path("link.xml").symlink_to("a.model")
    assert cli._run(["check", *call.split()]) == 2
    assert Path("a.model").read_text() == Path("a.txt").read_text() == COUNTER


@pytest.mark.parametrize(
    ("call", "name", "content"),
    [
        ("conform a.model small --junit", "a.jsonl", '{"step": "tick"}\n'),
        ("conform a.model small --sarif", "a.jsonl", ""),
        ("conform a.model small --markdown", "a.log.1", '\ufeff{"version": "2.1.0"}\n'),
        ("replay --sarif", "a.json", '{\n "schema": 1}'),
        ("trace --html", "a.json", '{\n "schema": 1}'),
        ("matrix --html", "a.py", "pass"),
    ],
)
def test_an_output_option_without_its_value_does_not_replace_the_first_input(call, name, content):
    Path(name).write_text(content, "utf-8")
    ran = run(*call.split(), name, "second")
    assert ran.code == 2 and "is never replaced" in ran.err
    assert Path(name).read_text("utf-8") == content


def test_the_reports_of_an_earlier_run_are_replaced_whatever_their_names():
    Path("a.model").write_text(BROKEN)
    options = "--junit", "junit.log", "--sarif", "sarif.json", "--markdown", "summary"
    run("check", "a.model", *options)
    Path("a.model").rename("b.model")
    run("check", "b.model", *options)
    assert all("b.model" in Path(name).read_text() for name in options[1::2])

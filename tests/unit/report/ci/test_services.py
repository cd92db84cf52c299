"""The action, the hooks and the documented CI files, run as far as possible without the services.

Only the release cases install; in the others this environment stands in for the new one.
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from tests.command import run
from tests.system.browse.stock import data_of, statuses
from tests.system.cli.test_cli import COUNTER, TOO_FAR
from tests.system.cli.test_sampled import LOCK
from tests.system.deciding.repository import BLAME, branched, commit, git
from tests.system.documents.test_readme import ROOT, blocks

pytestmark = pytest.mark.skipif(os.name == "nt", reason="the files are for bash")
installing = pytest.mark.parametrize(
    "installs", [False, pytest.param(True, marks=pytest.mark.release)]
)

PAGE = [ROOT / "docs" / "how-to" / "ci.md"]


def local(text: str) -> str:
    """Return a documented file in which the link `tools/modelcheck` is the public repository."""
    text = text.replace("OWNER/modelcheck/.ci/action@COMMIT", "./tools/modelcheck/.ci/action")
    text = text.replace("git+https://github.com/OWNER/modelcheck@COMMIT", f"git+{ROOT.as_uri()}")
    text = text.replace("${{ runner.temp }}", "../temp")
    return text.replace("https://github.com/OWNER/modelcheck", "tools/modelcheck")


WORKFLOW, UPLOAD, GITLAB, PRE_COMMIT = (local(text) for _, _, text in blocks("yaml", PAGE))
(JENKINS,) = (local(text) for _, _, text in blocks("groovy", PAGE))
(JENKINS_SCRIPT,) = re.findall(r"sh '''(.*?)'''", JENKINS, re.DOTALL)
HOOKS = {hook["id"]: hook for hook in yaml.safe_load((ROOT / ".pre-commit-hooks.yaml").read_text())}

VAULT = """protocol Vault
state
  vault
    armed: bool = false
    open: bool = false
    lit: bool = false
action flip
  vault.lit := not vault.lit
action disarm
  vault.armed := false
action unlock
  when vault.armed
  vault.open := true
invariant Closed
  not vault.open
check small
  expect holds
"""
PROVED = f"{VAULT}lemma Disarmed\n  not vault.armed\nproof Any\n  Closed, Disarmed by induction\n"
ONLY_PROVED = PROVED.replace("check small\n  expect holds\n", "")
LACKS_LEMMA = f"{VAULT}proof Any\n  Closed by induction\n"


@pytest.fixture(autouse=True)
def repository(here: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Enter a checkout. The directory `../temp` stands for the service's temporary one."""
    for name in ("checkout", "temp"):
        Path(name).mkdir()
    monkeypatch.chdir("checkout")
    for variable in ("RUNNER_TEMP", "WORKSPACE_TMP", "TMPDIR"):
        monkeypatch.setenv(variable, str(here / "temp"))
    monkeypatch.delenv("GITHUB_BASE_REF", raising=False)
    Path("models").mkdir()
    Path("models/counter.model").write_text(TOO_FAR)
    Path("tools").mkdir()
    Path("tools/modelcheck").symlink_to(ROOT)
    subprocess.run(["git", "init", "-q"], check=True)


def shell(script: str, installs: bool, **variables: str) -> subprocess.CompletedProcess[str]:
    if not installs:
        # Python still looks for these modules, so one that the checkout has planted would run.
        link = rf'\1 --help; mkdir -p \2; ln -sfn "{sys.prefix}"/{{bin,lib,pyvenv.cfg}} \2'
        script = re.sub(r"(.* -m venv)(?: --clear)? (.*)", link, script)
        script = re.sub(r"(.* -m pip) install .*", r"\1 --version || true", script)
    call = ["bash", "--noprofile", "--norc", "-eo", "pipefail", "-c", script]
    environment = {k: v for k, v in os.environ.items() if k != "PYTHONPATH" or not installs}
    return subprocess.run(call, env=environment | variables, capture_output=True, text=True)


def is_due(step: dict, values: dict[str, str], has_failed: bool) -> bool:
    """Evaluate the `if` of a step, which is a conjunction of comparisons and status checks."""
    conditions = step.get("if", "").strip("${} ").split(" && ")
    if "!cancelled()" not in conditions and has_failed != ("failure()" in conditions):
        return False
    compared = (text.split(" ") for text in conditions if " " in text)
    return all(
        (values.get(name) == value.strip("'")) == (operator == "==")
        for name, operator, value in compared
    )


def action(
    installs: bool = False, *, upload: str = "success", **changed: str
) -> subprocess.CompletedProcess[str]:
    """Run the steps of the action as the workflow calls it, and join their results.

    upload  the outcome of the step that uploads the report
    """
    call = yaml.safe_load(WORKFLOW)["jobs"]["check"]["steps"][-1]
    folder, given = Path(call["uses"]).resolve(), call["with"] | changed
    declared = yaml.safe_load((folder / "action.yml").read_text())
    values = {"steps.python.outputs.python-path": sys.executable}
    for name, about in declared["inputs"].items():
        values[f"inputs.{name}"] = given.pop(name, about.get("default"))
    assert not given
    runner = {
        "GITHUB_ACTION_PATH": str(folder),
        "GITHUB_STEP_SUMMARY": "../temp/summary.md",
        "RUNNER_OS": "Linux",
    }
    job = subprocess.CompletedProcess("action", 0, "", "")
    for step in declared["runs"]["steps"]:
        if not is_due(step, values, has_failed=job.returncode != 0):
            continue
        code = int(step.get("id") == "upload" and upload == "failure")
        if "run" in step:
            assert "${{" not in step["run"], "an input would become a part of the script"
            inputs = {
                name: values[text.strip("${} ")] for name, text in step.get("env", {}).items()
            }
            done = shell(step["run"], installs, **runner, **inputs)
            code = done.returncode
            job.stdout += done.stdout
            job.stderr += done.stderr
        values[f"steps.{step.get('id')}.outcome"] = "failure" if code else "success"
        if not step.get("continue-on-error"):
            job.returncode = job.returncode or code
    return job


def gitlab(installs: bool = False, base: str = "") -> subprocess.CompletedProcess[str]:
    script = "\n".join(yaml.safe_load(GITLAB)["models"]["script"])
    return shell(script, installs, CI_MERGE_REQUEST_DIFF_BASE_SHA=base)


def jenkins(installs: bool = False, base: str = "") -> subprocess.CompletedProcess[str]:
    return shell(JENKINS_SCRIPT, installs, CHANGE_TARGET=base)


def hooks() -> subprocess.CompletedProcess[str]:
    """Run the documented hooks that take no files. pre-commit goes on after a failure."""
    used = (HOOKS[hook["id"]] | hook for hook in yaml.safe_load(PRE_COMMIT)["repos"][0]["hooks"])
    lines = (" ".join([hook["entry"], *hook["args"]]) for hook in used if "args" in hook)
    script = "".join(f"{sys.executable} -m {line} || code=$?\n" for line in lines)
    return shell(f"code=0\n{script}exit $code", False)


@pytest.fixture
def hostile_pull_request(here: Path) -> Iterator[None]:
    """Plant modules and links in the checkout, and fail if a job runs or follows one."""
    outside = here / "outside"
    outside.write_text("precious")
    for module in ("pip", "venv"):
        Path(f"{module}.py").write_text(f"open({str(outside)!r}, 'w')")
    for name in ("modelcheck.sarif", "modelcheck.xml", "modelcheck-proofs.xml"):
        Path(name).symlink_to(outside)
    planted = set(os.listdir())
    yield
    assert outside.read_text() == "precious"
    assert set(os.listdir()) == planted, "a cache or an environment lies in the checkout"


def break_in_a_branch() -> None:
    """Commit a model on `main`, and break it in a branch."""
    branched(Path.cwd(), name="models/m.model")
    git(Path.cwd(), "update-ref", "refs/remotes/origin/main", "main")


@pytest.mark.nightly
@pytest.mark.slow
@installing
def test_the_workflow_annotates_draws_and_fills_its_cache(installs, hostile_pull_request):
    done = action(installs)
    assert done.returncode == 1, done.stderr
    assert "::error title=Small is violated,file=models/counter.model," in done.stdout
    assert "```mermaid" in Path("../temp/summary.md").read_text("utf-8")
    steps = yaml.safe_load((ROOT / ".ci/action/action.yml").read_text())["runs"]["steps"]
    (upload,) = (step for step in steps if step.get("id") == "upload")
    report = Path(upload["with"]["path"].replace("${{ runner.temp }}", "../temp"))
    assert "Small fails" in (report / "index.html").read_text("utf-8")
    assert "violated/Small" in Path(yaml.safe_load(UPLOAD)[0]["with"]["sarif_file"]).read_text()
    assert os.listdir(yaml.safe_load(WORKFLOW)["jobs"]["check"]["steps"][1]["with"]["path"])


@pytest.mark.nightly
@pytest.mark.slow
def test_the_action_names_the_edit_in_a_shallow_clone_of_the_merge(here, monkeypatch):
    origin = here / "origin"
    origin.mkdir()
    branched(origin)
    git(origin, "checkout", "-q", "--detach", "main")
    git(origin, "merge", "-q", "--no-ff", "-m", "merge", "change")
    git(origin, "update-ref", "refs/pull/1/merge", "HEAD")
    git(origin, "checkout", "-q", "main")
    commit(origin / "other.txt", "The base branch has moved on since the merge.")
    git(Path.cwd(), "remote", "add", "origin", origin.as_uri())
    git(Path.cwd(), "fetch", "-q", "--depth=1", "origin", "refs/pull/1/merge")
    git(Path.cwd(), "checkout", "-q", "FETCH_HEAD")
    monkeypatch.setenv("GITHUB_BASE_REF", "main")
    done = action(files="m.model", options="-j 1 --engine reference", report="")
    assert done.returncode == 1 and BLAME in done.stdout, done.stderr


@pytest.mark.nightly
@pytest.mark.slow
def test_the_action_passes_a_sampled_check_and_takes_a_seed():
    Path("lock.model").write_text(LOCK, "utf-8")
    done = action(files="lock.model", options="--seed 7")
    assert done.returncode == 0, done.stdout + done.stderr
    summary = Path("../temp/summary.md").read_text("utf-8")
    assert "1 sampled, 1 failed as expected" in summary and "seed 7" in summary


@pytest.mark.nightly
@pytest.mark.slow
def test_no_shell_reads_the_inputs_of_the_action():
    name = "-a $(touch x); `touch x` *.model"
    for each in (name, "b.model"):
        Path(each).write_text(COUNTER)
    done = action(files=f"{name}\nb.model\n", options="--junit $(>x)*\n-j 1")
    assert done.returncode == 0 and Path("$(>x)*").read_text().count("<testcase") == 4
    assert action(command="--version").returncode == 2
    assert not Path("x").exists()


@pytest.mark.slow
def test_neither_the_action_nor_the_hook_takes_a_directory_for_a_check():
    """`small` is a check that passes in the first directory, and also the second directory."""
    Path("models/counter.model").write_text(COUNTER)
    Path("small").mkdir()
    Path("small/failing.model").write_text(TOO_FAR)
    assert action(files="models\nsmall", options="-j 1").returncode == 1
    command = f"{sys.executable} -m {HOOKS['modelcheck-check']['entry']} models small -j 1"
    assert shell(command, False).returncode == 1


def test_no_documented_file_needs_a_copy_of_the_repository():
    assert not re.search("submodule|tools/modelcheck", PAGE[0].read_text("utf-8"))


@pytest.mark.skipif(not shutil.which("actionlint"), reason="there is no actionlint")
def test_actionlint_accepts_the_workflow_and_the_action_that_it_calls():
    path = Path(".github/workflows/models.yml")
    path.parent.mkdir(parents=True)
    for text, code in ((WORKFLOW + UPLOAD, 0), (WORKFLOW.replace("files:", "file:"), 1)):
        path.write_text(text)
        done = subprocess.run(["actionlint"], capture_output=True, text=True)
        assert done.returncode == code, done.stdout


@pytest.mark.nightly
@pytest.mark.slow
@installing
def test_the_job_for_gitlab_names_the_edit_and_leaves_its_report(installs, hostile_pull_request):
    job = yaml.safe_load(GITLAB)["models"]
    break_in_a_branch()
    base = git(Path.cwd(), "rev-parse", "main")
    done = gitlab(installs, base)
    assert done.returncode == 1 and BLAME in done.stdout, done.stderr
    checks, proofs = (Path(name).read_text() for name in job["artifacts"]["reports"]["junit"])
    assert "<failure" in checks and "<skipped" in proofs
    assert "cache" not in job


@pytest.mark.nightly
@pytest.mark.slow
@installing
def test_the_pipeline_for_jenkins_names_the_edit_and_leaves_its_report(
    installs, hostile_pull_request
):
    break_in_a_branch()
    done = jenkins(installs, "main")
    assert done.returncode == 1 and BLAME in done.stdout, done.stderr
    (reports,) = re.findall(r"junit '(.*)'", JENKINS)
    checks, proofs = (Path(name).read_text() for name in reports.split(", "))
    assert "<failure" in checks and "<skipped" in proofs


@pytest.mark.nightly
def test_the_pipeline_for_jenkins_forgets_what_an_earlier_build_has_installed():
    """pip keeps a package whose version is unchanged, even if it comes from another commit."""
    creation = JENKINS_SCRIPT.partition('"$venv/bin/python"')[0]
    creation = creation.replace("python3 -P -m venv", f"{sys.executable} -m venv --without-pip")
    assert shell(creation, True).returncode == 0
    (packages,) = Path("../temp/venv").glob("lib/*/site-packages")
    (packages / "earlier.py").touch()
    assert shell(creation, True).returncode == 0
    assert not (packages / "earlier.py").exists()


RECIPES = [
    pytest.param(action, marks=pytest.mark.slow),
    *(pytest.param(recipe, marks=pytest.mark.nightly) for recipe in (gitlab, jenkins, hooks)),
]


@pytest.mark.slow
@pytest.mark.ci_cases(2)
@pytest.mark.parametrize("recipe", RECIPES)
def test_a_deleted_lemma_fails_the_build(recipe):
    Path("models/counter.model").write_text(LACKS_LEMMA)
    done = recipe()
    assert done.returncode == 1 and "PASS  small" in done.stdout and "FAIL  Any" in done.stdout


@pytest.mark.slow
def test_the_report_of_the_action_is_red_if_only_a_proof_fails():
    Path("models/counter.model").write_text(LACKS_LEMMA)
    assert action(options="-j 1").returncode == 1
    report = Path("../temp/modelcheck-report")
    results = [pair for pair in statuses(report) if pair[1] != "warning"]
    assert results == [("Any", "failed"), ("small", "passed")]
    links = dict(data_of(report / "index.html")["entries"][0]["links"])
    assert data_of(report / links["Closed is not preserved by unlock"])["kind"] == "induction"


@pytest.mark.slow
@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    "inputs",
    [
        {"options": "--secnods 5"},
        {"options": "--seconds"},  # which takes `--html` for its value
        {"command": "chekc", "options": ""},
        {"command": "prove", "options": "--secnods 5"},
    ],
)
def test_the_report_of_the_action_is_red_if_a_command_does_not_write_its_part(inputs):
    Path("models/counter.model").write_text(PROVED if "command" in inputs else VAULT)
    assert action(**inputs).returncode == 2
    assert statuses(Path("../temp/modelcheck-report"))[0] == ("modelcheck", "error")


@pytest.mark.nightly
@pytest.mark.parametrize("files", ["models", "models/counter.model"])
def test_the_action_passes_a_file_that_has_only_a_proof(files):
    Path("models/counter.model").write_text(ONLY_PROVED)
    done = action(files=files)
    assert done.returncode == 0 and "PASS  Any" in done.stdout, done.stdout + done.stderr
    assert ("Any", "passed") in statuses(Path("../temp/modelcheck-report"))
    assert "❌" not in Path("../temp/summary.md").read_text("utf-8")
    assert action(files=files, command="check").returncode == 2


def test_check_skips_a_file_with_only_a_proof_if_it_is_not_named_and_more_is_left():
    Path("models/counter.model").write_text(ONLY_PROVED)
    assert run("check", "models").code == 2
    assert run("check", "models", "--before-prove").code == 0
    Path("models/vault.model").write_text(VAULT)
    ran = run("check", "models", "--engine", "reference")
    assert ran.code == 0 and "skipped (only proofs, no check): models/counter.model" in ran.out
    assert run("check", "models", "models/counter.model", "--engine", "reference").code == 2
    Path("models/counter.model").write_text(ONLY_PROVED.partition("proof Any")[0])
    assert run("check", "models/counter.model", "--before-prove").code == 2


@pytest.mark.nightly
def test_the_action_lists_an_error_once_although_both_commands_meet_it():
    Path("models/counter.model").write_text(PROVED.replace("not vault.open", "not vault.opne"))
    for others in 0, 1:
        done = action()
        assert done.returncode == 2 and done.stdout.count("::error title=unknown variable") == 1
        listed = statuses(Path("../temp/modelcheck-report"))
        assert [pair for pair in listed if pair[1] == "error"] == [("unknown-variable", "error")]
        summary = Path("../temp/summary.md").read_text("utf-8")
        assert summary.count("error[unknown-variable]") == 1 and "## ✅" not in summary
        assert summary.count("Shown above: 1 error") == others
        shutil.rmtree("../temp/modelcheck-report")
        Path("../temp/summary.md").unlink()
        Path("models/vault.model").write_text(PROVED)


@pytest.mark.nightly
def test_each_step_of_the_action_tells_python_where_its_library_is(here, monkeypatch):
    """In a container, the Python of setup-python does not start otherwise. Nor does this one."""
    wanted = f"{Path(sys.executable).parents[1]}/lib:/theirs"
    refusal = f"import os\nif os.environ['LD_LIBRARY_PATH'] != {wanted!r}: os._exit(127)\n"
    (here / "sitecustomize.py").write_text(refusal)
    monkeypatch.setenv("PYTHONPATH", os.pathsep.join([str(here), *sys.path]))
    monkeypatch.setenv("LD_LIBRARY_PATH", "/theirs")
    Path("models/counter.model").write_text(PROVED)
    Path("plain.model").write_text(VAULT)
    assert action(files="models\nplain.model", options="--secnods 5").returncode == 2
    listed = statuses(Path("../temp/modelcheck-report"))
    assert {("modelcheck", "error"), ("Any", "passed"), ("plain.model", "skipped")} <= set(listed)


def test_the_jobs_of_a_matrix_upload_their_reports_under_different_names():
    inputs = yaml.safe_load((ROOT / ".ci/action/action.yml").read_text())["inputs"]
    name, _, expression = inputs["report"]["default"].removesuffix("}}").partition("${{")
    python = expression.replace("&&", "and").replace("||", "or").replace("strategy.job-", "")
    names = [
        name + eval(python, {"format": str.format, "index": index, "total": total})
        for index, total in [(0, 1), (0, 2), (1, 2)]
    ]
    assert names == ["modelcheck-report", "modelcheck-report-0", "modelcheck-report-1"]


@pytest.mark.nightly
def test_the_report_of_the_action_lists_the_files_that_were_not_proved():
    Path("plain.model").write_text(VAULT)
    Path("models/counter.model").write_text(VAULT)
    assert action(files="plain.model\nmodels").returncode == 0
    entries = data_of(Path("../temp/modelcheck-report/index.html"))["entries"]
    skipped = {e["file"]: e["summary"] for e in entries if e["status"] == "skipped"}
    assert set(skipped) == {"plain.model", "models/counter.model"}
    assert all("no `proof` block" in reason for reason in skipped.values())


@pytest.mark.nightly
@pytest.mark.parametrize("recipe", RECIPES)
def test_the_proofs_run_after_a_failed_check_and_do_not_hide_it(recipe):
    Path("models/vault.model").write_text(PROVED)
    done = recipe()
    assert done.returncode == 1 and "PASS  Any" in done.stdout, done.stderr


@pytest.mark.nightly
@pytest.mark.parametrize("recipe", RECIPES)
def test_a_repository_without_proofs_passes(recipe):
    Path("models/counter.model").write_text(VAULT)
    done = recipe()
    assert done.returncode == 0 and "skipped (no `proof` block" in done.stdout, done.stderr


@pytest.mark.slow
def test_the_action_fails_if_it_is_asked_to_prove_and_finds_no_proof():
    Path("models/counter.model").write_text(VAULT)
    done = action(command="prove", options="")
    assert done.returncode == 3 and "::error title=no proofs" in done.stdout, done.stderr


@pytest.mark.nightly
def test_the_action_tries_the_default_proof_only_if_it_is_asked_to():
    Path("plain.model").write_text(VAULT)
    Path("proved.model").write_text(PROVED)
    Path("models/counter.model").write_text(VAULT)
    unasked = action(files="plain.model\nmodels").stdout
    assert "proved for" not in unasked and "or the default proof): plain.model\n" in unasked
    assert Path("../temp/summary.md").read_text("utf-8").count("modelcheck:") == 1
    assert action(files="plain.model\nproved").stdout.count(" proved ") == 1
    assert "Any" not in action(files="proved.model", command="check").stdout
    done = action(files="plain.model", command="prove", options="--junit proofs.xml")
    assert done.returncode == 0 and "holds" not in done.stdout and Path("proofs.xml").exists()


@pytest.mark.nightly
def test_a_failed_upload_is_a_warning():
    Path("vault.model").write_text(VAULT)
    done = action(files="vault.model", upload="failure")
    assert done.returncode == 0 and "::warning::the HTML report could not be" in done.stdout
    assert yaml.safe_load(UPLOAD)[0]["continue-on-error"]


@pytest.mark.nightly
def test_the_hook_runs_for_a_commit_that_only_deletes_an_import(here):
    pytest.importorskip("pre_commit")
    hook = HOOKS["modelcheck-check"] | {"language": "system", "args": ["models"]}
    hook["entry"] = f"{sys.executable} -m {hook['entry']}"
    config = {"repos": [{"repo": "local", "hooks": [hook]}]}
    commit(Path(".pre-commit-config.yaml").absolute(), yaml.safe_dump(config))
    commit(Path("models/bit.model").absolute(), "type Bit = 0..1\n")
    importing = VAULT.replace("state", 'import "./bit.model" (Bit)\nstate')
    commit(Path("models/counter.model").absolute(), importing)
    git(Path.cwd(), "rm", "-q", "models/bit.model")
    done = shell(f"{sys.executable} -m pre_commit run", False, PRE_COMMIT_HOME=str(here / "home"))
    assert done.returncode == 1 and "no-such-import" in done.stdout, done.stdout


@pytest.mark.nightly
def test_the_hooks_format_and_check():
    Path(name := "models/counter.model").write_text(TOO_FAR.replace(" <= ", "<="))
    codes = []
    for used in yaml.safe_load(PRE_COMMIT)["repos"][0]["hooks"]:
        hook = HOOKS[used["id"]] | used
        assert hook.get("always_run") or re.search(hook["files"], name)
        words = [hook["entry"], *hook.get("args", []), name * hook.get("pass_filenames", True)]
        codes.append(shell(f"{sys.executable} -m {' '.join(words)}", False).returncode)
    assert codes == [0, 1, 0] and Path(name).read_text() == TOO_FAR


@pytest.mark.release
@pytest.mark.skipif(not (ROOT / ".git").exists(), reason="pre-commit clones the repository")
def test_pre_commit_installs_and_runs_the_hooks(here):
    pytest.importorskip("pre_commit")
    commit = shell("git -C tools/modelcheck rev-parse HEAD", False).stdout.strip()
    Path(".pre-commit-config.yaml").write_text(PRE_COMMIT.replace("COMMIT", commit))
    script = f"git add models .pre-commit-config.yaml; {sys.executable} -m pre_commit run"
    log = shell(script, False, PRE_COMMIT_HOME=str(here / "home")).stdout
    assert re.search(r"format\.+Passed\n.*check\.+Failed", log) and "FAIL  " in log, log

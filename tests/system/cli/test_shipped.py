"""Finding files by what a user types."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.language.loading import loader, shipped
from modelcheck.support.diagnostics import Diagnostic, SpecError
from tests.command import run
from tests.uncached import cached


@pytest.fixture
def work(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A working directory, and a place for shipped files beside it."""
    root = tmp_path / "tool"
    for name in ("protocols/fencing/fenced_leader", "specs/register"):
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / f"{name}.model").write_text("protocol A\n", encoding="utf-8")
    monkeypatch.setattr(shipped, "_PACKAGE", root / "modelcheck")
    work = tmp_path / "work"
    work.mkdir()
    monkeypatch.chdir(work)
    return work


def refusal(path: str) -> Diagnostic:
    with pytest.raises(SpecError) as caught:
        shipped.files(path)
    (diagnostic,) = caught.value.diagnostics
    return diagnostic


def test_a_shipped_file_is_found_by_its_name(work: Path) -> None:
    assert shipped.find("fencing/fenced_leader").match("protocols/fencing/fenced_leader.model")
    assert shipped.find("register").as_posix().endswith("specs/register.model")


def test_an_installed_package_looks_inside_itself(work: Path) -> None:
    inside = work.parent / "tool" / "modelcheck" / "shipped" / "specs"
    inside.mkdir(parents=True)
    assert shipped.specs_directory() == inside


def test_a_file_on_disk_wins(work: Path) -> None:
    (work / "register.model").write_text("protocol Mine\n", encoding="utf-8")
    assert shipped.find("register") == Path("register.model")
    assert shipped.find(str(work / "register.model")) == Path("register.model")


def test_a_shipped_file_is_called_by_its_name_where_that_finds_it(work: Path) -> None:
    path = shipped.find("fencing/fenced_leader").as_posix()
    assert shipped.called(path) == "fencing/fenced_leader"
    (work / "fencing").mkdir()
    (work / "fencing" / "fenced_leader.model").write_text("protocol Mine\n", encoding="utf-8")
    assert shipped.called(path) == path
    assert shipped.called("fencing/fenced_leader.model") == "fencing/fenced_leader.model"


def test_a_directory_stands_for_all_its_files_in_order(work: Path) -> None:
    for name in ("b.model", "a/z.model", "a/b.txt", "c.model"):
        (work / "all" / name).parent.mkdir(parents=True, exist_ok=True)
        (work / "all" / name).touch()
    found = [path.as_posix() for path in shipped.files("all")]
    assert found == ["all/a/z.model", "all/b.model", "all/c.model"]
    assert len(shipped.files("fencing")) == 1


def test_an_empty_directory_is_refused(work: Path) -> None:
    (work / "nothing").mkdir()
    assert refusal("nothing").id == "empty-directory"


def test_a_missing_file_has_near_names_among_siblings_and_shipped_ones(work: Path) -> None:
    (work / "two_phase.model").touch()
    missing = refusal("two_fase.model")
    assert missing.id == "no-such-file"
    assert missing.help == ("did you mean `two_phase.model`?",)
    assert refusal("two_fase").help == ("did you mean `two_phase`?",)
    assert refusal("fencing/fenced_leder").help == ("did you mean `fencing/fenced_leader`?",)


@pytest.mark.parametrize("odd", ["", "\0", "a" * 5000, "no/such/dir/x"])
def test_names_that_no_system_can_hold_are_just_missing(work: Path, odd: str) -> None:
    assert refusal(odd).id == "no-such-file"


def test_what_cannot_be_read_is_refused_with_a_reason(
    work: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (work / "big.model").write_bytes(b"#" * 11)
    monkeypatch.setattr(shipped, "LARGEST_FILE", 10)
    with pytest.raises(SpecError, match=r"`big\.model` is too large"):
        shipped.read(Path("big.model"))
    with pytest.raises(SpecError, match="is not a file"):
        shipped.read(work)

    def refuse(*_: object, **__: object) -> None:
        raise PermissionError(13, "Permission denied")

    monkeypatch.setattr(Path, "open", refuse)
    with pytest.raises(SpecError, match=r"cannot read `big\.model`: permission denied"):
        shipped.read(Path("big.model"))


def test_a_directory_does_not_stand_for_what_tools_keep_in_it(tmp_path: Path) -> None:
    """An environment in the project holds all shipped protocols."""
    project = tmp_path / ".hidden" / "project"
    for name in ("a", "deep/b", ".git/c", "env/lib/site-packages/d"):
        (project / name).parent.mkdir(parents=True, exist_ok=True)
        (project / f"{name}.model").touch()
    (project / "env" / "pyvenv.cfg").touch()
    assert shipped.skipped_in(project) == [project / ".git", project / "env/lib/site-packages"]
    assert [each.stem for each in shipped.files(str(project))] == ["a", "b"]
    assert [each.stem for each in shipped.files(str(project / ".git"))] == ["c"]


def test_a_directory_passes_over_no_link_in_silence(tmp_path: Path) -> None:
    for name in ("project", "elsewhere"):
        (tmp_path / name).mkdir()
    (tmp_path / "elsewhere" / "a.model").touch()
    links = {"linked": "../elsewhere", "loop": ".", "gone.model": "no", ".#lock.model": "emacs"}
    for name, target in links.items():
        (tmp_path / "project" / name).symlink_to(target)
    assert [each.stem for each in shipped.files(str(tmp_path / "project"))] == ["gone", "a"]


def test_a_broken_link_is_not_offered_in_its_own_place(tmp_path: Path) -> None:
    (link := tmp_path / "gone.model").symlink_to("nowhere")
    with pytest.raises(SpecError) as refused:
        shipped.find(str(link))
    assert not refused.value.diagnostics[0].help


@pytest.mark.parametrize(
    "path",
    [
        "register.model",
        "fencing/fenced_leader.model",
        "./register",
        "fencing/../fencing/fenced_leader",
        Path("register"),
        Path("fencing/fenced_leader.model"),
    ],
    ids=repr,
)
def test_a_path_is_never_a_shipped_file(work: Path, path: str | Path) -> None:
    with pytest.raises(SpecError, match="no file"):
        loader.load(path)


@pytest.mark.parametrize(
    "command",
    ["check", "check --watch", "prove", "simulate", "audit", "record", "list", "format", "matrix"],
)
def test_no_command_takes_a_shipped_file_for_a_missing_one(tmp_path: Path, command: str) -> None:
    ran = run(*command.split(), "atomic_commit.model", cwd=tmp_path)
    assert ran.code == 2
    assert "use the name `atomic_commit`" in ran.out + ran.err


def test_a_shipped_file_does_not_stand_in_for_a_broken_link(work: Path) -> None:
    (work / "register.model").symlink_to("gone.model")
    assert refusal("register").id == "no-such-file"


def test_a_directory_does_not_hide_the_model_of_its_name(work: Path) -> None:
    (work / "a").mkdir()
    (work / "a.model").touch()
    assert shipped.files("a") == [Path("a.model")]
    (work / "a" / "b.model").touch()
    assert refusal("a").id == "ambiguous-argument"
    assert shipped.files("a/") == [Path("a/b.model")]
    assert shipped.files("a.model") == [Path("a.model")]


def test_a_file_that_is_named_in_several_ways_is_loaded_once(work: Path) -> None:
    (work / "a.model").write_text("type T = 0..1\n", "utf-8")
    (work / "link.model").symlink_to("a.model")
    assert run("list", "a.model", "../work/a.model", "link.model").out == "a.model  (library)\n"


def test_the_list_of_shipped_files_follows_an_edit_of_an_import(work: Path, monkeypatch) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(work / "cache"))
    (protocol,), (library,) = shipped.protocols(), shipped.library()
    library.write_text("type T = 0..1\n", "utf-8")
    protocol.write_text(f'protocol P\nimport "{library.name}"\nstate\n  s\n    x: T = 0\n', "utf-8")
    with cached():
        first = run("list")
        with monkeypatch.context() as patched:
            patched.delattr(loader, "load_file")
            assert first.code == 0 and run("list") == first
        library.write_text("type Other = 0..1\n", "utf-8")
        assert run("list").code == 2


def test_the_list_of_shipped_files_has_none_of_the_users(work: Path) -> None:
    for path in [*shipped.protocols(), *shipped.library()]:
        path.write_text("type T = 0..1\n", "utf-8")
    (work / "register.model").write_text("not a model", "utf-8")
    ran = run("list")
    assert (ran.code, ran.out.count("(library)")) == (0, 2)

"""Which files are collected, and what their checks are called."""

from __future__ import annotations

from textwrap import indent

import pytest

from .conftest import LAMP


def collected(run: pytest.RunResult) -> list[str]:
    return [line for line in run.outlines if "::" in line]


def test_every_check_is_an_item(lamp: pytest.Pytester) -> None:
    run = lamp.runpytest("--collect-only", "-q")
    assert run.ret == 0
    assert collected(run) == ["lamp.model::bright", "lamp.model::dark"]


def test_the_name_has_the_directories(project: pytest.Pytester, lamp: pytest.Pytester) -> None:
    directory = project.path / "protocols" / "light"
    directory.mkdir(parents=True)
    (project.path / "lamp.model").rename(directory / "lamp.model")
    run = lamp.runpytest("-q", "--collect-only")
    assert collected(run)[0] == "protocols/light/lamp.model::bright"
    chosen = lamp.runpytest("-v", "protocols/light/lamp.model::dark")
    chosen.assert_outcomes(passed=1)


def test_checks_run_beside_tests_in_python(lamp: pytest.Pytester) -> None:
    lamp.makepyfile("def test_one():\n    pass\n")
    lamp.runpytest().assert_outcomes(passed=3)


def test_a_library_in_a_directory_gives_no_items(project: pytest.Pytester) -> None:
    project.makefile(".model", library="type Colour = Red | Blue\n")
    run = project.runpytest()
    assert run.ret == pytest.ExitCode.NO_TESTS_COLLECTED
    run.assert_outcomes()


def test_a_library_on_the_command_line_is_an_error(lamp: pytest.Pytester) -> None:
    lamp.makefile(".model", library="type Colour = Red | Blue\n")
    run = lamp.runpytest("lamp.model", "library.model")
    assert run.ret == pytest.ExitCode.INTERRUPTED
    run.stdout.fnmatch_lines(["error?no-checks?: `library.model` is a library*"])


def test_a_protocol_without_checks_and_proofs_is_an_error(lamp: pytest.Pytester) -> None:
    text = "protocol Hollow\nstate\n  s\n    on: bool = false\naction stay\n  s.on := false\n"
    text += "invariant Off\n  not s.on\n"
    lamp.makefile(".model", hollow=text)
    run = lamp.runpytest()
    assert run.ret == pytest.ExitCode.INTERRUPTED
    run.stdout.fnmatch_lines(["error?no-checks?: `hollow.model` has no checks"])
    lamp.makefile(".model", hollow=f"{text}proof Always\n  Off by induction\n")
    assert lamp.runpytest("--collect-only").ret == pytest.ExitCode.OK


def test_what_a_file_imports_is_read_beside_it(lamp: pytest.Pytester) -> None:
    directory = lamp.path / "deep"
    directory.mkdir()
    (directory / "colours.model").write_text("type Colour = Red | Blue\n", "utf-8")
    (directory / "light.model").write_text(
        'protocol Light\n\nimport "./colours.model" (Colour)\n\n'
        "state\n  lamp\n    colour: Colour = Red\n\n"
        "action switch\n  lamp.colour := Blue\n\nstops when lamp.colour == Blue\n\n"
        "check one\n  expect holds\n",
        "utf-8",
    )
    lamp.runpytest("deep").assert_outcomes(passed=1)


def test_other_suffixes_and_directories_are_left_alone(project: pytest.Pytester) -> None:
    (project.path / "notes.models").write_text("not a specification", "utf-8")
    (project.path / "weights.model").mkdir()
    run = project.runpytest()
    assert run.ret == pytest.ExitCode.NO_TESTS_COLLECTED


FOREIGN = {
    "tokenizer": b"\n\x0e\n\x05<unk>\x15\0\0\0\0\x18\x02\xff\xfe\nstate\n",
    "ranks": b"IQ== 0\nIg== 1\n",
    "vectors": b"2 2\nstate 0.1 0.2\ncheck -0.3 0.4\n",
    "svm": b"svm_type c_svc\nkernel_type rbf\n",
    "mesh": b'<?xml version="1.0"?>\n<model unit="millimeter"/>\n',
}

BROKEN = {
    "heading": LAMP.replace("protocol", "module").encode(),
    "only_heading": b"protocl Lamp\n",
    "conflict": f"<<<<<<< HEAD\n{LAMP}".encode(),
    "indented": indent(LAMP, "  ").encode(),
    "utf16": LAMP.encode("utf-16"),
    "latin1": f"# caf\xe9\n{LAMP}".encode("latin-1"),
    "zero": f"{LAMP}\0".encode(),
    "library": b"type Colour = = Red\n",
}


def test_a_file_of_another_program_is_ignored_unless_it_is_named(lamp: pytest.Pytester) -> None:
    for name, data in FOREIGN.items():
        (lamp.path / f"{name}.model").write_bytes(data)
    lamp.runpytest().assert_outcomes(passed=2)
    lamp.runpytest("tokenizer.model", "svm.model").assert_outcomes(errors=2)


def test_a_broken_model_is_never_ignored(project: pytest.Pytester) -> None:
    for name, data in BROKEN.items():
        (project.path / f"{name}.model").write_bytes(data)
    project.runpytest().assert_outcomes(errors=len(BROKEN))


def test_collecting_can_be_switched_off(typo: pytest.Pytester) -> None:
    typo.makeini("[pytest]\nmodelcheck_collect = false\n")
    assert typo.runpytest().ret == pytest.ExitCode.NO_TESTS_COLLECTED


def test_a_file_on_the_command_line_is_collected_all_the_same(typo: pytest.Pytester) -> None:
    typo.makeini("[pytest]\nmodelcheck_collect = false\n")
    typo.runpytest("lamp.model").assert_outcomes(passed=2)
    typo.runpytest("lamp.model::dark").assert_outcomes(passed=1)


def test_without_the_plugin_nothing_is_collected(typo: pytest.Pytester) -> None:
    run = typo.runpytest("-p", "no:modelcheck")
    assert run.ret == pytest.ExitCode.NO_TESTS_COLLECTED


def test_a_check_that_is_not_there_is_said_to_be_missing(lamp: pytest.Pytester) -> None:
    run = lamp.runpytest("lamp.model::bride")
    assert run.ret == pytest.ExitCode.USAGE_ERROR
    run.stderr.fnmatch_lines(["*not found*lamp.model::bride"])


def test_a_run_without_specifications_loads_no_more_than_the_plugin(
    project: pytest.Pytester,
) -> None:
    project.makepyfile(
        """
        import sys

        def test_nothing_of_ours_is_loaded():
            ours = {name for name in sys.modules if name.split(".")[0] == "modelcheck"}
            modules = {name for name in ours if not hasattr(sys.modules[name], "__path__")}
            assert modules - {"modelcheck.frontends.pytest_entry"} == {
                "modelcheck.core.results.presentation",
                "modelcheck.frontends.pytest_plugin",
            }
            assert not {"lark", "rich", "click", "tqdm"} & set(sys.modules)
        """
    )
    project.runpytest_subprocess("-p", "no:hypothesispytest").assert_outcomes(passed=1)


@pytest.mark.nightly
def test_pytest_rewrites_the_asserts_of_the_user_and_not_ours(lamp: pytest.Pytester) -> None:
    """pytest marks the package of an installed wheel for rewriting, as `marks` does here."""
    lamp.makepyfile(
        marks='import pytest\npytest.register_assert_rewrite("modelcheck")',
        test_loaders="""
        def test_loaders():
            from modelcheck.language.loading import loader

            assert "@pytest_ar" in globals() and "@pytest_ar" not in vars(loader)
        """,
    )
    run = lamp.runpytest_subprocess("-p", "marks", "test_loaders.py")
    run.assert_outcomes(passed=1, warnings=0)


def test_a_file_is_read_once(lamp: pytest.Pytester, monkeypatch: pytest.MonkeyPatch) -> None:
    from modelcheck.language.loading import loader

    read: list[str] = []
    load = loader.load_file

    def counted(path):  # type: ignore[no-untyped-def]
        read.append(path.as_posix())
        return load(path)

    monkeypatch.setattr(loader, "load_file", counted)
    lamp.runpytest().assert_outcomes(passed=2)
    assert read == ["lamp.model"]


def test_many_files_are_collected(project: pytest.Pytester, lamp: pytest.Pytester) -> None:
    text = (lamp.path / "lamp.model").read_text("utf-8")
    for number in range(100):
        (project.path / f"lamp{number}.model").write_text(text, "utf-8")
    run = project.runpytest("--collect-only", "-q")
    assert len(collected(run)) == 202

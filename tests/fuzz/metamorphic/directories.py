"""Changes the current directory, what lies in it, and the paths that lead to the files."""

from __future__ import annotations

import posixpath
from random import Random

from attrs import evolve

from .observation import LIBRARY
from .outline import IMPORT, Outline, imported_file, is_shipped
from .project import Project, Variant, import_path

_DIRECTORIES = (".", "app", "app/lib", "common", "elsewhere/below")


def change_directory(outline: Outline, random: Random) -> Variant | None:
    """Make one change to the file system that leaves the model's files as they are."""
    changes = (_elsewhere, _among_namesakes, _other_path, _named_like_shipped, _missing)
    (change,) = random.choices(changes, weights=(4, 4, 6, 3, 1))
    return change(outline, random)


def _elsewhere(outline: Outline, random: Random) -> Variant:
    directory = random.choice(_DIRECTORIES)
    project = evolve(outline.project, directory=directory, is_absolute=random.random() < 0.3)
    return Variant(project, "current directory", directory)


def _among_namesakes(outline: Outline, random: Random) -> Variant:
    """Put unrelated files with the names of the imported ones into the current directory."""
    project = _elsewhere(outline, random).project
    namesakes = {
        posixpath.normpath(f"{folder}/{posixpath.basename(path)}"): "type Unrelated = 0..1\n"
        for path in outline.texts
        for folder in (project.directory, posixpath.dirname(project.main))
    }
    return Variant(evolve(project, files={**namesakes, **project.files}), "unrelated files")


def _other_path(outline: Outline, random: Random) -> Variant | None:
    """Let one import take a detour, or go through a symbolic link."""
    project = outline.project
    imports = [
        (path, written)
        for path, text in project.files.items()
        for written in IMPORT.findall(text)
        if written.startswith(".")
    ]
    if not imports:
        return None
    path, written = random.choice(imports)
    if random.random() < 0.5:
        kind = "import with a detour"
        other = f"../{posixpath.basename(posixpath.dirname(path))}/{written}"
    else:
        kind = "import through a link"
        target = imported_file(path, written)
        link = posixpath.join(posixpath.dirname(target), "link.model")
        project = evolve(project, links={link: target})
        other = import_path(path, link)
    text = project.files[path].replace(f'"{written}"', f'"{other}"')
    return Variant(project.with_file(path, text), kind, other)


def _named_like_shipped(outline: Outline, random: Random) -> Variant:
    path = random.choice(list(outline.project.files))
    name = _shipped_name(outline, random)
    return Variant(_with_file_name(outline.project, path, name), "name of a file", name)


def _missing(outline: Outline, random: Random) -> Variant:
    """A file that does not exist is missing under any name."""
    project = outline.project
    path = random.choice(list(project.files))
    name = _shipped_name(outline, random)
    broken = evolve(project, files={p: text for p, text in project.files.items() if p != path})
    renamed = _with_file_name(broken, path, name)
    return Variant(renamed, "name of a missing file", name, checks=(), original=broken)


def _shipped_name(outline: Outline, random: Random) -> str:
    imported = [posixpath.basename(each) for each in outline.texts if is_shipped(each)]
    return random.choice(imported or sorted(each.name for each in LIBRARY.glob("*.model")))


def _with_file_name(project: Project, path: str, name: str) -> Project:
    def respelled(text: str) -> str:
        return text.replace(f"/{posixpath.basename(path)}", f"/{name}")

    files = {respelled(each): respelled(text) for each, text in project.files.items()}
    return evolve(project, files=files, main=respelled(project.main))

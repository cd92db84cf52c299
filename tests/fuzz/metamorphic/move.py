"""Moves declarations of the main file to a new library, which the main file imports."""

from __future__ import annotations

from random import Random

from .clashes import LEXICAL
from .declarations import Declaration, Kind
from .outline import IMPORT, Outline, imported_file, is_shipped
from .project import Variant, blocks, first_word, header, import_path, words

_MOVABLE = ("type", "sort", "param", "let", "template")
_FOLDERS = ("app", "app/lib", "common")


def move(outline: Outline, random: Random) -> Variant | None:
    """Move declarations to one library, or to two of which the second imports the first."""
    if random.random() < 0.5 and (first := _move(outline, random, ("sort", "param", "type"))):
        outline = Outline(first.project)
    return _move(outline, random, _MOVABLE)


def _move(outline: Outline, random: Random, keywords: tuple[str, ...]) -> Variant | None:
    """Move some declarations that begin with these keywords, and all that they mention."""
    project = outline.project
    names = outline.declared_in(outline.main, *LEXICAL, Kind.MEMBER_VARIABLE, Kind.ACTION)
    closures = (_closure(each, names) for each in names)
    movable = [each for each in closures if all(first_word(d.block) in keywords for d in each)]
    if not movable:
        return None
    drawn = random.sample(movable, random.randint(1, len(movable)))
    moved = [each for each in names if any(each in closure for closure in drawn)]
    headers = {header(each.block) for each in moved}
    protocol, *others = blocks(project.text)
    library = "".join(each for each in others if header(each) in headers)
    rest = "".join(each for each in others if header(each) not in headers)
    path = f"{random.choice(_FOLDERS)}/library{len(project.files)}.model"

    mentioned = words(rest)
    needed = sorted({each.parent or each.name for each in moved if each.name in mentioned})
    line = f'import "{import_path(project.main, path)}"'
    if needed and random.random() < 0.7:
        line += f" ({', '.join(needed)})"
    project = project.with_file(path, _imports(outline, path) + library)
    return Variant(project.with_text(f"{protocol}{line}\n{rest}"), "declarations", path)


def _closure(start: Declaration, names: list[Declaration]) -> list[Declaration]:
    """Return a declaration and all that it mentions, directly or not."""
    found = [start]
    for each in found:
        if first_word(each.block) not in _MOVABLE:
            break
        mentioned = words(each.block)
        found += [other for other in names if other.name in mentioned and other not in found]
    return found


def _imports(outline: Outline, path: str) -> str:
    """Return the main file's imports for the file `path`, which makes two ways to each library."""
    lines = ""
    for line in IMPORT.finditer(outline.project.text):
        imported = imported_file(outline.project.main, line[1])
        written = line[1] if is_shipped(imported) else import_path(path, imported)
        lines += line[0].replace(line[1], written)
    return lines

"""Changes a library module for the models in one folder."""

from __future__ import annotations

from pathlib import Path

from modelcheck.language.loading.shipped import specs_directory


def beside_mutant(model: Path, module: str, old: str, new: str, folder: Path) -> Path:
    """Copy a model to a folder in which it imports the file `module` with one text replaced."""
    text = (specs_directory() / module).read_text("utf-8")
    assert text.count(old) == 1, f"{module} has {old!r} {text.count(old)} times"
    (folder / module).write_text(text.replace(old, new), "utf-8")
    importing = model.read_text("utf-8")
    assert f'import "{module}"' in importing
    copy = folder / model.name
    copy.write_text(importing.replace(f'import "{module}"', f'import "./{module}"'), "utf-8")
    return copy

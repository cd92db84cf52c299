"""What pytest loads wherever modelcheck is installed: the plugin, with its stored bytecode."""

import sys
from importlib.machinery import ModuleSpec, PathFinder
from typing import Any


class _PlainImports:
    """Imports our modules from their installed bytecode.

    pytest would compile every module of a distribution with a plugin anew, to rewrite its asserts.
    """

    @staticmethod
    def find_spec(name: str, path: Any = None, target: Any = None) -> ModuleSpec | None:
        return PathFinder.find_spec(name, path, target) if name.startswith("modelcheck.") else None


sys.meta_path.insert(0, _PlainImports)
pytest_plugins = ["modelcheck.frontends.pytest_plugin"]

"""On Python 3.15, a command imports a module when it first uses a name from it.

A small check uses only three quarters of the modules that it would import. The mode is global to
the process, so only the command line turns it on, and never the API or the pytest plugin.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager

from modelcheck.support.address_space import address_space_limit


@contextmanager
def lazy_imports() -> Iterator[None]:
    """Make the imports lazy of each module of ours that is loaded in the block."""
    # Under `ulimit -v`, a search may leave no room for the modules that report its result.
    if sys.version_info >= (3, 15) and address_space_limit() is None:
        mode, earlier_filter = sys.get_lazy_imports(), sys.get_lazy_imports_filter()
        sys.set_lazy_imports_filter(_may_be_lazy)
        sys.set_lazy_imports("all")
        try:
            yield
        finally:
            sys.set_lazy_imports(mode)
            sys.set_lazy_imports_filter(earlier_filter)
    else:
        yield


def _may_be_lazy(importer: str | None, *_: object) -> bool:
    """Other libraries may rely on the side effects of their imports.

    The standard library is included, because the filter would also turn off its `lazy import`s.
    """
    package = str(importer).partition(".")[0]
    return package == "modelcheck" or package in sys.stdlib_module_names


def finish_imports() -> None:
    """Do the imports that our modules have put off. Call this before forking workers.

    Each worker would otherwise do them again, and have its own copy in memory.
    """
    done: set[str] = set()
    while new := {name for name in list(sys.modules) if name.startswith("modelcheck.")} - done:
        done |= new
        for module in map(sys.modules.get, sorted(new)):
            for name in dir(module):
                getattr(module, name)

"""Engine mutants: replace one operation of an engine by a wrong one, and see if a test notices."""

from __future__ import annotations

import faulthandler
import inspect
import os
import signal
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import ModuleType
from typing import Any

from attrs import frozen

from tests.uncached import uncached

Make = Callable[[Callable[..., Any]], Callable[..., Any]]
"""From what an operation does to what it does when it is mutated."""


@frozen
class Mutant:
    """
    owner    a class or module, and the name of what is mutated there
    caught   the name of the specimen that notices
    """

    owner: Any
    name: str
    make: Make
    caught: str
    what: str = ""

    @property
    def title(self) -> str:
        owner = self.owner.__name__.rsplit(".", 1)[-1]
        return f"{owner}.{self.name}{' ' if self.what else ''}{self.what}"

    @contextmanager
    def applied(self) -> Iterator[None]:
        before = getattr(self.owner, self.name)
        after = self.make(before)
        places = list(self._places(before))
        for place in places:
            setattr(place, self.name, after)
        try:
            with uncached():
                yield
        finally:
            for place in places:
                setattr(place, self.name, before)

    def applies(self) -> bool:
        """Whether the operation still exists, and the mutant takes the same arguments.

        Otherwise the mutant would raise an error, and so count as noticed.
        """
        before = getattr(self.owner, self.name, None)
        if not callable(before):  # a constant, or nothing
            return before is not None
        parameters = inspect.signature(before).parameters.values()
        positional = [each for each in parameters if each.kind <= each.POSITIONAL_OR_KEYWORD]
        named = {each.name: each for each in parameters if each.kind is each.KEYWORD_ONLY}
        try:
            inspect.signature(self.make(before)).bind(*positional, **named)
        except TypeError:
            return False
        return True

    def _places(self, before: Any) -> Iterator[Any]:
        """The class; or every module that has taken the function over."""
        if not isinstance(self.owner, ModuleType):
            yield self.owner
            return
        for name, module in list(sys.modules.items()):
            if name.startswith("modelcheck.") and vars(module).get(self.name) is before:
                yield module


def how_noticed(mutant: Mutant, compare: Callable[[], None], seconds: int) -> str | None:
    """How the comparison notices the mutant; None if it does not."""
    assert mutant.applies()
    child = os.fork()
    if child == 0:
        # A mistake may end in a loop or a crash: whatever happens, happens here.
        faulthandler.disable()
        signal.signal(signal.SIGALRM, signal.SIG_DFL)
        signal.signal(signal.SIGPROF, signal.SIG_DFL)
        # The limit is on CPU time, so that a busy machine cannot make a mutant count as noticed.
        signal.setitimer(signal.ITIMER_PROF, seconds)
        signal.alarm(60 * seconds)  # for a mutant that blocks without computing
        quiet = os.open(os.devnull, os.O_WRONLY)
        os.dup2(quiet, 2)
        code = 0
        try:
            with mutant.applied():
                compare()
        except AssertionError:
            code = 1
        except BaseException:
            code = 2
        os._exit(code)
    _, status = os.waitpid(child, 0)
    if os.WIFSIGNALED(status):
        return "no answer" if os.WTERMSIG(status) in (signal.SIGPROF, signal.SIGALRM) else "a crash"
    return [None, "a difference", "an error"][os.WEXITSTATUS(status)]

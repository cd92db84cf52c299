"""`modelcheck.check`."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING, Unpack, overload

from attrs import evolve

from modelcheck.loading.file import CheckOrigin, File
from modelcheck.loading.loader import load
from modelcheck.loading.long_chains import rejecting_long_chains
from modelcheck.model.model import Check
from modelcheck.results.outcome import Outcome
from modelcheck.running.proofs import run_proofs
from modelcheck.running.simulation import run_simulation

if TYPE_CHECKING:
    from modelcheck.api.check_keywords import CheckKeywords
    from modelcheck.running.result import FileResult


@overload
def check(
    subject: File | str | os.PathLike[str], name: None = None, **keywords: Unpack[CheckKeywords]
) -> FileResult: ...


@overload
def check(
    subject: File | str | os.PathLike[str], name: str, **keywords: Unpack[CheckKeywords]
) -> Outcome: ...


@overload
def check(subject: Check, **keywords: Unpack[CheckKeywords]) -> Outcome: ...


@rejecting_long_chains()
def check(
    subject: Check | File | str | os.PathLike[str],
    name: str | None = None,
    **keywords: Unpack[CheckKeywords],
) -> FileResult | Outcome:
    """Do what `modelcheck check` does, for all checks of a file or for one.

    subject   a path, the name of a shipped protocol, a loaded file, or a check of such a file
    name      the check to run. Without it, the result for a file is a `FileResult`
    keywords  the options of the command, with its defaults: `settings`, `states`, `depth`,
              `seconds`, `memory`, `disk`, `threads`, `keep_going`, `hunt`, `grow`, `vacuity`,
              `cache`, `checkpoint`, `cluster`, `engine`, `symmetry` and `trace_order`. `progress`
              is called now and then with the counts of a search, and ends it by returning true

    Raises SpecError if the file is invalid or has nothing to check, ValueError for an invalid
    option, and TimeoutError if `seconds` ends work that has no partial result, such as the
    evaluation of constants. A search that a limit stops has an outcome, which is never a success:

    >>> outcome = check("fencing/fenced_leader", "fenced", depth=3)
    >>> outcome.verdict, outcome.as_expected, outcome.limits[0].reason.name
    ('undecided', None, 'DEPTH')
    """
    from modelcheck.api.check_keywords import runner_for

    file: File
    if isinstance(subject, Check):
        if name is not None or keywords.get("settings") is not None:
            raise TypeError("a check has its name and settings; pass its file to choose others")
        if not isinstance(subject.origin, CheckOrigin):
            raise TypeError("the check must come from `file[name]` or `file.instance`")
        file = subject.origin.file
        keywords["settings"] = subject.origin.settings
        runner = runner_for(keywords)
        outcome = runner.run_instance(file, subject)
    else:
        runner = runner_for(keywords)
        loaded = subject if isinstance(subject, File) else load(subject)
        loaded.require_checks()
        file = loaded
        if name is None:
            return runner.run_file(file)
        outcome = runner.run_check(file, name)
    assert outcome is not None  # this runner's reporter swallows no error
    result = runner.finish_file(file, [outcome], [outcome.check.name])
    return evolve(outcome, file_warnings=(*file.warnings, *result.vacuity))


prove = run_proofs
simulate = run_simulation

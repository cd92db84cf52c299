"""Check a convention on many files in one test, and report all violations together."""

from __future__ import annotations

from collections.abc import Callable, Iterable


def lint[Subject](subjects: Iterable[Subject], rule: Callable[[Subject], None]) -> None:
    """Apply `rule` to each subject, and fail with every assertion that it has raised."""
    subjects = list(subjects)
    assert subjects, "there is nothing to check"
    violations = []
    for subject in subjects:
        try:
            rule(subject)
        except AssertionError as error:
            violations.append(f"{subject}: {error}")
    if violations:
        raise AssertionError("\n".join(violations))

"""The bugs that are found in redis-py. README.md describes them."""

from examples.support.studies import Finding, Subject


def _subject(version, adapter):
    releases = (f"redis=={version}",)
    return Subject(releases, f"examples.redis_lock.adapters.{adapter}")


FINDINGS = {
    "deletes_other_lock": Finding(
        _subject("2.10.6", "Locks"),
        control=_subject("3.0.1", "Locks"),
        schedule=("acquire(c1)", "release(c1) [pause 4] expire; acquire(c2)"),
    ),
    "cancelled_release": Finding(
        _subject("7.1.0", "CancelledAsyncLocks"),
        control=_subject("8.1.0", "CancelledAsyncLocks"),
        schedule=("acquire(c1)", "release(c1) [cancellation 1]"),
    ),
    "erases_next_token": Finding(
        _subject("8.1.0", "SharedAsyncLocks"),
        control=_subject("8.2.1", "SharedAsyncLocks"),
        schedule=("acquire(c1)", "release(c1) [pause 1] acquire(c1)"),
    ),
    "failed_release": Finding(
        _subject("8.1.0", "DisconnectedLocks"),
        control=_subject("8.2.1", "DisconnectedLocks"),
        schedule=("acquire(c1)", "release(c1) [lost connection 1]"),
    ),
}

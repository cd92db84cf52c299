"""The bugs that are found in rq. README.md describes them."""

from examples.support.studies import Finding, Subject


def _subject(version, adapter):
    # rq's other dependencies serve only its command line and its cron scheduler.
    releases = (f"rq=={version}", "redis==7.1.0")
    return Subject(releases, f"examples.rq_jobs.{adapter}")


# Both controls need our patches, for the bugs that no release has fixed.
_FIXED_1 = _subject("1.16.2", "patches.PatchedWorkers")
_FIXED_3 = _subject("3.1.0", "patches.PatchedJobs")
_ABANDON = ("take(w1)", "die_in_job(w1)", "wait")

FINDINGS = {
    "lost_after_pop": Finding(
        _subject("1.14.1", "adapters.Jobs"),
        control=_FIXED_1,
        schedule=("take(w1)", "die_before_job(w1)"),
    ),
    "gives_up_taken_job": Finding(
        _subject("1.16.1", "adapters.NoOldMarks"),
        control=_FIXED_1,
        schedule=("take(w1)", "clean(w2)"),
    ),
    "stale_mark": Finding(
        _subject("2.12.0", "adapters.Jobs"),
        control=_FIXED_3,
        schedule=(
            "take(w1)",
            "clean(w2)",
            "die_before_job(w1)",
            "wait",
            "clean(w1)",
            "take(w1)",
            "clean(w2)",
        ),
    ),
    "finished_stays_started": Finding(
        _subject("2.12.0", "adapters.NoOldMarks"),
        control=_FIXED_3,
        schedule=("take(w1)", "perform(w1) [pause 10] depend"),
    ),
    "double_cleanup": Finding(
        _subject("2.12.0", "adapters.NoDependents"),
        control=_FIXED_3,
        schedule=(*_ABANDON, "clean(w1) [pause 6] monitor"),
    ),
    "requeue_loses_job": Finding(
        _subject("2.12.0", "adapters.NoMonitor"),
        control=_FIXED_3,
        schedule=(*_ABANDON, "clean(w1)", *_ABANDON, "clean(w1)", "requeue [kill 4]"),
    ),
}

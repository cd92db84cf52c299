"""The races that are found without a model. examples/bugs-found.md describes them."""

from examples.support.studies import Finding, Subject

_DJANGO = ("Django==5.2.20", "asgiref==3.14.0", "sqlparse==0.6.1")
_REDIS = ("redis==7.1.0",)
_SAQ = ("saq==0.26.4", "croniter==8.0.1", "python-dateutil==2.9.0.post0", "six==1.17.0", *_REDIS)


def _finding(adapter, *releases):
    return Finding(Subject(releases, f"examples.without_model.{adapter}"))


FINDINGS = {
    "django_incr": _finding("django_cache.Counter", *_DJANGO, *_REDIS),
    "constance_first_read": _finding(
        "constance_settings.Settings", "django-constance==4.5.0", *_DJANGO
    ),
    "huey_revoke_once": _finding("huey_tasks.Tasks", "huey==3.5.6", *_REDIS),
    "saq_late_abort": _finding("saq_jobs.Aborted", *_SAQ),
    "saq_sweep": _finding("saq_jobs.Swept", *_SAQ),
}

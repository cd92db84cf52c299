"""A setting of django-constance in its database backend, on SQLite."""

import tempfile

import django
from django.apps import apps
from django.conf import settings
from django.core.management import call_command

_folder = tempfile.TemporaryDirectory()
_database = {"ENGINE": "django.db.backends.sqlite3", "NAME": f"{_folder.name}/db"}
settings.configure(
    INSTALLED_APPS=["constance"],
    DATABASES={"default": _database | {"OPTIONS": {"init_command": "pragma synchronous = off"}}},
    CONSTANCE_BACKEND="constance.backends.database.DatabaseBackend",
    CONSTANCE_CONFIG={"MODE": ("default", "")},
)
django.setup()
call_command("migrate", verbosity=0)


class Settings:
    def __init__(self, port):
        from constance import config  # only after `django.setup`

        self.config = config
        self.rows = apps.get_model("constance", "Constance").objects
        self.rows.all().delete()

    def write(self, w):
        self.config.MODE = w

    def read(self):
        return self.config.MODE

    def observe(self):
        return self.config.MODE

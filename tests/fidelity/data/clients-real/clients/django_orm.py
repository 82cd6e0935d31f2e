# needs Django==5.2.20 psycopg[binary]==3.3.10 psycopg-pool==3.3.4
"""Django's ORM. Each write acts as a request: Django closes old connections before and after it."""

import django
import psycopg
from django.conf import settings
from django.db import close_old_connections, connections

NAME = f"Django {django.get_version()}, psycopg {psycopg.__version__}"
SETTINGS = {
    "c_django": ("default", {}),
    "c_django_age": ("CONN_MAX_AGE=None, CONN_HEALTH_CHECKS", {"CONN_MAX_AGE": None, "CONN_HEALTH_CHECKS": True}),
    "c_django_pool": ("pool", {"OPTIONS": {"pool": True}}),
}
SAME = {"ENGINE": "django.db.backends.postgresql", "HOST": "10.99.0.9", "NAME": "postgres"}
databases = {key: {**SAME, "USER": key, **more} for key, (_, more) in SETTINGS.items()}
settings.configure(DATABASES={"default": {}, **databases})
django.setup()


def open_client(key):
    def write():
        close_old_connections()
        try:
            with connections[key].cursor() as cursor:
                cursor.execute("insert into writes default values")
        finally:
            close_old_connections()

    return write


CLIENTS = {key: (NAME, setting, open_client) for key, (setting, _) in SETTINGS.items()}

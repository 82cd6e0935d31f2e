"""The kinds of health check that a proxy can send to a server, under HAProxy's names."""

from typing import Literal

CheckOption = Literal[
    "connect", "redis-check", "mysql-check", "pgsql-check", "tcp-check", "httpchk"
]

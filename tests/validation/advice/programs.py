"""Validators that ask each real program whether it accepts a configuration file."""

from __future__ import annotations

import re
import shutil
import socket
from collections.abc import Callable, Mapping
from contextlib import AbstractContextManager, ExitStack
from functools import cache
from pathlib import Path
from typing import Final, NamedTuple

from sengu.models.assembly.configs.programs import SYSTEMD
from sengu.models.consul.config import CONSUL_FILES
from sengu.models.haproxy.config import HAPROXY_FILES
from sengu.models.keepalived.config import KEEPALIVED_FILES
from sengu.models.mysql.config import MYSQL_FILES
from sengu.models.patroni.config import PATRONI_FILES
from sengu.models.redis.config import REDIS_FILES
from sengu.models.redis_cluster.config import CLUSTER_NODES
from sengu.models.sentinel.config import SENTINEL_FILES
from tests.validation.advice.running import RefusedError, run, running
from tests.validation.advice.shards import outlives_a_host
from tests.validation.advice.trial import HOSTS, B, read

_MARIADB: Final = "MariaDB"


def _redis(file: Path) -> None:
    """Start Redis, and check that it answers other hosts, if only with NOAUTH."""
    with redis_server(file):
        reply = run("redis-cli", "-h", B, "ping")
        if "PONG" not in reply and "NOAUTH" not in reply:
            raise RefusedError(reply)


def redis_server(file: Path, *options: str) -> AbstractContextManager[None]:
    """Return a context that runs Redis with this file and additional options."""
    return running(
        "redis-server", str(file), *options, directory=file.parent, ready="Ready to accept"
    )


def _sentinel(file: Path) -> None:
    with running("redis-server", str(file), "--sentinel", directory=file.parent, ready="+monitor"):
        pass


def _patroni(file: Path) -> None:
    """Validate the file, with listeners on the DCS ports that Patroni probes."""
    with ExitStack() as stack:
        for host in HOSTS:
            stack.enter_context(socket.create_server((host, 2379)))
        stack.enter_context(socket.create_server(("127.0.0.1", 8500)))
        run("patroni", "--validate-config", str(file))


def _systemd(file: Path) -> None:
    if output := run("systemd-analyze", "verify", "--man=no", str(file)):
        raise RefusedError(output)


def _mysql(file: Path) -> None:
    """Initialize an empty data directory, which fails on any unknown or conflicting option."""
    data = file.parent / "data"
    executable = shutil.which("mysqld") or ""
    plugins = (
        Path(executable).resolve().parents[1] / "lib" / "plugin"
    )  # conda-forge's default is wrong
    options = (
        f"--datadir={data}",
        f"--plugin-dir={plugins}",
        "--user=root",
        "--initialize-insecure",
    )
    run("mysqld", f"--defaults-file={file}", *options)


class _Validator(NamedTuple):
    """A function that validates a file, and the command that prints the program's version."""

    validate: Callable[[Path], object]
    version: tuple[str, ...]


VALIDATORS: Final[Mapping[str, _Validator]] = {
    REDIS_FILES.name: _Validator(_redis, ("redis-server", "--version")),
    SENTINEL_FILES.name: _Validator(_sentinel, ("redis-server", "--version")),
    CLUSTER_NODES.name: _Validator(outlives_a_host, ("redis-server", "--version")),
    PATRONI_FILES.name: _Validator(_patroni, ("patroni", "--version")),
    HAPROXY_FILES.name: _Validator(
        lambda file: run("haproxy", "-c", "-f", str(file)), ("haproxy", "-v")
    ),
    KEEPALIVED_FILES.name: _Validator(
        lambda file: run("keepalived", "--config-test", "-f", str(file)),
        ("keepalived", "--version"),
    ),
    MYSQL_FILES.name: _Validator(_mysql, ("mysqld", "--version")),
    _MARIADB: _Validator(
        lambda file: run("mariadbd", f"--defaults-file={file}", "--verbose", "--help"),
        ("mariadbd", "--version"),
    ),
    CONSUL_FILES.name: _Validator(
        lambda file: run("consul", "validate", str(file)), ("consul", "version")
    ),
    SYSTEMD.name: _Validator(_systemd, ("systemd-analyze", "--version")),
}
"""The validator of each program."""


def submit_files(directory: Path, before: Mapping[str, str], after: Mapping[str, str]) -> str:
    """Give each changed file to its program, and return the programs with their versions."""
    programs = []
    for name, text in after.items():
        if text == before.get(name) or not text:
            continue
        workdir = directory / name.replace(".", "-")
        workdir.mkdir(parents=True)
        (workdir / name).write_text(text)
        is_mariadb = "[mariadb]" in text or "wsrep_" in text  # MySQL itself has no Galera
        program = _MARIADB if is_mariadb else read({name: text})[0].program.name
        if program in VALIDATORS:
            VALIDATORS[program].validate(workdir / name)
            programs.append(with_version(program))
    return ", ".join(dict.fromkeys(programs))


@cache
def with_version(program: str) -> str:
    """Return the name of a program with its installed version."""
    version = re.search(r"\d+(?:\.\d+)*", run(*VALIDATORS[program].version))
    return f"{program} {version[0]}" if version else program

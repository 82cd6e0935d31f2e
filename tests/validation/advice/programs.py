"""Validators that check whether each real program accepts a configuration file."""

import re
import shutil
import socket
from collections.abc import Callable, Mapping
from contextlib import AbstractContextManager, ExitStack
from functools import cache
from pathlib import Path
from typing import Final, NamedTuple

from sengu.experiments.config_files.assembly.programs import SYSTEMD
from sengu.experiments.config_files.programs.consul.reader import CONSUL_FILES
from sengu.experiments.config_files.programs.haproxy.reader import HAPROXY_FILES
from sengu.experiments.config_files.programs.keepalived.reader import KEEPALIVED_FILES
from sengu.experiments.config_files.programs.mysql.reader import MYSQL_FILES
from sengu.experiments.config_files.programs.patroni.reader import PATRONI_FILES
from sengu.experiments.config_files.programs.redis.reader import REDIS_FILES
from sengu.experiments.config_files.programs.redis_cluster.reader import CLUSTER_NODES
from sengu.experiments.config_files.programs.sentinel.reader import SENTINEL_FILES
from tests.validation.advice.running import RefusedError, run, run_server
from tests.validation.advice.shards import check_survives_host_loss
from tests.validation.advice.trial import HOSTS, B, parse_files

_MARIADB: Final = "MariaDB"


def _validate_redis(file: Path) -> None:
    """Start Redis, and check that it answers other hosts, if only with NOAUTH."""
    with redis_server(file):
        reply = run("redis-cli", "-h", B, "ping")
        if "PONG" not in reply and "NOAUTH" not in reply:
            raise RefusedError(reply)


def redis_server(file: Path, *options: str) -> AbstractContextManager[None]:
    """Return a context that runs Redis with this file and additional options."""
    return run_server(
        "redis-server", str(file), *options, directory=file.parent, ready="Ready to accept"
    )


def _validate_sentinel(file: Path) -> None:
    with run_server(
        "redis-server", str(file), "--sentinel", directory=file.parent, ready="+monitor"
    ):
        pass


def _validate_patroni(file: Path) -> None:
    """Validate the file, with listeners on the DCS ports that Patroni probes."""
    with ExitStack() as stack:
        for host in HOSTS:
            stack.enter_context(socket.create_server((host, 2379)))
        stack.enter_context(socket.create_server(("127.0.0.1", 8500)))
        run("patroni", "--validate-config", str(file))


def _validate_systemd(file: Path) -> None:
    if output := run("systemd-analyze", "verify", "--man=no", str(file)):
        raise RefusedError(output)


def _validate_mysql(file: Path) -> None:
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
    REDIS_FILES.name: _Validator(_validate_redis, ("redis-server", "--version")),
    SENTINEL_FILES.name: _Validator(_validate_sentinel, ("redis-server", "--version")),
    CLUSTER_NODES.name: _Validator(check_survives_host_loss, ("redis-server", "--version")),
    PATRONI_FILES.name: _Validator(_validate_patroni, ("patroni", "--version")),
    HAPROXY_FILES.name: _Validator(
        lambda file: run("haproxy", "-c", "-f", str(file)), ("haproxy", "-v")
    ),
    KEEPALIVED_FILES.name: _Validator(
        lambda file: run("keepalived", "--config-test", "-f", str(file)),
        ("keepalived", "--version"),
    ),
    MYSQL_FILES.name: _Validator(_validate_mysql, ("mysqld", "--version")),
    _MARIADB: _Validator(
        lambda file: run("mariadbd", f"--defaults-file={file}", "--verbose", "--help"),
        ("mariadbd", "--version"),
    ),
    CONSUL_FILES.name: _Validator(
        lambda file: run("consul", "validate", str(file)), ("consul", "version")
    ),
    SYSTEMD.name: _Validator(_validate_systemd, ("systemd-analyze", "--version")),
}
"""The validator of each program."""


def submit_files(directory: Path, before: Mapping[str, str], after: Mapping[str, str]) -> str:
    """Validate each changed file with its program, and return the programs and their versions."""
    programs = []
    for name, text in after.items():
        if text == before.get(name) or not text:
            continue
        workdir = directory / name.replace(".", "-")
        workdir.mkdir(parents=True)
        (workdir / name).write_text(text)
        is_mariadb = "[mariadb]" in text or "wsrep_" in text  # MySQL itself has no Galera
        program = _MARIADB if is_mariadb else parse_files({name: text})[0].program.name
        if program in VALIDATORS:
            VALIDATORS[program].validate(workdir / name)
            programs.append(format_with_version(program))
    return ", ".join(dict.fromkeys(programs))


@cache
def format_with_version(program: str) -> str:
    """Return the name of a program with its installed version."""
    version = re.search(r"\d+(?:\.\d+)*", run(*VALIDATORS[program].version))
    return f"{program} {version[0]}" if version else program

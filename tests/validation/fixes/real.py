"""Apply the text of each fix to the real program, and read the effective value back.

Each trial starts the program with the files before the fix, runs the printed commands, and starts
it again with the edited files. This module only runs inside an empty network namespace.
"""

import json
import os
import re
import shutil
import sys
import tempfile
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path
from typing import Any, Final, NamedTuple, Protocol
from urllib.request import ProxyHandler, build_opener

from ruamel.yaml import YAML

from sengu.experiments.config_files.base.instructions import read_duration
from sengu.experiments.config_files.programs.patroni.instructions import DYNAMIC_FILE
from sengu.models.base.spec.blocks import iter_blocks
from sengu.models.base.spec.shapes import unit_of
from sengu.sim.clock import NS_PER_S
from tests.validation.advice.running import (
    RefusedError,
    require_own_network,
    run,
    run_server,
    wait_until,
)
from tests.validation.advice.trial import A
from tests.validation.fixes.editing import apply_steps
from tests.validation.fixes.haproxy_options import Backend, HaproxyOptions
from tests.validation.fixes.kinds import STRUCTURAL, Fix, list_fixes


class Options(Protocol):
    """The effective options of a running program."""

    def get(self, key: str, /) -> str | None:
        """Return the value of an option, by its key in a design; None if it is unknown."""


Snapshot = Callable[[], Options]

_ENDLESS_MS: Final = 30 * 86_400_000


def _pairs(output: str) -> dict[str, str]:
    words = output.split("\n")
    return dict(zip(words[::2], words[1::2], strict=False))


@contextmanager
def _redis(directory: Path) -> Iterator[Snapshot]:
    file = next(directory.glob("r1/redis.conf"), directory / "redis.conf")
    command = ("redis-server", str(file), "--bind", "127.0.0.1", A, "--set-proc-title", "no")
    with run_server(*command, directory=directory, ready="Ready to accept"):
        yield lambda: _pairs(run("redis-cli", "config", "get", "*"))


@contextmanager
def _sentinel(directory: Path) -> Iterator[Snapshot]:
    file = directory / "sentinel.conf"

    def snapshot() -> dict[str, str]:
        # SENTINEL MASTER omits this option, and Sentinel writes it only if it is not 0.
        key = "master-reboot-down-after-period"
        period = re.findall(rf"{key} shop (\d+)", file.read_text())
        reported = _pairs(run("redis-cli", "-p", "26379", "sentinel", "master", "shop"))
        return reported | {key: period[-1] if period else "0"}

    with run_server("redis-server", str(file), "--sentinel", directory=directory, ready="+monitor"):
        yield snapshot


_CONSUL_FIELDS: Final = {
    "allow-stale": "DNSAllowStale",
    "max-stale": "DNSMaxStale",
    "only-passing": "DNSOnlyPassing",
    "node-ttl": "DNSNodeTTL",
    "probe-interval": "GossipLANProbeInterval",
}
_CHECK_FIELDS: Final = (
    *("interval", "timeout", "status", "failures-before-critical", "success-before-passing"),
    "deregister-critical-service-after",
)


@contextmanager
def _consul(directory: Path) -> Iterator[Snapshot]:
    def snapshot() -> dict[str, str]:
        with build_opener(ProxyHandler({})).open("http://127.0.0.1:8500/v1/agent/self") as reply:
            config = json.load(reply)["DebugConfig"]
        check = config["Services"][0]["Checks"][0]
        values = {key: config[field] for key, field in _CONSUL_FIELDS.items()}
        values |= {key: check[key.title().replace("-", "")] for key in _CHECK_FIELDS}
        ttls = config["DNSServiceTTL"]
        values |= {"min-ttl": config["DNSSOA"]["Minttl"]}
        values |= {"service-ttl": ttls.get("web", ttls.get("*", "0s"))}
        return {key: str(value) for key, value in values.items()}

    files = (f"-config-file={name}" for name in ("consul.json", "service.json"))
    with run_server("consul", "agent", *files, directory=directory, ready="agent running!"):
        yield snapshot


@contextmanager
def _mysql(directory: Path) -> Iterator[Snapshot]:
    """Run the master's file."""
    file = next(directory.glob("db1/my.cnf"), directory / "my.cnf")
    plugins = Path(shutil.which("mysqld") or "").resolve().parents[1] / "lib" / "plugin"
    data, empty = directory / "data", directory.parent / "empty-mysql"
    small = ("--user=root", "--innodb-redo-log-capacity=8M", "--innodb-buffer-pool-size=16M")
    if not empty.exists():
        run("mysqld", "--no-defaults", f"--datadir={empty}", *small, "--initialize-insecure")
    if not data.exists():
        shutil.copytree(empty, data)

    def snapshot() -> dict[str, str]:
        sql = "SHOW GLOBAL VARIABLES"
        rows = (line.partition("\t") for line in run("mysql", "-NBe", sql).splitlines())
        return {_to_design_key(name): value for name, _, value in rows}

    options = (f"--datadir={data}", f"--plugin-dir={plugins}", f"--socket={directory}/socket")
    command = ("mysqld", f"--defaults-file={file}", *options, *small, "--mysqlx=OFF")
    os.environ["MYSQL_UNIX_PORT"] = f"{directory}/socket"
    with run_server(*command, directory=directory, ready="ready for connections"):
        yield snapshot


def _to_design_key(variable: str) -> str:
    name = re.sub(r"(?<![a-z])replica(?![a-z])", "slave", variable.replace("source", "master"))
    return name.replace("_", "-")


@contextmanager
def _patroni(directory: Path) -> Iterator[Snapshot]:
    """Run etcd, and read the configuration that ``patronictl`` stores there."""
    url, key = f"http://{A}:2379", "/service/shop/config"
    etcdctl = ("etcdctl", "--endpoints", url)

    def snapshot() -> dict[str, str]:
        config = json.loads(run(*etcdctl, "get", "--print-value-only", key))
        postgresql = config.pop("postgresql", {})
        values = config | postgresql | postgresql.get("parameters", {})
        return {name.replace("_", "-"): str(value) for name, value in values.items()}

    urls = ("--listen-client-urls", url, "--advertise-client-urls", url)
    with run_server("etcd", *urls, directory=directory, ready="ready to serve client requests"):
        if not run(*etcdctl, "get", key):
            dcs = YAML(typ="safe").load(directory / "db1/patroni.yml")["bootstrap"]["dcs"]
            run(*etcdctl, "put", key, json.dumps(dcs))
        yield snapshot


@contextmanager
def _keepalived(directory: Path) -> Iterator[Snapshot]:
    run("keepalived", "--config-test", "-f", str(directory / "lb1/keepalived.conf"))
    run("haproxy", "-c", "-f", str(directory / "haproxy.cfg"))
    yield dict


@contextmanager
def _haproxy(directory: Path) -> Iterator[Snapshot]:
    """Run HAProxy in front of one server, which answers its checks."""
    file = directory / "running.cfg"
    (directory / "socket").unlink(missing_ok=True)
    text = (directory / "haproxy.cfg").read_text()
    file.write_text(f"global\n  stats socket {directory}/socket level admin\n{text}")
    with (
        Backend() as backend,
        run_server("haproxy", "-f", str(file), directory=directory, ready=""),
    ):
        wait_until(lambda: f"{directory}/socket" in run("ss", "-xl"), "HAProxy's socket")
        wait_until(lambda: ":5000" in run("ss", "-tln"), "HAProxy's port")
        yield lambda: HaproxyOptions(directory / "socket", backend)


class Program(NamedTuple):
    """A real program: its deployments, the executables that it needs, and how to run it."""

    sources: tuple[str, ...]
    needs: tuple[str, ...]
    start: Callable[[Path], AbstractContextManager[Snapshot]]
    blocks: tuple[str, ...]
    version: str = "--version"


PROGRAMS: Final[Mapping[str, Program]] = {
    "Redis": Program(
        ("redis", "redis-cluster"),
        ("redis-server", "redis-cli"),
        _redis,
        ("redis", "redis-cluster"),
    ),
    "Sentinel": Program(
        ("sentinel", "sentinel-quorum"), ("redis-server", "redis-cli"), _sentinel, ("sentinel",)
    ),
    "Consul": Program(("consul", "consul-consistent"), ("consul",), _consul, ("consul",)),
    "MySQL": Program(
        ("mysql-semi-sync", "mysql", "orchestrator", "group-replication"),
        ("mysqld", "mysql"),
        _mysql,
        ("mysql", "group-replication"),
    ),
    "HAProxy": Program(("haproxy", "galera-haproxy"), ("haproxy",), _haproxy, ("haproxy",), "-v"),
    "Patroni": Program(
        ("patroni",),
        ("patroni", "patronictl", "etcd", "etcdctl"),
        _patroni,
        ("patroni", "postgresql"),
    ),
    "keepalived": Program(
        ("keepalived", "keepalived-script"),
        ("keepalived", "haproxy", "curl"),
        _keepalived,
        ("keepalived",),
    ),
}


def _matches(fix: Fix, path: str, value: Any, effective: str) -> bool:
    """Return whether a program's effective value is the simulated one."""
    if isinstance(value, bool) or value in ("master", "source"):
        return effective.lower() in (("yes", "on", "true") if value else ("no", "off", "false"))
    if value == "infinite":
        return int(effective) > _ENDLESS_MS
    if (value_ns := read_duration(value)) is None:
        return effective == str(value)
    parent, _, key = path.rpartition(".")
    block = next(spec for keys, spec in iter_blocks(fix.after.spec) if ".".join(keys) == parent)
    parts = re.findall(r"([\d.]+)([a-z]*)", effective)
    unit = unit_of(key, (type(block),)) or "s"
    seconds = {"h": 3600, "m": 60, "s": 1, "ms": 0.001}
    return round(sum(float(n) * seconds[own or unit] for n, own in parts) * NS_PER_S) == value_ns


def _write(directory: Path, files: Mapping[str, str]) -> None:
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)


def try_fix(program: Program, fix: Fix, directory: Path) -> str:
    """Return the effective values before and after a fix. Raises RefusedError if they are wrong."""
    assert fix.files is not None
    values = {
        path: value
        for path, value in fix.values.items()
        if path.split(".")[0] in program.blocks and not path.endswith(STRUCTURAL)
    }
    keys = {path.rpartition(".")[2]: path for path in values}
    _write(directory, fix.files.texts)
    with program.start(directory) as snapshot:
        before = {key: snapshot().get(key) for key in keys}
        is_live = _apply_to_running(fix, directory)
        running = {key: snapshot().get(key) for key in keys} if is_live else {}
    edited = apply_steps(fix.files.texts, fix.steps)
    _write(
        directory,
        {name: text for name, text in edited.items() if text != fix.files.texts.get(name)},
    )
    with program.start(directory) as snapshot:
        after = {key: value for key in keys if (value := snapshot().get(key)) is not None}
    for key, effective in after.items():
        at_once = running.get(key) if running.get(key) != before[key] else None
        for found in (effective, *[at_once] * (at_once is not None)):
            if not _matches(fix, keys[key], values[keys[key]], str(found)):
                raise RefusedError(f"{key} is {found}, not {values[keys[key]]}")
    if after and after.items() <= before.items():
        raise RefusedError(f"nothing has changed: {after}")
    results = (
        f"{key} {before[key] or 'unset'} -> {value}" + " (at once)" * (running.get(key) == value)
        for key, value in after.items()
    )
    return ", ".join(results) or "accepted; no value was read back"


def _apply_to_running(fix: Fix, directory: Path) -> bool:
    """Run the commands for the one running server, and edit Patroni's DCS; return if it did."""
    outputs = []
    for step in fix.steps:
        if step.file == DYNAMIC_FILE:
            edit = ("-c", f"{directory}/db1/patroni.yml", "edit-config", "--force", "--apply", "-")
            outputs.append(run("patronictl", *edit, stdin="\n".join(step.lines)))
        elif not step.file:
            own = (line for line in step.lines if " -h " not in line or f" -h {A} " in line)
            outputs += (run("sh", "-c", line.replace(" PORT ", " 6379 ")) for line in own)
    if errors := [output for output in outputs if re.search(r"\bERR\b", output)]:
        raise RefusedError(errors[0])
    return bool(outputs)


def try_program(name: str, root: Path) -> dict[str, str]:
    """Return the result of each kind of fix that has lines for a program."""
    program, results = PROGRAMS[name], {}
    version = re.search(r"\d+\.\d+\.\d+", run(program.needs[0], program.version))
    assert version is not None
    for number, fix in enumerate(list_fixes(program.sources)):
        is_own = any(path.split(".")[0] in program.blocks for path in fix.values)
        if is_own and fix.files and fix.lines and not is_out_of_reach(fix):
            try:
                result = try_fix(program, fix, root / str(number))
            except RefusedError as error:
                result = f"{REFUSED} {error}"
            results[fix.kind] = f"{name} {version[0]}: {result}"
            shutil.rmtree(root / str(number))
    return results


REFUSED: Final = "REFUSED:"

_OUT_OF_REACH: Final = {
    "init-state": "needs HAProxy 3.1",
    "watchdog": "needs a running member and a watchdog device",
    "/usr/local/bin/": "needs the user's script",
    "readiness": "needs the application's check; measured in tests/fidelity/data/readiness",
    "[Service]": "needs systemd",
}


def is_out_of_reach(fix: Fix) -> str:
    """Return why a fix cannot be tried even if its program is installed; empty if it can."""
    text = " ".join((fix.kind, *fix.lines))
    is_only_restart = all(path.endswith("restart") for path in fix.values)
    reasons = (why for word, why in _OUT_OF_REACH.items() if word in text)
    return next((why for why in reasons if is_only_restart or why != "needs systemd"), "")


if __name__ == "__main__":
    require_own_network()
    with tempfile.TemporaryDirectory() as work:
        print(json.dumps(try_program(sys.argv[1], Path(work))))

"""Test advice on running servers, in cases where a valid file does not prove that it works."""

import json
import os
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Final

from sengu.experiments.commands.tune.patch import commands, wrap_long_command
from sengu.models.patroni.system import CONFIG_FILE
from tests.validation.advice.advertisements import check_single_address_holder
from tests.validation.advice.haproxy_trials import LEADER
from tests.validation.advice.programs import redis_server
from tests.validation.advice.redis_trials import SENTINEL_CONF
from tests.validation.advice.running import RefusedError, run, run_server, wait_until
from tests.validation.advice.trial import A, B
from tests.validation.advice.trials import TRIALS


def _check_data_survives_restart(directory: Path) -> None:
    """Check that data survives a restart if ``appendonly`` is first set at runtime."""
    trial = TRIALS["restart-loses-everything"]
    file = directory / "redis.conf"
    file.write_text(trial.files["redis.conf"].replace("write 1", "write 0"))
    with redis_server(file):
        run("redis-cli", "set", "a", "1")
        run("redis-cli", "config", "set", "appendonly", "yes")
        wait_until(
            lambda: "rewrite_in_progress:0" in run("redis-cli", "info", "persistence"), "AOF"
        )
    file.write_text(trial.followed["redis.conf"])
    with redis_server(file):
        if run("redis-cli", "get", "a").strip() != "1":
            raise RefusedError("the data did not survive the restart")


def _check_haproxy_finds_master(directory: Path) -> None:
    """Check that HAProxy marks a password-protected master up, and its replica down."""
    with ExitStack() as stack:
        for name, host, options in (("a", A, ()), ("b", B, ("--replicaof", A, "6379"))):
            workdir = directory / name
            workdir.mkdir()
            (workdir / "redis.conf").write_text(
                f"bind {host}\nrequirepass PASSWORD\nmasterauth PASSWORD\n"
            )
            stack.enter_context(redis_server(workdir / "redis.conf", *options))
        file = directory / "haproxy.cfg"
        text = TRIALS["writes-go-to-replicas, of Redis"].followed["haproxy.cfg"]
        file.write_text(f"global\n  stats socket {directory}/socket\n{text}")
        stack.enter_context(
            run_server(
                "haproxy", "-f", str(file), directory=directory, ready="Server db/db2 is DOWN"
            )
        )
        time.sleep(3)
        if "db/db1 is DOWN" in (directory / "log").read_text():
            raise RefusedError("HAProxy marked the master as DOWN")


def _check_sentinel_set(directory: Path) -> None:
    """Check that a running Sentinel applies and saves the commands of ``sengu tune``."""
    file = directory / "sentinel.conf"
    file.write_text(SENTINEL_CONF)
    changed = {"down-after-milliseconds": "7s", "quorum": "3", "parallel-syncs": "2"}
    with run_server("redis-server", str(file), "--sentinel", directory=directory, ready="+monitor"):
        output = _run_tune_commands("sentinel", changed)
        if output.split() != ["OK"] * len(changed):
            raise RefusedError(output)
    text = file.read_text()
    if not all(word in text for word in ("6379 3", "shop 7000", "parallel-syncs shop 2")):
        raise RefusedError("sentinel.conf still has the old values")


def _run_tune_commands(program: str, values: Mapping[str, str]) -> str:
    """Run the commands that ``sengu tune`` prints for new values, and return their output."""
    printed = commands({(program, "shop", key): value for key, value in values.items()})
    lines = "\n".join(map(wrap_long_command, printed)).replace(
        CONFIG_FILE, '"$PATRONICTL_CONFIG_FILE"'
    )
    return run("sh", "-c", lines, stdin="y\n")


@contextmanager
def _cluster_config(directory: Path, trial: str) -> Iterator[Callable[[], dict[str, object]]]:
    """Run etcd with a Patroni cluster's configuration; yield a function that reads it."""
    url, peer = f"http://{A}:2379", f"http://{A}:2380"
    urls = (
        *("--listen-client-urls", url, "--advertise-client-urls", url, "--data-dir", "data"),
        *("--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer),
        *("--initial-cluster", f"default={peer}"),
    )
    os.environ["ETCDCTL_API"] = "3"
    etcdctl = ("etcdctl", "--endpoints", url)
    (directory / "patroni.yml").write_text(TRIALS[trial].files["patroni.yml"])
    os.environ["PATRONICTL_CONFIG_FILE"] = str(directory / "patroni.yml")

    def read_config() -> dict[str, object]:
        output = run(*etcdctl, "get", "--print-value-only", "/service/shop/config")
        config: dict[str, object] = json.loads(output)
        return config

    with run_server("etcd", *urls, directory=directory, ready="ready to serve client requests"):
        run(*etcdctl, "put", "/service/shop/config", '{"ttl": 30, "loop_wait": 10}')
        yield read_config


def _check_edit_config(directory: Path) -> None:
    """Check the ``patronictl edit-config`` command of ``sengu tune`` against etcd."""
    with _cluster_config(directory, "lease-shorter-than-loop") as read_config:
        _run_tune_commands("patroni", {"ttl": "20s", "loop-wait": "5s", "retry-timeout": "5s"})
        if read_config() != {"ttl": 20, "loop_wait": 5, "retry_timeout": 5}:
            raise RefusedError(f"unexpected cluster configuration: {read_config()}")


def _check_resume(directory: Path) -> None:
    """Check ``patronictl resume``, which needs a running member of the paused cluster."""
    paused = TRIALS["failover-paused"]
    patroni = ("unshare", "--user", "--map-user=1000", "patroni", "patroni.yml")  # not as root
    workdir = directory / "server"
    workdir.mkdir()
    with _cluster_config(directory, "lease-shorter-than-loop") as read_config:
        text = (directory / "patroni.yml").read_text()
        (workdir / "patroni.yml").write_text(text.replace("  data_dir: data\n", _TRUST_ALL))
        with run_server(*patroni, directory=workdir, ready="initialized a new cluster"):
            run("patronictl", "pause")
            if not read_config().get("pause"):
                raise RefusedError("the cluster is not paused")
            run("sh", "-c", paused.breaches(paused.files)["failover-paused"].instead)
            if "pause" in read_config():
                raise RefusedError("the cluster is still paused")


_TRUST_ALL: Final = """  data_dir: data
  parameters: {unix_socket_directories: .}
  pg_hba: [host all all all trust]
"""


def _check_track_script(directory: Path) -> None:
    """Check that a host holds keepalived's address only while HAProxy runs on it."""
    file, proxy = directory / "keepalived.conf", directory / "haproxy.cfg"
    file.write_text(TRIALS["nothing-tracked"].followed["keepalived.conf"])
    proxy.write_text(LEADER)
    pids = ("--pid", str(directory / "pid"), "--vrrp_pid", str(directory / "vrrp.pid"))
    keepalived = ("keepalived", "--dont-fork", "--log-console", "--log-detail", "--vrrp", *pids)
    with run_server(
        *keepalived, "-f", str(file), directory=directory, ready="VRRP_Script(haproxy) failed"
    ):
        workdir = directory / "haproxy"
        workdir.mkdir()
        with run_server("haproxy", "-f", str(proxy), directory=workdir, ready="is DOWN"):
            wait_until(_has_address, "the address is assigned while HAProxy runs")
        wait_until(lambda: not _has_address(), "the address is removed after HAProxy exits")


def _has_address() -> bool:
    return "192.0.2.100/" in run("ip", "address", "show", "dev", "eth0")


PROOFS: Final[Mapping[str, Callable[[Path], None]]] = {
    "appendonly first in the running server: the data are there after a restart": (
        _check_data_survives_restart
    ),
    "the check of Redis: the master is up, the replica down": _check_haproxy_finds_master,
    "advert_int changed in the order of sengu tune: one host has the address, all the time": (
        check_single_address_holder
    ),
    "track_script: the address is where HAProxy runs, and leaves when that ends": (
        _check_track_script
    ),
    "sentinel set: a running Sentinel has the new values, in its file too": _check_sentinel_set,
    "patronictl edit-config: the cluster has the new values": _check_edit_config,
    "patronictl resume: the cluster is no longer paused": _check_resume,
}
"""The behavioural tests, by their description in the table."""

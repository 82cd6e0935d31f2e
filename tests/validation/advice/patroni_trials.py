"""Trials of the advice for Patroni, its DCS, and systemd units."""

from collections.abc import Mapping
from typing import Final

from tests.validation.advice.trial import NO_PROGRAM, A, B, C, Change, D, Trial

_UNIT: Final = "[Service]\nExecStart=/usr/bin/env patroni /etc/patroni.yml\n"


def patroni_file(more: str = "", *dynamic: str, name: str = "db1", host: str = A) -> str:
    """Return a server's file, with ``dynamic`` under ``bootstrap.dcs`` and ``more`` appended."""
    times = "".join(f"    {line}\n" for line in dynamic)
    stores = "" if "consul:" in more else "etcd3: {hosts: '192.0.2.11:2379'}\n"
    stores = "" if "etcd3:" in more else stores
    return f"""scope: shop
name: {name}
restapi: {{listen: '{host}:8008', connect_address: '{host}:8008'}}
{stores}bootstrap:
  dcs:
    maximum_lag_on_failover: 1048576
{times}postgresql:
  listen: {host}:5432
  connect_address: {host}:5432
  data_dir: data
  authentication:
    replication: {{username: replicator, password: x}}
    superuser: {{username: postgres, password: x}}
{more}"""


SECOND: Final = patroni_file(name="db2", host=B)


def _format_members(key: str, *hosts: str) -> str:
    return f"{key}: {{hosts: '{','.join(f'{host}:2379' for host in hosts)}'}}\n"


TRIALS: Final[Mapping[str, Trial]] = {
    "lease-shorter-than-loop": Trial(
        {"patroni.yml": patroni_file("", "ttl: 25")}, (Change("patroni.yml", "ttl: 25", "ttl: 30"),)
    ),
    "time-below-least": Trial(
        {"patroni.yml": patroni_file("", "ttl: 15", "loop_wait: 10", "retry_timeout: 10")},
        (Change("patroni.yml", "ttl: 15", "ttl: 30"),),
    ),
    "time-below-least, of another time": Trial(
        {"patroni.yml": patroni_file("", "ttl: 20", "loop_wait: 16", "retry_timeout: 2")},
        (
            Change("patroni.yml", "retry_timeout: 2", "retry_timeout: 3"),
            Change("patroni.yml", "ttl: 20", "ttl: 22"),
        ),
    ),
    "session-too-short-for-consul": Trial(
        {
            "patroni.yml": patroni_file(
                "consul: {host: '127.0.0.1:8500'}\n", "ttl: 19", "loop_wait: 5", "retry_timeout: 5"
            )
        },
        (Change("patroni.yml", "ttl: 19", "ttl: 20"),),
    ),
    "no-rewind": Trial(
        {"patroni.yml": patroni_file()},
        (Change("patroni.yml", "data_dir: data", "use_pg_rewind: true\n  data_dir: data"),),
        tried=NO_PROGRAM,
    ),
    "no-watchdog": Trial(
        {"patroni.yml": patroni_file("watchdog: {mode: automatic}\n", "ttl: 30")},
        (Change("patroni.yml", "ttl: 30", "synchronous_mode: true"),),
    ),
    "no-watchdog, with one": Trial(
        {"patroni.yml": patroni_file("watchdog: {mode: automatic}\n")},
        (
            Change(
                "patroni.yml",
                "watchdog: {mode: automatic}",
                "watchdog: {mode: required, device: /dev/watchdog}",
            ),
        ),
    ),
    "crashed-primary-keeps-role": Trial(
        {"patroni.yml": patroni_file("", "primary_start_timeout: 600")},
        (Change("patroni.yml", "primary_start_timeout: 600", "primary_start_timeout: 60"),),
    ),
    "crashed-primary-keeps-role, by its old name": Trial(
        {"patroni.yml": patroni_file("", "master_start_timeout: 600")},
        (Change("patroni.yml", "master_start_timeout: 600", "master_start_timeout: 60"),),
        {"patroni": "2.1.7"},
    ),
    "failover-paused": Trial(
        {"config.yml": "ttl: 30\nloop_wait: 10\npause: true\n"},
        (Change("config.yml", "pause: true\n", "", in_words=True),),
        tried="beside, patronictl resume",
    ),
    "api-server-stops-writes": Trial(
        {"patroni.yml": "scope: shop\nkubernetes: {}\nbootstrap:\n dcs:\n  loop_wait: 10\n"},
        (Change("patroni.yml", "loop_wait: 10", "loop_wait: 10\n  failsafe_mode: true"),),
        tried="patroni-kubernetes-real",
    ),
    "nobody-may-take-over": Trial(
        {"one.yml": patroni_file(), "two.yml": f"{SECOND}tags: {{nofailover: true}}\n"},
        (Change("two.yml", "nofailover: true", "nofailover: false"),),
    ),
    "nobody-may-take-over, by priority": Trial(
        {"one.yml": patroni_file(), "two.yml": f"{SECOND}tags: {{failover_priority: 0}}\n"},
        (Change("two.yml", "failover_priority: 0", "failover_priority: 1"),),
    ),
    "same-name": Trial(
        {"one.yml": patroni_file(), "two.yml": patroni_file(host=B)},
        (Change("two.yml", "name: db1", "name: db2", in_words=True),),
    ),
    "strict-with-one-replica": Trial(
        {"one.yml": patroni_file("", "synchronous_mode_strict: true"), "two.yml": SECOND},
        (Change("one.yml", "synchronous_mode_strict: true", "synchronous_mode_strict: false"),),
    ),
    "strict-with-one-replica, by standby names": Trial(
        {"one.yml": patroni_file("  parameters: {synchronous_standby_names: db2}\n")},
        (Change("one.yml", "  dcs:\n", "  dcs:\n    synchronous_mode: true\n"),),
    ),
    "even-number-of-members": Trial(
        {"patroni.yml": patroni_file(_format_members("etcd3", A, B))},
        (Change("patroni.yml", f"{B}:2379", f"{B}:2379,{C}:2379", in_words=True),),
    ),
    "single-member": Trial(
        {
            "one.yml": patroni_file(_format_members("etcd3", C)),
            "two.yml": f"{SECOND}".replace("11:2379", "13:2379"),
        },
        (
            Change("one.yml", f"{C}:2379", f"{A}:2379,{B}:2379,{C}:2379", in_words=True),
            Change("two.yml", f"{C}:2379", f"{A}:2379,{B}:2379,{C}:2379", in_words=True),
        ),
    ),
    "member-named-twice": Trial(
        {"patroni.yml": patroni_file(_format_members("etcd3", A, B, B))},
        (Change("patroni.yml", f"{B}:2379,{B}", f"{B}:2379,{C}", in_words=True),),
    ),
    "majority-at-one-site": Trial(
        {"patroni.yml": patroni_file(_format_members("etcd3", A, B, C))},
        (Change("patroni.yml", f"{B}:2379", f"{D}:2379", in_words=True),),
    ),
    "nobody-restarts-it": Trial(
        {"patroni.service": _UNIT},
        (Change("patroni.service", "ExecStart", "Restart=on-failure\nExecStart"),),
    ),
    "unit-line-ignored": Trial(
        {"patroni.service": f"{_UNIT}Restart=on-failure\nRestartsec=5\n"},
        (Change("patroni.service", "Restartsec=5", "RestartSec=5"),),
        tried=NO_PROGRAM,
    ),
    "stops-with-dependency": Trial(
        {"patroni.service": f"[Unit]\nRequires=etcd.service\n{_UNIT}Restart=on-failure\n"},
        (Change("patroni.service", "Requires=etcd.service", "Wants=etcd.service"),),
        tried=NO_PROGRAM,
    ),
}

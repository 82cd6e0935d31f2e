"""A log that is passed instead of a configuration file is identified with its program."""

import pytest

from sengu.experiments.config_files.assembly.non_config import describe_non_config

LINES = {
    "Patroni": "patroni[12]: INFO: no action. I am (db1), the leader with the lock",
    "Redis Sentinel": "sentinel[12]: +sdown master shop 192.0.2.11 6379",
    "Redis": "redis-server[12]: Ready to accept connections",
    "HAProxy": "proxy: Server shop/db1 is DOWN, reason: Layer4 timeout",
    "keepalived": "vrrp: (VI_1) Entering MASTER STATE",
    "vip-manager": "vip-manager[12]: IP address 192.0.2.50/24 state is true, desired true",
    "etcd": "raft/raft.go: 8e9e05c52164694d became leader at term 3",
    "Consul": "consul[12]: agent: Synced node info",
    "MySQL": "mysqld: ready for connections",
    "PostgreSQL": "postgres[12]: LOG:  database system is ready to accept connections",
}


@pytest.mark.parametrize("program", LINES)
def test_a_log_is_distinguished_from_a_configuration(program: str) -> None:
    """If this fails, users would look for a mistake in a file that holds no settings."""
    text = f"Jan  2 03:04:05 db1 {LINES[program]}\n" * 3
    assert f"this is a log of {program};" in describe_non_config(text, "messages")

"""The edits of ``sengu tune``, and invalid files that the real programs must reject."""

from collections.abc import Mapping
from typing import Final, NamedTuple

from sengu.experiments.commands.tune.patch import apply_edits, collect_edits
from sengu.experiments.config_files.assembly.deployment import Deployment
from tests.validation.advice.haproxy_trials import LEADER
from tests.validation.advice.keepalived_trials import (
    BARE,
    HAPROXY_SCRIPT,
    TRACK_SCRIPT,
    WEIGHTED_SCRIPT,
    address_file,
)
from tests.validation.advice.mysql_trials import (
    GALERA,
    GROUP,
    GROUP_DATA,
    MONITOR,
    MYSQLFAILOVER_DATA,
    ORCHESTRATOR_DATA,
    ORCHESTRATOR_FILES,
)
from tests.validation.advice.patroni_trials import SECOND, patroni_file
from tests.validation.advice.redis_trials import CLUSTERED, NODES, SENTINEL_CONF, sentinel_file
from tests.validation.advice.trial import NO_PROGRAM, A, B, parse_files


class Tuned(NamedTuple):
    """Values that ``sengu tune`` writes to files, by their paths in the design.

    ``tried`` has the same meaning as in a :class:`Trial`.
    """

    files: Mapping[str, str]
    values: Mapping[str, str]
    tried: str = ""

    @property
    def followed(self) -> dict[str, str]:
        """The edited files; raises AssertionError if an edit cannot be made automatically."""
        deployment = Deployment(parse_files(self.files))
        values = {tuple(path.split(".")): value for path, value in self.values.items()}
        edits = [*collect_edits(deployment, values)]
        files = {}
        for name, text in self.files.items():
            file_edits = [edit for edit in edits if edit.mark.source == name]
            after, manual = apply_edits(text.splitlines(keepends=True), file_edits)
            assert not manual, f"needs a manual edit: {manual}"
            files[name] = "".join(after)
        return files


CONSUL: Final = f"""server = true
bind_addr = "{A}"
data_dir = "/var/lib/consul"
service {{
  name = "web"
  check {{
    http = "http://127.0.0.1/"
    interval = "1m"
  }}
}}
"""

TUNED: Final[dict[str, Tuned]] = {
    "patroni": Tuned(
        {
            "one.yml": patroni_file("", "ttl: 30"),
            "two.yml": SECOND.replace("dcs:\n    maximum", "dcs: {maximum").replace("576", "576}"),
        },
        {
            "patroni.shop.ttl": "20s",
            "patroni.shop.loop-wait": "5s",
            "patroni.shop.retry-timeout": "5s",
        },
    ),
    "sentinel": Tuned(
        {"sentinel.conf": SENTINEL_CONF},
        {
            "sentinel.shop.down-after-milliseconds": "1min",
            "sentinel.shop.failover-timeout": "1min",
            "sentinel.shop.quorum": "2",
        },
    ),
    "redis-cluster": Tuned(
        {"redis.conf": CLUSTERED, "nodes.txt": NODES},
        {"redis-cluster.cluster.cluster-node-timeout": "5s"},
    ),
    "haproxy": Tuned(
        {"haproxy.cfg": LEADER.replace("8008", "8008 inter 5s", 1)},
        {"haproxy.proxy.listen.db.inter": "1min", "haproxy.proxy.listen.db.fall": "2"},
    ),
    "keepalived": Tuned(
        {
            "one.conf": address_file(101, script=WEIGHTED_SCRIPT, tracks=TRACK_SCRIPT),
            "two.conf": address_file(100, script=WEIGHTED_SCRIPT, tracks=TRACK_SCRIPT),
        },
        {
            "keepalived.address.advert-int": "2s",
            "keepalived.address.track-script.haproxy.interval": "1min",
            "keepalived.address.track-script.haproxy.fall": "2",
        },
    ),
    "mysqlfailover": Tuned(
        {"monitor.sh": MONITOR},
        {"mysqlfailover.monitor.interval": "1min"},
        MYSQLFAILOVER_DATA,
    ),
    "mysql": Tuned(ORCHESTRATOR_FILES, {"mysql.mysql.slave-net-timeout": "10s"}, ORCHESTRATOR_DATA),
    "orchestrator": Tuned(
        ORCHESTRATOR_FILES, {"orchestrator.mysql.instance-poll-seconds": "2s"}, ORCHESTRATOR_DATA
    ),
    "galera": Tuned(
        {
            "one.cnf": GALERA,
            "two.cnf": f'{GALERA}wsrep_provider_options = "evs.suspect_timeout = PT5S;pc.weight=2"',
        },
        {"galera.mysql.evs-suspect-timeout": "10s"},
    ),
    "group-replication": Tuned(
        {"my.cnf": GROUP},
        {"group-replication.mysql.group-replication-member-expel-timeout": "10s"},
        GROUP_DATA,
    ),
    "proxysql": Tuned(
        {"proxysql.cnf": "mysql_variables=\n{\n    threads=4\n}\n"},
        {"proxysql.mysql.monitor-galera-healthcheck-interval": "2s"},
        NO_PROGRAM,
    ),
    "consul": Tuned(
        {"consul.hcl": CONSUL},
        {"consul.services.web.checks.0.interval": "10s"},
    ),
}
"""One case for each program, by its block in a design."""

REFUSED: Final[Mapping[str, str]] = {
    "redis.conf": f"port 6379\nbind 127.0.0.1 {B}\n",
    "sentinel.conf": sentinel_file().replace("5000", "5000 # five seconds"),
    "nodes.txt": NODES.replace("4 192.0.2.12:6380@16380", "4 192.0.2.11:6381@16381"),
    "patroni.yml": patroni_file("", "ttl: 5"),
    "haproxy.cfg": LEADER.replace("mode tcp", "mode http").replace(
        "d db\n  o", "d db\n  mode tcp\n  o"
    ),
    "keepalived.conf": BARE.replace("vrrp_inst", f"{HAPROXY_SCRIPT}vrrp_inst").replace(
        "# here", TRACK_SCRIPT
    ),
    "my.cnf": "[mysqld]\nserver_id = 1\ngtid_mode = ON\nlog_bin = binlog\n",
    "mariadb.cnf": "[mariadb]\ngtid_mode = ON\n",
    "consul.hcl": CONSUL.replace("1m", "60"),
    "patroni.service": "[Service]\nExecStart=/usr/bin/env patroni\nRestart=on-fail\n",
}
"""Negative controls: a validator that accepts these proves nothing."""

"""Trials of the advice for MySQL, Galera and their failover managers."""

import re
from collections.abc import Mapping
from typing import Final

from tests.validation.advice.trial import NO_PROGRAM, Change, Trial

MYSQLFAILOVER_DATA: Final = "mysqlfailover-real"

GROUP_DATA: Final = "mysql-group"


GROUP: Final = (
    "[mysqld]\nserver_id = 1\nsuper_read_only = ON\nplugin_load_add = group_replication.so\n"
    "group_replication_group_seeds = db1:33061,db2:33061,db3:33061\n"
)

FIXED_ROUTE: Final = "[routing]\ndestinations = db1,db2,db3\nrouting_strategy = first-available\n"

BY_READ_ONLY: Final = "mysql_replication_hostgroups=({writer_hostgroup=1, reader_hostgroup=2})"

GALERA: Final = (
    "[mysqld]\nwsrep_on = ON\nwsrep_cluster_address = gcomm://192.0.2.11,192.0.2.12,192.0.2.13\n"
)

_GALERA_PROXY: Final = """defaults
  mode tcp
  timeout connect 4s
  timeout client 30m
  timeout server 30m
listen db
  bind 127.0.0.1:3307
  option mysql-check
  server db1 192.0.2.11:3306 check
  server db2 192.0.2.12:3306 check
"""

MONITOR: Final = "mysqlfailover --master=root@db1 --slaves=root@db2\n"

_MYSQL: Final = "[mysqld]\nserver_id = 1\nlog_bin = binlog\n"

_GTIDS: Final = (
    "gtid_mode = ON\nenforce_gtid_consistency = ON\nlog_slave_updates = ON\n"
    "master_info_repository = TABLE\n"
)

_SEMI_SYNC: Final = "plugin_load_add = semisync_master.so\nrpl_semi_sync_master_enabled = ON\n"

ORCHESTRATOR_DATA: Final = "orchestrator"

ORCHESTRATOR_FILES: Final = {
    "my.cnf": f"{_MYSQL}gtid_mode = ON\nread_only = ON\nslave_net_timeout = 4\n",
    "orchestrator.conf.json": '{\n  "RecoverMasterClusterFilters": ["*"],\n  "Debug": false\n}\n',
}


_DELAY: Final = '"DelayMasterPromotionIfSQLThreadNotUpToDate": true'


def _orchestrator_trial(file: str, good: str, bad: str, *, in_words: bool = False) -> Trial:
    """Return a trial with the files of the measured Orchestrator clusters, and one bad setting."""
    files = {**ORCHESTRATOR_FILES, file: ORCHESTRATOR_FILES[file].replace(good, bad)}
    return Trial(files, (Change(file, bad, good, in_words),), tried=ORCHESTRATOR_DATA)


_RAFT: Final = '"RaftEnabled": true, "RaftNodes": ["192.0.2.11", "192.0.2.13"]'

TRIALS: Final[Mapping[str, Trial]] = {
    "no-cluster-is-recovered": _orchestrator_trial("orchestrator.conf.json", '["*"]', "[]"),
    "promotion-not-applied": _orchestrator_trial(
        "orchestrator.conf.json",
        '"Debug": false',
        '"ApplyMySQLPromotionAfterMasterFailover": false',
        in_words=True,
    ),
    "stays-out-after-restart": Trial(
        {"my.cnf": f"{GROUP}group_replication_start_on_boot = OFF\n"},
        (Change("my.cnf", "start_on_boot = OFF", "start_on_boot = ON"),),
        tried=GROUP_DATA,
    ),
    "failover-needs-gtids": _orchestrator_trial("my.cnf", "gtid_mode = ON", "gtid_mode = OFF"),
    "failover-needs-gtids, auto-positioning": Trial(
        {
            **ORCHESTRATOR_FILES,
            "replica.sql": "CHANGE REPLICATION SOURCE TO SOURCE_HOST='db1', "
            "SOURCE_AUTO_POSITION=0;",
        },
        (Change("replica.sql", "SOURCE_AUTO_POSITION=0", "SOURCE_AUTO_POSITION=1"),),
        tried=NO_PROGRAM,
    ),
    "replica-cannot-be-a-source": Trial(
        {
            **ORCHESTRATOR_FILES,
            "my.cnf": f"{ORCHESTRATOR_FILES['my.cnf']}log_slave_updates = OFF\n",
        },
        (Change("my.cnf", "log_slave_updates = OFF", "log_slave_updates = ON"),),
        tried=ORCHESTRATOR_DATA,
    ),
    "old-source-starts-writable": _orchestrator_trial(
        "my.cnf", "read_only = ON", "read_only = OFF"
    ),
    "relay-log-discarded": Trial(
        {
            **ORCHESTRATOR_FILES,
            "my.cnf": f"{ORCHESTRATOR_FILES['my.cnf']}rpl_semi_sync_master_enabled = 1\n",
        },
        (Change("orchestrator.conf.json", '"Debug": false', _DELAY),),
        tried=NO_PROGRAM,
    ),
    "takeover-blocks-writes": Trial(
        {
            **ORCHESTRATOR_FILES,
            "my.cnf": f"{ORCHESTRATOR_FILES['my.cnf']}rpl_semi_sync_master_enabled = 1\n"
            "rpl_semi_sync_master_wait_for_slave_count = 2\n",
        },
        (Change("my.cnf", "slave_count = 2", "slave_count = 1"),),
        tried=NO_PROGRAM,
    ),
    "replicas-notice-late": _orchestrator_trial("my.cnf", "timeout = 4", "timeout = 60"),
    "even-number-of-orchestrators": Trial(
        {"orchestrator.conf.json": f'{{"RecoverMasterClusterFilters": ["*"], {_RAFT}}}'},
        (Change("orchestrator.conf.json", '13"', '13", "192.0.2.14"', in_words=True),),
        tried=ORCHESTRATOR_DATA,
    ),
    "plugin-has-other-words": Trial(
        {"my.cnf": f"{_MYSQL}plugin_load_add = semisync_slave.so\nrpl_semi_sync_replica_enabled\n"},
        (Change("my.cnf", "semisync_slave.so", "semisync_replica.so"),),
        tried=ORCHESTRATOR_DATA,
    ),
    "begins-a-new-cluster": Trial(
        {"one.cnf": re.sub("//.*", "//", GALERA), "two.cnf": GALERA},
        (Change("one.cnf", "gcomm://", "gcomm://192.0.2.11,192.0.2.12,192.0.2.13"),),
    ),
    "begins-a-new-cluster, by its option": Trial(
        {
            "one.cnf": f"{GALERA}[mariadb]\nwsrep-new-cluster\nwsrep_sst_method = mariabackup\n",
            "two.cnf": GALERA,
        },
        (Change("one.cnf", "wsrep-new-cluster\n", "", in_words=True),),
    ),
    "even-number-of-nodes": Trial(
        {"my.cnf": GALERA.replace(",192.0.2.13", "")},
        (Change("my.cnf", "0.2.12", "0.2.12,192.0.2.13", in_words=True),),
    ),
    "copy-stops-the-donor": Trial(
        {"my.cnf": f"{GALERA}wsrep_sst_method = rsync\n"},
        (Change("my.cnf", "= rsync", "= mariabackup"),),
    ),
    "copy-stops-the-donor, by default": Trial(
        {"my.cnf": GALERA.replace("[mysqld]", "[mariadb]")},
        (Change("my.cnf", "wsrep_on = ON", "wsrep_on = ON\nwsrep_sst_method = mariabackup"),),
    ),
    "both-parts-go-on": Trial(
        {"my.cnf": f"{GALERA}wsrep_provider_options = pc.ignore_sb=true\n"},
        (Change("my.cnf", "ignore_sb=true", "ignore_sb=false"),),
    ),
    "login-tells-nothing": Trial(
        {"my.cnf": GALERA, "haproxy.cfg": _GALERA_PROXY},
        (
            Change("haproxy.cfg", "option mysql-check", "option httpchk"),
            Change("haproxy.cfg", "11:3306 check", "11:3306 check port 9200"),
            Change("haproxy.cfg", "12:3306 check", "12:3306 check port 9200"),
        ),
    ),
    "sessions-stay-on-node": Trial(
        {"my.cnf": GALERA, "haproxy.cfg": _GALERA_PROXY},
        (
            Change(
                "haproxy.cfg",
                "option mysql-check",
                "default-server on-marked-down shutdown-sessions\n  option mysql-check",
            ),
        ),
        tried=NO_PROGRAM,
    ),
    "several-nodes-written": Trial(
        {"my.cnf": GALERA, "haproxy.cfg": _GALERA_PROXY},
        (Change("haproxy.cfg", "12:3306 check", "12:3306 check backup"),),
    ),
    "monitor-needs-gtids": Trial(
        {"my.cnf": "[mysqld]\nport = 3306\n", "monitor.sh": MONITOR},
        (
            Change("my.cnf", "port", "gtid_mode = ON\nport"),
            Change("my.cnf", "port", "enforce_gtid_consistency = ON\nport"),
            Change("my.cnf", "port", "log_bin = binlog\nport"),
            Change("my.cnf", "port", "log_slave_updates = ON\nport"),
            Change("my.cnf", "port", "master_info_repository = TABLE\nport"),
            Change("my.cnf", "port", "server_id = 1\nport"),
        ),
    ),
    "monitor-needs-gtids, super_read_only": Trial(
        {"my.cnf": f"{_MYSQL}{_GTIDS}super_read_only = ON\n", "monitor.sh": MONITOR},
        (
            Change("my.cnf", "super_read_only = ON", "read_only = ON"),
            Change("monitor.sh", "--master", "--exec-after=/bin/true --master", in_words=True),
        ),
    ),
    "monitor-needs-gtids, MySQL 8": Trial(
        {"my.cnf": _MYSQL, "monitor.sh": MONITOR},
        (Change("monitor.sh", MONITOR, "", in_words=True),),
        {"mysql": "8.0"},
        tried=MYSQLFAILOVER_DATA,
    ),
    "monitor-needs-gtids, MariaDB": Trial(
        {"my.cnf": "[mariadb]\nserver_id = 1\nsync_binlog = 1\n", "monitor.sh": MONITOR},
        (Change("monitor.sh", MONITOR, "", in_words=True),),
        tried=NO_PROGRAM,
    ),
    "monitor-on-watched-server": Trial(
        {"monitor.sh": MONITOR.replace("db1", "localhost")},
        (Change("monitor.sh", "localhost", "db1", in_words=True),),
        tried=NO_PROGRAM,
    ),
    "candidates-stop-monitor": Trial(
        {"monitor.sh": MONITOR.replace("\n", " --candidates=root@db2\n")},
        (Change("monitor.sh", " --candidates=root@db2", ""),),
        tried=NO_PROGRAM,
    ),
    "fail-check-with-retry": Trial(
        {"monitor.sh": MONITOR.replace("\n", " --exec-fail-check=check --master-fail-retry=9\n")},
        (Change("monitor.sh", " --master-fail-retry=9", ""),),
        tried=NO_PROGRAM,
    ),
    "promoted-slave-stays-read-only": Trial(
        {"my.cnf": f"{_MYSQL}{_GTIDS}read_only = ON\n", "monitor.sh": MONITOR},
        (Change("monitor.sh", "--master", "--exec-after=/bin/true --master", in_words=True),),
        tried=MYSQLFAILOVER_DATA,
    ),
    "old-master-not-fenced": Trial(
        {"my.cnf": f"{_MYSQL}{_GTIDS}", "monitor.sh": MONITOR},
        (Change("monitor.sh", "--master", "--exec-before=/bin/true --master", in_words=True),),
        tried=NO_PROGRAM,
    ),
    "log-not-synced": Trial(
        {"my.cnf": f"{_MYSQL}sync_binlog = 0\ninnodb_flush_log_at_trx_commit = 2\n"},
        (
            Change("my.cnf", "sync_binlog = 0", "sync_binlog = 1", in_words=True),
            Change(
                "my.cnf",
                "innodb_flush_log_at_trx_commit = 2",
                "innodb_flush_log_at_trx_commit = 1",
                in_words=True,
            ),
        ),
    ),
    "log-not-synced, by default": Trial(
        {"my.cnf": "[mariadb]\nserver_id = 1\nlog_bin = binlog\n"},
        (Change("my.cnf", "server_id", "sync_binlog = 1\nserver_id"),),
    ),
    "nobody-acknowledges": Trial(
        {"my.cnf": f"{_MYSQL}{_SEMI_SYNC}"},
        (
            Change("my.cnf", "rpl", "plugin_load_add = semisync_slave.so\nrpl"),
            Change("my.cnf", "rpl", "rpl_semi_sync_slave_enabled = ON\nrpl"),
        ),
    ),
    "errors-skipped": Trial(
        {"my.cnf": f"{_MYSQL}slave_skip_errors = all\n"},
        (Change("my.cnf", "slave_skip_errors = all\n", "", in_words=True),),
    ),
    "begins-a-second-group": Trial(
        {"my.cnf": f"{GROUP}group_replication_bootstrap_group = ON\n"},
        (Change("my.cnf", "bootstrap_group = ON", "bootstrap_group = OFF"),),
        tried=GROUP_DATA,
    ),
    "never-comes-back": Trial(
        {"my.cnf": f"{GROUP}group_replication_autorejoin_tries = 0\n"},
        (Change("my.cnf", "autorejoin_tries = 0", "autorejoin_tries = 3"),),
        tried=GROUP_DATA,
    ),
    "never-comes-back, by default": Trial(
        {"my.cnf": GROUP},
        (Change("my.cnf", "plugin", "group_replication_autorejoin_tries = 3\nplugin"),),
        {"mysql": "8.0.20"},
        tried=GROUP_DATA,
    ),
    "even-number-in-group": Trial(
        {"my.cnf": GROUP.replace(",db3:33061", "")},
        (Change("my.cnf", "db2:33061", "db2:33061,db3:33061", in_words=True),),
        tried=GROUP_DATA,
    ),
    "expels-too-late": Trial(
        {"my.cnf": f"{GROUP}group_replication_member_expel_timeout = 60\n"},
        (Change("my.cnf", "expel_timeout = 60", "expel_timeout = 30"),),
        tried=GROUP_DATA,
    ),
    "writes-without-a-group": Trial(
        {"my.cnf": GROUP.replace("super_read_only = ON\n", "")},
        (Change("my.cnf", "plugin", "super_read_only = ON\nplugin"),),
        tried=GROUP_DATA,
    ),
    "router-knows-no-primary": Trial(
        {"my.cnf": GROUP, "mysqlrouter.conf": FIXED_ROUTE},
        (Change("mysqlrouter.conf", "db1,db2,db3", "metadata-cache://c/?role=PRIMARY", True),),
        tried=NO_PROGRAM,
    ),
    "replica-is-a-writer": Trial(
        {"one.cnf": _MYSQL, "two.cnf": _MYSQL.replace("1", "2"), "proxysql.cnf": BY_READ_ONLY},
        (Change("two.cnf", "log_bin", "read_only = ON\nlog_bin"),),
        tried=NO_PROGRAM,
    ),
    "monitor-disabled": Trial(
        {"proxysql.cnf": f"mysql_variables={{monitor_enabled=false}}\n{BY_READ_ONLY}"},
        (Change("proxysql.cnf", "monitor_enabled=false", "monitor_enabled=true"),),
        tried=NO_PROGRAM,
    ),
    "same-server-id": Trial(
        {"one.cnf": _MYSQL, "two.cnf": _MYSQL},
        (Change("two.cnf", "server_id = 1", "server_id = 2", in_words=True),),
    ),
}

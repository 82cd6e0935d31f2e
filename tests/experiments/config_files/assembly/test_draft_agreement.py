"""A draft agrees with the findings for its files, however the files are written."""

import json
import re
from pathlib import Path
from typing import Any

import pytest

import sengu
from sengu.experiments.api.configs import check_configs, check_design, read_deployment
from sengu.experiments.commands.inject.planning import plan_trials
from sengu.experiments.config_files.assembly.lint import RULES
from sengu.experiments.config_files.programs.mysqlfailover.reader import MYSQLFAILOVER_FILES
from sengu.experiments.simulation.trials.trial import run_trial
from sengu.sim.clock import NS_PER_S

MY_CNF = "[mysqld]\nlog_bin = bin\nlog_slave_updates\ngtid_mode = ON\nenforce_gtid_consistency\n"
TABLE = "master_info_repository = TABLE\n"
SERVERS = "--master=ops@db1 --slaves=ops@db2"
SENTINEL = "sentinel monitor cache 192.0.2.11 6379 2\nsentinel down-after-milliseconds cache 5000\n"
ROLE = "redis-cli info | grep -q role:master"


def read(root: Path, files: dict[str, str], **versions: str) -> tuple[sengu.Design, set[str]]:
    """Write the files, and return their draft and the names of the rules that they break."""
    for name, text in files.items():
        (root / name).parent.mkdir(exist_ok=True)
        (root / name).write_text(text)
    findings = check_configs(read_deployment([root]).configs, versions=versions)
    design = sengu.parse_design(sengu.draft(root, versions=versions))
    return design, {finding.rule.name for finding in findings}


def milestones(design: sengu.Design, fault: str) -> Any:
    return sengu.inject(design, fault, until="4min").milestones.iloc[0]


# Programs that do not start ----------------------------------------------------------------------


@pytest.mark.parametrize(
    ("options", "version", "starts"),
    [
        (TABLE, "5.7", True),
        ("", "5.7", False),
        (f"{TABLE}super_read_only = ON", "5.7", False),
        (TABLE, "8.0", False),
        (f"{{% if a %}}\n{TABLE}{{% endif %}}", "5.7", True),
    ],
)
def test_a_mysqlfailover_that_cannot_start_does_not_promote(
    tmp_path: Path, options: str, version: str, starts: bool
) -> None:
    """If this fails, a failover would be predicted below the error that rules it out."""
    files = {"my.cnf": MY_CNF + options, "start.sh": f"mysqlfailover {SERVERS} --force"}
    design, rules = read(tmp_path, files, mysql=version)
    assert ("monitor-needs-gtids" not in rules) == starts
    assert bool(milestones(design, "down mysql@db1 at 60s")["db_failover"]) == starts
    assert ("mysqlfailover does not start" not in design.spec.provenance.summary_line) == starts


def test_a_sentinel_that_cannot_start_does_not_promote(tmp_path: Path) -> None:
    """If this fails, Sentinels would be simulated although Redis rejects their file."""
    design, rules = read(tmp_path, {"sentinel.conf": SENTINEL.replace("5000", "5000 # 5 s")})
    assert "refused-line" in rules
    assert not design.spec.sentinel


@pytest.mark.parametrize(
    "files",
    [
        {"sentinel.conf": SENTINEL, "redis.conf": "appendonly yes\nmaxmemory 1gb # of 2\n"},
        {"sentinel.conf": SENTINEL.replace("5000", "5s")},
        {"consul.hcl": 'service {\nname = "api"\ncheck {\nhttp = "http://a"\ninterval = "7"\n}\n}'},
    ],
)
def test_a_draft_is_inconclusive_if_it_needs_such_a_program(
    tmp_path: Path, files: dict[str, str]
) -> None:
    """Without its data store or its agents, a design would have nothing to simulate."""
    design, _ = read(tmp_path, files)
    assert "that an error is corrected" in " ".join(design.spec.provenance.uncertain)


def host_files(number: int) -> dict[str, dict[str, str]]:
    """Return the files of one host for each kind of deployment. Host 1 is the primary."""
    address = f"192.0.2.1{number}"
    check = {"http": "http://localhost", "interval": "7s"}
    agent = {"server": True, "bind_addr": address, "service": {"name": "api", "check": check}}
    return {
        "redis": {
            "redis.conf": f"bind {address}\nappendonly yes\n"
            + "replicaof 192.0.2.11 6379\n" * (number > 1),
            "sentinel.conf": f"sentinel announce-ip {address}\n{SENTINEL}",
        },
        "mysql": {
            "my.cnf": f"{MY_CNF}server_id = {number}\nreport_host = {address}\n"
            "plugin_load = semisync_slave.so\nrpl_semi_sync_slave_enabled = 1\n"
        },
        "patroni": {
            "patroni.yml": f"scope: shop\nname: pg{number}\n"
            f"postgresql:\n  connect_address: {address}:5432\n"
        },
        "consul": {"consul.json": json.dumps(agent)},
    }


@pytest.mark.parametrize(
    ("kind", "host", "old", "new", "left_out"),
    [
        ("redis", 3, "yes", "yes # durable", 1),
        ("redis", 3, "yes", "yes # durable\nmin-replicas-to-write 2", 0),
        ("redis", 1, "yes", "yes # durable", 0),
        ("redis", 1, "5000", "5000 # 5 s", 1),
        ("redis", 3, "5000", "five", 1),
        ("redis", 3, "5000", "5s", 0),
        ("redis", 3, "cache 192.0.2.11", "cache h1", 1),
        ("mysql", 3, "rpl_semi_sync_slave", "rpl_semi_sync_replica", 1),
        ("mysql", 3, "rpl_semi_sync_slave", "loose_rpl_semi_sync_replica", 0),
        ("patroni", 3, "pg3", "pg2", 2),
        ("consul", 3, "7s", "7", 2),
    ],
)
def test_a_member_that_cannot_start_is_left_out(
    tmp_path: Path, kind: str, host: int, old: str, new: str, left_out: int
) -> None:
    """If this fails, a replica, a Sentinel or an agent that never runs would add redundancy."""
    files = {f"h{n}/{name}": text for n in (1, 2, 3) for name, text in host_files(n)[kind].items()}
    versions = {"redis": "7.0.15"} if kind == "redis" else {}
    healthy, _ = read(tmp_path, files, **versions)
    edited = {name: text.replace(old, new) for name, text in files.items() if f"h{host}/" in name}
    design, _ = read(tmp_path, edited, **versions)
    summary = design.require_service().spec.provenance.summary_line
    assert len([*healthy.spec.programs()]) - len([*design.spec.programs()]) == left_out, summary
    assert ("stays down" in summary) == bool(left_out)
    assert ("an error is corrected" in summary) == (not left_out)


@pytest.mark.parametrize("size", [2, 3])
def test_mysqlfailover_does_not_list_a_replica_that_is_left_out(tmp_path: Path, size: int) -> None:
    """If this fails, the draft would be invalid, as its monitor names an unknown server."""
    files = {f"h{n}/my.cnf": host_files(n)["mysql"]["my.cnf"] + TABLE for n in range(1, size + 1)}
    files["h2/my.cnf"] = files["h2/my.cnf"].replace("slave.so", "replica.so")
    replicas = ",".join(f"ops@192.0.2.1{n}" for n in range(2, size + 1))
    command = f"mysqlfailover --master=ops@192.0.2.11 --slaves={replicas} --candidates={replicas}"
    design, _ = read(tmp_path, files | {"start.sh": command})
    assert "192.0.2.12" not in design.spec.hosts
    assert bool(design.spec.mysqlfailover) == (size > 2)


def test_every_rule_about_starting_reaches_the_draft() -> None:
    """If this fails, a new rule could report that a program does not start, and it would run."""
    about = {rule for rule in RULES if re.search("does not start", f"{rule.title} {rule.happens}")}
    assert all(rule.prevents_start for rule in about)


# The command line of mysqlfailover ---------------------------------------------------------------


@pytest.mark.parametrize(
    "text",
    [
        f"mysqlfailover {SERVERS} -i 60 -f fail -p",
        f"mysqlfailover -vpi60 -ffail {SERVERS} > monitor.log 2>&1 &",
        "mysqlfailover --master ops@db1 --sl ops@db2 --int 60 --failover=fail --ped",
        f"#!/bin/sh\nmysqlfailover \\\r\n  {SERVERS} \\\r\n  -i 60 \\\r\n  -f fail -p\r\n",
        f"[Service]\nExecStart=mysqlfailover \\\n  {SERVERS} \\\n# -i 5 \\\n  -i 60 -f fail -p\n",
        f"mysqlfailover --daemon=stop\nsu ops -c 'mysqlfailover {SERVERS} -i 60 -f fail -p'",
        f"/opt/mysqlfailover/mysqlfailover.py -p stray {SERVERS} -i 60 -f fail | logger -i -t a",
    ],
)
def test_equivalent_command_lines_give_one_design(tmp_path: Path, text: str) -> None:
    """If this fails, a monitor would be missed, or simulated with other options than it has."""
    design, _ = read(tmp_path, {"my.cnf": MY_CNF + TABLE, "monitor": text})
    (monitor,) = design.spec.mysqlfailover.values()
    assert (monitor.master, monitor.slaves, monitor.pedantic) == ("db1", ("db2",), True)
    assert (monitor.interval, monitor.failover_mode) == (60 * NS_PER_S, "fail")
    assert not design.spec.provenance.not_simulated


def test_an_option_is_edited_where_and_as_it_is_written(tmp_path: Path) -> None:
    """If this fails, ``sengu tune`` would miss a short option on a continuation line."""
    (tmp_path / "start.sh").write_text(f"mysqlfailover {SERVERS} \\\n  -i 60\n")
    (edit,) = MYSQLFAILOVER_FILES.edits(read_deployment([tmp_path]), ["interval"], "5s")
    assert (edit.mark.line, edit.change("  -i 60")) == (2, "  -i 5")


# Consul's checks ---------------------------------------------------------------------------------


def consul_files(script: str, dns: object = None, **check: object) -> dict[str, str]:
    check = {"args": ["./role.sh"], "interval": "7s", **check}
    service = {"name": "cache", "tags": ["master"], "port": 6379, "check": check}
    agent = {"server": True, "bootstrap_expect": 3, "enable_local_script_checks": True}
    return {
        "consul.json": json.dumps({**agent, "dns_config": dns or {}, "service": service}),
        "role.sh": f"#!/bin/sh\n{script}\n",
        "sentinel.conf": SENTINEL,
        "web.conf": "REDIS_URL=redis://master.cache.service.consul:6379/0",
    }


@pytest.mark.parametrize(
    ("script", "code", "guess"),
    [
        (f"{ROLE} || exit 2", 2, ""),
        (f"{ROLE} || exit 1", 1, ""),
        (ROLE, 1, ""),
        (f"{ROLE}\nexit $?", 1, ""),
        (f"{ROLE} && exit 0", 1, ""),
        (f"FAILED=1\n{ROLE} || exit $FAILED", 1, ""),
        ("CLI=redis-cli\n$CLI info | grep -q role:master || exit 2", 2, ""),
        (f'[ -n "$1" ] || exit 1\n{ROLE} || exit 2', 1, "exits with 1 on a master"),
        ("exec /opt/bin/probe", 2, "passes only on the master"),
        ("/opt/bin/probe || exit 1", 1, "passes only on the master"),
    ],
)
def test_a_role_check_keeps_its_interval_and_exit_code(
    tmp_path: Path, script: str, code: int, guess: str
) -> None:
    """If this fails, a script that sengu half understands would drop Consul from the path."""
    design, rules = read(tmp_path, consul_files(script))
    check, guessed = design.spec.consul.services["cache"].check, design.spec.provenance.decisive
    assert (check.interval, check.exit_code) == (7 * NS_PER_S, code)
    assert ("role-check-only-warns" in rules) == (code == 1)
    about_script = " ".join(text for text in guessed if re.search("role.sh|the check", text))
    assert guess in about_script
    assert bool(about_script) == bool(guess)


def test_an_application_keeps_its_script_check(tmp_path: Path) -> None:
    """If this fails, an assumed service with an assumed interval would replace it."""
    check = {"script": "/opt/bin/probe", "interval": "7s"}
    text = json.dumps({"server": True, "service": {"name": "api", "check": check}})
    design, _ = read(tmp_path, {"consul.json": text})
    assert design.spec.consul.services["api"].http_check.interval == 7 * NS_PER_S
    assert "that the check of api passes while api responds" in design.spec.provenance.guessed


@pytest.mark.parametrize(
    ("rule", "bad", "good"),
    [
        ("role-check-only-warns", consul_files(ROLE), consul_files(ROLE, {"only_passing": True})),
        (
            "replica-deregistered",
            consul_files(f"{ROLE} || exit 2", deregister_critical_service_after="90m"),
            consul_files(f"{ROLE} || exit 2"),
        ),
    ],
)
def test_the_draft_shows_the_harm_of_a_finding(
    tmp_path: Path, rule: str, bad: dict[str, str], good: dict[str, str]
) -> None:
    """The rule also applies to the design, and its advice ends the harm."""
    for files, is_bad in ((bad, True), (good, False)):
        design, rules = read(tmp_path, files)
        assert (rule in rules) == is_bad
        assert (rule in {finding.rule.name for finding in check_design(design)}) == is_bad
        _, (config,) = plan_trials(design, "down redis@192.0.2.11 at 60s", until="4min")
        (name,) = run_trial(config).world.service.published
        assert (name.state != "right") == is_bad


def test_thresholds_and_ttls_are_read(tmp_path: Path) -> None:
    """If this fails, these options would be listed as not simulated."""
    dns = {"service_ttl": {"*": "5s", "ca*": "9s"}, "node_ttl": "1m", "soa": {"min_ttl": 30}}
    counts = {"failures_before_critical": 6, "success_before_passing": 3}
    design, _ = read(tmp_path, consul_files(f"{ROLE} || exit 2", dns, **counts))
    consul = design.spec.consul
    assert consul.services["cache"].check.model_dump(include=set(counts)) == counts
    ttls_ns = consul.service_ttl_ns("cache"), consul.dns_config.node_ttl
    assert (*ttls_ns, consul.dns_config.soa.min_ttl) == (9 * NS_PER_S, 60 * NS_PER_S, 30 * NS_PER_S)
    assert not design.spec.provenance.not_simulated
    with pytest.raises(sengu.SpecError, match=r"Consul 1\.6\.2 has no success_before_passing"):
        read(tmp_path, {}, consul="1.6.2")


def test_check_lists_the_files_in_the_order_of_the_arguments(tmp_path: Path) -> None:
    """A program that reads ``deployment.configs[0]`` would get another file."""
    files = [tmp_path / "sentinel.conf", tmp_path / "redis.conf"]
    files[0].write_text("sentinel monitor shop 192.0.2.1 6379 2\n")
    files[1].write_text("port 6379\nappendonly yes\n")
    assert [Path(config.name) for config in sengu.check(*files).deployment.configs] == files

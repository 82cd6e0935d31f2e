"""A check is judged by its exit codes on a master, a replica and a dead server."""

import json
import os
import subprocess
from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.configs import check_design
from sengu.experiments.commands.inject.planning import plan_trials
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.programs.consul.redis_stub import LocalServer
from sengu.experiments.config_files.programs.consul.scripts import read_script
from sengu.experiments.simulation.trials.trial import run_trial
from sengu.experiments.spec.errors import Mark
from tests.support.check_scripts import REPLIES, STUB, generate_script
from tests.support.deployments import design_of, rules, write
from tests.support.machine import require_program

INFO = "redis-cli info replication"
IS_MASTER = f"{INFO} | grep -q role:master"
BOTH_ROLES = f"""state=$({INFO}) || exit 2
case "$state" in
  *role:master*) exit 0 ;;
  *master_link_status:up*) exit 0 ;;
esac
exit 2"""
MIXED_CODES = f"""redis-cli ping >/dev/null || exit 2
if {IS_MASTER}; then
  exit 0
else
  exit 1
fi"""
INVERTED = f"{IS_MASTER} && exit 2\nexit 0"
REJECTS_REPLICAS = f"{INFO} | grep -q role:slave && exit 2\nexit 0"
WARNS_IF_DEAD = f"redis-cli ping || exit 1\n{IS_MASTER} || exit 2"


def setup(root: Path, script: str, *, only_passing: bool = False, **service: object) -> Path:
    check = {"args": ["/usr/local/bin/probe.sh"], "interval": "5s"}
    definition = {"name": "carts", "tags": ["master"], "port": 6379, "checks": [check]} | service
    agent = {
        "server": True,
        "bootstrap_expect": 3,
        "data_dir": "/var/lib/consul",
        "enable_local_script_checks": True,
        "retry_join": ["192.0.2.11", "192.0.2.12", "192.0.2.13"],
        "dns_config": {"only_passing": only_passing},
    }
    sentinel = "sentinel monitor carts 192.0.2.11 6379 2\n"
    sentinel += "sentinel down-after-milliseconds carts 5000\n"
    for number, letter in ((12, "b"), (13, "c")):
        sentinel += f"sentinel known-replica carts 192.0.2.{number} 6379\n"
        sentinel += f"sentinel known-sentinel carts 192.0.2.{number} 26379 {letter * 40}\n"

    files = {
        "carts.json": json.dumps({"service": definition}),
        "consul.json": json.dumps(agent),
        "probe.sh": script if script.startswith("#!") else f"#!/bin/bash\n{script}\n",
        "redis.conf": "port 6379\nappendonly yes\nmin-replicas-to-write 1\n",
        "sentinel.conf": sentinel,
    }
    return write(root, files)


def doubts(root: Path) -> str:
    return " ".join(design_of(root).provenance.decisive)


@pytest.mark.parametrize("batch", range(4))
def test_exit_codes_are_those_of_bash(tmp_path: Path, batch: int) -> None:
    """If this fails, a script is judged by exit codes that it does not have."""
    bash = require_program("bash")
    write(tmp_path, {"bin/redis-cli": STUB})
    (tmp_path / "bin/redis-cli").chmod(0o755)
    for state, replies in REPLIES.items():
        write(tmp_path / state, replies)
    path = f"{tmp_path / 'bin'}{os.pathsep}{os.environ['PATH']}"

    for seed in range(15 * batch, 15 * (batch + 1)):
        script = generate_script(seed)
        write(tmp_path, {"probe.sh": script})
        command = Directive(("script", "probe.sh"), Mark(str(tmp_path / "consul.json"), 1, 1))
        codes = read_script(command, (), LocalServer()).codes

        for state in REPLIES:
            environment = {"PATH": path, "REPLIES": str(tmp_path / state)}
            real = subprocess.run(
                [bash, tmp_path / "probe.sh"], env=environment, capture_output=True, check=False
            )
            assert getattr(codes, state) == {real.returncode}, f"{state}:\n{script}"


@pytest.mark.parametrize(
    ("script", "kind"),
    [
        (BOTH_ROLES, "ping"),
        (
            f"if {IS_MASTER}; then :; elif {INFO} | grep -q role:slave; then :; else exit 2; fi",
            "ping",
        ),
        (f"{INFO} | grep -E 'role:(master|slave)' || exit 2", "ping"),
        (f"{INFO} | grep role:master\nexit 0", "ping"),
        (f"{INFO} | grep -q master_link_status:down && exit 2\nexit 0", "ping"),
        ("redis-cli info | grep -q master || exit 2", "ping"),
        (f"{INFO} | grep -q master_link_status:up || exit 2", "replica-only"),
        (INVERTED, "replica-only"),
    ],
)
def test_a_check_that_a_replica_passes_is_an_error(tmp_path: Path, script: str, kind: str) -> None:
    """If this fails, a script counts as a master check because of the words in it."""
    assert rules(setup(tmp_path, script)) == {"replicas-pass-the-check"}
    design = sengu.parse_design(sengu.draft(tmp_path))
    assert design.spec.consul.services["carts"].check.script == kind
    assert "replicas-pass-the-check" in {finding.rule.name for finding in check_design(design)}


@pytest.mark.parametrize(
    "script",
    [
        f"{IS_MASTER} || exit 2",
        f"pgrep redis-server >/dev/null || exit 2\n{IS_MASTER} || exit 3",
        f"redis-cli ping || exit 2\n{INFO} | grep -q role:slave && exit 2\nexit 0",
        'set -e\nKEY=$(cat /etc/key)\n[ "$(redis-cli -a $KEY role | head -1)" = master ] || exit 2',
        '[ -n "$KEY" ] && AUTH="-a $KEY"\nredis-cli $AUTH role | grep -q master || exit 2',
        f'i=$({INFO}); i=${{i#*"role:"}}; [ "${{i%%[^a-z]*}}" = master ] || exit 2',
        "redis-cli -h {{ address }} -p {{ port }} role | grep -q master || exit 2",
        "{% if key %}\nA='-a {{ key }}'\n{% endif %}\nredis-cli $A role | grep master || exit 2",
        "redis-cli info | grep -q loading:0 && redis-cli info | grep -q role:master || exit 2",
    ],
)
def test_a_master_check_is_conclusive(tmp_path: Path, script: str) -> None:
    """If this fails, a correct check gets a finding or a doubt."""
    assert not rules(setup(tmp_path, script))
    assert not doubts(tmp_path)
    check = design_of(tmp_path).consul.services["carts"].check
    assert (check.script, check.exit_code, check.down_exit_code) == ("role-only", 2, None)


@pytest.mark.parametrize(
    ("script", "codes"),
    [
        (MIXED_CODES, (1, 2)),
        (f"BAD=2 WARN=1\nredis-cli ping || exit $BAD\n{IS_MASTER} || exit $WARN", (1, 2)),
        (f"redis-cli ping || exit 2\n{IS_MASTER}", (1, 2)),
        (WARNS_IF_DEAD, (2, 1)),
    ],
)
@pytest.mark.parametrize("only_passing", [False, True])
def test_exit_code_1_matters_only_without_only_passing(
    tmp_path: Path, script: str, codes: tuple[int, int], only_passing: bool
) -> None:
    """If this fails, a guess hides an error, or makes a sound setup inconclusive."""
    found = rules(setup(tmp_path, script, only_passing=only_passing))
    assert found == (set() if only_passing else {"role-check-only-warns"})
    assert not doubts(tmp_path)
    check = design_of(tmp_path).consul.services["carts"].check
    assert (check.exit_code, check.down_exit_code) == codes


@pytest.mark.parametrize(
    ("script", "reason"),
    [
        (f"\n# the role\n. /etc/default/redis\n{IS_MASTER} || exit 2", "evaluate probe.sh:4"),
        (f"{IS_MASTER} && exit 0\n/opt/bin/is-primary || exit 2", "evaluate probe.sh:3"),
        (f"trap 'exit 0' EXIT\n{IS_MASTER} || exit 2", "evaluate probe.sh:2"),
        (f"{INFO} | perl -ne 'exit 2 if /role:master/'", "evaluate probe.sh:2"),
        ("redis-cli -h carts.example role | grep -q master || exit 2", "evaluate probe.sh:2"),
        ("redis-cli -p 6380 role | grep -q master || exit 2", "evaluate probe.sh:2"),
        ("#!/usr/bin/ruby\nexit 2 unless `redis-cli info` =~ /role:master/", "evaluate probe.sh:1"),
        (f'[ "$({INFO} | grep role)" = role:master ] || exit 2', "exits with 2 on a master"),
        (f"{INFO} | grep -q connected_slaves:[1-9] || exit 2", "exits with 0 or 2 on a master"),
    ],
)
def test_any_other_script_is_inconclusive(tmp_path: Path, script: str, reason: str) -> None:
    """If this fails, "no findings" rests on a script that was not understood."""
    assert not rules(setup(tmp_path, script))
    assert reason in doubts(tmp_path)


def test_the_arguments_of_a_check_reach_its_script(tmp_path: Path) -> None:
    """If this fails, one script for both roles is judged alike for each."""
    script = 'redis-cli role | head -1 | grep -q "$1" || exit 2'
    for role, found in (("master", set()), ("slave", {"replicas-pass-the-check"})):
        checks = [{"args": ["bash", "/opt/probe.sh", role], "interval": "5s"}]
        assert rules(setup(tmp_path, script, checks=checks)) == found


def test_a_service_for_replicas_may_list_them(tmp_path: Path) -> None:
    """If this fails, the name for reads is an error."""
    assert not rules(setup(tmp_path, INVERTED, tags=["replica"]))


def test_a_second_check_can_reject_a_dead_server(tmp_path: Path) -> None:
    """If this fails, a script that leaves the dead server to a TCP check is an error."""
    checks = [{"args": ["probe.sh"], "interval": "5s"}, {"tcp": ":6379", "interval": "5s"}]
    assert not rules(setup(tmp_path, REJECTS_REPLICAS, checks=checks))


@pytest.mark.parametrize(
    ("script", "rule"),
    [
        (f"{IS_MASTER} || exit 2", None),
        (REJECTS_REPLICAS, "dead-server-passes-the-check"),
        (WARNS_IF_DEAD, "role-check-only-warns"),
        (INVERTED, "replicas-pass-the-check"),
    ],
)
def test_the_draft_shows_the_harm(tmp_path: Path, script: str, rule: str | None) -> None:
    """If this fails, the simulation publishes the right address although the script would not."""
    assert rules(setup(tmp_path, script)) == {rule} - {None}
    design = sengu.parse_design(sengu.draft(tmp_path))
    assert rule is None or rule in {finding.rule.name for finding in check_design(design)}

    _, (config,) = plan_trials(design, "down redis@192.0.2.11 at 60s", until="3min")
    (name,) = run_trial(config).world.service.published
    assert (name.state == "right") == (rule is None)

"""Containers: what restarts their programs, what starts them at boot, and what dies with them."""

from pathlib import Path

import pandas as pd
import pytest

import sengu
from sengu.experiments.api.configs import read_deployment
from sengu.experiments.api.designs import Design
from sengu.experiments.config_files.assembly.instructions import list_steps
from sengu.experiments.config_files.inputs.drafts.build import summarise
from sengu.models.base.changes import propose_supervisor
from sengu.models.redis.system import REDIS
from tests.support.deployments import design_of, rules, write

SENTINEL = "sentinel monitor kv 192.0.2.11 6379 2\nsentinel down-after-milliseconds kv 5000\n"


def project(folder: Path, policy: str = "", flags: str = "") -> Path:
    """Write three Redis servers with this policy, and three Sentinels that always restart."""
    compose = f"""\
x-redis: &redis
  image: redis:7.0.15
  {policy}
x-replica: &replica
  <<: *redis
  command: redis-server --replicaof 192.0.2.11 6379 {flags}
x-sentinel: &sentinel
  image: redis:7.0.15
  restart: always
  command: sh -c "cp /seed.conf /data/s.conf && redis-sentinel /data/s.conf"
  volumes: ["./sentinel.conf:/seed.conf:ro"]
services:
  a:
    <<: *redis
    command: redis-server {flags}
    networks: {{back: {{ipv4_address: 192.0.2.11}}}}
  b: *replica
  c: *replica
  s1: *sentinel
  s2: *sentinel
  s3: *sentinel
"""
    return write(folder, {"compose.yaml": compose, "sentinel.conf": SENTINEL})


@pytest.mark.parametrize(
    ("policy", "delay_s"),
    [
        ("", None),
        ('restart: "no"', None),
        ("restart: no", None),
        ("restart: always", 0.1),
        ("restart: unless-stopped", 0.1),
        ("restart: on-failure:5", 0.1),
        ("restart: ${POLICY:-no}", None),
        ("deploy: {resources: {limits: {memory: 1g}}}", None),
        ("deploy: {restart_policy: {condition: none}}", None),
        ("restart: always\n  deploy: {restart_policy: {condition: none}}", None),
        ("deploy: {restart_policy: {condition: on-failure, delay: 5s}}", 0.1),
        ("deploy: {restart_policy: {max_attempts: 3}}", 0.1),
    ],
)
def test_each_program_has_the_policy_of_its_services(policy, delay_s, tmp_path: Path) -> None:
    """If this fails, a master that stays stopped would return after 100 ms with old data."""
    design = design_of(project(tmp_path, policy))
    restart = design.redis["kv"].restart

    assert (restart and restart.mean_s) == delay_s
    assert design.sentinel["kv"].restart.mean_s == 0.1


def test_a_supervisor_in_the_container_restarts_the_server(tmp_path: Path) -> None:
    """If this fails, mysqld_safe would seem to leave a crashed server down."""
    services = "".join(
        f"  db{number}: {{image: 'mysql:8.0', command: mysqld_safe --server-id={number} "
        "--log-bin --gtid-mode=ON}\n"
        for number in (1, 2)
    )
    (group,) = design_of(write(tmp_path, {"compose.yaml": f"services:\n{services}"})).mysql.values()
    assert group.restart is not None


def test_a_crash_without_a_policy_is_a_failover(tmp_path: Path) -> None:
    """If this fails, a crash would lose the writes since the master's last snapshot."""
    design = sengu.parse_design(sengu.draft(project(tmp_path)))
    trial = sengu.inject(design, "kill redis@a at 10min").frame.iloc[0]

    assert 5 < trial["total_downtime_s"] < 10
    assert trial["writes_lost"] < 2


@pytest.mark.parametrize(("policy", "is_error"), [("", False), ("restart: always", True)])
def test_only_a_restarted_master_empties_its_replicas(policy, is_error, tmp_path: Path) -> None:
    """If this fails, `check` would report a loss that the draft does not have, or miss one."""
    folder = project(tmp_path, policy, flags='--save ""')
    assert ("restart-loses-everything" in rules(folder)) == is_error


def list_guesses(folder: Path) -> str:
    summary = summarise(read_deployment([folder]))
    return "; ".join((*summary.uncertain, *summary.guesses))


def inject(folder: Path, *faults: str) -> pd.Series:
    return sengu.inject(sengu.parse_design(sengu.draft(folder)), faults).frame.iloc[0]


@pytest.mark.parametrize(
    ("deploy", "delay_s", "guess"),
    [
        ("restart_policy: {condition: any, delay: 20s}", 0.1, "that Compose runs"),
        ("restart_policy: {delay: 20s}, update_config: {parallelism: 1}", 20, "that Swarm runs"),
        ("placement: {max_replicas_per_node: 1}", 5, "that Swarm runs"),
    ],
)
def test_only_swarm_waits_for_the_delay(deploy, delay_s, guess, tmp_path: Path) -> None:
    """If this fails, a delay that Compose ignores hides the loss of all data."""
    folder = project(tmp_path, f"deploy: {{{deploy}}}", flags='--save ""')

    assert design_of(folder).redis["kv"].restart.mean_s == delay_s
    assert guess in list_guesses(folder)
    assert ("restart-loses-everything" in rules(folder)) == (delay_s < 20)


def script(folder: Path, run: str, end: str = "") -> Path:
    """Write a script that creates two Redis servers without persistence, with this command."""
    text = f"""\
{run} --name a --ip 192.0.2.11 redis:7.0.15 redis-server --save ""
{run} --name b redis:7.0.15 redis-server --save "" --replicaof 192.0.2.11 6379
{end}
"""
    return write(folder, {"start.sh": text, "sentinel.conf": SENTINEL})


def playbook(folder: Path, argument: str) -> Path:
    """Write a playbook that creates a Redis server without persistence on each of two hosts."""
    text = f"""\
- hosts: cache
  tasks:
    - copy:
        dest: /srv/redis.conf
        content: |
          save ""
          {{% if inventory_hostname == 'b' %}}
          replicaof 192.0.2.11 6379
          {{% endif %}}
    - community.docker.docker_container:
        name: redis
        image: redis:7.0.15
        volumes: [/srv:/conf]
        command: redis-server /conf/redis.conf
        {argument}
"""
    inventory = "[cache]\na ansible_host=192.0.2.11\nb ansible_host=192.0.2.12\n"
    return write(folder, {"site.yml": text, "hosts.ini": inventory, "sentinel.conf": SENTINEL})


@pytest.mark.parametrize(
    ("create", "arguments", "start_at_boot"),
    [
        (script, ["docker run -d --restart always"], "always"),
        (script, ["sudo docker container create --restart=unless-stopped"], "always"),
        (script, ["docker run --no-healthcheck --restart on-failure:3"], "after-crash"),
        (script, ["podman run --replace --restart always"], "always"),
        (script, ["docker run -d", "docker update --restart always a b"], "always"),
        (script, ["docker run -d --restart no"], "never"),
        (script, ["docker run -d"], "never"),
        (playbook, ["restart_policy: always"], "always"),
        (playbook, ["restart_policy: on-failure"], "after-crash"),
        (playbook, ["restart_policy: no"], "never"),
        (playbook, [""], "never"),
    ],
)
def test_a_policy_counts_outside_compose(create, arguments, start_at_boot, tmp_path: Path) -> None:
    """If this fails, a container that restarts empty is read as one that stays stopped."""
    folder = create(tmp_path, *arguments)
    redis = design_of(folder).redis["kv"]
    restarts = start_at_boot != "never"

    assert (redis.restart and redis.restart.mean_s) == (0.1 if restarts else None)
    assert redis.start_at_boot == start_at_boot
    assert ("restart-loses-everything" in rules(folder)) == restarts


@pytest.mark.parametrize(
    ("create", "argument"),
    [
        (script, 'docker run --restart "$POLICY"'),
        (playbook, 'restart_policy: "{{ policy }}"'),
        (project, "restart: sometimes"),
    ],
)
def test_an_unknown_policy_is_a_stated_guess(create, argument, tmp_path: Path) -> None:
    """If this fails, a policy that was not understood counts as none."""
    folder = create(tmp_path, argument)

    assert design_of(folder).redis["kv"].restart.mean_s == 0.1
    assert "that redis-server restarts at once after a crash" in list_guesses(folder)


@pytest.mark.parametrize("policy", ["no", "always"])
def test_a_lone_container_supervises_the_file_that_it_mounts(policy: str, tmp_path: Path) -> None:
    """If this fails, a Compose file on each host has no effect on the restarts."""
    service = f"{{image: redis, restart: '{policy}', volumes: [./redis.conf:/etc/redis.conf]}}"
    files = {"sentinel.conf": SENTINEL}
    for host, role in (("a", "bind 192.0.2.11"), ("b", "replicaof 192.0.2.11 6379")):
        files[f"{host}/compose.yaml"] = f"services:\n  redis: {service}\n"
        files[f"{host}/redis.conf"] = f'{role}\nsave ""\n'
    folder = write(tmp_path, files)

    assert (design_of(folder).redis["kv"].restart is not None) == (policy == "always")
    assert ("restart-loses-everything" in rules(folder)) == (policy == "always")


@pytest.mark.parametrize(("policy", "fails_over"), [("", False), ("restart: always", True)])
def test_only_a_policy_starts_a_container_at_boot(policy, fails_over, tmp_path: Path) -> None:
    """If this fails, replicas that a reboot has left stopped would still be promoted."""
    faults = ("reboot b at 60s", "reboot c at 60s", "down a at 600s for 10min")
    assert (inject(project(tmp_path, policy), *faults)["total_downtime_s"] < 20) == fails_over


@pytest.mark.parametrize(
    ("command", "delay_s"),
    [("docker compose -f /srv/compose.yaml up", None), ("docker start -a a", 3)],
)
@pytest.mark.parametrize("install", ["[Install]\nWantedBy=multi-user.target\n", ""])
def test_a_unit_can_start_a_container(command, delay_s, install, tmp_path: Path) -> None:
    """If this fails, containers that systemd starts would seem to stay stopped after a reboot."""
    unit = f"[Service]\nExecStart=/usr/bin/{command}\nRestart=always\nRestartSec=3\n{install}"
    redis = design_of(write(project(tmp_path), {"shop.service": unit})).redis["kv"]

    assert redis.start_at_boot == ("always" if install else "never")
    assert (redis.restart and redis.restart.mean_s) == delay_s


PATRONI = (
    "scope: shop\netcd3: {hosts: ['e1:2379', 'e2:2379', 'e3:2379']}\nrestapi: {listen: ':8008'}\n"
)
SUPERVISORD = "[program:patroni]\ncommand=patroni /etc/patroni.yml\n"


@pytest.mark.parametrize(
    ("service", "supervisord", "kill_mode", "restarts"),
    [
        ("command: [patroni, /etc/patroni.yml]", "", "control-group", False),
        (
            "command: sh -c 'exec patroni /etc/patroni.yml', restart: always",
            "",
            "control-group",
            True,
        ),
        (
            "command: sh -c 'patroni /etc/patroni.yml & tail -f /dev/null', restart: always",
            "",
            "process",
            False,
        ),
        ("command: supervisord", SUPERVISORD, "process", True),
        ("command: supervisord", SUPERVISORD + "autorestart=false", "process", False),
    ],
)
def test_postgresql_dies_with_its_container(
    service: str, supervisord: str, kill_mode: str, restarts: bool, tmp_path: Path
) -> None:
    """If this fails, a crash of Patroni gives a split brain that cannot occur, or hides one."""
    mounts = "[./patroni.yml:/etc/patroni.yml, ./programs.ini:/etc/supervisor/programs.conf]"
    services = "".join(
        f"  {name}: {{image: shop/patroni, volumes: {mounts}, {service}}}\n" for name in "abc"
    )
    files = {"patroni.yml": PATRONI, "programs.ini": supervisord}
    folder = write(tmp_path, files | {"compose.yaml": f"services:\n{services}"})
    patroni = design_of(folder).patroni["shop"]

    assert (patroni.kill_mode, patroni.restart is not None) == (kill_mode, restarts)


@pytest.mark.parametrize(
    ("create", "argument", "line"),
    [
        (project, "", "restart: unless-stopped"),
        (project, "deploy: {restart_policy: {condition: none}}", "condition: any"),
        (script, "docker run", "--restart unless-stopped"),
        (playbook, "", "restart_policy: unless-stopped"),
    ],
)
def test_the_step_for_a_supervisor_is_a_restart_policy(create, argument, line, tmp_path) -> None:
    """If this fails, users of containers would be told to add a line that has no effect."""
    folder = create(tmp_path, argument)
    before = sengu.parse_design(sengu.draft(folder))
    (change,) = propose_supervisor(before.spec, REDIS)
    after = Design.of(before, change.settings).spec
    steps = list_steps(before.spec, after, read_deployment([folder]))

    assert after.redis["kv"].start_at_boot == "always"
    assert [step.lines for step in steps if step.lines] == [(line,)]
    assert ("podman-restart.service" in steps[-1].text) == (create is project)


@pytest.mark.parametrize(
    ("policy", "start_at_boot"),
    [("always", "always"), ("unless-stopped", "never"), ("on-failure", "never")],
)
def test_podman_starts_only_always_at_boot(policy, start_at_boot, tmp_path: Path) -> None:
    """If this fails, containers that stay stopped after a reboot would seem to return."""
    redis = design_of(script(tmp_path, f"podman run -d --restart {policy}")).redis["kv"]
    assert (redis.restart.mean_s, redis.start_at_boot) == (0.1, start_at_boot)


@pytest.mark.parametrize("option", ["", "--restart unless-stopped"])
def test_the_step_for_podman_starts_a_container_at_boot(option: str, tmp_path: Path) -> None:
    """If this fails, a reboot of each host in turn would leave users down after the step."""
    folder = script(tmp_path / "before", f"podman run -d {option}")
    before = sengu.parse_design(sengu.draft(folder))
    (change,) = propose_supervisor(before.spec, REDIS)
    after = Design.of(before, change.settings).spec
    policy, service = list_steps(before.spec, after, read_deployment([folder]))

    assert policy.lines == ("--restart always",)
    assert "enable podman-restart.service" in service.precaution
    followed = script(tmp_path / "after", f"podman run -d {policy.lines[0]}")
    assert design_of(followed).redis["kv"].start_at_boot == "always"

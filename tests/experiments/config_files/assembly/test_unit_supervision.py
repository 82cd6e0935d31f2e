"""systemd's units: their drop-ins, what they restart, what dies with them, and what they need."""

import json
import re
import subprocess
from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.configs import read_deployment
from sengu.experiments.config_files.inputs.drafts.build import summarise
from tests.support.deployments import design_of, rules, write
from tests.support.machine import require_program

HOSTS = {"r1": "192.0.2.11", "r2": "192.0.2.12", "r3": "192.0.2.13"}
SENTINEL = "sentinel monitor kv 192.0.2.11 6379 2\nsentinel down-after-milliseconds kv 5000\n"
UNIT = "[Service]\nExecStart=/usr/bin/redis-server /etc/redis/redis.conf\n"
ALWAYS = "[Service]\nRestart=always\n"
NEVER = "[Service]\nRestart=no\n"
LOSS = "restart-loses-everything"


def cache(folder: Path, units: dict[str, str]) -> Path:
    """Write three Redis servers without persistence. ``*`` in a path stands for each host."""
    files = {}
    for host, address in HOSTS.items():
        role = "" if host == "r1" else "replicaof 192.0.2.11 6379\n"
        files[f"{host}/redis.conf"] = f'bind {address}\nprotected-mode no\nsave ""\n{role}'
        files[f"{host}/sentinel.conf"] = SENTINEL
        files |= {path.replace("*", host): text for path, text in units.items()}
    return write(folder, files)


def read_delay_s(folder: Path) -> float | None:
    restart = design_of(folder).redis["kv"].restart
    return restart and restart.mean_s


def list_uncertain(folder: Path) -> str:
    return "; ".join(summarise(read_deployment([folder])).uncertain)


def wait(delay: str) -> str:
    return f"[Service]\nRestartSec={delay}\n"


def listing(*files: tuple[str, str]) -> str:
    return "\n".join(f"# {path}\n{text}" for path, text in files)


LIB = "/lib/systemd/system"
ETC = "/etc/systemd/system"
SENTINEL_UNIT = "[Service]\nExecStart=/usr/bin/redis-sentinel /etc/redis/sentinel.conf\n"

DROP_INS = {
    "turns restarts on": ({"*/redis.service": UNIT, "*/redis.service.d/a.conf": ALWAYS}, 0.1),
    "turns them off": ({"*/redis.service": UNIT + ALWAYS, "*/redis.service.d/a.conf": NEVER}, None),
    "sets the delay": (
        {"*/redis.service": UNIT + ALWAYS, "*/redis.service.d/a.conf": wait("2")},
        2,
    ),
    "in the order of their names": (
        {
            "*/redis.service": UNIT,
            f"*{ETC}/redis.service.d/10-off.conf": NEVER,
            f"*{LIB}/redis.service.d/9-on.conf": ALWAYS,
        },
        0.1,
    ),
    "/etc replaces a package's": (
        {
            f"*{LIB}/redis.service": UNIT,
            f"*{LIB}/redis.service.d/a.conf": ALWAYS,
            f"*{ETC}/redis.service.d/a.conf": wait("2"),
        },
        None,
    ),
    "/etc replaces a package's unit": (
        {f"*{LIB}/redis.service": UNIT + ALWAYS, f"*{ETC}/redis.service": UNIT},
        None,
    ),
    "of a shared unit": ({"redis.service": UNIT, "*/redis.service.d/a.conf": ALWAYS}, 0.1),
    "shared by all": ({"*/redis.service": UNIT, "common/redis.service.d/a.conf": ALWAYS}, 0.1),
    "under an alias": (
        {
            f"*{LIB}/redis-server.service": f"{UNIT}Restart=always\n[Install]\nAlias=redis.service",
            f"*{ETC}/redis.service.d/a.conf": wait("2"),
        },
        2,
    ),
    "of an instance": ({"*/redis@.service": UNIT, "*/redis@kv.service.d/a.conf": ALWAYS}, 0.1),
    "of a prefix": ({"*/redis-kv.service": UNIT, "*/redis-.service.d/a.conf": ALWAYS}, 0.1),
    "of every service": ({"*/redis.service": UNIT, "*/service.d/a.conf": ALWAYS}, 0.1),
    "of another unit": ({"*/redis.service": UNIT, "*/web.service.d/a.conf": ALWAYS}, None),
    "that is disabled": ({"*/redis.service": UNIT, "*/redis.service.d/a.conf.off": ALWAYS}, None),
    "of a package's unit": ({"*/redis-server.service.d/a.conf": NEVER}, None),
    "of a package's delay": ({"*/redis-server.service.d/a.conf": wait("2s")}, 2),
    "in systemctl cat": (
        {
            "*/units.txt": listing(
                (f"{LIB}/redis.service", UNIT),
                (f"{ETC}/redis.service.d/override.conf", ALWAYS),
                (f"{LIB}/redis-sentinel.service", SENTINEL_UNIT + NEVER),
            )
        },
        0.1,
    ),
    "pasted below its unit": ({"*/unit.txt": UNIT + ALWAYS + wait("2")}, 2),
    "that a script writes": (
        {
            "setup.sh": f"cat > {ETC}/redis.service <<EOF\n{UNIT}EOF\n"
            f"cat > {ETC}/redis.service.d/a.conf <<EOF\n{ALWAYS}EOF\n"
        },
        0.1,
    ),
}


@pytest.mark.parametrize("name", DROP_INS)
def test_a_drop_in_applies(name: str, tmp_path: Path) -> None:
    """If this fails, whoever follows `systemctl edit` gets the draft of the unchanged unit."""
    units, delay_s = DROP_INS[name]
    folder = cache(tmp_path, units)

    assert read_delay_s(folder) == delay_s
    assert (LOSS in rules(folder)) == (delay_s is not None)
    assert list_uncertain(folder) == ""


@pytest.mark.parametrize("unit", ["*/redis.service", "redis.service"])
def test_a_drop_in_stays_on_its_host(unit: str, tmp_path: Path) -> None:
    """If this fails, one host's override hides that the others differ."""
    folder = cache(tmp_path, {unit: UNIT, "r1/redis.service.d/a.conf": ALWAYS})

    assert read_delay_s(folder) == 0.1
    assert {LOSS, "servers-differ"} <= rules(folder)


def playbook(folder: Path, *tasks: dict[str, object], units: dict[str, str] | None = None) -> Path:
    """Write a playbook that installs Redis, Sentinel and these units, and then runs the tasks."""
    copies = {
        "/etc/redis/redis.conf": 'save ""\nreplicaof 192.0.2.11 6379\n',
        "/etc/redis/sentinel.conf": SENTINEL,
        **(units or {}),
    }
    installs = [{"copy": {"dest": path, "content": text}} for path, text in copies.items()]
    inventory = "".join(f"{host} ansible_host={address}\n" for host, address in HOSTS.items())
    plays = f"- hosts: cache\n  tasks: {json.dumps([*installs, *tasks])}\n"
    return write(folder, {"hosts.ini": f"[cache]\n{inventory}", "site.yml": plays})


def test_ansible_writes_a_drop_in(tmp_path: Path) -> None:
    """If this fails, a role's override is lost with the path that its task gives it."""
    units = {
        f"{ETC}/redis.service": UNIT,
        f"{ETC}/redis-sentinel.service": SENTINEL_UNIT,
        f"{ETC}/redis.service.d/override.conf": ALWAYS + wait("2"),
    }
    design = design_of(playbook(tmp_path, units=units))

    assert design.redis["kv"].restart.mean_s == 2
    assert design.sentinel["kv"].restart is None


IGNORED_LINES = {
    'Restart=always\nRestartSec="60"': 0.1,
    "Restart=always\nRestartsec=60": 0.1,
    "Restart=always\nrestartsec=60": 0.1,
    "Restart=always\nRestart_Sec=60": 0.1,
    "Restart=always\nRestartSec=60 # after a failover": 0.1,
    "Restart=always\nRestartSec=40\nRestartSec='60'": 40,
    "Restart=always\n[Install]\nRestartSec=60": 0.1,
    "Restart=always\n[service]\nRestartSec=60": 0.1,
    'Restart="always"': None,
    "Restart=Always": None,
    "restart=always": None,
}


@pytest.mark.parametrize("lines", IGNORED_LINES)
def test_a_line_that_systemd_ignores_has_no_effect(lines: str, tmp_path: Path) -> None:
    """If this fails, a delay that systemd never applies hides a total loss of data."""
    folder = cache(tmp_path, {"redis.service": UNIT + lines})

    assert read_delay_s(folder) == IGNORED_LINES[lines]
    assert "unit-line-ignored" in rules(folder)
    assert (LOSS in rules(folder)) == (IGNORED_LINES[lines] == 0.1)
    assert list_uncertain(folder) == ""


@pytest.mark.parametrize("lines", [*IGNORED_LINES, "Restart = always\nRestartSec = 1min"])
def test_systemd_ignores_the_same_lines(lines: str, tmp_path: Path) -> None:
    """If this fails, sengu's reading of a unit differs from that of systemd itself."""
    command = [require_program("systemd-analyze"), "verify", "--man=no", "./redis.service"]
    cache(tmp_path, {"redis.service": f"[Service]\nExecStart=/bin/true\n{lines}\n"})
    log = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False).stderr

    assert ("unit-line-ignored" in rules(tmp_path)) == bool(re.search(r"redis.service:\d", log))


@pytest.mark.parametrize(
    ("lines", "delay_s"),
    [
        ("ExecStartPre=/bin/sleep 60", 60.1),
        ("RestartSec=10\nExecStartPre=-/usr/bin/sleep 1m\nExecStartPre=sleep 5", 75),
        ("ExecStartPre=/bin/sh -c 'echo waiting; sleep 45'", 45.1),
        ("ExecStopPost=/bin/sleep 30", 30.1),
        ('ExecStop=/bin/sh -c "redis-cli -p 26379 sentinel failover m; sleep 20"', 0.1),
        ("ExecStop=/bin/sleep $DELAY", 0.1),
        ("TimeoutStartSec=5min\nExecStartPre=/bin/sleep 120", 120.1),
        ("ExecStart=\nExecStart=/bin/sh -c 'sleep 20 && exec redis-server /etc/r.conf'", 20.1),
        ("ExecStartPre=/bin/sleep 60\nExecStartPre=", 0.1),
        ("ExecStartPost=/bin/sleep 60", 0.1),
        ("ExecStartPre=/bin/sh -c 'until test -d /data; do sleep 60; done'", 0.1),
    ],
)
def test_a_sleep_delays_the_restart(lines: str, delay_s: float, tmp_path: Path) -> None:
    """If this fails, a server that waits for the failover is said to wipe its replicas."""
    folder = cache(tmp_path, {"redis.service": f"{UNIT}Restart=always\n{lines}"})

    assert read_delay_s(folder) == pytest.approx(delay_s)
    assert (LOSS in rules(folder)) == (delay_s == 0.1)
    assert list_uncertain(folder) == ""


@pytest.mark.parametrize(
    "command", ["/bin/sleep $DELAY", "/bin/sleep 120", "/bin/sh -c 'test -f /x || sleep 60'"]
)
def test_an_unknown_sleep_is_inconclusive(command: str, tmp_path: Path) -> None:
    """If this fails, a delay that may apply, or that prevents the start, is silently dropped."""
    folder = cache(tmp_path, {"redis.service": f"{UNIT}Restart=always\nExecStartPre={command}"})
    assert "redis.service:4" in list_uncertain(folder)


INSTALL = "[Install]\nWantedBy=multi-user.target\n"
WANTS = "[Unit]\nWants=redis.service\n"


@pytest.mark.parametrize(
    ("units", "policy"),
    [
        ({"redis.service": UNIT + INSTALL}, "always"),
        ({"redis.service": UNIT}, "never"),
        ({"redis.service": UNIT + "[Install]\nAlias=kv.service\n"}, "never"),
        ({"redis.service": UNIT, "redis.service.d/a.conf": INSTALL}, "always"),
        ({"redis.service": UNIT, "sentinel.service": WANTS + SENTINEL_UNIT + INSTALL}, "always"),
        ({"redis.service": UNIT, "sentinel.service": WANTS + SENTINEL_UNIT}, "never"),
        ({"redis.service": UNIT, "shop.target": WANTS}, "always"),
        ({f"*{ETC}/multi-user.target.wants/redis.service": UNIT}, "always"),
        ({"redis.service.d/a.conf": UNIT}, "always"),
        ({"excerpt.txt": UNIT}, "always"),
    ],
)
def test_a_unit_starts_at_boot_if_something_wants_it(units, policy, tmp_path: Path) -> None:
    """If this fails, a server that stays down after a reboot is simulated as returning."""
    assert design_of(cache(tmp_path, units)).redis["kv"].start_at_boot == policy


def service(name: str = "redis-server", **arguments: object) -> dict[str, object]:
    return {"ansible.builtin.systemd": {"name": name, "state": "started", **arguments}}


OWN_UNIT = {f"{ETC}/redis_6379.service": UNIT + INSTALL}


@pytest.mark.parametrize(
    ("tasks", "units", "policy"),
    [
        ([service(enabled=False)], {}, "never"),
        ([{"service": "name=redis state=started enabled=no"}], {}, "never"),
        ([{"command": "systemctl disable redis-server.service"}], {}, "never"),
        ([service("redis_6379", enabled=False)], OWN_UNIT, "never"),
        ([service(enabled=True)], {}, "always"),
        ([service(enabled=False), service(enabled=True)], {}, "always"),
        ([service(enabled=False) | {"when": "result.changed"}], {}, "always"),
        ([service(enabled=False, state="stopped")], {}, "always"),
        ([service(enabled=False), service("redis_6379", enabled=True)], OWN_UNIT, "always"),
    ],
)
def test_ansible_disables_a_unit(tasks, units, policy, tmp_path: Path) -> None:
    """If this fails, `enabled: false` is ignored, or a package's idle unit counts as the server."""
    design = design_of(playbook(tmp_path, *tasks, units=units))
    assert design.redis["kv"].start_at_boot == policy
    assert design.sentinel["kv"].start_at_boot == "always"


def test_a_unit_that_one_host_disables_is_a_difference(tmp_path: Path) -> None:
    """If this fails, one host's disabled unit stands for all hosts without a word."""
    task = service(enabled=False) | {"when": "inventory_hostname == 'r3'"}
    assert "servers-differ" in rules(playbook(tmp_path, task))


@pytest.mark.parametrize(("policy", "delay_s"), [({}, None), ({"restart_policy": "always"}, 0.1)])
@pytest.mark.parametrize("module", ["docker_container", "containers.podman.podman_container"])
def test_ansible_starts_a_container(module, policy, delay_s, tmp_path: Path) -> None:
    """If this fails, a container without a policy is assumed to restart."""
    container = {
        "name": "redis",
        "image": "redis:7.4",
        "command": "redis-server /etc/redis/redis.conf",
        "volume" if "podman" in module else "volumes": ["/etc/redis:/etc/redis"],
    }
    folder = playbook(tmp_path, {module: container | policy})

    assert read_delay_s(folder) == delay_s
    assert "podman" not in list_uncertain(folder)


def test_a_drop_in_replaces_the_command(tmp_path: Path) -> None:
    """If this fails, the flags of a cleared ExecStart= still count."""
    command = (
        "[Service]\nExecStart=\nExecStart=/usr/bin/redis-server /etc/r.conf --appendonly yes\n"
    )
    old = UNIT.replace(".conf", ".conf --min-replicas-to-write 2")
    folder = cache(tmp_path, {"*/redis.service": old, "*/redis.service.d/a.conf": command})
    redis = design_of(folder).redis["kv"]

    assert (redis.appendonly, redis.min_replicas_to_write) == (True, 0)


@pytest.mark.parametrize(
    ("lines", "delay_s"),
    [
        ("Restart=on-abnormal", 0.1),
        ("Restart=on-success", None),
        ("Restart=on-watchdog", None),
        ("Restart=always\nRestartSec=500msec", 0.5),
        ("Restart=always\nRestartSec=1min 30s", 90),
        ("Restart=always\nRestartPreventExitStatus=1 SIGKILL", None),
        ("Restart=on-failure\nSuccessExitStatus=SIGKILL", None),
        ("RestartForceExitStatus=SIGKILL", 0.1),
    ],
)
def test_the_rule_and_the_draft_read_a_policy_alike(lines, delay_s, tmp_path: Path) -> None:
    """If this fails, `check` reports a loss that the draft does not have, or misses one."""
    folder = cache(tmp_path, {"redis.service": UNIT + lines})
    trial = sengu.inject(sengu.parse_design(sengu.draft(folder)), "kill redis@192.0.2.11 at 1h")

    assert read_delay_s(folder) == delay_s
    assert (LOSS in rules(folder)) == (trial.frame.iloc[0]["writes_lost"] > 1000)


@pytest.mark.parametrize(
    "lines",
    [
        "Restart=${POLICY}",
        "Restart=sometimes",
        "Restart=always\nRestartSec=soon",
        "{% if restarts %}\nRestart=always\n{% endif %}",
    ],
)
def test_an_unknown_policy_is_a_stated_guess(lines: str, tmp_path: Path) -> None:
    """If this fails, a policy that was not understood counts as none, and hides a total loss."""
    folder = cache(tmp_path, {"redis.service": UNIT + lines})

    assert read_delay_s(folder) == 0.1
    assert "that redis-server restarts at once after a crash" in list_uncertain(folder)
    assert [each.rule.level for each in sengu.check(folder) if each.rule.name == LOSS] == [
        "warning"
    ]


def test_a_drop_in_without_its_directory_is_a_stated_guess(tmp_path: Path) -> None:
    """If this fails, a copied override.conf is listed as read, and has no effect."""
    folder = cache(tmp_path, {"redis.service": UNIT, "override.conf": ALWAYS})
    assert "that a drop-in applies to no simulated program" in list_uncertain(folder)


PATRONI = """\
scope: shop
name: pg1
etcd3: {hosts: ["pg1:2379", "pg2:2379", "pg3:2379"]}
postgresql: {connect_address: "pg1:5432"}
"""
START = "ExecStart=/usr/bin/patroni /etc/patroni.yml\n"
IN_DOCKER = "ExecStart=/usr/bin/docker run --rm --name pg %s\nKillMode=process\n"


@pytest.mark.parametrize(
    ("file", "lines", "kill_mode"),
    [
        ("patroni.service", START, "control-group"),
        ("patroni.service", START + "KillMode=mixed", "control-group"),
        ("patroni.service", START + "KillMode=process", "process"),
        ("patroni.service", START + "KillMode=process\nKillMode=", "control-group"),
        ("patroni.service", IN_DOCKER % "shop/pg patroni /etc/patroni.yml", "control-group"),
        ("patroni.service", IN_DOCKER % "ghcr.io/zalando/spilo-17:4.0-p2", "process"),
        ("patroni.service.d/a.conf", "Restart=always", "process"),
        ("patroni.service.d/a.conf", "KillMode=control-group", "control-group"),
    ],
)
def test_the_kill_mode_decides_about_postgresql(file, lines, kill_mode, tmp_path: Path) -> None:
    """If this fails, a crash of Patroni gives a split brain that cannot occur, or hides one."""
    folder = write(tmp_path, {"patroni.yml": PATRONI, file: f"[Service]\n{lines}\n"})
    (notice,) = (each.rule for each in sengu.check(folder) if each.rule.name == "no-watchdog")

    assert design_of(folder).patroni["shop"].kill_mode == kill_mode
    assert notice.title.endswith("dies" if kill_mode == "process" else "hangs")


@pytest.mark.parametrize(
    ("line", "is_reported"),
    [
        ("Requires=etcd.service", True),
        ("BindsTo=network.target consul.service", True),
        ("PartOf=dcs.service", True),
        ("Wants=etcd.service", False),
        ("Requires=network-online.target docker.service", False),
    ],
)
def test_a_dependency_between_programs_is_reported(line, is_reported, tmp_path: Path) -> None:
    """If this fails, a restart of one etcd stops the primary, and `check` finds nothing."""
    files = {
        "patroni.yml": PATRONI,
        "patroni.service": f"[Unit]\n{line}\n[Service]\n{START}",
        "dcs.service": "[Service]\nExecStart=/usr/bin/etcd\n",
    }
    folder = write(tmp_path, files)
    found = [each for each in sengu.check(folder) if each.rule.name == "stops-with-dependency"]

    assert [each.breach.mark.line for each in found] == ([2] if is_reported else [])
    assert all(each.breach.instead.startswith("Wants=") for each in found)
    assert ("it stops with" in sengu.draft(folder)) == is_reported

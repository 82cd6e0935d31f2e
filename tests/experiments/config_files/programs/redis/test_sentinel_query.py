"""Start scripts that ask a Sentinel: only one that uses the reply decides the server's role."""

import textwrap
from pathlib import Path

import pytest

import sengu
from tests.support.deployments import design_of, rules, write

QUERY = "redis-cli -h s1 -p 26379 sentinel get-master-addr-by-name cart"
START = "exec redis-server /data/redis.conf"
ASK = f"master=$({QUERY} | head -1)"
APPEND = 'echo "replicaof $master 6379" >> /data/redis.conf'
SENTINEL = "sentinel resolve-hostnames yes\nsentinel monitor cart r1 6379 2\n"


def project(folder: Path, script: str) -> Path:
    files = {"start.sh": script, "r1/redis.conf": "appendonly yes\n"}
    files["r2/redis.conf"] = "appendonly yes\nreplicaof r1 6379\n"
    services = [
        f"{name}: {{image: 'redis:7.0', command: sh /start.sh, "
        f"volumes: [./{name}:/data, ./start.sh:/start.sh]}}"
        for name in ("r1", "r2")
    ]
    for name in ("s1", "s2", "s3"):
        files[f"{name}/sentinel.conf"] = SENTINEL
        services.append(
            f"{name}: {{image: 'redis:7.0', command: redis-sentinel /data/sentinel.conf, "
            f"volumes: [./{name}:/data]}}"
        )
    files["compose.yaml"] = "services:\n" + "".join(f"  {service}\n" for service in services)
    return write(folder, files)


USING = {
    "flag": f'{ASK}\n{START} --replicaof "$master" 6379',
    "appended line": f'{ASK}\nif [ "$master" != "$(hostname -i)" ]; then {APPEND}; fi\n{START}',
    "sed": f'{ASK}\necho "replicaof X 6379" | sed "s/X/$master/" >> /data/redis.conf\n{START}',
    "retries": f"until {ASK}; do sleep 1; done\n{APPEND}\n{START}",
    "function": f"ask() {{ {QUERY}; }}\nmaster=$(ask | head -1)\n{APPEND}\n{START}",
    "file": f"{QUERY} > /tmp/reply\nmaster=$(head -1 /tmp/reply)\n{APPEND}\n{START}",
    "condition": f"if {QUERY} | grep -q r1; then {START} --replicaof r1 6379; else {START}; fi",
    "command": f'redis-server /data/redis.conf &\n{ASK}\nredis-cli replicaof "$master" 6379\nwait',
    "password file": f"if [ -f /run/password ]; then {ASK}; fi\n{APPEND}\n{START}",
}
IGNORING = {
    "waits": f"until {QUERY}; do sleep 1; done\n{START}",
    "waits for text": f'until [ -n "$({QUERY})" ]; do sleep 1; done\n{START}',
    "waits with grep": f"while ! {QUERY} | grep -q 6379; do sleep 1; done\n{START}",
    "logs": f'{ASK}\necho "the master is $master"\n{START} --requirepass "$(cat /run/password)"',
    "lookup": f"until {QUERY} | grep .; do :; done\nmaster=$(dig +short db)\n{APPEND}\n{START}",
    "first start": f"if [ ! -f /data/done ]; then {ASK}; {APPEND}; touch /data/done; fi\n{START}",
    "early exit": f"[ -f /data/done ] && {START}\n{ASK}\n{APPEND}\necho > /data/done\n{START}",
}


@pytest.mark.parametrize("name", [*USING, *IGNORING])
def test_a_script_asks_only_if_it_uses_each_reply(name: str, tmp_path: Path) -> None:
    """If this fails, a wait for a Sentinel would hide an old master's return as a second one."""
    group = design_of(project(tmp_path, (USING | IGNORING)[name])).redis["cart"]
    assert (group.asks_sentinel, group.asks_sentinel_at_boot) == (name in USING, False)


def test_a_wait_hides_no_forgotten_role(tmp_path: Path) -> None:
    """If this fails, a wait for a Sentinel would pass for a script that restores the role."""
    script = (
        f"until {QUERY}; do sleep 1; done\ncp /data/redis.conf /r.conf\nexec redis-server /r.conf"
    )
    assert "restart-forgets-failover" in rules(project(tmp_path, script))


STATEFUL_SET = """\
apiVersion: apps/v1
kind: StatefulSet
metadata: {{name: redis}}
spec:
  replicas: 3
  template:
    spec:
      volumes: [{{name: data, emptyDir: {{}}}}]
      initContainers:
        - name: config
          image: redis:7.0
          volumeMounts: [{{name: data, mountPath: /data}}]
          command: [sh, -c]
          args:
            - |
{init}
      containers:
        - name: redis
          image: redis:7.0
          volumeMounts: [{{name: data, mountPath: /data}}]
          command: [redis-server, /data/redis.conf]
        - name: sentinel
          image: redis:7.0
          command:
            - sh
            - -c
            - echo "sentinel monitor cart redis-0 6379 2" > /s.conf; redis-sentinel /s.conf
"""


def test_an_init_container_asks_only_in_a_new_pod(tmp_path: Path) -> None:
    """If this fails, a container's restart would seem to run the init container again."""
    init = textwrap.indent(f"{ASK}\n{APPEND}", " " * 14)
    group = design_of(write(tmp_path, {"redis.yaml": STATEFUL_SET.format(init=init)})).redis["cart"]
    assert (group.asks_sentinel, group.asks_sentinel_at_boot) == (False, True)


@pytest.mark.parametrize(
    ("faults", "has_two_masters"),
    [
        (["down a at 60s for 2min"], False),
        (["down redis@a at 60s for 2min"], True),
        (["down a at 10s for 1s", "down redis@a at 4min for 2min"], True),
    ],
)
def test_only_the_first_start_after_a_boot_asks(faults: list[str], has_two_masters: bool) -> None:
    """If this fails, an init container would protect against too much, or too little."""
    design = sengu.parse_design(
        "hosts: {a: {boot: 1s}, b: {}, c: {}}\n"
        "redis: {cart: {master: a, replicas: [b, c], asks-sentinel-at-boot: yes}}\n"
        "sentinel: {cart: [a, b, c]}\n"
        "applications: {web: {instances: [c], stores: [cart]}}\n"
    )
    trial = sengu.inject(design, faults, until="10min").frame.iloc[0]
    assert (trial["split_brain_s"] > 0) == has_two_masters

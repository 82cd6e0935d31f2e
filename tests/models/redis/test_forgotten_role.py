"""Redis servers that return to their initial role at each start: the rule, the draft, the model."""

import json
from dataclasses import replace
from pathlib import Path

import pytest

import sengu
from sengu.experiments.config_files.base.findings import Violation
from sengu.experiments.simulation.trials.trial import run_trial
from sengu.experiments.study.serialization import from_json, to_json
from tests.support.deployments import design_of, write
from tests.support.short_trials import run_faults

RULE = "restart-forgets-failover"
MONITOR = "sentinel resolve-hostnames yes\nsentinel monitor cache r1 6379 2\n"
ROLE = "replicaof r1 6379"
FILE = "/conf/redis.conf"
ASK = "redis-cli -h s1 -p 26379 sentinel get-master-addr-by-name cache | head -1"

Service = dict[str, object]


def find(directory: Path) -> list[Violation]:
    return [finding for finding in sengu.check(directory) if finding.rule.name == RULE]


def assert_read_as(directory: Path, forgets_role: str, cause: str) -> None:
    """Check the draft's option, and that there is one finding with this cause, or none."""
    design = design_of(directory)
    assert design.sentinel, "the example must fail over"
    assert [group.forgets_role for group in design.redis.values()] == [forgets_role]

    values = [finding.breach.values for finding in find(directory)]
    assert [cause in text for text in values] == ([True] if cause else []), values


def compose(replica: Service, master: Service | None = None, sentinels: int = 3) -> dict[str, str]:
    """Return a project in which ``HOST`` stands for each server's name."""
    services = {}
    for host, keys in (("r1", master or WRITABLE), ("r2", replica), ("r3", replica)):
        services[host] = json.loads(
            json.dumps({"image": "redis:7.2"} | keys).replace("HOST/", f"{host}/")
        )
    for number in range(1, sentinels + 1):
        services[f"s{number}"] = {
            "image": "redis:7.2",
            "command": "redis-sentinel /conf/sentinel.conf",
            "volumes": [f"./s{number}:/conf"],
        }

    document = {"services": services, "configs": {"conf": {"file": "./r2/redis.conf"}}}
    return {
        "compose.yaml": json.dumps(document, indent=1),
        **{f"s{number}/sentinel.conf": MONITOR for number in range(1, sentinels + 1)},
        "r1/redis.conf": "appendonly yes\n",
        **{f"{host}/redis.conf": f"appendonly yes\n{ROLE}\n" for host in ("r2", "r3")},
    }


def mounting(*volumes: object, command: str = f"redis-server {FILE}") -> Service:
    return {"command": command, "volumes": [*volumes]}


def script(text: str) -> Service:
    volumes = ["./HOST/:/template:ro", "/conf"]
    return {"command": ["sh", "-c", text.replace("$", "$$")], "volumes": volumes}


def bitnami(mode: str, *variables: str) -> Service:
    environment = [f"REDIS_REPLICATION_MODE={mode}", "REDIS_MASTER_HOST=r1", *variables]
    return {"image": "bitnami/redis:7.2", "environment": environment}


WRITABLE = mounting("./HOST/:/conf")
READ_ONLY = mounting("./HOST/:/conf:ro")
SINGLE_FILE = mounting(f"./HOST/redis.conf:{FILE}")
COPY = f"cp /template/redis.conf {FILE}"
START = f"exec redis-server {FILE}"


@pytest.mark.parametrize(
    ("replica", "cause"),
    [
        ({"command": f"redis-server --{ROLE}"}, "r2, r3: --replicaof in the start command"),
        ({"command": "--slaveof r1 6379"}, "--slaveof"),
        ({"command": f"valkey-server --{ROLE}", "image": "valkey/valkey:8"}, "--replicaof"),
        ({"command": f"redis-server --masterauth ${{SECRET}} --{ROLE}"}, "--replicaof"),
        (mounting("./HOST/:/conf", command=f"redis-server {FILE} --{ROLE}"), "--replicaof"),
        (script(f"until redis-cli -h r1 ping; do sleep 1; done; redis-server --{ROLE}"), "--repl"),
        (script("redis-server --replicaof $(getent hosts r1) 6379"), "--replicaof"),
        (script(f"redis-cli -h r1 ping && redis-server --{ROLE}"), "--replicaof"),
        (READ_ONLY, f"{FILE} is read-only"),
        (mounting(f"./HOST/redis.conf:{FILE}:z,ro"), "read-only"),
        (mounting({"source": "./HOST/", "target": "/conf", "read_only": True}), "read-only"),
        (mounting("./HOST/:/conf:ro", command=FILE), "read-only"),
        (mounting("./HOST/:/data:ro", command="redis-server redis.conf"), "/data/redis.conf is"),
        (mounting() | {"configs": [{"source": "conf", "target": FILE}]}, "read-only"),
        (SINGLE_FILE, "mounted without its directory"),
        (script(f"{COPY} && {START}"), "overwritten"),
        (script(f"cat /template/redis.conf > {FILE}; sed -i s/yes/no/ {FILE}; {START}"), "overw"),
        (script(f"echo {ROLE} >> {FILE}; {START}"), "overwritten"),
        (bitnami("slave"), "REDIS_MASTER_HOST is applied at each start"),
        (WRITABLE, ""),
        (WRITABLE | {"read_only": True}, ""),
        (
            mounting(
                "./r1:/conf:ro", "./HOST/:/conf/own", command="redis-server /conf/own/redis.conf"
            ),
            "",
        ),
        (script(f"[ -f {FILE} ] || {COPY}; {START}"), ""),
        (script(f"if [ ! -d /conf ]; then {COPY}; fi; {START}"), ""),
        (script(f"if [ ! -e /conf/done ]; then {COPY}; fi; {START}"), ""),
        (script(f"cp -n /template/redis.conf {FILE}; {START}"), ""),
        (script(f"grep -q replicaof {FILE} || echo {ROLE} >> {FILE}; {START}"), ""),
        (script(f"echo port 6379 >> {FILE}; {START}") | {"volumes": ["./HOST/:/conf"]}, ""),
        (script(f"redis-server --replicaof $({ASK}) 6379"), ""),
        (script(f'{COPY}; M=$({ASK}); echo "replicaof ${{M:-r1}} 6379" >> {FILE}; {START}'), ""),
        (
            script(f"if [ -e /conf/promoted ]; then redis-server; else redis-server --{ROLE}; fi"),
            "",
        ),
        (script(f"[ -e /conf/promoted ] || R='--{ROLE}'; redis-server $R"), ""),
        (bitnami("replica", "REDIS_SENTINEL_HOST=s1"), ""),
    ],
)
def test_a_container_may_forget_its_role(tmp_path: Path, replica: Service, cause: str) -> None:
    """If this fails, a start that undoes a failover passes the check, or a sound one does not."""
    write(tmp_path, compose(replica))
    assert_read_as(tmp_path, "replicas" if cause else "none", cause)


@pytest.mark.parametrize(
    ("master", "replica", "forgets_role", "cause"),
    [
        ({"restart": "always"}, READ_ONLY, "all", "r1: started without a configuration file; r2"),
        ({"command": "--appendonly yes"}, WRITABLE, "master", "r1: started without"),
        (READ_ONLY, READ_ONLY, "all", f"r1, r2, r3: {FILE} is read-only"),
        ({"image": "example/redis"}, WRITABLE, "none", ""),
        (bitnami("master"), bitnami("slave"), "replicas", "r2, r3"),
    ],
)
def test_the_master_may_forget_its_demotion(
    tmp_path: Path, master: Service, replica: Service, forgets_role: str, cause: str
) -> None:
    """If this fails, the draft has the wrong servers return to their initial role."""
    assert_read_as(write(tmp_path, compose(replica, master)), forgets_role, cause)


@pytest.mark.parametrize(("tag", "forgets"), [("6.0.8", False), ("5", False), ("6.0.9", True)])
def test_old_releases_rewrite_a_mounted_file(tmp_path: Path, tag: str, forgets: bool) -> None:
    """If this fails, a release that writes its file in place is blamed for a failed rename."""
    files = compose(SINGLE_FILE)
    files["compose.yaml"] = files["compose.yaml"].replace("7.2", tag)
    assert bool(find(write(tmp_path, files))) == forgets


def test_each_host_may_have_a_compose_file(tmp_path: Path) -> None:
    """If this fails, the flags are overlooked if each machine runs one Redis container."""
    files = {"sentinel.conf": "sentinel monitor cache 192.0.2.1 6379 2\n"}
    for number in (1, 2, 3):
        role = "--replicaof 192.0.2.1 6379" if number > 1 else ""
        server = {"image": "redis:7.2", "command": f"redis-server --bind 192.0.2.{number} {role}"}
        files[f"db{number}/compose.yaml"] = json.dumps({"services": {"redis": server}})
    assert_read_as(write(tmp_path, files), "all", "--replicaof")


def test_without_sentinels_there_is_no_failover_to_forget(tmp_path: Path) -> None:
    """If this fails, plain replication in Compose gets a warning that does not apply."""
    write(tmp_path, compose({"command": f"redis-server --{ROLE}"}, sentinels=0))
    assert find(tmp_path) == []
    assert design_of(tmp_path).redis["redis"].forgets_role == "none"


def stateful_set(command: str, volume: Service | None = None, init: str = "") -> dict[str, str]:
    """Return three pods with a Sentinel each. Without a ``volume``, /conf is a claim."""

    def container(name: str, text: str, conf: str = "/conf") -> Service:
        mounts = [
            {"name": "conf", "mountPath": conf},
            {"name": "template", "mountPath": "/template"},
        ]
        return {
            "name": name,
            "image": "redis:7.2",
            "command": ["sh", "-c", text],
            "volumeMounts": mounts,
        }

    volumes = [{"name": "template", "configMap": {"name": "files"}}]
    if volume:
        volumes.append({"name": "conf"} | volume)
    sentinel = container("sentinel", "redis-sentinel /template/sentinel.conf")
    pod = {"containers": [container("redis", command), sentinel], "volumes": volumes}
    if init:
        pod["initContainers"] = [container("init", init.replace("/conf", "/mnt"), "/mnt")]

    spec = {"replicas": 3, "template": {"spec": pod}}
    data = {"redis.conf": "appendonly yes\n", "sentinel.conf": MONITOR.replace("r1", "r-0.r")}
    objects = {
        "pods.yaml": {"kind": "StatefulSet", "metadata": {"name": "r"}, "spec": spec},
        "files.yaml": {"kind": "ConfigMap", "metadata": {"name": "files"}, "data": data},
    }
    return {
        name: json.dumps({"apiVersion": "v1"} | body, indent=1) for name, body in objects.items()
    }


BY_ORDINAL = f'{COPY}; [ "$HOSTNAME" = r-0 ] || echo replicaof r-0.r 6379 >> {FILE}'
ONCE = f"if [ ! -f {FILE} ]; then {BY_ORDINAL}; fi"
BY_FLAG = f'[ "$HOSTNAME" = r-0 ] || ROLE="--replicaof r-0.r 6379"; redis-server {FILE} $ROLE'
ASKS = f"{COPY}; M=$({ASK}); echo replicaof $M 6379 >> {FILE}"


@pytest.mark.parametrize(
    ("files", "forgets_role", "cause"),
    [
        (stateful_set(BY_FLAG, {"configMap": {"name": "files"}}), "all", "read-only; r-1, r-2: --"),
        (stateful_set(BY_FLAG, init=f"[ -f {FILE} ] || {COPY}"), "replicas", "--replicaof"),
        (stateful_set(START, init=BY_ORDINAL), "all", "overwritten"),
        (stateful_set(START, {"emptyDir": {}}, ONCE), "all", "lost with its pod"),
        (stateful_set(START, init=ONCE), "none", ""),
        (stateful_set(START, {"emptyDir": {}}, ASKS), "none", ""),
        # No start sets a role, so a controller probably does.
        (stateful_set("redis-server /template/redis.conf"), "none", ""),
        ({"values.yaml": "architecture: replication\nsentinel: {enabled: true}\n"}, "none", ""),
    ],
)
def test_a_pod_may_forget_its_role(
    tmp_path: Path, files: dict[str, str], forgets_role: str, cause: str
) -> None:
    """If this fails, pods that take their role from their number pass, or sound ones do not."""
    assert_read_as(write(tmp_path, files), forgets_role, cause)


def machines(options: str = "", flag: str = "", drop_in: str = "") -> dict[str, str]:
    """Return copies of three hosts' files. The replicas' units get the ``flag``."""
    files = {}
    for number in (1, 2, 3):
        etc, is_replica = f"db{number}/etc", number > 1
        role = "replicaof 192.0.2.1 6379\n" if is_replica and not flag else ""
        unit = f"{etc}/systemd/system/redis-server.service"
        command = f"/usr/bin/redis-server /etc/redis/redis.conf {flag if is_replica else ''}"
        files[f"{etc}/redis/redis.conf"] = f"bind 192.0.2.{number}\nappendonly yes\n{role}"
        files[f"{etc}/redis/sentinel.conf"] = "sentinel monitor cache 192.0.2.1 6379 2\n"
        files[unit] = f"[Service]\nExecStart={command}\nRestart=always\n{options}\n"
        if drop_in:
            files[f"{unit}.d/override.conf"] = f"[Service]\n{drop_in}\n"
    return files


STRICT = "ProtectSystem=strict\nReadWritePaths=-/var/lib/redis"
NEW_COMMAND = "ExecStart=\nExecStart=/usr/bin/redis-server /var/lib/redis/redis.conf"
INCLUDED = {
    "db2/etc/redis/redis.conf": "bind 192.0.2.2\nappendonly yes\ninclude /etc/redis/role.conf\n",
    "db2/etc/redis/role.conf": "replicaof 192.0.2.1 6379\n",
}


@pytest.mark.parametrize(
    ("files", "forgets_role", "cause"),
    [
        (machines(flag="--replicaof 192.0.2.1 6379"), "replicas", "--replicaof in the start"),
        (machines(STRICT), "all", "/etc/redis/redis.conf is read-only"),
        (machines("ProtectSystem=full"), "all", "read-only"),
        (machines("ReadOnlyDirectories=/"), "all", "read-only"),
        (machines(drop_in=STRICT), "all", "read-only"),
        (machines(f"{STRICT} /etc/redis/redis.conf"), "all", "without its directory"),
        (machines() | INCLUDED, "replicas", "replicaof in an included file"),
        (machines(), "none", ""),
        (machines("ProtectSystem=true"), "none", ""),
        (machines(f"{STRICT}\nReadWriteDirectories=-/etc/redis"), "none", ""),
        (machines(STRICT, drop_in="ReadWritePaths=/etc/redis/"), "none", ""),
        (machines(STRICT, drop_in=NEW_COMMAND), "none", ""),
    ],
)
def test_a_service_may_forget_its_role(
    tmp_path: Path, files: dict[str, str], forgets_role: str, cause: str
) -> None:
    """If this fails, a unit that undoes a failover passes the check, or Debian's does not."""
    assert_read_as(write(tmp_path, files), forgets_role, cause)


DESIGN = """
hosts: [a, b, c, web]
redis:
  shop: {master: a, replicas: [b, c], replica-priorities: {b: 10}, forgets-role: %s}
sentinel: {shop: {down-after-milliseconds: 5s, processes: [a, b, c]}}
applications: {app: {instances: [web], stores: {shop: {resolver: sentinel}}}}
"""


@pytest.mark.parametrize("forgets_role", ["none", "master", "replicas", "all"])
def test_a_design_gets_the_finding_too(tmp_path: Path, forgets_role: str) -> None:
    """If this fails, the warning disappears once the files are saved as a design."""
    write(tmp_path, {"design.yaml": DESIGN % forgets_role})
    places = [finding.breach.mark.line for finding in find(tmp_path / "design.yaml")]
    assert places == ([] if forgets_role == "none" else [4])


@pytest.mark.parametrize(
    ("forgets_role", "masters"), [("none", "b"), ("master", "ab"), ("replicas", ""), ("all", "a")]
)
def test_a_restart_restores_the_initial_role(forgets_role: str, masters: str) -> None:
    """If this fails, other servers than the option names forget the failover from a to b."""
    restarts = (f"down redis@{host} at 90s for 1s" for host in "ab")
    trial = run_faults(DESIGN % forgets_role, "down redis@a at 10s for 40s", *restarts, until_s=93)
    store = trial.world.stores["shop"]
    assert sorted(store.masters) == [f"redis@{host}" for host in masters]
    assert not store.was_promoted("redis@a")

    naive = run_trial(replace(trial.config, engine="naive"))
    assert naive.world.trace.records == trial.world.trace.records


def test_an_operator_promotes_if_sentinel_rejects_every_replica() -> None:
    """If this fails, a master that returns as a replica stays one until its old master is back."""
    design = sengu.parse_design(f"{DESIGN % 'all'}operator: {{alert-after: 2min}}\n")
    faults = ["down a at 60s for 5d", "down b at 3000s for 20s"]

    alone = run_faults(DESIGN % "all", *faults, until_s=86_400)
    assert not alone.world.stores["shop"].writable_masters

    helped = sengu.inject(design, faults, profile="cloud-2026", until="1d", trials=3, workers=1)
    assert helped.frame["total_downtime_s"].max() < 6 * 3600
    assert helped.frame["writes_lost"].max() < 10


@pytest.mark.parametrize("forgets_role", ["none", "replicas"])
def test_a_study_stores_the_option(forgets_role: str) -> None:
    """If this fails, a study loses the option."""
    design = sengu.parse_design(DESIGN % forgets_role).spec
    document = to_json(design)
    assert document["redis"]["shop"]["forgets-role"] == forgets_role
    assert from_json(document, type(design)).redis["shop"].forgets_role == forgets_role


def test_a_start_script_that_asks_is_drafted_so(tmp_path: Path) -> None:
    """The old master would return as a second master, although its script prevents that."""
    script = f"M=$$({ASK}); redis-server --appendonly yes --replicaof $$M 6379"
    asking = {"command": ["sh", "-c", script]}

    for name, master in (("all", asking), ("replicas", None)):
        (group,) = design_of(write(tmp_path / name, compose(asking, master))).redis.values()
        assert group.asks_sentinel == (name == "all")

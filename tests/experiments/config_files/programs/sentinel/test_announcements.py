"""Announced addresses: which of them are wrong, and that none merges two hosts."""

import json
from pathlib import Path

import pytest

import sengu
from tests.support.deployments import design_of, write

RULE = "wrong-announced-address"
BIND = "bind 192.0.2.1@\n"
PRIVATE = "bind 10.0.0.@\n"

Files = dict[str, str]


def hosts(
    redis: str = BIND,
    sentinel: str = BIND,
    master: str = "192.0.2.11 6379",
    names: tuple[str, ...] = ("r1", "r2", "r3"),
) -> Files:
    """Return the files of three hosts; ``@`` stands for the number of each."""
    files = {}
    for number, name in enumerate(names, 1):
        replicaof = f"replicaof {master}\n" if number > 1 else ""
        texts = {
            "redis": f"appendonly yes\n{replicaof}{redis}\n",
            "sentinel": f"sentinel monitor shop {master} 2\n{sentinel}\n",
        }
        for program, text in texts.items():
            files[f"{name}/{program}.conf"] = text.replace("@", str(number))
    return files


def add(files: Files, path: str, line: str) -> Files:
    return files | {path: f"{files.get(path, '')}{line}\n"}


def rewrite(files: Files, peer: str) -> Files:
    """Add the IDs and peers that running Sentinels save."""
    for number in "123":
        known = f"sentinel known-sentinel shop {peer} id@"
        lines = [known.replace("@", other) for other in "123" if other != number]
        lines.append(f"sentinel myid id{number}")
        files = add(files, f"r{number}/sentinel.conf", "\n".join(lines))
    return files


def containers(redis: str, sentinel: str, master: str = "192.0.2.1 6381") -> Files:
    """Return three servers and three Sentinels with these flags, and with published ports."""
    services = {}
    for number in "123":
        replicaof = f"--replicaof {master}" if number != "1" else ""
        services[f"cache{number}"] = {
            "image": "redis:7.0.15",
            "command": f"redis-server --appendonly yes {replicaof} {redis}".replace("@", number),
            "ports": [f"638{number}:6379"],
        }
        services[f"watch{number}"] = {
            "image": "redis:7.0.15",
            "command": f"redis-sentinel /etc/sentinel.conf {sentinel}".replace("@", number),
            "volumes": ["./sentinel.conf:/etc/sentinel.conf"],
            "ports": [f"2638{number}:26379"],
        }
    return {
        "compose.yaml": json.dumps({"services": services}, indent=1),
        "sentinel.conf": f"sentinel resolve-hostnames yes\nsentinel monitor shop {master} 2\n",
    }


def bitnami(address: str, port: str, **variables: str) -> Files:
    services = {}
    for number in "123":
        master = {"REDIS_MASTER_HOST": "192.0.2.1", "REDIS_MASTER_PORT_NUMBER": "6381"}
        server = {"REDIS_REPLICA_IP": "192.0.2.1", "REDIS_REPLICA_PORT": f"638{number}"}
        server["REDIS_REPLICATION_MODE"] = "master" if number == "1" else "slave"
        sentinel = {
            "REDIS_SENTINEL_ANNOUNCE_IP": address,
            "REDIS_SENTINEL_ANNOUNCE_PORT": port.replace("@", number),
        }
        for name, value in variables.items():
            sentinel[f"REDIS_SENTINEL_{name}"] = value.replace("@", number)
        services[f"cache{number}"] = {"image": "bitnami/redis", "environment": master | server}
        services[f"watch{number}"] = {
            "image": "bitnami/redis-sentinel",
            "environment": master | sentinel,
        }
    return {"compose.yaml": json.dumps({"services": services}, indent=1)}


def scaled(address: str) -> Files:
    files = containers("", "", "cache1 6379")
    services = json.loads(files["compose.yaml"])["services"]
    command = f"sh -c 'redis-sentinel /etc/sentinel.conf --sentinel announce-ip {address}'"
    services["watch"] = services["watch1"] | {"command": command, "deploy": {"replicas": 3}}
    kept = {name: entry for name, entry in services.items() if not name.startswith("watch")}
    document = {"services": kept | {"watch": services["watch"]}}
    return files | {"compose.yaml": json.dumps(document, indent=1)}


OWN_REDIS = "replica-announce-ip 192.0.2.1@"
OWN_SENTINEL = "sentinel announce-ip 192.0.2.1@"
COPIED_REDIS = "replica-announce-ip 192.0.2.11"
COPIED_SENTINEL = "sentinel announce-ip 192.0.2.11"
GATEWAY_REDIS = "replica-announce-ip 192.0.2.1\nreplica-announce-port 638@"
GATEWAY_SENTINEL = "sentinel announce-ip 192.0.2.1\nsentinel announce-port 2638@"
DOCKER_REDIS = "--replica-announce-ip 192.0.2.1 --replica-announce-port 638@"
DOCKER_SENTINEL = "--sentinel announce-ip 192.0.2.1 --sentinel announce-port 2638@"
GATEWAY = "192.0.2.1 6381"
ALIASES = {"hosts": "".join(f"192.0.2.1{number} db{number}.example\n" for number in "123")}
BEHIND_HOST = "--replica-announce-ip 192.0.2.1"
TLS = "--tls-replication yes --tls-port"
WORDS = ("ash", "elm", "oak")

CASES: dict[str, tuple[Files, list[str]]] = {
    "own addresses": (hosts(BIND + OWN_REDIS, BIND + OWN_SENTINEL), []),
    "own addresses, no bind": (hosts(OWN_REDIS, OWN_SENTINEL), []),
    "wildcard": (hosts(f"bind * -::*\n{OWN_REDIS}", f"bind 0.0.0.0\n{OWN_SENTINEL}"), []),
    "second bound address": (hosts(BIND, f"bind 10.0.0.@ 192.0.2.1@ ::1\n{OWN_SENTINEL}"), []),
    "own names": (hosts(BIND, f"{BIND}sentinel announce-ip DB@.example"), []),
    "known own names": (hosts(BIND, f"{BIND}sentinel announce-ip db@") | ALIASES, []),
    "IPv6 in two spellings": (
        hosts(BIND, "bind 2001:db8::@\nsentinel announce-ip 2001:DB8:0::@"),
        [],
    ),
    "placeholder": (hosts(BIND, BIND + "sentinel announce-ip ${POD_IP}"), []),
    "word for sed": (hosts(BIND, f"{BIND}sentinel announce-ip MYIP"), []),
    "empty": (hosts(f'{BIND}replica-announce-ip ""', f'{BIND}sentinel announce-ip ""'), []),
    "corrected below": (hosts(BIND, f"{BIND}{COPIED_SENTINEL}\n{OWN_SENTINEL}"), []),
    "an unrelated server": (
        add(hosts(OWN_REDIS, OWN_SENTINEL), "queue/redis.conf", f"save 60 1\n{COPIED_REDIS}2"),
        [],
    ),
    "gateway, no bind": (hosts(GATEWAY_REDIS, GATEWAY_SENTINEL, GATEWAY), []),
    "Docker host": (containers(DOCKER_REDIS, DOCKER_SENTINEL), []),
    "Docker host, Bitnami": (bitnami("192.0.2.1", "2638@"), []),
    "own containers": (
        containers("--replica-announce-ip cache@", "--sentinel announce-ip watch@", "cache1 6379"),
        [],
    ),
    "scaled, own name": (scaled("$$HOSTNAME"), []),
    "scaled, own address": (scaled("$$(hostname -i)"), []),
    "NAT": (hosts(PRIVATE + OWN_REDIS, PRIVATE + OWN_SENTINEL), ["notice"] * 6),
    "NAT, one private address": (
        hosts(f"bind 172.17.0.2\n{OWN_REDIS}", f"bind 172.17.0.3\n{OWN_SENTINEL}"),
        ["notice"] * 6,
    ),
    "gateway": (
        hosts(PRIVATE + GATEWAY_REDIS, PRIVATE + GATEWAY_SENTINEL, GATEWAY),
        ["notice"] * 6,
    ),
    "gateway, rewritten": (
        rewrite(hosts(GATEWAY_REDIS, PRIVATE + GATEWAY_SENTINEL, GATEWAY), "192.0.2.1 2638@"),
        ["notice"] * 3,
    ),
    "stale": (hosts(BIND, f"{BIND}sentinel announce-ip 198.51.100.1@"), ["notice"] * 3),
    "copied Sentinel": (hosts(BIND, BIND + COPIED_SENTINEL), ["error"] * 2),
    "copied Sentinel, no bind": (hosts(BIND, COPIED_SENTINEL), ["error"] * 2),
    "copied Sentinel, no address": (hosts("", COPIED_SENTINEL), ["error"] * 3),
    "copied Sentinel, unproven": (hosts("", COPIED_SENTINEL, names=WORDS), ["warning"] * 3),
    "copied Sentinel, rewritten": (
        rewrite(hosts(BIND, BIND + COPIED_SENTINEL), "192.0.2.11 26379"),
        ["error"] * 2,
    ),
    "copied once": (add(hosts(), "r3/sentinel.conf", COPIED_SENTINEL), ["error"]),
    "copied once, by name": (
        add(hosts(), "r3/sentinel.conf", "sentinel announce-ip db1.example") | ALIASES,
        ["error"],
    ),
    "copied once, no bind": (
        add(hosts(BIND, ""), "r3/sentinel.conf", COPIED_SENTINEL),
        ["warning"],
    ),
    "another host, unused ports": (
        hosts(BIND, f"{BIND}{COPIED_SENTINEL}\nsentinel announce-port 2638@"),
        ["error"] * 2,
    ),
    "copied Redis": (hosts(BIND + COPIED_REDIS), ["error"] * 2),
    "copied Redis, old name": (hosts(f"{BIND}slave-announce-ip 192.0.2.11"), ["error"] * 2),
    "copied Redis, no bind": (hosts(COPIED_REDIS, BIND), ["error"] * 2),
    "its master": (add(hosts("", ""), "r2/redis.conf", COPIED_REDIS), ["error"]),
    "Docker host, one port": (
        containers(DOCKER_REDIS, "--sentinel announce-ip 192.0.2.1"),
        ["error"] * 3,
    ),
    "Docker host, one port, Bitnami": (bitnami("192.0.2.1", "26379"), ["error"] * 3),
    "Docker host, own ports, Bitnami": (bitnami("192.0.2.1", "", PORT_NUMBER="2638@"), []),
    "Docker host, no ports, Bitnami": (bitnami("192.0.2.1", ""), ["error"] * 3),
    "Docker host, TLS, Bitnami": (
        bitnami("192.0.2.1", "", TLS_ENABLED="yes", TLS_PORT_NUMBER="2638@"),
        [],
    ),
    "Docker host, TLS": (containers(f"{BEHIND_HOST} --port 0 {TLS} 638@", ""), []),
    "Docker host, TLS beside a plain port": (containers(f"{BEHIND_HOST} {TLS} 638@", ""), []),
    "Docker host, one TLS port": (
        containers(f"{BEHIND_HOST} --port 0 {TLS} 6381", ""),
        ["error"] * 3,
    ),
    "Docker host, announced port unset": (
        containers(f"{BEHIND_HOST} --port 638@ --replica-announce-port 0", ""),
        [],
    ),
    "Docker host, overridable port": (bitnami("192.0.2.1", "${PORT@:-26379}"), ["warning"] * 3),
    "the master's container": (
        containers(
            "", "--sentinel announce-ip cache1 --sentinel announce-port 500@", "cache1 6379"
        ),
        ["error"] * 3,
    ),
    "scaled, one address": (scaled("192.0.2.1"), ["error"]),
}


@pytest.mark.parametrize("case", CASES)
def test_only_a_foreign_address_is_reported_and_no_hosts_merge(case: str, tmp_path: Path) -> None:
    """A copied line would promise a failover, or a correct NAT would get a false error."""
    files, expected = CASES[case]
    findings = list(sengu.check(write(tmp_path, files)))
    assert [finding.rule.level for finding in findings if finding.rule.name == RULE] == expected
    assert {finding.rule.name for finding in findings if finding.rule.level == "error"} <= {RULE}

    design = design_of(tmp_path)
    (name,) = design.redis
    assert len(design.redis[name].replicas) == 2
    assert len(set(design.sentinel[name].processes.values())) == 3
    assert len(design.sentinel[name].processes) == 3

    provenance = str(design.provenance)
    assert (f"[{RULE}] [decisive]" in provenance) == ("error" in expected)
    assert ("the announced address" in provenance) == ("notice" in expected)


def test_the_finding_is_at_the_copied_line(tmp_path: Path) -> None:
    """The user would be sent to the file that is right."""
    findings = sengu.check(write(tmp_path, hosts(BIND + COPIED_REDIS)))
    first, second = (finding for finding in findings if finding.rule.name == RULE)
    assert first.place.endswith("r2/redis.conf:4")
    assert second.breach.values == (
        "Redis on 192.0.2.13 announces 192.0.2.11 with port 6379, and so does Redis on 192.0.2.11"
    )
    assert design_of(tmp_path).redis["shop"].master == "192.0.2.11"


def test_without_sentinels_nothing_uses_the_address(tmp_path: Path) -> None:
    """Plain replication would get an error about a failover that it does not have."""
    files = {path: text for path, text in hosts(BIND + COPIED_REDIS).items() if "redis" in path}
    assert RULE not in {finding.rule.name for finding in sengu.check(write(tmp_path, files))}
    assert len(design_of(tmp_path).redis["redis"].replicas) == 2


def test_sentinels_with_their_own_ports_share_the_announced_host(tmp_path: Path) -> None:
    """Three Sentinels on one host would pass for three hosts."""
    text = f"sentinel monitor shop 192.0.2.11 6379 2\n{COPIED_SENTINEL}\nport 2638"
    files = {f"sentinel-{number}.conf": text + number for number in "123"}
    names = {finding.rule.name for finding in sengu.check(write(tmp_path, files))}
    assert RULE not in names
    assert len(set(design_of(tmp_path).sentinel["shop"].processes.values())) == 1


@pytest.mark.parametrize(
    ("line", "is_reported"),
    [
        ("rdb-del-sync-files yes", True),
        ("rdb-del-sync-files no", False),
        ("bind-source-addr 10.0.0.@", True),
        ('bind-source-addr ""', False),
        ("tls-replication yes", True),
        ("cluster-announce-ip 192.0.2.11", True),
    ],
)
def test_other_options_with_an_effect_are_reported(
    line: str, is_reported: bool, tmp_path: Path
) -> None:
    """An option that changes an address or a dump would pass for harmless."""
    design = design_of(write(tmp_path, hosts(BIND + line)))
    assert (line.split(maxsplit=1)[0] in str(design.provenance.not_simulated)) == is_reported


def test_tls_servers_of_two_groups_keep_their_replicas(tmp_path: Path) -> None:
    """With ``port 0`` in each file, the draft would replace the real replicas by invented hosts."""
    files = {}
    for number in "123":
        monitors = ""
        for name, port in (("cache", 6380), ("queue", 6381)):
            lines = f"bind 192.0.2.1{number}\nport 0\ntls-port {port}\ntls-replication yes\n"
            role = f"replicaof 192.0.2.11 {port}" if number != "1" else ""
            files[f"r{number}/redis-{name}.conf"] = f"{lines}appendonly yes\n{role}"
            monitors += f"sentinel monitor {name} 192.0.2.11 {port} 2\n"
        files[f"r{number}/sentinel.conf"] = f"bind 192.0.2.1{number}\n{monitors}"

    design = design_of(write(tmp_path, files))
    assert design.redis["cache"].replicas == ("192.0.2.12", "192.0.2.13")


NAMED_REDIS = f"{BIND}replica-announce-ip r@.example"
NAMED_SENTINEL = f"{BIND}sentinel announce-ip r@.example\n"


@pytest.mark.parametrize(
    ("files", "version", "level"),
    [
        (hosts(NAMED_REDIS), "7.0.15", "error"),
        (hosts(BIND, NAMED_SENTINEL), "6.2.0", "error"),
        (hosts(BIND, f"{NAMED_SENTINEL}sentinel resolve-hostnames no"), "", "error"),
        (hosts(NAMED_REDIS, NAMED_SENTINEL), "", "warning"),
        (hosts(NAMED_REDIS, NAMED_SENTINEL), "6.0.20", ""),
        (hosts(NAMED_REDIS, f"{NAMED_SENTINEL}sentinel resolve-hostnames yes"), "7.0.15", ""),
        (hosts(BIND + OWN_REDIS, BIND + OWN_SENTINEL), "7.0.15", ""),
        (hosts(BIND, BIND + "sentinel announce-ip ${POD_IP}"), "7.0.15", ""),
    ],
)
def test_an_announced_name_needs_resolve_hostnames(
    files: Files, version: str, level: str, tmp_path: Path
) -> None:
    """Sentinels of 7.0.15 saw no replica and no peer without it, and did not fail over."""
    findings = sengu.check(write(tmp_path, files), versions={"redis": version} if version else {})
    rules = [each.rule for each in findings if each.rule.name == "announced-name-not-resolved"]
    assert {rule.level for rule in rules} == ({level} if level else set())

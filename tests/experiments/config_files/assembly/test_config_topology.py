"""The readers count each server once, and report the chains and clusters that a design lacks."""

from pathlib import Path

import pytest

import sengu
from tests.support.deployments import design_of, rules, write


def list_unsimulated(folder: Path) -> str:
    return " ".join(sengu.check(folder).json()["read_as"]["not_simulated"])


@pytest.mark.parametrize("rewritten", [(), (2,), (1, 3), (1, 2, 3)])
@pytest.mark.parametrize("has_ids", [True, False])
@pytest.mark.parametrize(
    ("own", "peer"),
    [
        ("bind 192.0.2.@", "192.0.2.@ 26379"),
        ("", "192.0.2.@ 26379"),
        ("sentinel announce-ip h@", "192.0.2.@ 26379"),
        ("bind 192.0.2.@\nsentinel announce-port 5000", "192.0.2.@ 5000"),
        ("bind 192.0.2.1\nport 500@", "192.0.2.1 500@"),
        ("port 500@", "127.0.0.1 500@"),
    ],
)
def test_each_sentinel_is_counted_once(
    own: str, peer: str, has_ids: bool, rewritten: tuple[int, ...], tmp_path: Path
) -> None:
    """If this fails, Sentinels that do not exist hide a quorum that cannot be reached."""
    for number in (1, 2, 3):
        lines = [own.replace("@", str(number)), "sentinel monitor shop 192.0.2.1 6379 3"]
        if number in rewritten:
            known = f"sentinel known-sentinel shop {peer} id@"
            lines += (known.replace("@", str(other)) for other in (1, 2, 3) if other != number)
            if has_ids:
                lines.append(f"sentinel myid id{number}")
        write(tmp_path, {f"r{number}/sentinel.conf": "\n".join(lines)})
    assert len(sengu.check(tmp_path).deployment.inventory.groups["sentinel", "shop"].voters) == 3
    assert "too-few-sentinels-left" in rules(tmp_path)


def test_a_peer_on_another_port_is_another_sentinel(tmp_path: Path) -> None:
    """If this fails, two Sentinels on one host are counted as one."""
    text = "sentinel monitor shop 192.0.2.1 6379 2\nbind 192.0.2."
    peer = "sentinel known-sentinel shop 192.0.2.2 26380 b"
    write(tmp_path, {"a/sentinel.conf": f"{text}1\n{peer}", "b/sentinel.conf": f"{text}2"})
    assert len(design_of(tmp_path).sentinel["shop"].processes) == 3


def replicas(name: str, text: str, relay: str) -> dict[str, str]:
    """Return the files of ``mid``, which follows ``top``, and of two that follow ``relay``."""
    sources = {"a": relay, "b": relay, "mid": "top"}
    return {
        f"{host}/etc/{name}": text.format(host=host, source=source, id=number)
        for number, (host, source) in enumerate(sources.items(), 2)
    }


REDIS = "bind {host}\nappendonly yes\nreplicaof {source} 6379\n"
SENTINEL = "sentinel resolve-hostnames yes\nsentinel monitor kv top 6379 1\n"
TOP = {"top/etc/redis.conf": "bind top\nappendonly yes\nreplicaof no one\n"}
CHAINS = {
    "redis": ("redis.conf", REDIS, {}),
    "redis with the master's file": ("redis.conf", REDIS, TOP),
    "sentinel": ("redis.conf", REDIS, TOP | {"sentinel.conf": SENTINEL}),
    "mysql": ("my.cnf", "[mysqld]\nserver_id={id}\nreport_host={host}\nmaster_host={source}", {}),
    "sql": (
        "setup.sh",
        "#!/bin/sh\nmysql -h {host} -e \"CHANGE MASTER TO MASTER_HOST='{source}'\"\n",
        {},
    ),
    "postgresql": ("postgresql.auto.conf", "primary_conninfo = 'host={source}'\n", {}),
}


@pytest.mark.parametrize("relay", ["top", "mid"])
@pytest.mark.parametrize("store", CHAINS)
def test_a_chain_is_inconclusive(store: str, relay: str, tmp_path: Path) -> None:
    """If this fails, replicas that a monitor never sees are promoted, or a relay is the master."""
    name, text, others = CHAINS[store]
    design = design_of(write(tmp_path, replicas(name, text, relay) | others))
    (servers,) = (design.redis | design.mysql | design.postgresql).values()
    assert (servers.primary if design.postgresql else servers.master) == "top"
    assert sorted(servers.hosts) == ["a", "b", "mid", "top"]
    assert ("chain of replicas" in str(design.provenance.uncertain)) == (relay == "mid")


ORCHESTRATOR = {"orchestrator.conf.json": '{"RecoverMasterClusterFilters": ["*"]}'}
STATE = ":3306 [0s,ok,8.0.33,rw,ROW]\n"
PATRONI = "scope: shop\nname: db1\npostgresql: {connect_address: '192.0.2.1:5432'}\n"


@pytest.mark.parametrize(
    ("files", "is_chain"),
    [
        (ORCHESTRATOR | {"topology.txt": f"a{STATE}+ b{STATE}  + c{STATE}"}, True),
        (ORCHESTRATOR | {"topology.txt": f"a{STATE}+ b{STATE}+ c{STATE}"}, False),
        ({"patroni.yml": PATRONI + "tags: {replicatefrom: db2}"}, True),
        ({"sentinel.conf": SENTINEL, "redis.conf": REDIS.format(host="a", source="mid")}, True),
    ],
)
def test_one_line_can_show_a_chain(files: dict[str, str], is_chain: bool, tmp_path: Path) -> None:
    """If this fails, a chain is found only if the relay's own file is given."""
    guesses = design_of(write(tmp_path, files)).provenance.uncertain
    assert ("chain of replicas" in str(guesses)) == is_chain


def listen(name: str, check: str, port: int, *hosts: int) -> str:
    servers = "".join(f" server db{host} 192.0.2.{host}:{port} check\n" for host in hosts)
    return f"listen {name}\n bind :400{hosts[0]}\n {check}\n{servers}"


MYSQL = {"my.cnf": "[mysqld]\nserver_id=1\nreport_host=db1\ngtid_mode=ON\n"}
WATCHED = {"sentinel.conf": "sentinel monitor shop 192.0.2.1 6379 2\n"}
ROLE_CHECK = "option tcp-check\n tcp-check expect string role:master"


@pytest.mark.parametrize(
    ("files", "check", "port", "hosts"),
    [
        (MYSQL | ORCHESTRATOR, "", 3306, (1,)),
        (MYSQL, "", 3306, (1,)),
        (MYSQL, "option mysql-check", 3306, (1, 2)),
        (WATCHED, ROLE_CHECK, 6379, (1, 2)),
        (
            {"patroni.yml": PATRONI},
            "option httpchk /primary\n default-server port 8008",
            5432,
            (1, 2),
        ),
    ],
)
def test_another_cluster_in_haproxy_is_left_out(
    files: dict[str, str], check: str, port: int, hosts: tuple[int, ...], tmp_path: Path
) -> None:
    """If this fails, its servers become replicas, or an application that every user needs."""
    own = listen("shop", check, port, *hosts)
    expected = design_of(write(tmp_path, files | {"haproxy.cfg": own}))
    design = design_of(write(tmp_path, {"haproxy.cfg": listen("blog", check, port, 8, 9) + own}))
    assert design.model_dump(exclude={"provenance"}) == expected.model_dump(exclude={"provenance"})
    assert "listen blog" in list_unsimulated(tmp_path)


@pytest.mark.parametrize("names", [("writes", "reads"), ("db_rw", "db_ro"), ("node1", "node2")])
def test_one_cluster_may_have_disjoint_sections(names: tuple[str, str], tmp_path: Path) -> None:
    """If this fails, a section that lists only replicas is taken for another cluster."""
    sections = (
        listen(name, "option mysql-check", 3306, host)
        for name, host in zip(names, (1, 7), strict=True)
    )
    design = design_of(write(tmp_path, MYSQL | {"haproxy.cfg": "".join(sections)}))
    assert design.mysql["mysql"].slaves == ("db7",)


def test_each_store_gets_its_own_section(tmp_path: Path) -> None:
    """If this fails, all sections of HAProxy route to the first of two monitored masters."""
    files = {
        "sentinel.conf": WATCHED["sentinel.conf"] + "sentinel monitor blog 192.0.2.8 6379 2\n",
        "haproxy.cfg": listen("one", ROLE_CHECK, 6379, 8, 9)
        + listen("two", ROLE_CHECK, 6379, 1, 2),
    }
    sections = design_of(write(tmp_path, files)).haproxy["proxy"].listen
    assert {name: each.of for name, each in sections.items()} == {"one": "blog", "two": "shop"}

"""Operators do not promote a server that clients cannot use."""

from pathlib import Path

import pytest

from tests.support.people_worlds import OperatorWorld

BY_HAND = "operator: {promote-by-hand: [db]}\n"
REDIS = "redis: {db: {master: a, replicas: [b], appendonly: yes}}\n"
SENTINEL = REDIS + "sentinel: {db: {processes: [a, b, c], quorum: 3}}\n"
STORES = {
    "sentinel": SENTINEL,
    "sentinel-by-hand": SENTINEL + BY_HAND,
    "redis": REDIS + BY_HAND,
    "mysql": "mysql: {db: [a, b]}\n" + BY_HAND,
    "postgresql": "postgresql: {db: [a, b]}\n" + BY_HAND,
    "patroni": "postgresql: {db: [a, b]}\netcd: [c]\n"
    "patroni: {db: {pause: yes, postgresql: {use-pg-rewind: yes}}}\n",
    "galera": "galera: {db: [a, b]}\n",
    "group": "group-replication: {db: [a, b]}\n",
    "orchestrator": "mysql: {db: {master: a, slaves: [b], read-only: yes}}\n"
    "orchestrator: {db: {hosts: [b], recover-master-cluster-filters: no}}\n",
}
CRASH = "down a at 60s"


def find_masters(
    directory: Path, store: str, *faults: str, client: str = "web", use: str = "resolver: fixed"
) -> list[str]:
    """Return the hosts that accept writes half an hour after the start."""
    application = f"{{instances: [{client}], stores: {{db: {{{use}}}}}}}"
    path = directory / "design.yaml"
    path.write_text(f"hosts: [a, b, c, web]\n{store}applications: {{app: {application}}}")
    world = OperatorWorld(str(path), faults=faults)
    world.run_until(1800)
    return [server.process.host.name for server in world.world.stores["db"].writable_masters]


@pytest.mark.parametrize("name", STORES)
def test_a_promotion_waits_until_clients_reach_the_replica(tmp_path: Path, name: str) -> None:
    """If this fails, a useless promotion risks writes, or none follows the partition."""
    assert find_masters(tmp_path, STORES[name], CRASH, "cut b-web at 50s") == []
    assert find_masters(tmp_path, STORES[name], CRASH, "cut b-web at 50s for 15min") == ["b"]


@pytest.mark.parametrize("name", STORES)
@pytest.mark.parametrize("client", ["web", "b", "a"], ids=["apart", "co-located", "dead"])
def test_an_isolated_replica_is_not_promoted(tmp_path: Path, name: str, client: str) -> None:
    """If this fails, the writes since the isolation are lost, and no user is served."""
    assert find_masters(tmp_path, STORES[name], "isolate b at 50s", CRASH, client=client) == []


@pytest.mark.parametrize("name", ["sentinel", "redis", "mysql", "postgresql"])
@pytest.mark.parametrize("client", ["b", "a"], ids=["co-located", "dead"])
def test_a_connected_replica_is_promoted(tmp_path: Path, name: str, client: str) -> None:
    """If this fails, the lack of remote clients is taken for a partition."""
    assert find_masters(tmp_path, STORES[name], CRASH, client=client) == ["b"]


@pytest.mark.parametrize("system", ["redis", "mysql", "postgresql"])
def test_the_next_replica_is_promoted(tmp_path: Path, system: str) -> None:
    """If this fails, one isolated replica prevents the promotion of another."""
    store = f"{system}: {{db: [a, b, c]}}\n{BY_HAND}"
    assert find_masters(tmp_path, store, "isolate b at 10s", CRASH) == ["c"]


def test_a_route_through_a_proxy_counts(tmp_path: Path) -> None:
    """If this fails, operators wait for a link that no client uses."""
    proxy = "haproxy: {db: {hosts: [c], listen: {db: {on-marked-down: shutdown-sessions}}}}\n"
    store = STORES["redis"] + proxy
    assert find_masters(tmp_path, store, "cut b-web at 10s", CRASH, use="") == ["b"]


def test_an_automatic_failover_ignores_the_clients(tmp_path: Path) -> None:
    """If this fails, Sentinel knows what only an operator can."""
    store = REDIS + "sentinel: {db: [a, b, c]}\n"
    assert find_masters(tmp_path, store, "cut b-web at 10s", CRASH) == ["b"]

"""Data stores that share a witness, a monitor or a proxy host."""

import pytest

from sengu.experiments.spec.errors import SpecError
from tests.support.short_trials import downtime_s, parse_design, run_faults

HOSTS = """
hosts: [a1, a2, b1, b2, w, x]
applications: {web: {instances: [x], stores: [cache, jobs]}}
"""
SENTINELS = """
redis: {cache: [a1, a2], jobs: [b1, b2]}
sentinel: {cache: [a1, a2, w], jobs: [b1, b2, w]}
"""
SHARING = {
    "s3": SENTINELS,
    "garbd": """
galera: {cache: {members: [a1, a2], garbd: [w]}, jobs: {members: [b1, b2], garbd: [w]}}
""",
    "orchestrator": """
mysql: {cache: [a1, a2], jobs: [b1, b2]}
orchestrator: {cache: [w], jobs: [w]}
proxysql: {cache: [x], jobs: [x]}
""",
    "mysqlrouter": """
group-replication: {cache: [a1, a2, w], jobs: [b1, b2, x]}
mysql-router: {cache: [w], jobs: [w]}
""",
    "cnpg-operator": """
postgresql: {cache: [a1, a2], jobs: [b1, b2]}
kubernetes: {control-plane: [w]}
cloudnative-pg: {cache: {operator: [w]}, jobs: {operator: [w]}}
""",
}


@pytest.mark.parametrize("process", SHARING)
def test_each_store_fails_over_with_a_shared_host(process: str) -> None:
    """If this fails, a design is refused for process names that its author did not choose."""
    text = HOSTS + SHARING[process]
    placed = {f"{program.process}@{program.host}" for program in parse_design(text).programs()}
    trial = run_faults(text, "down a1 at 10s", "down b1 at 10s", until_s=300)
    assert {f"{process}-cache@w", f"{process}-jobs@w"} <= placed & {*trial.world.processes}
    assert all(store.writable_masters for store in trial.world.stores.values())
    assert 0 < downtime_s(trial) < 200


def test_only_names_that_collide_are_changed() -> None:
    """Process names key the random numbers, and users' faults refer to them."""
    programs = parse_design(HOSTS + SENTINELS).programs()
    assert [program.process for program in programs if program.watches] == [
        *("s1", "s2", "s3-cache", "s1", "s2", "s3-jobs")
    ]


def test_a_fault_affects_the_sentinel_of_one_group() -> None:
    """If this fails, a qualified name would select the other group's process, or none."""
    faults = ("hang s3-jobs@w at 1s for 1h", "down a1 at 10s", "down b1 at 10s")
    stores = run_faults(HOSTS + SENTINELS, *faults, until_s=300).world.stores
    assert [name for name, store in stores.items() if store.writable_masters] == ["cache"]


def test_two_servers_on_one_host_are_refused_at_their_line() -> None:
    """If this fails, the error would name neither the other store nor the line to change."""
    with pytest.raises(SpecError, match=r"design.yaml:4:.*'a2' already runs the Redis.* 'cache'"):
        parse_design(HOSTS + "redis: {cache: [a1, a2], jobs: [b1, a2]}")

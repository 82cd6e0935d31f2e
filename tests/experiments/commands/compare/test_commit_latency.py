"""A comparison charges only a design with synchronous commits for their latency."""

import pytest

import sengu
from sengu.experiments.commands.compare.commits import describe_commit_latency

HOSTS = ["a", "b", "c"]
REWIND = {"postgresql": {"use-pg-rewind": "yes"}}
PATRONI = {
    "postgresql": {"db": HOSTS},
    "etcd": HOSTS,
    "patroni": {"db": REWIND},
}


def build(blocks: dict[str, object]):
    sites = {host: f"zone-{host}" for host in HOSTS}
    return sengu.design({"hosts": sites, **blocks, "applications": {"web": ["a"]}}).spec


@pytest.mark.parametrize(("blocks", "is_slower"), [
    ({"postgresql": {"db": HOSTS}}, False),
    ({"mysql": {"db": ["a"]}}, False),
    ({"mysql": {"db": HOSTS}}, False),
    ({"galera": {"db": HOSTS}}, True),
    (PATRONI | {"patroni": {"db": {"synchronous-mode": "yes", **REWIND}}}, True),
])  # fmt: skip
def test_only_synchronous_commits_take_longer(blocks: dict[str, object], is_slower: bool) -> None:
    """If this fails, a design would be called slower for a setting that it does not have."""
    texts = describe_commit_latency({"async": build(PATRONI), "other": build(blocks)})
    slower = [text.rpartition(" ")[2] for text in texts if "longer" in text]
    assert slower == ["“other”."] * is_slower

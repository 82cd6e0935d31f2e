"""Which agent's files decide the DNS settings, in `check` and in a draft."""

import json
from typing import Any

import pytest

from sengu.experiments.api.configs import check_configs
from tests.support.config_advice_cases import design, read

PASSING = {"dns_config": {"only_passing": True}}
ROLE_CHECK = {"args": ["sh", "-c", "redis-cli role | grep -q master"], "interval": "5s"}
AGENTS: dict[str, dict[str, Any]] = {
    "server": {"server": True, "bootstrap_expect": 1},
    "db": {"service": {"name": "redis", "tags": ["master"], "check": ROLE_CHECK}},
    "app1": {},
    "app2": {},
}


def agent_files(layout: str, agents: str, passing: str) -> dict[str, str]:
    """Return a file for each agent. ``layout`` is its path, or that of a separate DNS file."""
    files = {}
    for name in agents.split():
        dns = PASSING if name in passing.split() else {}
        options = {"node_name": name, "data_dir": "/var/lib/consul", **AGENTS[name]}
        if "dns" in layout:
            files[f"{name}/consul.json"] = json.dumps(options)
            files |= {layout.format(name): json.dumps(dns)} if dns else {}
        else:
            files[layout.format(name)] = json.dumps(options | dns)
    return files


@pytest.mark.parametrize("layout", ["{}/consul.json", "{}.json", "{}/consul.d/dns.json"])
@pytest.mark.parametrize(
    ("agents", "passing", "is_safe"),
    [
        ("server db", "server", False),
        ("server db", "db", True),
        ("server db app1", "server db", False),
        ("server db app1", "app1", True),
        ("server db app1 app2", "app1", False),
    ],
)
def test_only_passing_counts_on_the_agents_that_answer(
    layout: str, agents: str, passing: str, is_safe: bool
) -> None:
    """If this fails, a setting on one agent would hide that the others list the replicas."""
    files = agent_files(layout, agents, passing)
    rules = {finding.rule.name for finding in check_configs(read(files), {})}
    assert ("role-check-only-warns" not in rules) == is_safe
    consul = design({**files, "redis.conf": "replicaof 192.0.2.11 6379"}).spec.consul
    assert consul.dns_config.only_passing == is_safe


@pytest.mark.parametrize(("warning", "drafted"), [(0, 0), (1, 1), (7, None)])
def test_the_warning_threshold_is_read(warning: int, drafted: int | None) -> None:
    """0 and 1 are not its default; a value that Consul refuses must not stop the draft."""
    check = {"http": "http://localhost/", "interval": "10s", "failures_before_critical": 6}
    service = {"name": "web", "check": {**check, "failures_before_warning": warning}}
    consul = design({"web.json": json.dumps({"service": service})}).spec.consul
    assert consul.services["web"].http_check.failures_before_warning == drafted

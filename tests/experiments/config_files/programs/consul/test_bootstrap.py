"""Only one Consul server of a datacenter may bootstrap."""

import json
from pathlib import Path

import pytest

from tests.support.deployments import rules, write

RULE = "several-servers-bootstrap"
ALONE = {"bootstrap": True}


@pytest.mark.parametrize(
    ("second", "fails"),
    [
        (ALONE, True),
        ({"bootstrap_expect": 1, "datacenter": "DC1"}, True),
        ({"bootstrap": False}, False),
        (ALONE | {"datacenter": "west"}, False),
        (ALONE | {"datacenter": "${DC}"}, False),
        (ALONE | {"node_name": "c1"}, False),
    ],
)
def test_a_second_server(tmp_path: Path, second: dict[str, object], fails: bool) -> None:
    """If this fails, clusters of one are read as one cluster, or two datacenters as an error."""
    for name, options in (("c1", ALONE), ("c2", second)):
        agent = {"server": True, "node_name": name, **options}
        write(tmp_path, {f"{name}.json": json.dumps(agent)})
    assert (RULE in rules(tmp_path)) == fails


def test_servers_without_names(tmp_path: Path) -> None:
    """If this fails, a file that was copied unchanged to each host passes."""
    agent = json.dumps({"server": True, "data_dir": "/c", **ALONE})
    write(tmp_path, {f"c{number}/consul.d/agent.json": agent for number in (1, 2, 3)})
    assert RULE in rules(tmp_path)


@pytest.mark.parametrize(
    ("flags", "fails"),
    [
        ("", True),
        ("-datacenter=west", False),
        ("""-hcl 'datacenter="west"'""", False),
        ("""-hcl='datacenter="west"'""", False),
        ("""-hcl 'datacenter="dc1"'""", True),
        ("-hcl $SETTINGS", False),
        ("-config-file /etc/consul/site.hcl", False),
        ("-config-file=/etc/consul/site.json", False),
        ("$CONSUL_FLAGS", False),
    ],
)
def test_flags(tmp_path: Path, flags: str, fails: bool) -> None:
    """If this fails, a command line is judged differently from a file."""
    server = 'image: "consul:1.7.3", command: agent -server -bootstrap-expect 1'
    write(
        tmp_path, {"compose.yaml": f"services:\n  c1: {{{server}}}\n  c2: {{{server} {flags}}}\n"}
    )
    assert (RULE in rules(tmp_path)) == fails


@pytest.mark.parametrize("flag", ["", "-config-dir=/consul/config"])
@pytest.mark.parametrize("second", ["west", "east", None])
def test_mounted_directories(tmp_path: Path, flag: str, second: str | None) -> None:
    """If this fails, an agent gets another's datacenter, or the default despite unread files."""
    services = {}
    for name, datacenter in (("c1", "east" if second else None), ("c2", second)):
        services[name] = {
            "image": "hashicorp/consul:1.19",
            "command": f"agent -server -bootstrap {flag}",
            "volumes": [f"./{name}:/consul/config"],
        }
        if datacenter:
            site = f'datacenter = "{datacenter}"\nui = true'
            write(tmp_path / name, {"a.hcl": site, "b.hcl": 'client_addr = "0.0.0.0"\nui = true'})

    write(tmp_path, {"compose.yaml": json.dumps({"services": services}, indent=2)})
    assert (RULE in rules(tmp_path)) == (second == "east")

"""Only one Consul server of a datacenter may bootstrap."""

from __future__ import annotations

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


@pytest.mark.parametrize(("flags", "fails"), [("", True), ("-datacenter=west", False)])
def test_flags(tmp_path: Path, flags: str, fails: bool) -> None:
    """If this fails, a command line is judged differently from a file."""
    server = 'image: "consul:1.7.3", command: agent -server -bootstrap-expect 1'
    write(
        tmp_path, {"compose.yaml": f"services:\n  c1: {{{server}}}\n  c2: {{{server} {flags}}}\n"}
    )
    assert (RULE in rules(tmp_path)) == fails

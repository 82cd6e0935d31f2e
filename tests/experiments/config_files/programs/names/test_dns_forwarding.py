"""The upstream servers of dnsmasq are compared with what Consul serves."""

import json
from pathlib import Path

import pytest

from tests.support.deployments import design_of, rules, write

RULE = "forwarder-misses-consul"
HOST = "192.0.2.11"
LOCAL = "/consul/127.0.0.1#8600"
ON_HOST = {"client_addr": HOST}
UNIT = "[Service]\nExecStart=/usr/bin/consul agent -config-dir=/etc/consul.d %s\n"

SETTINGS = [
    ({}, LOCAL, False),
    (ON_HOST, LOCAL, True),
    ({}, f"/consul/{HOST}#8600", True),
    (ON_HOST, f"/consul/{HOST}#8600", False),
    ({"client_addr": "0.0.0.0"}, LOCAL, False),
    ({"client_addr": f"{HOST} 127.0.0.1"}, LOCAL, False),
    (ON_HOST | {"addresses": {"dns": f"{HOST} 127.0.0.1"}}, LOCAL, False),
    ({"client_addr": "0.0.0.0", "addresses": {"dns": HOST}}, LOCAL, True),
    (ON_HOST, f"{LOCAL}\nserver=/consul/{HOST}#8600", False),
    (ON_HOST, "127.0.0.1#8600", True),
    ({}, "/consul/127.0.0.1", True),
    ({"ports": {"dns": 8653}}, LOCAL, True),
    ({"ports": {"dns": 8653}}, "/.consul./127.0.0.1#8653  # the agent", False),
    ({"ports": {"dns": -1}}, LOCAL, True),
    ({"domain": "example"}, LOCAL, True),
    ({"domain": "example", "alt_domain": "consul."}, LOCAL, False),
    ({}, "/consl/127.0.0.1#8600", True),
    ({}, "/lan/service.consul/127.0.0.1#8600", False),
]
"""An agent's options, the value of ``server``, and whether lookups fail.

Each row was measured with Consul 1.7.3 and dnsmasq 2.90, by looking up ``consul.service.consul``.
"""


def host_files(
    options: dict[str, object], server: str = LOCAL, client: str = "n1"
) -> dict[str, str]:
    agent = {"node_name": "n1", "server": True, "bind_addr": HOST, **options}
    return {
        "n1/consul.d/agent.json": json.dumps(agent),
        f"{client}/dnsmasq.d/10-consul": f"server={server}\n",
    }


@pytest.mark.parametrize(("options", "server", "fails"), SETTINGS)
def test_a_mismatch_is_an_error(
    tmp_path: Path, options: dict[str, object], server: str, fails: bool
) -> None:
    """If this fails, a name that no client can resolve passes the check, or a good one fails it."""
    uncertain = design_of(write(tmp_path, host_files(options, server))).provenance.uncertain
    assert (RULE in rules(tmp_path)) == fails
    assert any("[forwarder-misses-consul] [decisive]" in guess for guess in uncertain) == fails


@pytest.mark.parametrize(
    "files",
    [
        host_files({}) | {"n1/consul.service": UNIT % f"-client={HOST}"},
        host_files({}) | {"n1/consul.service": UNIT % "-dns-port 8653"},
        host_files({}) | {"n1/consul.d/ports.hcl": "ports { dns = 8653 }"},
        host_files({}) | {"n1/consul.d/names.json": '{"domain": "example"}'},
        host_files({}, f"/consul/{HOST}#8600", client="web1"),
    ],
)
def test_other_files_can_cause_a_mismatch(tmp_path: Path, files: dict[str, str]) -> None:
    """If this fails, only the main file of the local agent is compared."""
    assert RULE in rules(write(tmp_path, files))


@pytest.mark.parametrize(
    "files",
    [
        host_files({"client_addr": "${ADDRESS}"}),
        host_files({"client_addr": "{{ GetAllInterfaces }}"}),
        host_files({"ports": {"dns": "${PORT}"}, "domain": "${DOMAIN}"}),
        host_files(ON_HOST, client="web1"),
        host_files(ON_HOST, "/consul/192.0.2.99#8600"),
        host_files(ON_HOST, "/lan/127.0.0.1#5353"),
        host_files({}, f"/consul/{HOST}", client="web1"),
        host_files(ON_HOST) | {"n1/consul.service": UNIT % "-client 0.0.0.0"},
        host_files(ON_HOST) | {"n1/consul.service": UNIT % f'-client="{HOST} 127.0.0.1"'},
        host_files(ON_HOST) | {"n1/consul.service": UNIT % "$OPTIONS"},
        host_files(ON_HOST) | {"n1/start.sh": "#!/bin/sh\nconsul agent -client=0.0.0.0\n"},
        host_files(ON_HOST) | {"n1/consul.d/dns.json": '{"addresses": {"dns": "127.0.0.1"}}'},
        host_files(ON_HOST) | {"n1/consul/dns.json": '{"addresses": {"dns": "127.0.0.1"}}'},
        host_files({}, "/consul/127.0.0.1#8653")
        | {"n1/consul.d/agent.json": '{"service": {"name": "web"}}'},
    ],
)
def test_an_open_or_overridden_listener_is_no_error(tmp_path: Path, files: dict[str, str]) -> None:
    """If this fails, a deployment that may work fails the check."""
    assert RULE not in rules(write(tmp_path, files))

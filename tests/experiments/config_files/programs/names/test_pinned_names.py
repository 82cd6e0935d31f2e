"""Each client's name is resolved on its own host, in the same way for the rules and the draft."""

import json
import shutil
from pathlib import Path

import pytest

import sengu
from tests.support.deployments import design_of, rules, write
from tests.support.paths import TESTS

NAME = "cache.service.consul"
MASTER = "192.0.2.11"
FORWARD = "server=/consul/127.0.0.1#8600\n"
PIN = f"127.0.0.1 localhost\n{MASTER} {NAME}\n"
TEMPLATE = '{{range service "cache"}}\n{{.Address}} %s{{end}}\n'
GENERATOR = 'template {\n source = "/etc/hosts.ctmpl"\n destination = "%s"\n}\n'

DNSMASQ_LINES = [
    (f"address=/{NAME}/{MASTER}", True),
    (f"address = /{NAME}/{MASTER}  # for now", True),
    (f"address=/consul/{MASTER}", True),
    (f"address=/lan/.Service.Consul/{MASTER}", True),
    (f"address=/*.service.consul/{MASTER}", True),
    (f"host-record=old, {NAME}, {MASTER}, 60", True),
    (f"address=/#/{MASTER}", False),
    (f"address=/che.service.consul/{MASTER}", False),
    (f"address=/*.{NAME}/{MASTER}", False),
    (f"address=/service.consul/{MASTER}\nserver=/{NAME}/127.0.0.1#8600", False),
    (f"host-record=service.consul,{MASTER}", False),
]
"""Lines beside `FORWARD`, and whether they pin the name; each was measured with dnsmasq 2.90."""


def deployment(name: str = NAME, clients: tuple[str, ...] = ("n2", "n3")) -> dict[str, str]:
    files = {
        f"{host}/app.env": f"REDIS_URL=redis://{name}/0?socket_timeout=2\n" for host in clients
    }
    check = {"script": "redis-cli role | grep -q master || exit 2", "interval": "5s"}
    for number in (1, 2, 3):
        host, address = f"n{number}", f"192.0.2.1{number}"
        agent = {"node_name": host, "server": True, "bind_addr": address, "data_dir": "/c"}
        service = {"service": {"name": "cache", "check": check}}
        role = f"replicaof {MASTER} 6379\n" if number > 1 else ""
        files[f"{host}/consul.d/agent.json"] = json.dumps(agent | service)
        files[f"{host}/redis.conf"] = f"bind {address}\nappendonly yes\n{role}"
        files[f"{host}/sentinel.conf"] = f"bind {address}\nsentinel monitor cache {MASTER} 6379 2\n"
        files[f"{host}/dnsmasq.d/consul"] = FORWARD
    return files


def on_clients(path: str, text: str) -> dict[str, str]:
    return {f"{host}/{path}": text for host in ("n2", "n3")}


def bypasses(directory: Path) -> list[str]:
    return [
        f"{finding.rule.level} {Path(finding.place).relative_to(directory)}"
        for finding in sengu.check(directory)
        if finding.rule.name in ("bypasses-failover", "no-client-uses-it")
    ]


def reading(directory: Path) -> str:
    """Return the simulated resolver, unless the reading is inconclusive."""
    design = design_of(directory)
    resolver = design.applications["app"].stores["cache"].resolver
    return "inconclusive" if design.provenance.uncertain else resolver


@pytest.mark.parametrize(("line", "is_pin"), DNSMASQ_LINES)
def test_dnsmasq_answers_before_consul(tmp_path: Path, line: str, is_pin: bool) -> None:
    """If this fails, clients that never find a new master recover in the simulation."""
    files = on_clients("dnsmasq.d/fixed", line)
    write(tmp_path, deployment() | files)
    assert bypasses(tmp_path) == [f"warning {file}:1" for file in files if is_pin]
    assert reading(tmp_path) == ("fixed" if is_pin else "consul")


BOTH = ["warning n2/etc/hosts:2", "warning n3/etc/hosts:2"]


@pytest.mark.parametrize(
    ("files", "findings", "result"),
    [
        ({"n3/etc/hosts": PIN}, BOTH[1:], "inconclusive"),
        ({"n2/etc/hosts": PIN.upper()}, BOTH[:1], "inconclusive"),
        ({"hosts": PIN}, ["warning hosts:2"], "inconclusive"),
        ({"n1/etc/hosts": PIN}, ["notice n1/etc/hosts:2"], "consul"),
        (on_clients("etc/hosts", PIN), BOTH, "fixed"),
        (on_clients("etc/hosts", PIN.replace(".11", ".12")), BOTH, "inconclusive"),
        (on_clients("etc/hosts", PIN.replace(".11", ".99")), BOTH, "inconclusive"),
        (on_clients("etc/hosts", f"{MASTER} n1 n1.node.consul # {NAME}"), [], "consul"),
        (on_clients("dnsmasq.d/ttl", "min-cache-ttl=600"), [], "inconclusive"),
        (
            on_clients("dnsmasq.d/consul", f"server={MASTER}")
            | {"n1/dnsmasq.d/fixed": f"address=/{NAME}/{MASTER}"},
            ["warning n1/dnsmasq.d/fixed:1"],
            "inconclusive",
        ),
    ],
)
def test_a_pin_is_simulated_or_inconclusive(
    tmp_path: Path, files: dict[str, str], findings: list[str], result: str
) -> None:
    """If this fails, the wrong host is blamed, or the design ignores the pin without a word."""
    write(tmp_path, deployment() | files)
    assert (bypasses(tmp_path), reading(tmp_path)) == (findings, result)


def test_a_pin_affects_assumed_clients(tmp_path: Path) -> None:
    """If this fails, a pin is missed unless the application's file is passed too."""
    write(tmp_path, deployment(clients=()) | {"n3/etc/hosts": PIN})
    assert (bypasses(tmp_path), reading(tmp_path)) == (BOTH[1:], "inconclusive")


def test_a_pin_affects_a_host_variable(tmp_path: Path) -> None:
    """If this fails, only URLs are resolved."""
    files = on_clients("app.env", f"REDIS_HOST={NAME}\n") | on_clients("etc/hosts", PIN)
    write(tmp_path, deployment() | files)
    assert (bypasses(tmp_path), reading(tmp_path)) == (BOTH, "inconclusive")


@pytest.mark.parametrize(
    ("name", "generators", "findings"),
    [
        (NAME, on_clients("etc/consul-template.hcl", GENERATOR % "/etc/hosts"), []),
        ("redis-master", on_clients("etc/consul-template.hcl", GENERATOR % "/etc/hosts"), []),
        (NAME, {"consul-template.hcl": GENERATOR % "/etc/hosts"}, []),
        (NAME, {}, []),
        (NAME, {"n2/etc/consul-template.hcl": GENERATOR % "/etc/hosts"}, BOTH[1:]),
        (NAME, {"lb1/etc/consul-template.hcl": GENERATOR % "/etc/hosts"}, BOTH),
        (NAME, on_clients("etc/consul-template.hcl", GENERATOR % "/run/dns/hosts"), BOTH),
    ],
)
def test_a_generated_file_is_no_pin(
    tmp_path: Path, name: str, generators: dict[str, str], findings: list[str]
) -> None:
    """If this fails, a working template fails the check, or hides a pin in another file."""
    files = on_clients("etc/hosts", PIN.replace(NAME, name))
    files |= on_clients("etc/hosts.ctmpl", TEMPLATE % name)
    assert bypasses(write(tmp_path, deployment(name) | files | generators)) == findings


def test_a_name_that_a_hook_publishes_can_be_pinned(tmp_path: Path) -> None:
    """If this fails, the talk's generated file is a pin, or its hand-written copy is none."""
    shutil.copytree(
        TESTS / "experiments/config_files/assembly/data/talk", tmp_path, dirs_exist_ok=True
    )
    agent = json.loads((tmp_path / "east/db01/etc/consul.d/agent.json").read_text())
    before = design_of(tmp_path)
    write(tmp_path, {"east/web01/etc/hosts": f"{agent['bind_addr']} db01 db-master\n"})
    assert (bypasses(tmp_path), design_of(tmp_path).applications) == ([], before.applications)
    (tmp_path / "east/web01/etc/consul-template.hcl").unlink()
    assert bypasses(tmp_path) == ["warning east/web01/etc/hosts:1"]


@pytest.mark.parametrize("clients", [(), ("n2",)])
@pytest.mark.parametrize(
    ("lines", "fails"),
    [
        (f"{FORWARD}server=/service.consul/127.0.0.1#8653", True),
        (f"server=/{NAME}/127.0.0.1#8653\n{FORWARD}", True),
        (f"{FORWARD}local=/service.consul/", True),
        (f"{FORWARD}local=/consul/", False),
        (f"{FORWARD}server=/consl/127.0.0.1#8600", False),
        ("server=/consul/127.0.0.1#8653\nserver=/service.consul/127.0.0.1#8600", False),
    ],
)
def test_the_most_specific_domain_wins(
    tmp_path: Path, clients: tuple[str, ...], lines: str, fails: bool
) -> None:
    """If this fails, a line that dnsmasq does not use decides the finding."""
    write(tmp_path, deployment(clients=clients) | {"n2/dnsmasq.d/consul": lines})
    assert ("forwarder-misses-consul" in rules(tmp_path)) == fails

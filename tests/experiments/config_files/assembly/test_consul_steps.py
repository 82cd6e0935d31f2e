"""A step names the Consul agents and registrations that its simulation adds."""

import pytest

import sengu
from sengu.experiments.config_files.assembly.instructions import list_steps
from sengu.experiments.config_files.base.instructions import format_steps

DESIGN = sengu.parse_design("""
hosts: {db1: east, db2: west, app1: east, app2: west, spare: east}
redis: {cart: {master: db1, replicas: [db2]}}
sentinel: {cart: {processes: [db1, db2, app1]}}
consul:
  servers: [db1, db2, app1]
  restart: null
  services:
    carts: {of: cart, tags: [master], check: {name: role, interval: 10s}}
    apis: {of: api, http-check: {name: page, interval: 10s, latency: 20ms}}
applications:
  api: {instances: [app1], stores: {cart: {resolver: consul}}}
""")


def print_steps(settings):
    return "\n".join(format_steps(list_steps(DESIGN.spec, DESIGN.set(settings).spec)))


@pytest.mark.parametrize(
    ("settings", "registration"),
    [
        ({"redis.cart.replicas": "[db2, spare]"}, "on spare registers the service carts"),
        ({"applications.api.instances": "[app1, app2]"}, "on app2 registers the service apis"),
        ({"hosts.db2.site": "third"}, "on db2 registers the service carts"),
    ],
)
def test_a_new_server_is_registered(settings, registration):
    """After a failover to the new replica, its name would have no address."""
    text = print_steps(settings)

    assert registration in text
    assert text.count("registers") == 1


def test_a_new_sentinel_registers_nothing():
    """Consul would check a host that has no Redis."""
    assert "registers" not in print_steps({"sentinel.cart.processes": "[db1, db2, spare]"})


def test_a_former_server_keeps_an_agent():
    """Its host would resolve no Consul name."""
    text = print_steps({"consul.servers": "[db1, db2, spare]"})

    assert "Consul runs as a client agent on app1" in text


def test_a_new_host_gets_an_agent():
    """Nothing on it could register a service, or resolve a Consul name."""
    assert "runs a Consul client agent" in print_steps({"hosts.extra": "east"})


def test_a_supervisor_covers_the_client_agents():
    """A client agent would stay down, although the simulation restarts it."""
    (line,) = (
        line for line in print_steps({"consul.restart": "2s"}).splitlines() if "unit" in line
    )

    assert all(host in line for host in DESIGN.spec.hosts)

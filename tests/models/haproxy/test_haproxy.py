"""HAProxy's handling of its servers. Measured times are in ``fidelity/test_haproxy.py``."""

import pytest

from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.load import parse_spec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Engine
from sengu.sim.streams import Streams
from tests.support.haproxy_worlds import HaproxyWorld
from tests.support.shipped_specs import design_of

ROLE = {"check": "tcp-check", "expect": "role:master"}
PAGE = {"check": "httpchk", "uri": "/master"}


def test_check_interval_depends_on_server_health() -> None:
    """If this fails, fastinter or downinter applies in the wrong state."""
    section = {"inter": "10s", "fastinter": "1s", "downinter": "4s"}
    world = HaproxyWorld({**PAGE, **section})
    port = world.ports["a"]
    world.at(100.0, lambda: setattr(port, "right", False))
    world.at(200.0, lambda: setattr(port, "right", True))
    world.run_until(300.0)
    (down_s,), (up_s,) = world.marked("DOWN"), world.marked("UP")
    assert 2.0 <= down_s - 100.0 <= 12.0
    assert 1.0 <= up_s - 200.0 <= 5.0


@pytest.mark.parametrize(("section", "least_s"), [(PAGE, 0.0), (ROLE, 1.0)])
def test_a_reply_without_the_expected_string_times_out(
    section: dict[str, str], least_s: float
) -> None:
    """If this fails, a new Redis master gets clients sooner than with a real HAProxy.

    Each check of a Redis replica ends in a timeout after a second, and the next starts a second
    later.
    """
    ups_s = []
    for seed in range(40):
        world = HaproxyWorld({**section, "inter": "1s"}, seed=seed)
        port, right_s = world.ports["a"], 100.0 + seed / 20
        port.right = False
        world.at(right_s, lambda port=port: setattr(port, "right", True))
        world.run_until(110.0)
        ups_s.append(world.marked("UP")[-1] - right_s)
    assert 1.0 <= min(ups_s) < 1.3
    assert 1.7 + least_s < max(ups_s) <= 2.0 + least_s


def test_a_new_haproxy_assumes_that_every_server_is_up() -> None:
    """If this fails, a restarted HAProxy never routes clients to the wrong server."""
    world = HaproxyWorld(PAGE, servers="ab")
    wrong = world.ports["b"]
    wrong.right = False
    world.run_until(100.0)
    assert [line.address for line in world.section.active_servers] == ["web@a"]
    world.proxy.kill()
    world.run_until(101.1)
    assert len(world.section.active_servers) == 2
    world.run_until(104.0)
    assert [line.address for line in world.section.active_servers] == ["web@a"]


@pytest.mark.parametrize(
    ("state", "used", "after_s"),
    [("up", 2, 1.1), ("fully-up", 2, 5.0), ("down", 1, 1.1), ("fully-down", 0, 1.1)],
)
def test_init_state_sets_the_initial_health(state: str, used: int, after_s: float) -> None:
    """If this fails, a section with ``init-state down`` routes to a replica after a start."""
    world = HaproxyWorld({**ROLE, "inter": "3s", "init-state": state}, servers="ab")
    world.ports["b"].right = False
    world.run_until(100.0)
    world.proxy.kill()
    world.run_until(100.0 + after_s)
    assert len(world.section.active_servers) == used
    world.run_until(120.0)
    assert [line.address for line in world.section.active_servers] == ["web@a"]


def test_a_slow_section_does_not_delay_the_others() -> None:
    """If this fails, clients write to a replica for 16 s after a restart; HAProxy 2.6 takes 5 s.

    It marks the replicas down after 0.8 and 1.3 s, regardless of another section's ``inter``.
    """
    readers = "{of: pg, check: httpchk, uri: /replica, inter: 30s}"
    design = design_of("patroni-haproxy", (f"haproxy.local.listen.readers={readers}",))
    script = parse_script(design, ["restart haproxy@web1 at 60s after 1s"])
    trial = run_trial(TrialConfig(design, script, from_seconds(120.0), 0, 0))
    marked_s = [
        (record.time_ns - trial.fault_ns) / 1e9 - 1.0
        for record in trial.world.trace.records
        if record.event == "DOWN" and str(dict(record.fields)["server"]).startswith("primary")
    ]
    assert len(marked_s) == 2 and max(marked_s) < 3.0


@pytest.mark.parametrize("back_s", [60.2, 60.4, 60.6, 60.8])
def test_a_killed_haproxy_abandons_its_pending_check(back_s: float) -> None:
    """If this fails, a restarted HAProxy finishes its predecessor's check in the past."""
    world = HaproxyWorld({**ROLE, "inter": "500ms"}, options={"timeout-check": "1s"})
    port = world.ports["a"]
    world.at(10.0, lambda: world.cut("a"))
    world.at(60.0, world.proxy.kill)
    world.at(back_s, lambda: world.cut("a", by=-1))
    times_s = []
    for at_s in (63.0, 64.0):
        world.at(at_s, lambda: setattr(port, "right", not port.right))
    while world.kernel.next_due_ns() is not None:
        world.kernel.step()
        times_s.append(world.kernel.now)
    assert times_s == sorted(times_s)


def test_one_backup_serves_while_all_others_are_down() -> None:
    """If this fails, backup servers are used alongside the others, or several at once."""
    world = HaproxyWorld({"backup": ("b", "c")}, servers="abc")
    assert [line.address for line in world.section.active_servers] == ["web@a"]
    world.ports["a"].process.stop()
    world.run_until(10.0)
    assert [line.address for line in world.section.active_servers] == ["web@b"]


def test_slowstart_ramps_up_a_recovered_server() -> None:
    """If this fails, slowstart changes nothing, or never ends."""
    world = HaproxyWorld({"slowstart": "20s"}, servers="ab")
    world.hosts["a"].power_off()
    world.run_until(60.0)
    world.hosts["a"].power_on()
    world.run_until(66.0)
    first = world.section.shares[0]
    assert first < 0.3
    world.run_until(75.0)
    assert first < world.section.shares[0] < 0.5
    world.run_until(100.0)
    assert world.section.shares == (0.5, 0.5)


@pytest.mark.parametrize("seed", range(4))
def test_engines_agree_on_checks(seed: int) -> None:
    """If this fails, the fast engine skips a check that would have changed something."""
    stories = [_run_fault_storm(seed, engine) for engine in ("naive", "fast", "audit")]
    assert stories[0] == stories[1] == stories[2]
    assert len(stories[0]) > 40


def _run_fault_storm(seed: int, engine: Engine) -> list[str]:
    """Run overlapping faults, and return the trace."""
    section = {**ROLE, "fastinter": "700ms", "downinter": "3s", "slowstart": "5s"}
    options = {"timeout-check": "1500ms"} if seed % 2 else {}
    world = HaproxyWorld(section, servers="ab", options=options, engine=engine, seed=seed)
    draw = Streams(seed, 0).stream("storm")
    for number in range(60):
        at_s, lasts_s = 10.0 + number * 5 + draw.uniform(), 12.0 * draw.uniform()
        host = draw.choice(("a", "b", "proxy"))
        machine = world.hosts[host]
        process = world.proxy if host == "proxy" else world.ports[host].process
        begin, end = draw.choice(
            (
                (process.kill, lambda: None),
                (machine.pause, machine.resume),
                (machine.power_off, machine.power_on),
                (lambda host=host: world.cut(host), lambda host=host: world.cut(host, -1)),
                (
                    lambda: setattr(world.ports["a"], "right", False),
                    lambda: setattr(world.ports["a"], "right", True),
                ),
            )
        )
        world.at(at_s, begin)
        world.at(at_s + lasts_s, end)
    world.run_until(330.0)
    return [str(record) for record in world.trace.records]


API = """
title: an application behind HAProxy
hosts: {web: {site: dc, boot: 1min}, api1: {site: dc, boot: 1min}, api2: {site: dc, boot: 1min}}
network: {within-site: 1ms}
haproxy:
  lb:
    hosts: [web]
    timeout-connect: 4s
    timeout-server: 1min
    restart: 3s
    listen: {api: {of: api, check: httpchk, uri: /health}}
applications:
  shop:
    instances: {shop: web}
    calls: {api: {resolver: fixed, haproxy: api, request-rate: 10/s}}
    restart: null
  api: {instances: {a1: api1, a2: api2}, traffic: internal, restart: null}
"""


@pytest.mark.parametrize(
    ("fault", "least_s", "most_s"),
    [
        ("hang a1@api1 at 10s for 60s", 10.0, 12.1),
        ("kill haproxy@web at 10s", 3.0, 3.1),
    ],
)
def test_requests_fail_until_haproxy_marks_an_instance_down(
    fault: str, least_s: float, most_s: float
) -> None:
    """If this fails, calls through an HAProxy do not depend on it, or on its checks."""
    design = parse_spec(API, "api.yaml", DesignSpec)
    script = parse_script(design, (fault,))
    trial = run_trial(TrialConfig(design, script, from_seconds(60.0)))
    assert least_s <= trial.class_seconds()["down"] <= most_s


def test_a_check_must_be_supported_by_its_servers() -> None:
    """If this fails, a design is accepted in which HAProxy could never mark a server up."""
    section = "haproxy.lb.listen.cart-master"
    assert design_of("keepalived-pair", (f"{section}.check=redis-check", f"{section}.expect=null"))
    with pytest.raises(SpecError, match="check 'mysql-check' needs mysql"):
        design_of("keepalived-pair", (f"{section}.check=mysql-check", f"{section}.expect=null"))

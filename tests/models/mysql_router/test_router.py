"""MySQL Router: how soon it routes to a new primary. The expectations follow its source."""

import sengu
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.experiments.simulation.world.world import World
from sengu.sim.clock import from_seconds

DESIGN = {
    "hosts": ["a", "b", "c", "x"],
    "group-replication": {"db": ["a", "b", "c"]},
    "mysql-router": {"db": ["x"]},
    "applications": {"app": ["x"]},
}


def routes(fault: str, *settings: str) -> list[tuple[float, str]]:
    """Return each change of Router's target, with its time in seconds after the fault."""
    design = sengu.Design.of(DESIGN, [*settings]).spec
    trial = run_trial(TrialConfig(design, parse_script(design, (fault,)), from_seconds(200)))
    return [
        ((record.time_ns - trial.fault_ns) / 1e9, dict(record.fields)["servers"])
        for record in trial.world.trace.records
        if record.event == "leads-to"
    ]


def test_router_does_not_return_to_an_old_primary() -> None:
    """A returning host that still sees its old group causes no second outage."""
    servers = [server for _, server in routes("isolate a at 10s for 1min") if server]
    assert len(servers) == 1
    assert servers != ["mysql@a"]


def test_notifications_make_a_long_ttl_harmless() -> None:
    """With notifications, the configuration that `--bootstrap` writes adds no minute of delay."""
    settings = ("mysql-router.db.ttl=10min", "mysql-router.db.use-gr-notifications=yes")
    at_s, server = routes("down a at 10s for 1h", *settings)[-1]
    assert server not in ("", "mysql@a")
    assert at_s < 45


def test_a_primary_that_shuts_down_stalls_the_refresh() -> None:
    """If this fails, an orderly stop would seem to cost Router's clients less than a second."""
    ((at_s, server),) = routes("down mysql@a at 10s for 1h")
    assert server not in ("", "mysql@a")
    assert 3.0 <= at_s <= 3.5


def world_after(faults: tuple[str, ...], until_s: float, *settings: str) -> World:
    design = sengu.Design.of(DESIGN, [*settings]).spec
    return run_trial(TrialConfig(design, parse_script(design, faults), from_seconds(until_s))).world


def test_a_slow_refresh_sees_the_latest_group_state() -> None:
    """If this fails, a refresh starts only after the group changes, so a failover takes 16 s."""
    ((at_s, server),) = routes("isolate a at 10s", "group-replication.db.member-expel-timeout=0s")
    assert server == "mysql@b"
    assert 10 < at_s < 12


def test_connections_stay_open_while_no_member_has_a_majority() -> None:
    """Clients wait for their own timeout, instead of getting an error at once."""
    long_timeout = "applications.app.stores.db.read-timeout=10min"
    world = world_after(("down b at 10s", "down c at 10s"), 100, long_timeout)
    (pool,) = world.applications["app"][0].pools
    assert pool.server is world.stores["db"].first_master
    assert not pool.resolution.servers


def test_a_new_client_waits_for_a_new_primary_only_after_a_refusal() -> None:
    """An unresponsive primary delays a client by connect_timeout's 5 s, not by 15 s."""
    (pool,) = world_after(("down c at 1s",), 2).applications["app"][0].pools
    (relay,) = pool.resolution.relays
    assert (relay.refusal_ns, relay.unreachable_ns) == (from_seconds(10), from_seconds(5))

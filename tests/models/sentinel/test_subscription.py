"""Clients that subscribe to +switch-master leave the old master when it is announced."""

from dataclasses import replace

import pytest

from sengu.experiments.simulation.trials.trial import run_trial
from tests.support.short_trials import downtime_s, run_faults

DESIGN = """
hosts: [a, b, c, web]
redis: {shop: [a, b, c]}
sentinel: {shop: {down-after-milliseconds: 5s, processes: [a, b, c]}}
applications: {app: {instances: [web], stores: {shop: {resolver: sentinel, client: %s}}}}
"""
SWITCHOVER = ("switchover shop at 10s",)
PARTITION = ("cut a-b at 10s for 60s", "cut a-c at 10s for 60s")


@pytest.mark.parametrize(
    ("client", "faults", "least", "most"),
    [
        # Jedis 3.10 with Redis 8.8.0, at 50 writes a second, lost 49 to 54, and 346 and 357.
        ("jedis", SWITCHOVER, 40, 65),
        ("jedis", PARTITION, 280, 400),
        ("jedis", ("partition a,web at 10s for 60s",), 3000, 4000),
        # Its one Sentinel is cut off with the old master.
        ("go-redis", PARTITION, 3000, 4000),
        # It stays with that Sentinel even if it is dead, since it has no reason to connect.
        ("go-redis", ("down s1@a at 5s", *PARTITION), 3000, 4000),
        # After a restart, it has found another Sentinel.
        ("go-redis", ("down s1@a at 1s", "down app1 at 2s for 1s", *PARTITION), 280, 450),
        # It learns of the failover when it reaches a Sentinel again, after 20 s.
        ("jedis", (*PARTITION, "cut web-b at 10s for 20s", "cut web-c at 10s for 20s"), 1000, 2000),
        ("redis-py", SWITCHOVER, 500, 600),
    ],
)
def test_writes_are_lost_until_the_announcement(
    client: str, faults: tuple[str, ...], least: int, most: int
) -> None:
    """If this fails, a client ignores an announcement, or follows one that it cannot receive."""
    trial = run_faults(DESIGN % client, *faults, until_s=120)
    assert least < trial.world.stores["shop"].lost_writes < most
    naive = run_trial(replace(trial.config, engine="naive"))
    assert naive.world.trace.records == trial.world.trace.records


SITES = """
hosts: {{{master}: east, b: west, c: west, web: {site}}}
redis: {{shop: [{master}, b]}}
sentinel: {{shop: {{down-after-milliseconds: 5s, processes: [{master}, b, c]}}}}
applications:
  app: {{instances: [web], stores: {{shop: {{resolver: sentinel, client: go-redis}}}}}}
"""


@pytest.mark.parametrize("master", ["a", "z"])
@pytest.mark.parametrize(
    ("site", "least", "most"),
    [("east", 3000, 4000), ("west", 280, 450), ("north", 3000, 4000)],
)
def test_go_redis_takes_the_nearest_sentinel(master: str, site: str, least: int, most: int) -> None:
    """If this fails, the name of a host decides whether go-redis hears of a failover."""
    design = SITES.format(master=master, site=site)
    faults = (f"cut {master}-{host} at 10s for 60s" for host in "bc")
    trial = run_faults(design, *faults, until_s=120)
    assert least < trial.world.stores["shop"].lost_writes < most


@pytest.mark.parametrize("near", ["a", "z"])
def test_go_redis_replaces_its_sentinel_with_the_nearest(near: str) -> None:
    """If this fails, a client that has lost its Sentinel takes the next one by name."""
    design = f"""
    hosts: {{m: east, {near}: east, web: east, b: west, c: west, d: west}}
    redis: {{shop: [m, b]}}
    sentinel:
      shop:
        down-after-milliseconds: 5s
        processes: {{own: m, s1: b, s2: c, s3: d, {near}1: {near}}}
    applications:
      app: {{instances: [web], stores: {{shop: {{resolver: sentinel, client: go-redis}}}}}}
    """
    cuts = (f"cut {east}-{west} at 10s for 60s" for east in ("m", near) for west in "bcd")
    trial = run_faults(design, "down own at 1s", "down app1 at 2s for 1s", *cuts, until_s=120)
    assert trial.world.stores["shop"].lost_writes > 3000


def test_go_redis_follows_only_its_own_sentinel() -> None:
    """If this fails, go-redis leaves at another Sentinel's message, or not at its own."""
    records = run_faults(DESIGN % "go-redis", *SWITCHOVER, until_s=60).world.trace.records
    switches = {each.entity[-1]: each.time_ns for each in records if each.event == "+switch-master"}
    (left_ns,) = (each.time_ns for each in records if each.event == "disconnected")
    assert switches["b"] < switches["a"] <= left_ns < switches["a"] + 100_000_000


@pytest.mark.parametrize(
    ("client", "target", "recovers"),
    [("jedis", "redis@a", True), ("jedis", "app1@web", False), ("go-redis", "redis@a", False)],
)
def test_only_a_running_jedis_reconnects_without_sentinels(
    client: str, target: str, recovers: bool
) -> None:
    """If this fails, Jedis forgets its cached master, or a client uses one that it cannot have."""
    faults = [f"down {sentinel} at 5s" for sentinel in ("s1", "s2", "s3")]
    trial = run_faults(DESIGN % client, *faults, f"down {target} at 10s for 1s", until_s=120)
    assert downtime_s(trial) < 5 if recovers else downtime_s(trial) == 110

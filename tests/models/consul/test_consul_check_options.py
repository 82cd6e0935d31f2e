"""The settings that go with a check's interval: thresholds, deregistration, exit codes and TTLs."""

from pathlib import Path
from typing import Any

import pytest

import sengu
from sengu.experiments.commands.inject.planning import plan_trials
from sengu.experiments.simulation.trials.trial import Trial, run_trial
from sengu.models.consul.spec import CheckSpec, DnsConfigSpec, SoaSpec
from sengu.sim.clock import from_seconds, to_seconds
from tests.support.consul_worlds import ConsulWorld

NAME = "master.foo-redis.service.consul"
S = from_seconds(1)


def redis_world(dns: DnsConfigSpec | None = None, seed: int = 1, **options: Any) -> ConsulWorld:
    """Return a world with a master on d and a replica on e, checked every 10 s."""
    check = CheckSpec(name="redis", interval=10 * S, script="role-only", **options)
    world = ConsulWorld("abcde", 3, era="new", seed=seed, redis="de", check=check, dns_config=dns)
    world.run(100)
    return world


def wait_s(world: ConsulWorld, addresses: str, limit_s: float = 600) -> float:
    """Run until DNS on host a lists exactly these hosts, and return how long that took."""
    start_ns = world.kernel.now
    while world.cluster.dns.answer(NAME, "a").addresses != tuple(addresses):
        world.run(0.1)
        if world.kernel.now - start_ns > limit_s * S:
            return float("inf")
    return to_seconds(world.kernel.now - start_ns)


def api_design(version: str = "1.19.2", dns: object = None, **check: object) -> dict[str, Any]:
    options = {"name": "up", "interval": "10s", "timeout": "1s", "latency": "10ms"}
    options |= {key.replace("_", "-"): value for key, value in check.items()}
    return {
        "hosts": dict.fromkeys("abcde", "lan"),
        "consul": {
            **{"version": version, "servers": ["a", "b", "c"], "dns-config": dns or {}},
            "services": {"api": {"of": "api", "http-check": options}},
        },
        "applications": {
            "web": {"instances": ["a"], "calls": {"api": {"resolver": "consul"}}},
            "api": {"instances": {"api1": "d", "api2": "e"}, "traffic": "internal"},
        },
    }


def inject(design: dict[str, Any], fault: str, until: str = "10min") -> Trial:
    _, configs = plan_trials(sengu.design(design), [fault], until=until, profile="cloud-2015")
    return run_trial(configs[0])


def statuses(trial: Trial) -> list[tuple[float, str]]:
    """Return the time and value of each change of a check's status."""
    checks = (record for record in trial.world.trace.records if record.event == "check")
    return [
        (trial.since_start_s(record.time_ns), dict(record.fields)["status"]) for record in checks
    ]


@pytest.mark.parametrize("seed", range(3))
def test_thresholds_delay_both_changes(seed: int) -> None:
    """Consul 1.7.3 took 54 s with 6 failures at 10 s, and 24 s with 3 successes."""
    world = redis_world(seed=seed, failures_before_critical=6, success_before_passing=3)
    world.redis["d"].role = "down"
    assert 50 < wait_s(world, "") < 61
    world.redis["d"].role = "master"
    assert 20 < wait_s(world, "d") < 31


def test_only_consecutive_failures_count() -> None:
    """If this fails, separate short faults would add up to a removal."""
    world = redis_world(failures_before_critical=3)
    for role in ("down", "master") * 4:
        world.redis["d"].role = role
        world.run(19)
    assert not world.events("check")


def test_the_first_result_after_a_restart_applies_at_once() -> None:
    """If this fails, a restarted agent would hide its instance for several intervals."""
    world = redis_world(success_before_passing=5)
    world.processes["d"].kill()
    assert wait_s(world, "") < 3
    assert wait_s(world, "d") < 11


def test_the_timeout_of_a_script_bypasses_the_threshold() -> None:
    """``CheckMonitor`` reports a timeout directly, not through its ``StatusHandler``."""
    world = redis_world(timeout=S, failures_before_critical=6)
    world.redis["d"].role = "hung"
    assert wait_s(world, "") < 12


def test_the_timeouts_of_an_http_check_are_counted() -> None:
    """Each of the three runs takes its timeout, and the interval follows it."""
    trial = inject(api_design(failures_before_critical=3), "hang api1@d at 60s")
    ((at_s, status),) = statuses(trial)
    assert status == "critical"
    assert 23 < at_s - 60 < 33.2


def test_a_deregistered_instance_returns_only_with_a_reload() -> None:
    """The timeout is at least a minute, and the agent looks for overdue services every 30 s."""
    world = redis_world(deregister_critical_service_after=S)
    world.redis["d"].role = "down"
    world.run(200)
    critical, gone = world.events("check")
    assert 60 * S <= gone.time_ns - critical.time_ns <= 90 * S
    world.redis["d"].role = "master"
    assert wait_s(world, "d") == float("inf")
    world.cluster.agents["d"].reload()
    assert wait_s(world, "d") < 11


@pytest.mark.parametrize("restarts", [False, True])
def test_a_deregistered_replica_is_never_published(restarts: bool) -> None:
    """A replica is always critical, so it is gone long before it is promoted."""
    world = redis_world(deregister_critical_service_after=60 * S)
    if restarts:
        world.processes["e"].kill()
        world.run(110)
    world.redis["d"].role, world.redis["e"].role = "down", "master"
    assert wait_s(world, "e") == float("inf")


def test_an_operator_registers_a_healthy_instance_again() -> None:
    """If this fails, each long fault would remove an instance for the rest of the year."""
    design = api_design(deregister_critical_service_after="1min")
    trial = inject(design, "down api1@d at 60s for 3min", "6h")
    changes = [status for _, status in statuses(trial)]
    assert changes == ["critical", "deregistered", "critical", "passing"]
    assert statuses(trial)[-1][0] > 240 + 120


@pytest.mark.parametrize(
    ("code", "only_passing", "listed"), [(1, False, "de"), (1, True, "d"), (2, False, "d")]
)
def test_a_warning_stays_in_dns(code: int, only_passing: bool, listed: str) -> None:
    """With exit code 1, Consul 1.7.3 returned the master, a replica and a dead server."""
    world = redis_world(DnsConfigSpec(only_passing=only_passing), exit_code=code)
    assert wait_s(world, listed) == 0
    world.redis["e"].role = "down"
    world.run(30)
    assert wait_s(world, listed) == 0


def test_a_ttl_delays_a_change_by_a_uniform_time() -> None:
    """If this fails, a TTL would have no effect, or every change would meet a fresh entry."""
    delays_s = []
    for seed in range(12):
        waits_s = []
        for ttl_s in (0, 60):
            world = redis_world(DnsConfigSpec(service_ttl=ttl_s * S), seed)
            world.redis["d"].role = "down"
            waits_s.append(wait_s(world, ""))
        delays_s.append(waits_s[1] - waits_s[0])
    assert 0 <= min(delays_s) < 20
    assert 40 < max(delays_s) <= 60


@pytest.mark.parametrize("flushes", [False, True])
def test_negative_caching_prolongs_a_short_flap(flushes: bool) -> None:
    """One failed check hides the name for the whole negative TTL, unless the resolver restarts."""
    world = redis_world(DnsConfigSpec(soa=SoaSpec(min_ttl=300 * S)))
    world.redis["d"].role = "down"
    wait_s(world, "")
    world.redis["d"].role = "master"
    world.run(20)
    if flushes:
        world.cluster.dns.flush("a")
    assert wait_s(world, "d") == pytest.approx(0 if flushes else 280, abs=0.3)


def test_a_cached_answer_outlives_the_agent() -> None:
    """If this fails, a TTL would show only its cost."""
    world = redis_world(DnsConfigSpec(service_ttl=3600 * S))
    world.processes["a"].stop()
    assert wait_s(world, "", limit_s=5) == float("inf")


@pytest.mark.parametrize(
    ("name", "value", "old", "first"),
    [
        ("failures_before_critical", 3, "1.6.10", "1.7.0"),
        ("success_before_passing", 3, "0.5.2", "1.7.0"),
        ("deregister_critical_service_after", "5min", "0.6.4", "0.7.0"),
        ("min_ttl", 30, "1.2.4", "1.3.0"),
    ],
)
def test_a_version_refuses_an_option_that_it_lacks(
    name: str, value: object, old: str, first: str
) -> None:
    """If this fails, a setting would be simulated that the real agent rejects."""
    options = {"dns": {"soa": {"min-ttl": value}}} if name == "min_ttl" else {name: value}
    sengu.design(api_design(first, **options))
    with pytest.raises(sengu.SpecError, match=f"Consul {old} has no {name}; it needs {first}"):
        sengu.design(api_design(old, **options))


@pytest.mark.parametrize(
    ("fault", "count"),
    [
        ("hang api1@d at 60s for 30s", 1),
        ("hang api1@d at 60s for 5min", 0),
        ("down api1@d at 60s for 30s", 0),
    ],
)
def test_only_a_brief_hang_is_a_false_removal(fault: str, count: int) -> None:
    """If this fails, the removal of a dead instance would count against a short interval."""
    trial = inject(api_design(), fault)
    assert len(statuses(trial)) == 2
    assert sum(check.false_removals for check in trial.world.consul.checks) == count


def test_a_short_interval_causes_more_false_removals(tmp_path: Path) -> None:
    """If this fails, a sweep of the interval would show only the faster detection."""
    profile = tmp_path / "pauses.yaml"
    profile.write_text("faults: {pause: {fault: hang, on: applications, every: 10d, lasts: 4s}}")
    rates = []
    for check in ({"interval": "30s"}, {"interval": "2s"}, {"failures_before_critical": 3}):
        study = sengu.run(sengu.design(api_design(**check)), profile, years=1, workers=1)
        rates.append(study.tables.runs["false_removals"].sum())
    assert rates[1] > 3 * rates[0] > rates[2] == 0


@pytest.mark.parametrize(
    ("warning", "only_passing", "least_s"),
    [(0, True, 0), (1, True, 0), (3, True, 20), (6, True, 50), (None, True, 50), (1, False, 50)],
)
def test_a_warning_threshold_removes_with_only_passing(
    warning: int | None, only_passing: bool, least_s: float
) -> None:
    """If this fails, an instance would stay in DNS until its check is critical."""
    dns = DnsConfigSpec(only_passing=only_passing)
    world = redis_world(dns, failures_before_warning=warning, failures_before_critical=6)
    world.redis["d"].role = "down"
    assert least_s < wait_s(world, "") < least_s + 11


@pytest.mark.parametrize(
    ("version", "warning", "error"),
    [("1.10.3", 0, "needs 1.11.0"), ("1.19.2", 4, "above failures-before-critical")],
)
def test_a_warning_threshold_that_consul_refuses(version: str, warning: int, error: str) -> None:
    """If this fails, a check would be simulated with which the real agent does not start."""
    design = api_design(version, failures_before_warning=warning, failures_before_critical=3)
    with pytest.raises(sengu.SpecError, match=error):
        sengu.design(design)

"""Compare the models with real servers to which sengu's fixes were applied.

The setups and results are in ``data/applied-fixes/README.md``.
"""

from statistics import median

import pytest

from sengu.experiments.simulation.trials.trial import Trial
from tests.support.paths import ROOT
from tests.support.short_trials import downtime_s, run_faults

DATA = ROOT / "tests" / "fidelity" / "data" / "applied-fixes"
WATCHDOG = "patroni.shop.watchdog={mode: required, device: /dev/watchdog}"


def simulate(design: str, fault: str, until_s: float, *sets: str, count: int = 8) -> list[Trial]:
    text = (DATA / f"{design}.yaml").read_text(encoding="utf-8")
    return [
        run_faults(text, fault, until_s=until_s, sets=sets, replication=replication)
        for replication in range(count)
    ]


@pytest.mark.parametrize("fault", ["isolate pg1 at 60s for 150s", "down pg1 at 60s for 150s"])
def test_a_pool_behind_haproxy_gets_past_a_silent_primary(fault: str) -> None:
    """If this fails, the outage would last for the client's connect timeout of 131 s."""
    outages_s = [downtime_s(trial) for trial in simulate("patroni", fault, 205)]
    measured_s = (29, 30, 35, 36, 40)
    assert min(measured_s) <= median(outages_s) <= max(measured_s)
    assert max(outages_s) < 50


@pytest.mark.parametrize(
    ("version", "resets"), [("3.0.2", False), ("4.1.3", False), ("4.1", True), ("4.1.6", False)]
)
def test_patroni_disarms_its_watchdog_while_it_demotes(version: str, resets: bool) -> None:
    """If this fails, a reset that never happens would hide the return of the old primary."""
    sets = WATCHDOG, f"patroni.shop.version={version}"
    trials = simulate("patroni", "isolate pg1 at 60s for 150s", 100, *sets, count=2)
    assert [not trial.world.processes["patroni@pg1"].running for trial in trials] == [resets] * 2


def test_a_watchdog_does_not_keep_an_old_primary_from_taking_the_key_back() -> None:
    """One of two real trials lost 2,337 writes at 20 a second; only an upgrade prevents that."""
    sets = WATCHDOG, "applications.app.stores.shop.write-rate=10/s"
    old, new = (
        [
            trial.writes_lost
            for trial in simulate("patroni", "isolate pg1 at 60s for 150s", 400, *more)
        ]
        for more in (sets, (*sets, "patroni.shop.version=3.3"))
    )
    assert median(filter(None, old)) == pytest.approx(2337, rel=0.15)
    assert not any(new)


@pytest.mark.parametrize(("period", "measured_s"), [("0s", 49.3), ("5s", 8.3)])
def test_redis_py_leaves_a_master_that_is_loading(period: str, measured_s: float) -> None:
    """If this fails, ``master-reboot-down-after-period`` would seem to lose writes for no gain."""
    setting = f"sentinel.cache.master-reboot-down-after-period={period}"
    trials = simulate("loading", "kill redis@r1 at 60s", 200, setting)
    assert median(map(downtime_s, trials)) == pytest.approx(measured_s, abs=2)
    assert not any(trial.writes_lost >= 1 for trial in trials)


@pytest.mark.parametrize(("client", "leaves"), [("go-redis", 1), ("jedis", 1), ("ioredis", 0)])
def test_other_clients_leave_a_loading_master_if_they_follow_sentinel(
    client: str, leaves: int
) -> None:
    """From the source: ioredis waits on its connection until the data is loaded."""
    setting = f"applications.web.stores.cache.client={client}"
    (trial,) = simulate("loading", "kill redis@r1 at 60s", 200, setting, count=1)
    assert (downtime_s(trial) < 15) == leaves


def test_a_consul_agent_leaves_a_server_without_a_leader() -> None:
    """If this fails, a partition between two of three servers would stop DNS until its repair."""
    trials = simulate("consul", "cut site1-site3 at 60s for 100s", 160, count=16)
    outages_s = [downtime_s(trial) for trial in trials]
    assert median(outages_s) <= 12  # Measured: 0, 7, 10 and 12 s.
    assert max(outages_s) < 45  # An agent whose own server is cut off waits for a keepalive.


@pytest.mark.parametrize(("fences", "is_writable"), [("yes", False), ("no", True)])
def test_orchestrator_runs_its_hook_on_a_read_only_master(fences: str, is_writable: bool) -> None:
    """The real hook killed the master, and nothing was writable a minute later, unless guarded."""
    setting = f"orchestrator.db.fences-non-writeable-master={fences}"
    (trial,) = simulate("orchestrator", "stop-all db at 60s for 10s", 260, setting, count=1)
    assert bool(trial.world.stores["db"].writable_masters) == is_writable
    assert trial.world.hosts["a"].down != is_writable

"""A program that retries for days is cheap to simulate, and recovers as soon as it can."""

import pytest

from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds
from tests.support.shipped_specs import design_of

HOUR_S = 3600
DAY_S = 24 * HOUR_S
CUT_OFF = "down b at 60s for", "down c at 60s for"
PEDANTIC = (
    "mysqlfailover.monitor.pedantic=yes",
    "mysqlfailover.monitor.slaves=[db02, db03]",
    "mysql.foo-db.slaves=[db02, db03]",
    "hosts.db03={site: east, boot: 2min}",
)


def run_faults(design: str, *faults: str, lasts_s: float, options=(), seed=1) -> Trial:
    """Run a trial with faults of the given duration."""
    spec = design_of(design, options)
    script = parse_script(spec, tuple(f"{fault} {lasts_s}s" for fault in faults))
    return run_trial(TrialConfig(spec, script, from_seconds(lasts_s + 600), seed=seed))


@pytest.mark.parametrize(
    ("design", "faults", "options"),
    [
        pytest.param("patroni-3-hosts", CUT_OFF, (), id="no majority of etcd"),
        pytest.param(
            "patroni-3-hosts",
            tuple(f"restart etcd@{host} at 60s after" for host in "abc"),
            (),
            id="no member of etcd",
        ),
        pytest.param(
            *("patroni-3-hosts", ("down a at 60s for",)),
            ("patroni.pg.tags={b: {nofailover: yes}, c: {nofailover: yes}}",),
            id="nobody may lead",
        ),
        pytest.param(
            *("patroni-3-hosts", ("disk-full postgresql@a at 60s for",)),
            ("network.within-site=50ms",),
            id="no room for pg_rewind",
        ),
        pytest.param(
            "deck-mysql", ("slow admin01 at 60s by 2 for",), PEDANTIC, id="errant transactions"
        ),
    ],
)
def test_days_of_retries_cost_as_much_as_one_hour(design, faults, options) -> None:
    """If this fails, one lost program makes a year a thousand times slower to simulate."""
    hour, days = (
        run_faults(design, *faults, lasts_s=lasts_s, options=options).world.kernel.events
        for lasts_s in (HOUR_S, 10 * DAY_S)
    )
    assert days < 3 * hour


def test_recovery_is_as_fast_after_a_long_failure() -> None:
    """If this fails, skipping attempts delays the one that would have succeeded."""
    short, long = (
        sorted(
            run_faults("patroni-3-hosts", *CUT_OFF, lasts_s=lasts_s, seed=seed)
            .recorder.class_seconds("down") - lasts_s
            for seed in range(9)
        )
        for lasts_s in (200, 3 * DAY_S)
    )  # fmt: skip
    assert long[4] == pytest.approx(short[4], abs=6)
    assert long[-1] < short[-1] + 15


def test_a_late_failure_ends_like_an_early_one() -> None:
    """If this fails, months without a failure are treated as one long retry loop."""
    spec = design_of("patroni-3-hosts")
    script = parse_script(spec, ("down b at 100d for 400s", "down c at 100d for 400s"))
    trial = run_trial(TrialConfig(spec, script, from_seconds(101 * DAY_S)))
    assert trial.recorder.class_seconds("down") < 500

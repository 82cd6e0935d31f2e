"""The timeout search, on a toy design with a known optimum, and the values that it proposes."""

import re

import pytest

import sengu
from sengu.experiments.commands.base.design_input import DesignInput
from sengu.experiments.commands.tune.answer import _DesignBuilder, _select_timeouts
from sengu.experiments.commands.tune.measuring import Measured
from sengu.experiments.commands.tune.search import TuningGoal
from sengu.experiments.commands.tune.timeouts import (
    format_settings,
    list_round_values,
    list_timeouts,
)
from sengu.experiments.commands.tune.wording import describe_baseline
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.spec.errors import SpecError
from tests.support.single_faults import year_with

TOY = {
    "hosts": {"a": "lan", "b": "lan", "c": "lan"},
    "redis": {"shop": {"master": "a", "replicas": ["b"]}},
    "sentinel": {"shop": {"processes": ["a", "b", "c"], "down-after-milliseconds": "5s"}},
    "applications": {"web": {"instances": ["c"], "stores": ["shop"]}},
}
SILENT = {
    "title": "The master's host is silent for 12 s, again and again",
    "faults": {
        "blip": {
            "fault": "hang",
            "on": ["a", "b"],
            "every": "1d",
            "lasts": "12s",
            "source": "a toy",
        }
    },
}


@pytest.mark.usefixtures("few_trials")
def test_the_known_best_value_is_found() -> None:
    """If this fails, the recommended value would cause needless failovers, or wait too long.

    Each silence lasts 12 s, so 15 s is the shortest candidate without a failover.
    """
    tuning = sengu.tune(
        TOY,
        profile=SILENT,
        vary="down-after-milliseconds=5s,10s,15s,30s",
        at_most={"needless-failovers": 0},
        workers=1,
    )
    assert tuning.settings == ["sentinel.shop.down-after-milliseconds=15s"]
    assert tuning.choices["today"].mean_of("needless_failovers") > 300
    assert tuning.best.mean_of("needless_failovers") == 0
    assert 15 < tuning.best.wait_s < 20
    assert str(tuning).startswith("Set sentinel down-after-milliseconds 15000.\n")


@pytest.mark.usefixtures("few_trials")
def test_the_figure_gives_no_length_to_an_outage_without_a_failover() -> None:
    """If this fails, the trial's time to repair would be drawn as a failover of 30 min."""
    stuck = sengu.design(TOY).set("sentinel.shop.quorum", 3)
    crashes = {"faults": {"crash": {"fault": "down", "on": ["a"], "mtbf": "1y", "lasts": "1h"}}}
    tuning = sengu.tune(stuck, profile=crashes, vary="sentinel.shop.quorum=2,3", workers=1)

    (ax,) = tuning.figure().figure.axes
    assert "today: still down after 30 min" in [text.get_text() for text in ax.texts]
    assert re.fullmatch(r"The best timeouts cut the outage to [\d.]+ \w+", ax.get_title("left"))


@pytest.mark.usefixtures("few_trials")
def test_the_rate_is_reported_if_it_does_not_affect_the_choice() -> None:
    """If this fails, sampling noise would decide whether a program can read `silences`.

    The cut link leads to a site that runs nothing, so it costs every candidate the same.
    """
    design = TOY | {"hosts": TOY["hosts"] | {"spare": "office"}}
    repair = {"distribution": "exponential", "mean": "1h"}
    link = {"fault": "cut", "on": "site-paths", "mtbf": "1y", "mttr": repair}
    profile = {"faults": {"link": link}}
    tuning = sengu.tune(design, profile=profile, vary="down-after-milliseconds=5s,10s", workers=1)
    assert tuning.silences.a_year == pytest.approx(1, rel=0.01)
    assert tuning.silences.cause == "link"
    assert "A higher rate gives the same answer." in str(tuning)


def test_a_timeout_is_not_credited_with_the_harm_of_overlapping_faults() -> None:
    """If this fails, Sentinel's timeout would seem to save the writes of a stale MySQL replica."""
    design = {
        "hosts": {"dc": ["db1", "db2", "admin", "web"]},
        "mysql": {"shop": {"master": "db1", "slaves": ["db2"], "crash-recovery": "30s"}},
        "mysqlfailover": {
            "monitor": {"host": "admin", "force": True, "exec-after": ["move-address"]}
        },
        "address": {"vip": {"hosts": ["db1", "db2"]}},
        "redis": {"cache": ["db1", "db2"]},
        "sentinel": {"cache": ["db1", "db2", "admin"]},
        "applications": {
            "web": {"instances": ["web"], "stores": {"shop": "address", "cache": "sentinel"}}
        },
    }
    faults = {
        "replication-cut": {"fault": "cut", "on": ["db1-db2"], "mtbf": "1y", "mttr": "3d"},
        "crash": {"fault": "down", "on": ["db1", "db2", "web"], "mtbf": "1y", "mttr": "2h"},
    }
    people = {"acknowledge": "5min", "restart": "3min", "manual-failover": "30min"}
    profile = {"faults": faults, "people": people}
    tuning = sengu.tune(design, profile=profile, vary="down-after-milliseconds=5s,30s", workers=1)
    # A crash meets the cut in 3 of 365 years, and loses days of 50 writes a second.
    assert tuning.best.mean_of("writes_lost") > 50_000


def test_the_median_wait_is_reported_with_the_longest() -> None:
    """If this fails, a bare 38 s would seem to contradict the "35 s, up to 45 s" of other
    commands.
    """
    for waits_s, expected in {
        (35.0, 35.0, 40.0, 45.0): "38 s, up to 45 s",
        (35.0, 35.0, 35.0): "35 s",
        (35.0, 35.0, 1800.0): "35 s, or until it is back",
        (1800.0, 1800.0): "until it is back",
    }.items():
        text = describe_baseline(Measured((), ("30s",), waits_s))
        assert text == f"When the master's host dies, users currently wait {expected}."


def test_values_that_the_program_would_change_are_never_proposed() -> None:
    """If this fails, Patroni would not use the timers that the user configured."""
    chosen = sengu.design("patroni-3-hosts")
    timeouts = list_timeouts(chosen.spec)
    assert [timeout.key for timeout in timeouts] == ["ttl", "retry-timeout", "loop-wait"]
    build = _DesignBuilder(chosen, timeouts)
    assert build(("20s", "5s", "10s")) is not None
    assert build(("20s", "10s", "10s")) is None


@pytest.mark.usefixtures("few_trials")
def test_current_values_that_patroni_adjusts_are_replaced() -> None:
    """If this fails, values that Patroni does not accept would be reported as fine."""
    with pytest.warns(UserWarning, match="Patroni requires"):
        wrong = sengu.design("patroni-3-hosts").set("patroni.pg.ttl", "20s")
    deaths = {"death": {"fault": "down", "on": ["a"], "every": "1y", "lasts": "1h", "source": "-"}}
    profile = {"title": "Deaths", "faults": deaths}
    tuning = sengu.tune(wrong, profile=profile, vary="retry-timeout", workers=1)
    assert set(tuning.settings) & {"patroni.pg.retry-timeout=5s"}


def test_one_option_of_several_blocks_is_one_choice() -> None:
    """If this fails, HAProxy's sections would get different values, or only one would change."""
    timeouts = {
        timeout.names[1]: timeout for timeout in list_timeouts(sengu.design("deck-full").spec)
    }
    watched = timeouts["sentinel.down-after-milliseconds"]
    assert len(watched.paths) == 2
    assert len(format_settings([watched], ("10s",))) == 2
    assert format_settings([watched], (watched.today,)) == []


def test_round_values_are_tried() -> None:
    """If this fails, the user would be told to set 17.3 s."""
    assert list_round_values("2s", "20s") == ("2s", "3s", "5s", "10s", "15s", "20s")
    assert list_round_values("1", "5") == ("1", "2", "3", "5")


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        ({"vary": "tttl"}, "vary: expected one of ttl"),
        ({"keep": ["ttl", "retry-timeout", "loop-wait"]}, "no timeout to tune"),
        ({"at_most": {"fun": 1}}, "at_most: expected one of needless-failovers"),
    ],
)
def test_invalid_arguments_are_rejected(arguments: dict[str, object], expected: str) -> None:
    """If this fails, a minute of search would answer a different question."""
    with pytest.raises(ValueError, match=expected):
        sengu.tune("patroni-3-hosts", workers=1, **arguments)


def test_any_other_value_can_be_varied() -> None:
    """If this fails, only the predefined timeouts could be tuned."""
    design_input = DesignInput.of(["deck-redis"], {}, {})
    (quorum,) = _select_timeouts(design_input, ["sentinel.foo.quorum=2,3"], [])
    assert (quorum.system, quorum.key, quorum.today) == ("sentinel", "quorum", "2")
    (watched,) = _select_timeouts(design_input, ["down_after_milliseconds=7s,8s"], [])
    assert watched.tried == ("7s", "8s")


def test_several_designs_are_refused() -> None:
    """If this fails, all but one of the designs would be silently ignored."""
    with pytest.raises(ValueError, match="either one design"):
        DesignInput.of(["deck-redis", "deck-mysql"], {}, {})
    with pytest.raises(SpecError, match="did you mean 'deck-redis'"):
        DesignInput.of(["deck-redys"], {}, {})


@pytest.mark.slow
def test_the_estimate_agrees_with_simulated_years() -> None:
    """If this fails, the recommendation would apply to a different system from the one that `sengu
    run` simulates.
    """
    often = sengu.profile("cloud-2026").set("faults.zone-outage.every", "100000y")
    today = sengu.tune("patroni-haproxy", profile=often, vary="fall", workers=1).choices["today"]
    (years,) = sengu.run("patroni-haproxy", often, years=150, workers=1).summary().designs
    simulated = years.numbers["downtime_min_per_year"]
    assert simulated.low < today.mean_of("total_downtime_s") / 60 < simulated.high


def test_uncertain_rates_get_a_second_range() -> None:
    """If this fails, a rate that is hardly known would look exact, or a released member be gone."""
    rate = {"distribution": "exponential", "events": 0, "years": 5}
    crashes = {"faults": {"crash": {"fault": "down", "on": ["a"], "mtbf": rate, "lasts": "5min"}}}
    tuning = sengu.tune(TOY, profile=crashes, vary="down-after-milliseconds=5s,10s", workers=1)
    today, row = tuning.choices["today"], tuning.rows[0]
    ends = ("rates_low", "low", "high", "rates_high")
    bounds = [row[f"downtime_min_per_year_{end}"] for end in ends]
    assert bounds == sorted(bounds)
    # With no event, the 97.5th percentile of the rate is five times its mean.
    assert bounds[3] >= 5 * row["downtime_min_per_year"]
    assert "with uncertain rates" in str(tuning)
    rate_range = today.rate_range(DOWNTIME)
    assert (rate_range.low, rate_range.high) == pytest.approx((bounds[0], bounds[3]), abs=1e-4)


def test_lost_writes_are_weighed_as_in_the_steps() -> None:
    """If this fails, `tune` would refuse a trade that the steps make, or make one they refuse."""

    def measure(**means: float) -> Measured:
        return Measured(values=(), waits_s=(1.0,), **vars(year_with(**means)))

    today = measure(total_downtime_s=600, writes_lost=1000)
    goal = TuningGoal(today)
    assert goal.is_better(measure(total_downtime_s=100, writes_lost=2000), today)
    assert not goal.is_better(measure(total_downtime_s=100, writes_lost=20_000), today)

"""Which time-outs to set: the search, on a toy whose best value is known; and what is proposed."""

from __future__ import annotations

import pytest

import sengu
from sengu.experiments.api.design_input import DesignInput
from sengu.experiments.commands.tune.answer import _Builder, _varied
from sengu.experiments.commands.tune.measuring import Measured
from sengu.experiments.commands.tune.time_outs import settings_of, steps_between, time_outs_of
from sengu.experiments.commands.tune.wording import describe_baseline
from sengu.models.base.files.errors import SpecError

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
    """People would be told to set a value that replaces masters for nothing, or waits too long.

    Each silence takes 12 s. So 15 s is the shortest of these values that replaces nobody.
    """
    found = sengu.tune(
        TOY,
        profile=SILENT,
        vary="down-after-milliseconds=5s,10s,15s,30s",
        at_most={"needless-failovers": 0},
        workers=1,
    )
    assert found.settings == ["sentinel.shop.down-after-milliseconds=15s"]
    assert found.choices["today"].mean_of("needless_failovers") > 300
    assert found.best.mean_of("needless_failovers") == 0
    assert 15 < found.best.wait_s < 20
    assert str(found).startswith("Set sentinel down-after-milliseconds 15s.\n")


def test_the_usual_wait_is_told_with_the_longest() -> None:
    """38 s would seem to contradict the 35 s, up to 45 s, of other trials of the same death."""
    for waits_s, told in {
        (35.0, 35.0, 40.0, 45.0): "38 s today, up to 45 s",
        (35.0, 35.0, 35.0): "35 s today",
        (35.0, 35.0, 1800.0): "35 s today, or until it is back",
        (1800.0, 1800.0): "until it is back today",
    }.items():
        said = describe_baseline(Measured((), ("30s",), waits_s))
        assert said == f"When the master's host dies, users wait {told}."


def test_values_that_the_program_would_change_are_never_proposed() -> None:
    """Patroni would run with other timers than those that people have written down."""
    chosen = sengu.design("patroni-3-hosts")
    time_outs = time_outs_of(chosen.spec)
    assert [one.key for one in time_outs] == ["ttl", "retry-timeout", "loop-wait"]
    built = _Builder(chosen, time_outs)
    assert built(("20s", "5s", "10s")) is not None
    assert built(("20s", "10s", "10s")) is None


@pytest.mark.usefixtures("few_trials")
def test_values_that_are_changed_today_are_replaced() -> None:
    """People would be told that values are fine which Patroni does not take."""
    with pytest.warns(UserWarning, match="Patroni needs"):
        wrong = sengu.design("patroni-3-hosts").set("patroni.pg.ttl", "20s")
    deaths = {"death": {"fault": "down", "on": ["a"], "every": "1y", "lasts": "1h", "source": "-"}}
    profile = {"title": "Deaths", "faults": deaths}
    found = sengu.tune(wrong, profile=profile, vary="retry-timeout", workers=1)
    assert set(found.settings) & {"patroni.pg.retry-timeout=5s"}


def test_one_option_of_several_blocks_is_one_choice() -> None:
    """Sections of a HAProxy would get different values, or only one of them a new one."""
    time_outs = {one.names[1]: one for one in time_outs_of(sengu.design("deck-full").spec)}
    watched = time_outs["sentinel.down-after-milliseconds"]
    assert len(watched.paths) == 2
    assert len(settings_of([watched], ("10s",))) == 2
    assert settings_of([watched], (watched.today,)) == []


def test_usual_values_are_tried() -> None:
    """People would be told to set 17.3 s."""
    assert steps_between("2s", "20s") == ("2s", "3s", "5s", "10s", "15s", "20s")
    assert steps_between("1", "5") == ("1", "2", "3", "5")


@pytest.mark.parametrize(
    ("how", "told"),
    [
        ({"vary": "tttl"}, "vary: expected one of ttl"),
        ({"keep": ["ttl", "retry-timeout", "loop-wait"]}, "no time-out to choose"),
        ({"at_most": {"fun": 1}}, "at_most: expected one of needless-failovers"),
    ],
)
def test_wrong_arguments_are_told(how: dict[str, object], told: str) -> None:
    """A minute of search would answer another question than was asked."""
    with pytest.raises(ValueError, match=told):
        sengu.tune("patroni-3-hosts", workers=1, **how)


def test_any_other_value_can_be_varied() -> None:
    """Only what sengu thinks of could be chosen."""
    given = DesignInput.of(["deck-redis"], {}, {})
    (quorum,) = _varied(given, ["sentinel.foo.quorum=2,3"], [])
    assert (quorum.system, quorum.key, quorum.today) == ("sentinel", "quorum", "2")
    (watched,) = _varied(given, ["down_after_milliseconds=7s,8s"], [])
    assert watched.tried == ("7s", "8s")


def test_several_designs_are_refused() -> None:
    """One of them would be left out in silence."""
    with pytest.raises(ValueError, match="name one design"):
        DesignInput.of(["deck-redis", "deck-mysql"], {}, {})
    with pytest.raises(SpecError, match="did you mean 'deck-redis'"):
        DesignInput.of(["deck-redys"], {}, {})


@pytest.mark.slow
def test_incidents_bring_what_years_bring() -> None:
    """The answer would be that of another system than `sengu run` simulates."""
    often = sengu.profile("cloud-2026").set("faults.zone-outage.every", "100000y")
    today = sengu.tune("patroni-haproxy", profile=often, vary="fall", workers=1).choices["today"]
    (years,) = sengu.run("patroni-haproxy", often, years=150, workers=1).summary().designs
    simulated = years.numbers["unserved_minutes_per_year"]
    assert simulated.low < today.mean_of("down_s") / 60 < simulated.high

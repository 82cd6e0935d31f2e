"""Rates from outage records reproduce the recorded number, with correct intervals."""

from collections.abc import Mapping
from dataclasses import replace
from datetime import datetime, timedelta
from functools import partial
from pathlib import Path

import numpy as np
import pytest

import sengu
from sengu.experiments.commands.learn.cause_keywords import NO_FAULT
from sengu.experiments.commands.learn.causes import CauseClassifier
from sengu.experiments.commands.learn.fault_effects import (
    InjectionResult,
    TrialSettings,
    measure_effects,
)
from sengu.experiments.commands.learn.observation_period import (
    YEAR,
    ObservationPeriod,
    infer_period,
    merge_spans,
)
from sengu.experiments.commands.learn.outage import ObservedSpan, Outage, Records
from sengu.experiments.commands.learn.profile import (
    LearningContext,
    estimate_profile,
    merge_overlapping,
)
from sengu.experiments.commands.learn.significance import (
    compute_compound_poisson_tail,
    compute_poisson_tail,
    describe_last_year,
    describe_trend,
)
from sengu.experiments.commands.learn.yearly_counts import CauseCount, count_in_years
from sengu.experiments.outcomes.consequences import Consequences
from sengu.experiments.results.statistics.rates import poisson_rate
from sengu.experiments.simulation.recording.driven_world import RunConfig
from sengu.experiments.simulation.recording.simulation import simulate
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.spec.catalogue import load_profile
from sengu.experiments.spec.profile import FaultSpec, ProfileSpec
from sengu.sim.clock import YEAR_NS, to_seconds
from sengu.sim.distributions import Counted, Distribution, Exponential, Fixed, Ranged, Weibull

YEAR_S = to_seconds(YEAR_NS)
EVIDENCE = load_profile("evidence-2026")[1]
NOW = datetime(2026, 12, 31)

# Twelve outages: three, two, and seven in the last year.
LIST = """\
start,end,cause
2024-02-11 03:12:00,2024-02-11 03:13:05,host crash pg1
2024-06-30 22:40:10,2024-06-30 22:41:02,vm paused
2024-10-02 14:01:00,2024-10-02 14:09:30,network between zones
2025-03-19 09:15:00,2025-03-19 09:15:41,host crash pg2
2025-09-08 01:30:00,2025-09-08 01:33:20,network between zones
2026-01-14 11:20:00,2026-01-14 11:21:10,host crash pg1
2026-03-03 05:05:00,2026-03-03 05:27:00,network between zones
2026-05-21 16:42:00,2026-05-21 16:42:48,vm paused
2026-07-09 02:10:00,2026-07-09 02:31:30,network between zones
2026-08-17 19:00:00,2026-08-17 19:01:05,host crash pg3
2026-10-28 13:33:00,2026-10-28 13:41:00,network between zones
2026-12-15 03:12:10,2026-12-15 03:13:21,vm paused
"""
WHOLE_YEARS = {"since": "2024-01-01", "until": "2027-01-01"}


@pytest.fixture
def outages(tmp_path: Path) -> Path:
    """The list as a file."""
    file = tmp_path / "outages.csv"
    file.write_text(LIST, encoding="utf-8")
    return file


def test_unlucky_year_is_distinguished_from_a_worse_system(outages: Path) -> None:
    """If this fails, a team would rebuild a system that was only unlucky."""
    learned = sengu.learn(outages, count=["hosts=5", "sites=3"], **WHOLE_YEARS)
    first, luck = learned.spec.description.splitlines()[:2]
    assert first == "12 outages in 3 years, from 2024-01-01 to 2027-01-01."
    assert luck == (
        "2026: 7 outages (expected 4), which happens by chance once in 9 years; 56 min of "
        "downtime (expected 23 min), which happens by chance once in 16 years."
    )
    cut = learned.spec.faults["zone-cut"]
    # Three links fail alone at 20 % of the rate, and three zones are cut off at 40 % of it.
    assert cut.every == Counted.from_event_count(5, 5.4)
    assert cut.whole_site == 0.8
    assert cut.lasts is not None
    assert cut.lasts.median_s == pytest.approx(600, rel=0.2)
    assert learned.spec.faults["disk-stall"].source.startswith(
        "not in your records; evidence-2026: "
    )


def _effect(down_s: float, *more: float, serving: str = "after repair") -> InjectionResult:
    """Return the effect of a fault with this downtime on each of its targets."""
    trials = [
        Consequences(
            seconds, 0, 0, serving if seconds else "never gone", "never gone", "never gone"
        )  # type: ignore[arg-type]
        for seconds in (down_s, *more)
    ]
    return InjectionResult(len(trials), {60.0: trials})


def _context(effects: Mapping[str, InjectionResult]) -> LearningContext:
    return LearningContext(
        "evidence-2026",
        EVIDENCE,
        EVIDENCE.faults,
        ObservedSpan(),
        NOW,
        design="shop",
        effects=lambda faults: effects,
    )


def _outages_a_year(fault: FaultSpec, effect: InjectionResult) -> float:
    assert fault.every is not None
    return YEAR_S / fault.every.mean_s * effect.expected_outages(fault.lasts, 30)


def test_simulated_outages_match_the_records() -> None:
    """If this fails, the rate would give only a third of the outages, because only one link in
    three causes them.
    """
    effects = {
        "zone-cut": _effect(1800, 0, 0),
        "host-crash": _effect(35, 0, 0, 0, serving="by itself"),
        "zone-outage": _effect(40, 2, 0, serving="by itself"),
    }
    starts = [datetime(2024, 1, 2) + timedelta(days=90 * at) for at in range(12)]
    cuts = [Outage(start, start + timedelta(minutes=9), "cut between zones") for start in starts]
    faults = estimate_profile([Records(tuple(cuts))], _context(effects)).faults
    per_year = {cause: _outages_a_year(faults[cause], effects[cause]) for cause in effects}
    assert per_year["zone-cut"] == pytest.approx(4, rel=0.02)
    # The base rate predicts 0.3 crashes, so their absence is weak evidence.
    assert per_year["host-crash"] == pytest.approx(0.1 * 1.2 / (1.2 + 0.3), rel=0.03)
    assert faults["zone-outage"].every == Counted.from_event_count(27, 1046 + 3)
    assert "none in 2.96 years, with 0.076 expected" in faults["zone-outage"].source


@pytest.mark.parametrize(("outages", "one_in"), [(300, 2), (205, 3)])
def test_moving_masters_add_no_extra_outages(outages: int, one_in: int) -> None:
    """If this fails, there would be too many outages, because two links in three are critical after
    a failover.
    """
    effects = {"zone-cut": _effect(1800, 0, 0)}
    starts = [datetime(2024, 1, 2) + timedelta(days=90 * at) for at in range(12)]
    cuts = [Outage(start, start + timedelta(minutes=9), "cut between zones") for start in starts]
    known = replace(
        _context(effects),
        count_in_years=lambda profile, thresholds: {"zone-cut": CauseCount(600, outages)},
    )
    (fault,) = (estimate_profile([Records(tuple(cuts))], known).faults[cause] for cause in effects)
    assert fault.every is not None
    assert YEAR_S / fault.every.mean_s * 3 / one_in == pytest.approx(4, rel=0.02)
    assert f"one in {one_in} such faults causes an outage in shop" in fault.source


DESIGN = """\
hosts: {pg1: a, pg2: b, pg3: c, web1: a, web2: b}
postgresql: {orders: [pg1, pg2, pg3]}
patroni: {orders: {postgresql: {use-pg-rewind: yes}}}
haproxy:
  lb:
    hosts: [web1, web2]
    listen: {orders: {of: orders, on-marked-down: shutdown-sessions}}
applications: {shop: {instances: [web1, web2], stores: [orders]}}
"""
SELDOM = {
    "title": "what came, and nothing else",
    "faults": {
        name: {**fault, "every": "10y", "lasts": "5min", "source": "a test"}
        for name, fault in {
            "host-crash": {"fault": "down", "on": "hosts"},
            "pause": {"fault": "hang", "on": "hosts"},
            "zone-cut": {"fault": "cut", "on": "site-paths"},
        }.items()
    },
}


@pytest.mark.slow
@pytest.mark.parametrize("whole_site", [0.0, 0.8])
def test_learned_profile_reproduces_the_outage_rate(outages: Path, whole_site: float) -> None:
    """If this fails, an SLO would be rejected for outages that the team never had; it had 4 a
    year.
    """
    design = sengu.design(DESIGN)
    base = sengu.profile(SELDOM).set("faults.zone-cut.whole-site", whole_site)
    learned = sengu.learn(outages, design=design, profile=base, workers=1, **WHOLE_YEARS)
    years = 150
    count = 0
    for number in range(years):
        order = RunConfig("", design.spec, "", learned.spec, seed=1, replication=number)
        incidents = simulate(order).rows["incidents"]
        count += sum(incident["total_downtime_s"] >= 20 for incident in incidents)
    # Both the profile's rate and this estimate have a standard error of 4 %.
    assert count / years == pytest.approx(4, rel=0.12)


def test_a_design_that_would_have_survived_is_questioned() -> None:
    """If this fails, a team would keep using a design that does not match its real system."""
    effects = {"zone-cut": _effect(0, 0, 0), "host-crash": _effect(35, serving="by itself")}
    cuts = [Outage(datetime(2024 + at, 5, 1), None, "cut between zones") for at in range(3)]
    known = LearningContext(
        **{**vars(_context(effects)), "span": ObservedSpan(datetime(2025, 1, 1))}
    )
    profile = estimate_profile([Records(tuple(cuts))], known)
    assert (
        "In shop, 'cut between zones' alone would cause no outage: "
        "does the design match your system?" in (profile.description.splitlines())
    )
    assert profile.faults["zone-cut"].every == Counted.from_event_count(2, 5.99)  # not that of 2024


def test_overlong_outage_is_reported_as_a_failed_failover() -> None:
    """If this fails, a team would buy more hosts, while its failover stays broken."""
    crashes = [
        Outage(datetime(2025, month, 1), datetime(2025, month, 1, 2), "host db1 crashed")
        for month in (1, 6, 11)
    ]
    known = _context({"host-crash": _effect(35, serving="by itself")})
    description = estimate_profile([Records(tuple(crashes))], known).description
    assert "from host-crash lasted 2 h (median), but shop should recover in 35 s" in description


def test_worsening_cause_is_reported() -> None:
    """If this fails, a failing link would be hidden in a total that looks normal."""
    links = [datetime(2025, 2, 1), *(datetime(2026, month, 1) for month in range(1, 9))]
    time = ObservationPeriod(datetime(2024, 1, 1), datetime(2026, 12, 23), assumed=False)
    trend = describe_trend("zone-cut", [Outage(start) for start in links], time)
    assert trend.startswith("zone-cut got worse: 8 in 2026, up from 0.5 a year.")
    assert describe_trend("zone-cut", [Outage(start) for start in links[:3]], time) == ""


def test_outages_without_a_cause_are_apportioned() -> None:
    """If this fails, a vague record such as "elevated error rates" would have no effect on the
    rates.
    """
    effects = {"host-crash": _effect(1800, *[1800] * 8), "zone-outage": _effect(1800)}
    known = replace(_context(effects), span=ObservedSpan(NOW - YEAR, NOW))

    def count_outages(*descriptions: str) -> dict[str, float]:
        outages = [
            Outage(NOW - timedelta(days=day), None, description)
            for day, description in enumerate(descriptions, start=1)
        ]
        faults = estimate_profile([Records(tuple(outages))], known).faults
        return {cause: _outages_a_year(faults[cause], effects[cause]) for cause in effects}

    vague = count_outages(*["elevated error rates"] * 5)
    assert sum(vague.values()) == pytest.approx(5, rel=0.01)
    mixed = count_outages(*["elevated error rates", "host crash"] * 3)
    assert mixed["host-crash"] == pytest.approx(6, rel=0.05)


def _learn_from_no_outages(every: object, years: float) -> Distribution:
    """Return the uptime of a fault that always causes an outage, after years without one."""
    fault = {"fault": "down", "on": "hosts", "every": every, "lasts": "5min"}
    base = sengu.profile({"faults": {"crash": fault}}).spec
    known = replace(
        _context({"crash": _effect(300)}), profile=base, span=ObservedSpan(NOW - years * YEAR, NOW)
    )
    learned = estimate_profile([Records(())], known).faults["crash"].every
    assert learned is not None
    return learned


@pytest.mark.parametrize(
    ("every", "years", "mtbf_years"),
    [
        # A count gains the years of the records.
        ({"distribution": "exponential", "events": 2, "years": 40}, 1, 41 / 2),
        ({"distribution": "exponential", "events": 2, "years": 1}, 9, 10 / 2),
        ({"distribution": "exponential", "events": 0, "years": 10}, 5, 15 / 0.5),
        # A rate without a range counts as one event.
        ({"distribution": "exponential", "mean": "20y"}, 1, 21),
        ({"distribution": "exponential", "mean": "0.1y"}, 3, 3.1),
        ({"distribution": "weibull", "shape": 3, "mean": "2y"}, 2, 4),
        # The 95 % interval of a gamma distribution with shape 4 spans a factor of 8.04.
        ({"distribution": "exponential", "mean": "1y", "low": "0.5y", "high": "4.02y"}, 4, 2),
        ({"distribution": "exponential", "mean": "1y", "low": "365d", "high": "366d"}, 4, 1),
    ],
)
def test_an_unseen_cause_gets_the_gamma_poisson_posterior(
    every: dict[str, object], years: float, mtbf_years: float
) -> None:
    """If this fails, a rate would fall by more, or less, than the absence of its fault shows."""
    learned = _learn_from_no_outages(every, years)
    assert learned.mean_s / YEAR_S == pytest.approx(mtbf_years, rel=0.01)
    assert isinstance(learned, Weibull) == (every["distribution"] == "weibull")


@pytest.mark.parametrize("years", [1, 5])
def test_known_rates_are_recovered_and_rare_ones_stay(years: int) -> None:
    """If this fails, a year without a zone's outage would make it ten times rarer, or the base
    profile would override what the records show.
    """
    words = {
        "host-crash": "host crash",
        "zone-cut": "cut between zones",
        "zone-outage": "zone lost",
        "zone-network": "zone unreachable",
    }
    # One of two targets is critical. Pauses predict many outages that the records never have.
    effects = dict.fromkeys(words, _effect(1800, 0)) | {"pause": _effect(1800, 1800)}
    base = {cause: _outages_a_year(EVIDENCE.faults[cause], effects[cause]) for cause in words}
    truth = base | {"host-crash": 8.0, "zone-cut": 5.0}
    known = replace(_context(effects), span=ObservedSpan(NOW - years * YEAR, NOW))

    draws = np.random.default_rng(years)
    ratios = {cause: list[float]() for cause in words}
    for _ in range(200):
        counts = {cause: draws.poisson(rate * years) for cause, rate in truth.items()}
        outages = [
            Outage(NOW - at * years * YEAR, None, words[cause])
            for cause, count in counts.items()
            for at in draws.random(count)
        ]
        faults = estimate_profile([Records(tuple(outages))], known).faults
        for cause, count in counts.items():
            learned = _outages_a_year(faults[cause], effects[cause])
            ratios[cause].append(learned / truth[cause])
            expected = count / years if count else base[cause]
            if count or cause in ("zone-outage", "zone-network"):
                assert learned == pytest.approx(expected, rel=0.01)

    # The standard error of the mean ratio is at most 3.2 %.
    assert np.mean(ratios["host-crash"]) == pytest.approx(1, abs=0.07)
    assert np.mean(ratios["zone-cut"]) == pytest.approx(1, abs=0.07)


SUPERVISED = """\
hosts: [a, b, ops]
redis: {shop: {master: a, replicas: [b], restart: 5s}}
sentinel: {shop: {processes: [a, b, ops]}}
applications: {web: [ops]}
"""


def _measure(design: str, *causes: str) -> dict[str, InjectionResult]:
    spec = sengu.parse_design(design).spec
    settings = TrialSettings(spec, 0, 1, lambda total: lambda finished: None)
    return measure_effects(settings, {cause: EVIDENCE.faults[cause] for cause in causes})


@pytest.mark.parametrize("where", ["a", "b", ""])
def test_a_recorded_crash_counts_although_the_simulated_one_is_short(where: str) -> None:
    """If this fails, two crashes of a master would become dozens a year, because the simulated
    restart is too quick to count as an outage.
    """
    crashes = [
        Outage(datetime(2026, month, 1), datetime(2026, month, 1, 0, 3), "redis crashed", where)
        for month in (3, 9)
    ]
    known = _context(_measure(SUPERVISED, "data-store-crash"))
    known = replace(known, span=ObservedSpan(NOW - YEAR, NOW))

    profile = estimate_profile([Records(tuple(crashes))], known)

    crash = profile.faults["data-store-crash"]
    assert crash.every == Counted.from_event_count(2, 1)
    assert "one in 2 such faults causes an outage" in crash.source
    assert "Simulated downtime counts as an outage from 30 s." in profile.description
    assert "For data-store-crash it counts from 3 s, because" in profile.description


@pytest.mark.slow
def test_the_rates_behind_simulated_records_are_recovered() -> None:
    """If this fails, `learn` and the simulator would disagree on what a rate means."""
    design = sengu.parse_design(
        "hosts: {a: x, b: y, ops: z}\nredis: {shop: {master: a, replicas: [b], restart: 5s}}\n"
        "sentinel: {shop: {processes: [a, b, ops]}}\napplications: {web: [ops]}\n"
    )
    words = {"data-store-crash": "redis crashed", "zone-cut": "cut between zones"}
    faults = {cause: EVIDENCE.faults[cause] for cause in (*words, "zone-outage")}
    base = EVIDENCE.model_copy(update={"faults": faults})
    rates = {"data-store-crash": Exponential(YEAR_S / 4), "zone-cut": Exponential(YEAR_S / 3)}
    changed = {cause: faults[cause].model_copy(update={"every": rates[cause]}) for cause in words}
    truth = base.model_copy(update={"faults": changed})

    years = 60
    since = NOW - years * YEAR
    outages = []
    for number in range(years):
        run = simulate(RunConfig("", design.spec, "", truth, seed=7, replication=number))
        for incident in run.rows["incidents"]:
            start = since + number * YEAR + timedelta(seconds=incident["start_s"])
            end = start + timedelta(seconds=incident["total_downtime_s"])
            if incident["total_downtime_s"] >= 5 and incident["cause"] in words:
                outages.append(Outage(start, end, words[incident["cause"]]))

    settings = TrialSettings(design.spec, 0, 1, lambda total: lambda finished: None)
    known = replace(
        _context({}),
        profile=base,
        span=ObservedSpan(since, NOW),
        effects=partial(measure_effects, settings),
        count_in_years=partial(count_in_years, settings),
    )
    learned = estimate_profile([Records(tuple(outages))], known).faults

    # Each cause has about 200 records, and so a standard error of 7 %.
    for cause, every in rates.items():
        assert learned[cause].every.mean_s == pytest.approx(every.mean_s, rel=0.2)
    unseen = learned["zone-outage"].every.mean_s / faults["zone-outage"].every.mean_s
    assert 1 <= unseen < 1.1


def _count_cuts_a_year(profile: ProfileSpec, design: str) -> float:
    """Return the rate of the cuts that a simulation of the design draws."""
    spec = sengu.parse_design(design).spec
    return sum(
        len(resolve_targets(fault, spec)) * YEAR_S / fault.every.mean_s
        for _, fault in profile.list_faults(spec.sites)
        if fault.fault in ("cut", "partition")
    )


@pytest.mark.parametrize("base", ["evidence-2026", "office-line", "no-faults"])
@pytest.mark.parametrize(
    ("count", "sites"), [("sites=2", 2), ("sites=3", 3), ("sites=5", 5), ("site-paths=6", 4)]
)
def test_counted_cuts_recur_as_often_as_they_were_recorded(
    outages: Path, base: str, count: str, sites: int
) -> None:
    """If this fails, a third site would cure split brain, or cuts of sites would lower the rate."""
    learned = sengu.learn(outages, profile=base, count=["hosts=5", count], **WHOLE_YEARS).spec
    hosts = ", ".join(f"h{number}: s{number}" for number in range(sites))
    design = f"hosts: {{{hosts}}}\nredis: [h0]\napplications: {{web: [h0]}}\n"

    assert learned.faults["zone-cut"].whole_site == (1 if base == "office-line" else 0.8)
    assert _count_cuts_a_year(learned, design) == pytest.approx(5 / 3, rel=0.01)


def test_cuts_of_whole_sites_count_among_the_outages_of_a_design() -> None:
    """If this fails, the rate would be fitted as if only single links failed."""
    design = "hosts: {db: a, web: b, ops: c}\nredis: {shop: [db]}\napplications: {web: [web]}\n"
    effects = _measure(design, "zone-cut")
    starts = [datetime(2026, month, 1) for month in (2, 5, 8)]
    cuts = [Outage(start, start + timedelta(minutes=30), "cut between zones") for start in starts]
    known = replace(_context(effects), span=ObservedSpan(NOW - YEAR, NOW))

    profile = estimate_profile([Records(tuple(cuts))], known)

    # Users need the link a-b (20 % of the rate), and the sites a and b (40 % each).
    cut = profile.faults["zone-cut"]
    assert (cut.every, cut.whole_site) == (Counted.from_event_count(3, 1), 0.8)
    assert "one in 1.8 such faults causes an outage" in cut.source
    assert _count_cuts_a_year(profile, design) == pytest.approx(3 * 1.8)


def test_pauses_of_milliseconds_predict_no_outages() -> None:
    """If this fails, pauses of 50 ms would count like those of 10 s, and become rarer because
    nobody recorded them.
    """
    effect = _measure(SUPERVISED, "live-migration")["live-migration"]
    assert effect.expected_outages(Fixed(10), 5) > 0
    assert effect.expected_outages(EVIDENCE.faults["live-migration"].lasts, 5) == 0


@pytest.mark.parametrize("years", [1, 3, 10])
def test_interval_of_a_rate_covers_the_true_rate(years: int) -> None:
    """If this fails, an SLO would rest on rates that look more certain than they are."""
    words = {
        "zone-cut": "cut between zones",
        "host-crash": "host crash",
        "zone-outage": "zone lost",
    }
    truth = {
        cause: YEAR_S / every.mean_s
        for cause in words
        if (every := EVIDENCE.faults[cause].every) is not None
    }
    # Enough critical targets for a few outages a year.
    targets = {"zone-cut": 300, "host-crash": 20, "zone-outage": 20}
    effects = {
        cause: InjectionResult(number, _effect(1800).by_duration)
        for cause, number in targets.items()
    }
    draws = np.random.default_rng(years)
    since, until = NOW - years * YEAR, NOW
    covered = []
    for _ in range(150):
        outages = [
            Outage(since + at * (until - since), None, words[cause])
            for cause, number in targets.items()
            for at in draws.random(draws.poisson(truth[cause] * number * years))
        ]
        known = _context(effects)
        known = LearningContext(**{**vars(known), "span": ObservedSpan(since, until)})
        faults = estimate_profile([Records(tuple(outages))], known).faults
        for cause, rate in truth.items():
            low, high = _get_range(faults[cause])
            covered.append(low <= rate <= high)
    assert np.mean(covered) >= 0.935


def _get_range(fault: FaultSpec) -> tuple[float, float]:
    match fault.every:
        case Counted(events=events, years=years):
            interval = poisson_rate(round(events), years)
            return interval.low or 0.0, interval.high or 0.0
        case Ranged(low_s=low_s, high_s=high_s):
            return YEAR_S / high_s, YEAR_S / low_s
    raise AssertionError(fault.every)


def test_host_records_count_faults_directly(tmp_path: Path) -> None:
    """If this fails, three years without a crash would give no estimate, or a rate of zero."""
    day = "Mon 2024-01-01 00:00:00 UTC"
    for host in ("db1", "db2"):
        boot = f" 0 {'0' * 32} {day} Fri 2027-01-01 00:00:00 UTC\n"
        (tmp_path / f"{host}.txt").write_text(boot, encoding="utf-8")
    learned = sengu.learn(*tmp_path.iterdir())
    assert learned.spec.description == "0 crashes in 6 years of 2 hosts."
    # The base rate of 0.1 a year rests on about 1.2 events, and predicts 0.6.
    every = learned.spec.faults["host-crash"].every
    assert YEAR_S / every.mean_s == pytest.approx(0.1 * 1.2 / (1.2 + 0.6), rel=0.03)


def test_files_of_the_same_machine_may_overlap() -> None:
    """If this fails, a year of Prometheus data in several files would be undercounted or counted
    twice.
    """
    months = [datetime(2026, month, 1) for month in range(1, 7)]
    spans = [
        ObservedSpan(months[0], months[2]),
        ObservedSpan(months[1], months[3]),
        ObservedSpan(months[4], None),
    ]
    assert merge_spans(spans) == [ObservedSpan(months[0], months[3]), ObservedSpan(months[4], None)]


def test_several_alerts_are_one_outage() -> None:
    """If this fails, ten pages in one night would count as ten outages."""
    start = datetime(2026, 1, 1)
    alerts = [
        Outage(
            start + timedelta(minutes=minute), start + timedelta(minutes=minute + 5), description
        )
        for minute, description in ((0, "db down"), (3, "errors"), (60, "db down"))
    ]
    first, second = merge_overlapping(alerts)
    assert (first.lasted_s, first.what, second.lasted_s) == (480, "db down; errors", 300)


@pytest.mark.parametrize(
    ("words", "cause"),
    [
        ("Kernel panic on server db3", "host-crash"),
        ("zone b lost its network", "zone-network"),
        ("Power failure in the data centre", "zone-outage"),
        ("Network partition between AZs", "zone-cut"),
        ("Redis killed by the OOM killer", "data-store-crash"),
        ("garbd crashed on the arbiter", "garbd-crash"),
        ("Patroni crashed", "patroni-crash"),
        ("EBS volume hung for minutes", "volume-outage"),
        ("Bad deploy of checkout", NO_FAULT),
        ("Elevated error rates", None),
        ("core switch", "zone-network"),
    ],
)
def test_keywords_map_to_faults(words: str, cause: str | None) -> None:
    """If this fails, outages would have to be sorted by hand."""
    causes = CauseClassifier(EVIDENCE.faults, {"Core Switch": "zone-network"}, EVIDENCE.faults)
    assert causes.classify(words) == cause


def test_observation_period_extends_beyond_the_outages() -> None:
    """If this fails, the rate would be inflated by counting only the time between the first and
    last outage.
    """
    starts = [datetime(2024, 2, 1), datetime(2025, 1, 1), datetime(2025, 12, 1)]
    time = infer_period(starts, ObservedSpan(), NOW)
    assert (time.since, time.until) == (datetime(2024, 1, 1), datetime(2026, 1, 1))
    assert (
        infer_period(starts, ObservedSpan(datetime(2023, 1, 1)), datetime(2025, 12, 24)).years > 2.9
    )
    with pytest.raises(ValueError, match="add --since"):
        infer_period(starts[:1], ObservedSpan(), NOW)


def test_tail_probabilities_of_counts_and_durations() -> None:
    """If this fails, an unlucky year would be judged against the wrong distribution."""
    assert compute_poisson_tail(7, 4) == pytest.approx(0.1107, abs=1e-4)
    # With a single duration, the total gives the same probability as the count.
    assert compute_compound_poisson_tail(700, 4, [100]) == pytest.approx(
        compute_poisson_tail(7, 4), abs=1e-3
    )
    quiet = [Outage(datetime(2024, 1, 1) + timedelta(days=day)) for day in range(0, 700, 70)]
    time = ObservationPeriod(datetime(2024, 1, 1), datetime(2027, 1, 1), False)
    assert describe_last_year(quiet, time).startswith(
        "2026: 0 outages (expected 3), which happens by chance once in"
    )


@pytest.mark.parametrize(("where", "is_blamed"), [("hall1", True), ("PG1", True), ("hall2", False)])
def test_a_failover_is_blamed_only_where_one_is_possible(where: str, is_blamed: bool) -> None:
    """If this fails, a team would debug a failover that is impossible after the loss of its
    majority site.
    """
    design = sengu.parse_design(
        "hosts: {db1: {site: hall1, also: pg1}, db2: hall2, witness: hall2, a: hall1, b: hall2}\n"
        "postgresql: {stock: [db1, db2]}\npatroni: [stock]\netcd: {members: [db1, db2, witness]}\n"
        "applications: {depot: {instances: [a, b], stores: {stock: {tcp-user-timeout: 10s}}}}\n"
    )
    fault = EVIDENCE.faults["zone-outage"]
    settings = TrialSettings(design.spec, 0, 1, lambda total: lambda finished: None)
    effects = measure_effects(settings, {"zone-outage": fault})
    starts = (datetime(2024, 1, 2), datetime(2025, 6, 2))
    outages = [Outage(start, start + timedelta(minutes=35), "power", where) for start in starts]
    description = estimate_profile([Records(tuple(outages))], _context(effects)).description
    assert ("the failover did not work" in description) == is_blamed


@pytest.mark.parametrize("both_s", [0.0, 297.0, 304.0])
def test_downtime_during_a_split_brain_is_part_of_an_outage(both_s: float) -> None:
    """If this fails, an outage of 304 s counts as 7 s, and its cause gets too high a rate."""
    waited = Consequences(
        304.0, both_s, 0, "after repair", "after repair", "never gone", both_s=both_s
    )
    recovered = replace(waited, serving="by itself")

    assert InjectionResult(1, {300.0: [waited]}).expected_outages(None, 30) == 1
    assert InjectionResult(1, {300.0: [waited]}).lasts_until_repair(300.0)
    assert InjectionResult(1, {300.0: [recovered]}).find_failover_time_s("") == 304.0


def test_a_log_of_every_crash_is_recognised() -> None:
    """If this fails, crashes that nobody noticed would silently multiply the rate."""
    design = sengu.parse_design(
        "hosts: [a, b, ops]\nredis: {shop: [a, b]}\nsentinel: {shop: {processes: [a, b, ops]}}\n"
        "applications: {web: [a, b]}\n"
    )
    settings = TrialSettings(design.spec, 0, 1, lambda total: lambda finished: None)
    effects = measure_effects(settings, {"host-crash": EVIDENCE.faults["host-crash"]})

    def describe(*hosts: str) -> str:
        outages = [
            Outage(datetime(2025, month, 1), datetime(2025, month, 1, 1), "host crash", host)
            for month, host in enumerate(hosts, start=1)
        ]
        return estimate_profile([Records(tuple(outages))], _context(effects)).description

    # The replica may have been the master at the time.
    plausible = describe("a", "b", "b", "ops")
    assert "users noticed every" in plausible and "--count" in plausible
    with pytest.warns(UserWarning, match="users would not notice"):
        refuted = describe("a", "ops", "ops")
    assert "2 records are of 'ops'" in refuted and "did not work" not in refuted

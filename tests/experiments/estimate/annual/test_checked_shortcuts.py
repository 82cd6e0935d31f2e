"""Each shortcut of the annual model checks its precondition, and recovers if that fails."""

from math import exp

import pytest

import sengu
from sengu.experiments.estimate.annual import chains, routes
from sengu.experiments.estimate.annual.batches import forget_outcomes
from sengu.experiments.estimate.annual.estimator import FULL, ROUGH
from sengu.experiments.estimate.annual.incidents import NotIntegrable, release_worlds
from sengu.experiments.estimate.annual.integration import Integration
from sengu.experiments.estimate.annual.sources import list_sources
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.spec.parts import SHARED, DesignParts, SideEffects
from tests.experiments.estimate.annual.small_cases import ALONE, ONE_WAY, estimate, fault, profile

PEOPLE = {"crew": 1, "acknowledge": "5min", "fix": "45min", "restart": "3min"}
PEOPLE |= {"manual-failover": "30min"}
FENCED = {
    "hosts": dict.fromkeys(("d1", "d2", "ops", "web"), "dc"),
    "redis": {"cache": {"master": "d1", "replicas": ["d2"], "appendonly": True}},
    "mysql": {"db": ["d1", "d2"]},
    "mysqlfailover": {"monitor": {"host": "ops", "exec-before": "power-off-old-master"}},
    "applications": {"site": {"instances": ["web"], "stores": ["cache", "db"]}},
}
SAME_HOSTS = {
    "hosts": {"d1": "east", "d2": "west", "ops": "west", "web": "east"},
    "redis": {"cache": ["d1", "d2"]},
    "sentinel": {"cache": {"processes": ["d1", "d2", "ops"], "down-after-milliseconds": "5s"}},
    "mysql": {"db": ["d1", "d2"]},
    "mysqlfailover": {"monitor": "ops"},
    "applications": {"site": {"instances": ["web"], "stores": ["cache", "db"]}},
}
CRASHES_AND_FLAPS = profile(
    crash=fault("down", ["d1"], "10y", "1h"), flap=fault("cut", "site-paths", "1y", "20s")
) | {"people": PEOPLE}
"""A crash moves both masters to d2, and a flap only that of Redis."""


@pytest.fixture(autouse=True)
def _forget_incidents():
    yield
    forget_outcomes()
    release_worlds()


def integrate(design, rates, effort=ROUGH):
    design, rates = sengu.Design.of(design).spec, sengu.Profile.of(rates).spec
    integration = Integration(design, rates, list_sources(design, rates), seed=0)
    integration.run(effort, lambda share: None)
    return integration


# What a fault touches -----------------------------------------------------------------------------


def test_fencing_stops_the_other_stores_of_a_host() -> None:
    """A MySQL failover would look harmless, although it powers off the only Redis master."""
    rates = profile(logins=fault("logins", ["mysql@d1"], "100y", "5min")) | {"people": PEOPLE}
    year = estimate(FENCED, rates, rough=True)
    assert not year.fallback
    assert (
        year.mean_of("total_downtime_s") > 0.01 * 30 * 60 * 0.9
    )  # Redis waits for a manual failover.


def test_the_fault_table_sees_what_fencing_stops() -> None:
    """The table would list seconds for a fault that `inject` shows to last for many minutes."""
    faults = sengu.faults(FENCED, trials=1, workers=1)
    (outcome,) = (each for each in faults.outcomes if each.fault == "logins mysql@d1")
    assert outcome.trials[0].side_effects.hosts == {"d1"}
    assert outcome.trials[0].total_downtime_s > 600


def test_only_the_parts_concerned_are_merged() -> None:
    """One fenced host would multiply the states of all stores."""
    design = FENCED | {
        "hosts": FENCED["hosts"] | {"q": "dc"},
        "redis": FENCED["redis"] | {"queue": ["q"]},
        "applications": {"site": {"instances": ["web"], "stores": ["cache", "db", "queue"]}},
    }
    rates = profile(logins=fault("logins", ["mysql@d1"], "100y", "5min")) | {"people": PEOPLE}
    parts = integrate(design, rates).parts
    assert [sorted(parts.stores_of(name)) for name in parts.names] == [
        [],
        ["cache", "db"],
        ["queue"],
    ]
    assert sorted(parts.design_of("cache").stores) == ["cache", "db"]


def test_restarting_a_shared_program_needs_the_whole_design() -> None:
    """The other stores' clients would not notice that a failover restarts their resolver."""
    design = sengu.Design.of(FENCED).spec
    parts, effects = DesignParts(design), SideEffects(processes=frozenset({"site1@web"}))
    parts = parts.with_couplings(parts.find_couplings("db", frozenset({"db"}), effects))
    assert parts.names == (SHARED, "cache", "db")
    assert parts.design_of("db") is design
    assert parts.design_of("cache") is not design


# Worlds and their states --------------------------------------------------------------------------


def test_a_joint_state_is_reached_by_the_fault_that_moves_only_its_part() -> None:
    """The state "Redis on d2, MySQL on d1" would be simulated with both masters on one host."""
    integration = integrate(SAME_HOSTS, CRASHES_AND_FLAPS)
    table = integration.table()
    placements = {sum((table.masters[state] for state in joint), ()) for joint in table.joint}
    assert ("redis@d2", "mysql@d1") in placements
    assert not integration.parts.couplings


def test_parts_are_merged_if_a_likely_joint_state_is_not_reached(monkeypatch) -> None:
    """A world that misses its state would silently stand in for it."""
    expected = estimate(SAME_HOSTS, CRASHES_AND_FLAPS).mean_of("total_downtime_s")
    forget_outcomes()
    monkeypatch.setattr(routes, "_STEPS_PER_PART", 0)
    (coupling,) = integrate(SAME_HOSTS, CRASHES_AND_FLAPS, FULL).parts.couplings
    assert coupling.parts >= {"cache", "db"}
    year = estimate(SAME_HOSTS, CRASHES_AND_FLAPS)
    assert not year.fallback
    assert year.mean_of("total_downtime_s") == pytest.approx(expected, rel=0.1)


def test_likely_states_beyond_the_limit_need_whole_years(monkeypatch) -> None:
    """Most of the service life would count as a state that merely looks similar."""
    monkeypatch.setattr(chains, "_MAX_STATES", 1)
    with pytest.raises(NotIntegrable, match="too many states"):
        integrate(ONE_WAY, profile(crash=fault("down", ["a"], "1y", "1h")))


# Probes and random after-effects ------------------------------------------------------------------


def test_losing_part_of_a_zone_counts_although_losing_all_of_it_is_harmless() -> None:
    """The largest cause of a design whose callers prefer their own subnet would be missing."""
    hosts = {
        f"{role}{number}": {"site": site, "address": f"10.0.{number}.{last}/24"}
        for number, site in ((1, "a"), (2, "b"))
        for role, last in (("web", 11), ("api", 21))
    }
    design = {
        "hosts": hosts,
        "hosts-file": {"entries": {"api": ["api1", "api2"]}, "multi": True},
        "applications": {
            "web": {"instances": ["web1", "web2"], "calls": {"api": {"resolver": "system"}}},
            "api": {"instances": ["api1", "api2"]},
        },
    }
    year = estimate(design, profile(zone=fault("down", "sites", "10y", "4h", share=0.25)))
    assert year.mean_of("total_downtime_s") == pytest.approx(
        2 / 10 * 0.25 * 0.75 * 4 * 3600, rel=0.1
    )


def at_boot(on, p_fault, lasts):
    return {"fault": "isolate", "on": on, "at-boot": p_fault, "lasts": lasts, "source": "made up"}


@pytest.mark.parametrize("seed", range(3))
def test_an_at_boot_fault_has_its_own_share_with_every_seed(seed) -> None:
    """It would follow every crash or none, by seed, and count as a part of the crash."""
    lasts = {"law": "lognormal", "median": "5h", "log-sd": 0.5}
    rates = profile(crash=fault("down", ["db"], "1y", "1h"), boot=at_boot(["db"], "10%", lasts))
    by_cause = estimate(ALONE, rates, seed).downtime_by_cause
    assert by_cause["crash"] == pytest.approx(3600 + 120, rel=0.02)
    assert by_cause["boot"] == pytest.approx(0.1 * (5 * 3600 * exp(0.5**2 / 2) - 120), rel=0.05)


def test_at_boot_faults_of_one_outage_share_its_harm() -> None:
    """Two hosts that boot together would each be charged with the same downtime."""
    design = ALONE | {"hosts": {"db": "east", "web": "east"}}
    rates = profile(power=fault("down", "sites", "1y", "1h"), boot=at_boot("hosts", "50%", "10h"))
    year = estimate(design, rates)
    assert year.downtime_by_cause["boot"] == pytest.approx(0.75 * 10 * 3600, rel=0.1)
    assert year.downtime_by_cause["power"] == pytest.approx(3600 + 120, rel=0.02)


def test_an_at_boot_fault_is_not_charged_with_the_harm_of_another() -> None:
    """One outage would count several times in a risk, and harmless hosts would get a share."""
    design = ALONE | {"hosts": dict.fromkeys(("a-idle", "db", "web", "z-idle"), "east")}
    boot = at_boot(["a-idle", "db", "z-idle"], "50%", "10h")
    year = estimate(design, profile(power=fault("down", "sites", "1y", "1h"), boot=boot))
    for host, expected_s in {"a-idle": 0, "db": 0.5 * 10 * 3600, "z-idle": 0}.items():
        own = year.restrict_to(each for each in year.faults if each.source.name == f"boot {host}")
        assert own.mean_of("total_downtime_s") == pytest.approx(expected_s, rel=0.05, abs=1)


def test_a_stored_study_keeps_its_at_boot_faults(tmp_path) -> None:
    """A reopened study would lose the source, or draw other years from it."""
    rates = profile(crash=fault("down", ["db"], "1y", "1h"), boot=at_boot(["db"], "10%", "5h"))
    saved = sengu.run(ALONE, rates, out=tmp_path / "study", workers=1)
    assert sengu.open_study(tmp_path / "study").frame.equals(saved.frame)


# Small samples ------------------------------------------------------------------------------------


def test_two_quick_restarts_do_not_hide_a_race() -> None:
    """A third of the risk would be missed if the first crashes all end before a failover."""
    design = sengu.design("deck-mysql").set("mysqlfailover.monitor.pings", 10)
    trials = sengu.inject(design, "kill mysql@db01 at 60s", trials=600, workers=1).frame
    year = estimate_year(design.spec, sengu.profile("two-regions").spec, seed=1)
    crashes = [each for each in year.faults if each.source.cause == "data-store-crash"]
    expected = crashes[0].source.per_year * (trials["split_brain_s"] > 0).mean()
    splits = year.restrict_to(crashes).mean_of("long_split_brains")
    assert splits == pytest.approx(expected, rel=0.3)

"""Minimal profiles, and profiles that name a site which only some of the designs have."""

import pytest

import sengu
from sengu.experiments.commands.base.planning import StudyRequest, build_study
from sengu.experiments.estimate.profile_targets import fit_profile


def design(name: str, third_site: str) -> sengu.Design:
    hosts = {"a": "east", "b": "west", "c": third_site}
    blocks = {"redis": ["a", "b"], "sentinel": ["a", "b", "c"], "applications": {"web": ["c"]}}
    return sengu.design({"hosts": hosts, **blocks}).named(name)


def profile(*sites: str) -> sengu.Profile:
    fault = {"fault": "down", "on": [*sites], "mtbf": "1y", "mttr": "2h"}
    return sengu.profile({"faults": {"site-loss": fault}})


def test_a_profile_needs_no_title_or_source() -> None:
    """If this fails, a first profile would be refused twice before it runs."""
    assert profile("east").spec.faults["site-loss"].source == "assumed"


def test_a_site_of_one_design_is_skipped_in_the_other() -> None:
    """If this fails, comparing two sites with three would need a dummy host; a typo would go
    unnoticed.
    """
    designs = [design("two", "west"), design("three", "north")]
    study = build_study(designs, profile("east", "north"), StudyRequest(years=1))
    assert [point.profile.faults["site-loss"].on for point in study.points] == [
        ("east",),
        ("east", "north"),
    ]
    with pytest.raises(sengu.SpecError, match="nroth"):
        build_study(designs, profile("east", "nroth"), StudyRequest(years=1))


SITES = {"east": ["a", "d"], "west": ["b", "e"], "north": ["c"]}
SHOP = sengu.design(
    {
        "hosts": SITES,
        "redis": {"kv": ["a", "b"]},
        "sentinel": {"kv": {"processes": ["a", "b", "d"]}},
        "mysql": {"db": ["d", "e"]},
        "mysqlfailover": {"monitor": "a"},
        "applications": {"web": ["a", "b"]},
    }
)


def kills(*targets: str) -> sengu.Profile:
    return sengu.profile({"faults": {"crash": {"fault": "kill", "on": [*targets], "mtbf": "1y"}}})


@pytest.mark.parametrize(
    ("setting", "targets", "expected"),
    [
        ("mysqlfailover.monitor.host=c", ["monitor@a"], ["monitor@c"]),
        ("mysqlfailover.monitor.host=c", ["monitor"], ["monitor"]),
        ("mysqlfailover.monitor.host=c", ["monitor@a", "monitor@c"], ["monitor@c"]),
        ("mysqlfailover.monitor.host=c", ["monitor@b"], ["monitor@b"]),
        ("sentinel.kv.processes=[c, a, b]", ["s3@d", "redis@a"], ["s3@c", "redis@a"]),
        ("sentinel.kv.processes=[b, d, e]", ["s1@a", "s2@b"], ["s3@e", "s1@b"]),
        ("sentinel.kv.processes={s1: a, s3: c, s2: e}", ["s3@d"], ["s3@c"]),
        ("sentinel.kv.processes=[a, b]", ["s1@a", "s3@d"], ["s1@a"]),
        ("applications.web.instances=[a, c]", ["web2@b"], ["web2@c"]),
        ("redis.kv.replicas=[c]", ["redis@b"], ["redis@c"]),
    ],
    ids=[
        "monitor",
        "short name",
        "both are listed",
        "typo",
        "Sentinel",
        "renumbered Sentinels",
        "two Sentinels",
        "removed",
        "application",
        "replica",
    ],
)
def test_a_target_follows_its_process(setting, targets, expected) -> None:
    """If this fails, a moved process would never fail, or the search for changes would crash."""
    changed = sengu.Design.of(SHOP, [setting])
    fitted = fit_profile(kills(*targets).spec, changed.spec, [SHOP.spec])
    assert list(fitted.faults["crash"].on) == expected


def test_planned_work_follows_its_process() -> None:
    """If this fails, the estimate of a moved monitor would crash at its first upgrade."""
    work = sengu.profile({"planned": {"upgrade": {"on": ["monitor@a"], "every": "30d"}}})
    changed = sengu.Design.of(SHOP, ["mysqlfailover.monitor.host=c"])
    assert fit_profile(work.spec, changed.spec, [SHOP.spec]).planned["upgrade"].on == ("monitor@c",)


def test_a_site_that_a_change_empties_is_dropped() -> None:
    """If this fails, moving the last host out of a listed site would crash the search."""
    changed = sengu.Design.of(SHOP, ["hosts.c.site=west"])
    fitted = fit_profile(profile("east", "north").spec, changed.spec, [SHOP.spec])
    assert fitted.faults["site-loss"].on == ("east",)


def test_a_saved_design_says_where_the_process_runs() -> None:
    """If this fails, the advised design alone would be refused without the name to write."""
    saved = sengu.Design.of(SHOP, ["mysqlfailover.monitor.host=c"]).named("saved")
    request = StudyRequest(years=1)
    with pytest.raises(sengu.SpecError, match="not run on a; if it has moved, write monitor@c"):
        build_study(saved, kills("monitor@a"), request)

    study = build_study([SHOP, saved], kills("monitor@a"), request)
    targets = [point.profile.faults["crash"].on for point in study.points]
    assert targets == [("monitor@a",), ("monitor@c",)]

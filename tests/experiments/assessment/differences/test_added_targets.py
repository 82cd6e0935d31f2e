"""What the advice adds to a design fails like the parts that it copies."""

import pytest

import sengu
from sengu.experiments.assessment.differences.added_targets import extend_profile
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.estimate.annual.sources import list_sources
from sengu.experiments.spec.profile import ProfileSpec

SHOP = sengu.parse_design("""
hosts: {a: east, b: west, w: west, x: east}
redis: {shop: [a, b]}
sentinel: {shop: [a, b, w]}
applications: {web: {instances: [x], stores: [shop]}}
""")
REPLICA = ("hosts.c=west", "redis.shop.replicas=[b, c]")
FAR_REPLICA = ("hosts.c=north", "redis.shop.replicas=[b, c]")
INSTANCE = ("hosts.y=east", "applications.web.instances.web2=y")


def make_profile(kind: str, *lists: object, **options: object) -> ProfileSpec:
    """Return a profile with one fault of this kind for each list of targets."""
    common = {"fault": kind, "mtbf": "1y", "mttr": "1h", **options}
    faults = {f"fault{number}": {**common, "on": on} for number, on in enumerate(lists)}
    return sengu.profile({"faults": faults}).spec


def list_added(profile: ProfileSpec, settings: tuple[str, ...]) -> list[set[str]]:
    """Return the targets that each fault gains in the changed design."""
    extended = extend_profile(profile, SHOP.spec, sengu.Design.of(SHOP, settings).spec)
    return [{*fault.on} - {*profile.faults[name].on} for name, fault in extended.faults.items()]


@pytest.mark.parametrize(
    ("settings", "kind", "targets", "added"),
    [
        (REPLICA, "down", ["a", "b"], {"c"}),
        (REPLICA, "down", ["a"], {"c"}),
        (REPLICA, "down", ["x"], set()),
        (REPLICA, "down", "hosts", set()),
        (REPLICA, "hang", ["redis@a", "redis@b"], {"redis@c"}),
        (REPLICA, "hang", ["s1"], set()),
        (REPLICA, "cut", ["x-a", "x-b"], {"x-c"}),
        (REPLICA, "down", ["east", "west"], set()),
        (FAR_REPLICA, "down", ["east", "west"], {"north"}),
        (FAR_REPLICA, "partition", ["west"], {"north"}),
        (FAR_REPLICA, "cut", ["east-west"], {"north-west", "east-north"}),
        (INSTANCE, "down", ["a", "b"], set()),
        (INSTANCE, "down", ["a", "b", "x"], {"y"}),
        (("redis.shop.replicas=[b, w]",), "down", ["a", "b"], {"w"}),
        (("sentinel.shop.quorum=3",), "down", ["a", "b"], set()),
    ],
)
def test_a_new_part_gets_the_faults_of_its_role(
    settings: tuple[str, ...], kind: str, targets: object, added: set[str]
) -> None:
    """If this fails, the advice gains from a host that never fails, or pays for another's fault."""
    assert list_added(make_profile(kind, targets), settings) == [added]


def test_a_new_host_copies_only_one_host() -> None:
    """If this fails, a rate for each host gives the new one the sum of all rates."""
    assert list_added(make_profile("down", ["a"], ["b"]), REPLICA) == [set(), {"c"}]


def test_a_common_cause_stays_within_its_sites() -> None:
    """If this fails, a third site fails whenever the first two do, and is never worth its price."""
    profile = make_profile("down", ["a", "b"], together=True)

    assert list_added(profile, REPLICA) == [{"c"}]
    assert list_added(profile, FAR_REPLICA) == [set()]


def test_planned_work_includes_a_new_host() -> None:
    """If this fails, the new replica is never rebooted."""
    profile = sengu.profile({"planned": {"patch": {"on": ["a", "b"], "every": "30d"}}}).spec
    extended = extend_profile(profile, SHOP.spec, sengu.Design.of(SHOP, REPLICA).spec)

    assert extended.planned["patch"].on == ("a", "b", "c")


@pytest.mark.parametrize(
    ("kind", "targets", "selector"),
    [("down", ["a", "b", "w", "x"], "hosts"), ("cut", ["east-west"], "site-paths")],
)
def test_the_search_treats_a_full_list_like_its_selector(
    kind: str, targets: list[str], selector: str
) -> None:
    """If this fails, two profiles that mean the same for a design get different advice."""
    changed = sengu.Design.of(SHOP, FAR_REPLICA).spec

    def name_sources(on: object) -> set[str]:
        evaluator = FixEvaluator(SHOP, map, profile=make_profile(kind, on))
        return {
            source.name for source in list_sources(changed, evaluator.variants.profile_for(changed))
        }

    assert name_sources(targets) == name_sources(selector)

"""The kind of sites and links in a design, and what readers are told of the rates that decide."""

from __future__ import annotations

import pytest

from sengu.experiments.api.designs import parse_design
from sengu.experiments.spec.catalogue import load_profile, split_overrides
from sengu.experiments.study.analysis.assumed_rates import KINDS, describe_rates, infer_site_kind
from sengu.models.assembly.design.design import DesignSpec

YEAR_S = 365.25 * 86_400


def between(sites: str, network: str = "{}", witness: str = "") -> DesignSpec:
    """Two databases at two sites, or at one, and perhaps a witness elsewhere."""
    first, second = sites.split()
    hosts = f"{{db1: {first}, db2: {second}{f', w: {witness}' if witness else ''}}}"
    text = (
        f"hosts: {hosts}\nnetwork: {network}\npostgresql: {{shop: [db1, db2]}}\npatroni: [shop]\n"
    )
    return parse_design(f"{text}applications: {{app: [db1, db2]}}\n").spec


@pytest.mark.parametrize(
    ("design", "kind"),
    [
        (between("east west", "{between-sites: 0.5ms}"), "zones"),
        (between("fra ber", "{between-sites: 8ms}"), "regions"),
        (between("fra ber", witness="office"), "regions"),
        (between("fra office"), "offices"),
        (between("room-a room-b", "{between-sites: 0.5ms}"), "rooms"),
        (between("server-room server-room"), "rooms"),
        (between("fra ber", "{sites: rooms}"), "rooms"),
        (between("fra fra"), "zones"),
        (between("az1 az2"), "zones"),
        (between("zone-a zone-b"), "zones"),
        (between("eu-central-1a eu-central-1b"), "zones"),
        (between("eu-central-1a eu-west-1a"), "regions"),
    ],
)
def test_a_design_has_the_rates_of_its_rooms_and_links(design: DesignSpec, kind: str) -> None:
    """Two rooms of a factory would be promised what holds for the zones of a cloud."""
    guess = infer_site_kind(design)
    assert guess.kind == kind
    profile = load_profile(guess.profile)[1]
    (whose, *_) = describe_rates(design, guess.profile, profile, [])
    assert f"{KINDS[kind].words} ({guess.profile})" in whose
    assert ("The link between two sites fails" in whose) == (len(design.sites) > 1)


def test_a_profile_that_does_not_fit_is_told() -> None:
    """Six nines for two regions would come without a word on their link."""
    design, (name, profile) = between("fra ber"), load_profile("evidence-2026")
    (told,) = describe_rates(design, name, profile, [])
    assert "sites. For regions with a WAN between them: --profile two-regions" in told
    assert "fails once in 230 years" in told
    (told,) = describe_rates(design, *load_profile("two-regions"), [])
    assert "5 ms are assumed between sites. For zones of one cloud region: --profile" in told
    near = between("east west", "{between-sites: 0.5ms}")
    (told,) = describe_rates(near, *load_profile("own-rooms"), [])
    assert told.startswith("The rates are those of server rooms of your own (own-rooms). The link")


@pytest.mark.parametrize("name", [one.profile for one in KINDS.values()])
def test_the_rate_that_decides_comes_with_the_command_that_changes_it(name: str) -> None:
    """A reader would copy a command that is refused, or that changes nothing."""
    profile = load_profile(name)[1]
    for cause, fault in profile.faults.items():
        *_, told = describe_rates(between("fra ber"), name, profile, ["aftermath", cause])
        assert f"Main cause: {cause} (assumed MTBF " in told
        _, changes = split_overrides([told.rpartition("--set ")[2]])
        changed = load_profile(name, changes)[1].faults[cause]
        assert changed.every is not None
        assert fault.every is not None
        assert changed.every.mean_s <= YEAR_S != fault.every.mean_s


def test_a_rate_that_the_user_chose_is_not_called_assumed() -> None:
    """Users would be advised to replace their own rate with their own rate."""
    design, (name, shipped) = between("fra ber"), load_profile("two-regions")
    overridden = load_profile(name, ["faults.path-outage.every.mean=1d"])[1]
    for profile_name, spec in ((name, overridden), ("mine", shipped)):
        profile = spec.model_copy(update={"extends": None})
        *_, sentence = describe_rates(design, profile_name, profile, ["path-outage"])
        assert sentence.startswith("Main cause: path-outage (MTBF ") and "--set" not in sentence
    derived = shipped.model_copy(update={"extends": name})
    *_, sentence = describe_rates(design, "mine", derived, ["path-outage"])
    assert "To use your own rate" in sentence


def test_the_rate_of_a_link_is_marked_as_a_sum_of_causes() -> None:
    """The total would seem to contradict the MTBF of the main cause in the next line."""
    (sentence,) = describe_rates(between("fra ber"), *load_profile("two-regions"), [])
    assert sentence.endswith(" causes together.")

"""Inferring the kind of a design's sites, and describing the assumed rates."""

import pytest

import sengu
from sengu.experiments.api.designs import parse_design
from sengu.experiments.spec.catalogue import load_profile, split_overrides
from sengu.experiments.spec.site_kinds import KINDS, infer_site_kind
from sengu.experiments.text.estimates.assumed_rates import (
    TARGET_LABELS,
    describe_frequency,
    describe_mistakes,
    describe_profile_guess,
    describe_profile_mismatch,
    describe_rates,
    describe_study_rates,
    profile_site_kind,
)
from sengu.models.assembly.design.design import DesignSpec

YEAR_S = 365.25 * 86_400


def two_databases(sites: str, network: str = "{}", witness: str = "") -> DesignSpec:
    """Return a design with two databases at the given sites, and an optional witness."""
    first, second = sites.split()
    hosts = f"{{db1: {first}, db2: {second}{f', w: {witness}' if witness else ''}}}"
    text = f"hosts: {hosts}\nnetwork: {network}\npostgresql: {{shop: [db1, db2]}}\n"
    text += "patroni: {shop: {postgresql: {use-pg-rewind: yes}}}\n"
    return parse_design(f"{text}applications: {{app: [db1, db2]}}\n").spec


@pytest.mark.parametrize(
    ("design", "kind"),
    [
        (two_databases("east west", "{between-sites: 0.5ms}"), "zones"),
        (two_databases("fra ber", "{between-sites: 8ms}"), "regions"),
        (two_databases("fra ber", witness="office"), "regions"),
        (two_databases("fra office"), "offices"),
        (two_databases("room-a room-b", "{between-sites: 0.5ms}"), "rooms"),
        (two_databases("server-room server-room"), "rooms"),
        (two_databases("fra ber", "{sites: rooms}"), "rooms"),
        (two_databases("fra fra"), "zones"),
        (two_databases("az1 az2"), "zones"),
        (two_databases("zone-a zone-b"), "zones"),
        (two_databases("eu-central-1a eu-central-1b"), "zones"),
        (two_databases("eu-central-1a eu-west-1a"), "regions"),
    ],
)
def test_the_kind_of_sites_is_inferred(design: DesignSpec, kind: str) -> None:
    """If this fails, two server rooms would get the failure rates of cloud zones."""
    guess = infer_site_kind(design)
    assert guess.kind == kind
    profile = load_profile(guess.profile)[1]
    (sentence, *_) = describe_rates(design, guess.profile, profile, [])
    assert f"{KINDS[kind].words} ({guess.profile})" in sentence
    assert ("Each link between sites fails" in sentence) == (len(design.sites) > 1)


def test_a_profile_that_does_not_fit_is_reported() -> None:
    """If this fails, two regions would get six nines without a warning about their link."""
    design, (name, profile) = two_databases("fra ber"), load_profile("evidence-2026")
    (sentence,) = describe_rates(design, name, profile, [])
    assert "is assumed. For regions connected by a WAN: --profile two-regions" in sentence
    assert "fails once in 230 years" in sentence
    assert [*describe_profile_mismatch(design, name, profile)] == [sentence.partition(" Each")[0]]
    assert not [*describe_profile_mismatch(design, *load_profile("two-regions"))]
    near = two_databases("east west", "{between-sites: 0.5ms}")
    (sentence,) = describe_rates(near, *load_profile("own-rooms"), [])
    assert sentence.startswith(
        "The failure rates are for on-premises server rooms (own-rooms). Each link"
    )


@pytest.mark.parametrize("name", [one.profile for one in KINDS.values()])
def test_the_main_cause_comes_with_a_working_override(name: str) -> None:
    """If this fails, a reader would copy a command that is refused, or that changes nothing."""
    profile = load_profile(name)[1]
    for cause, fault in profile.faults.items():
        *_, sentence = describe_rates(two_databases("fra ber"), name, profile, ["aftermath", cause])
        assert f"Main cause: {cause} (MTBF " in sentence
        _, changes = split_overrides([sentence.rpartition("--set ")[2]])
        changed = load_profile(name, changes)[1].faults[cause]
        assert changed.every is not None
        assert fault.every is not None
        assert changed.every.mean_s <= YEAR_S != fault.every.mean_s


def test_a_rate_that_the_user_chose_gets_no_hint() -> None:
    """If this fails, users would be advised to replace their own rate with their own rate."""
    design, (name, shipped) = two_databases("fra ber"), load_profile("cloud-2015")
    overridden = load_profile(name, ["faults.path-outage.mtbf=1d"])[1]
    for profile_name, spec in ((name, overridden), ("mine", shipped)):
        profile = spec.model_copy(update={"extends": None})
        *_, sentence = describe_rates(design, profile_name, profile, ["path-outage"])
        assert sentence.startswith("Main cause: path-outage (MTBF ") and "--set" not in sentence
    derived = shipped.model_copy(update={"extends": name})
    *_, sentence = describe_rates(design, "mine", derived, ["path-outage"])
    assert "--set" not in sentence, "whoever has a profile file edits that"


def test_the_rate_of_a_link_is_marked_as_a_sum_of_causes() -> None:
    """If this fails, the total would seem to contradict the MTBF of the main cause in the next
    line.
    """
    (sentence,) = describe_rates(two_databases("fra ber"), *load_profile("cloud-2015"), [])
    assert sentence.endswith(" causes combined.")


def test_the_main_cause_names_its_design_if_designs_differ(tmp_path) -> None:
    """If this fails, a study would name a cause that does not lead in the design at hand."""
    common = "redis: {shop: [a]}\napplications: {web: [b]}\n"
    (tmp_path / "near.yaml").write_text(f"hosts: {{a: east, b: east}}\n{common}")
    (tmp_path / "far.yaml").write_text(f"hosts: {{a: east, b: west}}\n{common}")
    (tmp_path / "rates.yaml").write_text(
        "faults:\n"
        "  crash: {fault: down, on: hosts, mtbf: 30d, mttr: 5min}\n"
        "  link: {fault: cut, on: site-paths, mtbf: 30d, mttr: 20min}\n"
    )

    def describe(*designs: str) -> str:
        paths = [tmp_path / f"{design}.yaml" for design in designs]
        results = sengu.run(paths, profile=tmp_path / "rates.yaml", years=5, workers=1)
        return " ".join(describe_study_rates(results._stored))

    assert "Main cause for far: link (" in describe("near", "far")
    assert "Main cause: crash (" in describe("near")


@pytest.mark.parametrize("name", ["two-regions", "own-rooms", "office-line", "evidence-2026"])
def test_a_changed_profile_is_for_the_same_sites(name: str) -> None:
    """If this fails, setting an MTBF turns regions into the zones of the profile's base."""
    shipped = sengu.profile(name)
    for copy in (shipped.set("faults.host-crash.mtbf", "90d"), shipped.named("ours")):
        assert profile_site_kind(copy.name, copy.spec).profile == name


def test_a_shared_selector_is_not_named_after_one_system() -> None:
    """If this fails, a plain MySQL server is called a Galera node."""
    assert TARGET_LABELS["mysql"] == "each MySQL"
    assert TARGET_LABELS["consul-agents"] == "each Consul agent"


@pytest.mark.parametrize(
    ("sites", "guess", "other"),
    [
        ("a b", "regions", "evidence-2026"),
        ("az1 az2", "zones", "two-regions"),
        ("fra fra", "zones", "own-rooms"),
        ("room1 room2", "rooms", "evidence-2026"),
    ],
)
def test_a_guessed_profile_comes_with_the_other_likely_one(
    sites: str, guess: str, other: str
) -> None:
    """If this fails, renaming the sites changes the downtime 80-fold without a word."""
    (text,) = describe_profile_guess([two_databases(sites)])
    assert text.startswith("Profile guessed for ") and f" {guess}. For " in text
    assert text.endswith(f"--profile {other}.")
    assert not [*describe_profile_guess([two_databases(sites, "{sites: rooms}")])]


def test_only_an_unchanged_assumed_rate_is_a_guess() -> None:
    """If this fails, a measured rate or the user's own is called sengu's guess."""
    own = {"fault": "down", "on": "hosts", "mtbf": "1y", "mttr": "1h", "source": "assumed"}
    profile = sengu.profile({"extends": "own-rooms", "faults": {"host-crash": own}})
    assert describe_frequency("pause", profile.spec) == "each host, 180 days (guess)"
    assert describe_frequency("zone-outage", profile.spec) == "each site, 3 years"
    assert describe_frequency("host-crash", profile.spec) == "each host, 1 year"
    changed = profile.set("faults.pause.every.mean", "30d")
    assert describe_frequency("pause", changed.spec) == "each host, 30 days"
    cloud = load_profile("cloud-2026")[1]
    assert "guess" not in describe_frequency("host-crash", cloud), "only its duration is assumed"
    assert "guess" in describe_frequency("zone-outage", cloud)


def test_operator_mistakes_are_said_to_be_excluded_unless_a_profile_has_them() -> None:
    """If this fails, a profile that only has mistakes is offered as a way to add them."""
    (text,) = describe_mistakes([load_profile("cloud-2015")[1]])
    assert text.endswith("--profile mistakes estimates them separately.")
    assert not [*describe_mistakes([sengu.profile({"extends": "mistakes"}).spec])]
    typo = {"fault": "down", "on": "hosts", "mtbf": "1y", "mttr": "1h"}
    (text,) = describe_mistakes([sengu.profile({"faults": {"typo": typo}}).spec])
    assert text.endswith("unless your profile lists them.")

"""A source is shown only with the numbers that it supports."""

import json

import pytest

import sengu
from sengu.experiments.commands.review.assumptions import list_profile_entries
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.provenance import find_provenance
from sengu.experiments.study.serialization import from_json
from sengu.experiments.text.estimates.assumed_rates import describe_frequency, profile_site_kind
from tests.support.paths import STORED_STUDIES


def provenance_of(profile, name="host-crash"):
    return {entry.name: entry.provenance for entry in list_profile_entries(profile.spec)}[name]


def extend(**changes):
    return sengu.profile({"extends": "two-regions", "faults": {"host-crash": changes}})


@pytest.mark.parametrize(
    ("profile", "name", "status"),
    [
        ("clean-lab", "process-crash", "assumed"),
        ("clean-lab", "host-crash", "sourced"),
        ("cloud-2015", "path-outage", "partly assumed"),
        ("two-regions", "host-crash", "sourced"),
        ("own-rooms", "operators", "partly assumed"),
    ],
)
def test_assumptions_are_marked(profile, name, status) -> None:
    """An assumed rate would look like a measured one."""
    assert provenance_of(sengu.profile(profile), name).status == status


@pytest.mark.parametrize("name", sengu.profiles())
def test_every_shipped_fault_is_recognised(name) -> None:
    """A fault would lack its record, or count as changed in a saved copy of its profile."""
    for cause, fault in sengu.parse_profile(sengu.profile(name).yaml).spec.faults.items():
        assert find_provenance(cause, fault).source == fault.source
        changed = fault.model_copy(update={"at_boot": 0.9})
        assert "your own value" in find_provenance(cause, changed).source


def test_a_changed_rate_is_the_users_own() -> None:
    """The review would credit GitLab with a rate that the user chose."""
    shipped = sengu.profile("evidence-2026")
    for changed in (
        shipped.set("faults.host-crash.mtbf", "90d"),
        shipped.set("faults.host-crash.every.mean", "90d"),
        extend(mtbf="90d"),
        extend(mtbf="1y", source="our logs").set("faults.host-crash.mtbf", "90d"),
        sengu.parse_profile(shipped.text.replace("mean: 3650d", "mean: 900d")),
    ):
        assert provenance_of(changed)[:2] == (
            "assumed",
            "assumed: your own value, without a source",
        )


def test_other_changes_are_marked() -> None:
    """A repair time of an hour would be supported by a source that says minutes."""
    status, source, _ = provenance_of(extend(mttr="1h"))
    assert status == "partly assumed"
    assert source.startswith("Changed by you: duration.")
    slow = sengu.profile("own-rooms").set("people.fix", "8h")
    assert provenance_of(slow, "operators").source.startswith("Changed by you: fix.")


@pytest.mark.parametrize(
    ("source", "status"), [("our log (2014)", "as stated"), ("Assumed: yearly", "assumed")]
)
def test_a_users_source_is_shown_as_written(source, status) -> None:
    """The page would vouch for a source that sengu does not know."""
    assert provenance_of(extend(mtbf="1y", source=source)) == (status, source, False)


def test_an_inherited_share_is_printed() -> None:
    """Two profiles with the same description would differ threefold in their downtime."""
    partial = sengu.profile({"extends": "two-regions", "faults": {"zone-outage": {"mtbf": "1y"}}})
    assert describe_frequency("zone-outage", partial.spec) == "24 % of each site, 1 year"
    whole = partial.set("faults.zone-outage.share", None)
    assert describe_frequency("zone-outage", whole.spec) == "each site, 1 year"


def test_former_wordings_are_recognised() -> None:
    """A stored study would lose its "(guess)" marks, or its kind of sites."""
    document = json.loads((STORED_STUDIES / "0.1.0b-decided/spec.json").read_bytes())
    stored = from_json(document["profiles"]["cloud-2015"], ProfileSpec)
    current = sengu.profile("cloud-2015").spec
    for cause, fault in stored.faults.items():
        expected = find_provenance(cause, current.faults[cause])
        assert find_provenance(cause, fault) == expected._replace(source=fault.source)
    copy = ProfileSpec(title="Own server rooms, with a cable between them")
    assert profile_site_kind("copy", copy).profile == "own-rooms"

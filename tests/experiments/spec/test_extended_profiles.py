"""`extends`: a profile that inherits from another."""

import json
from pathlib import Path

import pytest

from sengu.experiments.api.designs import Profile, parse_profile
from sengu.experiments.commands.check.documents import describe_document
from sengu.experiments.spec.catalogue import load_profile
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.shipped import shipped

OWN = """\
title: ours
extends: {extends}
faults:
  zone-cut: {{fault: cut, on: site-paths, every: 7d, lasts: 1min, source: our log}}
"""


def test_profile_inherits_from_its_base(tmp_path: Path) -> None:
    """If this fails, an on-premises profile would have to repeat the rates of every program."""
    (tmp_path / "ours.yaml").write_text(OWN.format(extends="own-rooms"), encoding="utf-8")
    (tmp_path / "more.yaml").write_text("title: more\nextends: ours.yaml\n", encoding="utf-8")
    _, base = load_profile("own-rooms")
    spec = Profile.of(tmp_path / "more.yaml").spec
    assert spec.title == "more"
    assert spec.faults["zone-cut"].source == "our log"
    assert spec.faults | {"zone-cut": base.faults["zone-cut"]} == base.faults
    assert spec.people == base.people
    # The resolved YAML does not depend on the working directory.
    assert spec.extends == "own-rooms"
    reloaded = parse_profile(Profile.of(tmp_path / "more.yaml").yaml).spec
    assert reloaded.faults["zone-cut"] == spec.faults["zone-cut"]


def test_the_resolved_yaml_of_a_profile_without_a_base_loads() -> None:
    """If this fails, a saved copy of a profile is refused for its empty `extends`."""
    profile = Profile.of("clean-lab")
    assert profile.spec.extends is None
    assert parse_profile(profile.yaml).spec == profile.spec


@pytest.mark.parametrize(
    ("extends", "message"),
    [
        ("own-room", "there is no such profile; did you mean 'own-rooms'?"),
        ("ours.yaml", "this profile extends itself"),
        ("[a]", "expected the name of a profile, got a list"),
    ],
)
def test_invalid_base_is_reported_with_its_line(tmp_path: Path, extends: str, message: str) -> None:
    """If this fails, loading would loop forever, or the error would name a file that the user did
    not write.
    """
    file = tmp_path / "ours.yaml"
    file.write_text(OWN.format(extends=extends), encoding="utf-8")
    with pytest.raises(SpecError) as caught:
        load_profile(str(file))
    assert str(caught.value) == f"{file}:2:10: {message}"


def test_check_counts_inherited_faults(tmp_path: Path) -> None:
    """If this fails, `sengu check` would report one kind of fault and nobody to repair it."""
    (tmp_path / "ours.yaml").write_text(OWN.format(extends="own-rooms"), encoding="utf-8")
    own, base = (describe_document(word)[0] for word in (str(tmp_path / "ours.yaml"), "own-rooms"))
    assert own == base.replace("own-rooms", "ours")


def test_omitted_people_values_are_those_of_the_default_profile() -> None:
    """If this fails, an operator restarts a program in 100 ms, or unused values are required."""
    faults = "faults: {crash: {fault: down, on: hosts, mtbf: 1y, mttr: 1h}}\n"
    people = parse_profile(f"{faults}people: {{}}").spec.people
    expected = Profile.of("evidence-2026").spec.people
    assert people == expected.model_copy(update={"source": "assumed"})


def test_omitted_people_values_are_inherited() -> None:
    """If this fails, a profile that changes one response time loses the others of its base."""
    people = parse_profile("extends: cloud-2015\npeople: {manual_failover: 1h}").spec.people
    base = Profile.of("cloud-2015").spec.people
    assert (people.fix, people.source) == (base.fix, "assumed")
    assert people.manual_failover.mean_s == 3600


@pytest.mark.parametrize(
    ("name", "key", "value"),
    [
        ("host-crash", "mtbf", "2y"),
        ("host-crash", "mtbf", "{distribution: weibull, shape: 1.5, mean: 2y}"),
        ("host-crash", "mttr", "20min"),
        ("host-crash", "on", "[db1]"),
        ("host-crash", "at_boot", "0.1"),
        ("zone-outage", "mttr", "20min"),
        ("zone-outage", "repaired_by", "crew"),
        ("zone-outage", "fault", "isolate"),
    ],
)
def test_a_partial_fault_is_applied_like_an_override(name: str, key: str, value: str) -> None:
    """If this fails, a new rate needs the whole fault, or keeps the source of the old rate."""
    spec = parse_profile(f"extends: own-rooms\nfaults: {{{name}: {{{key}: {value}}}}}").spec
    overrides = [f"faults.{name}.{key}={value}"]
    assert spec.faults == load_profile("own-rooms", overrides)[1].faults


@pytest.mark.parametrize("base", shipped("profile"))
def test_every_inherited_fault_takes_new_means(base: str) -> None:
    """If this fails, the form of a shipped distribution decides whether a user can change it."""
    faults = load_profile(base)[1].faults
    changes = {name: {"mtbf": "2d", "source": "ours"} for name in faults}
    for name in (name for name, fault in faults.items() if fault.lasts):
        changes[name]["mttr"] = "3s"
    for fault in parse_profile(
        json.dumps({"extends": base, "faults": changes})
    ).spec.faults.values():
        assert fault.every.mean_s == pytest.approx(172_800)
        assert "low" not in fault.model_dump(mode="json")["every"]
        assert fault.lasts is None or fault.lasts.mean_s == pytest.approx(3)
        assert fault.source == "ours"


@pytest.mark.parametrize(
    ("fault", "message"),
    [
        ("host-crash: {mtbf: 1y, every: 2y}", "named twice"),
        ("host-crash: {mttr: 1h, repaired-by: crew}", "not both"),
        ("host-crash: {mtbf: often}", "often"),
        ("host-crash: {mean: 1y}", "unknown key"),
        ("host-crsh: {mtbf: 1y}", "did you mean 'host-crash'"),
        ("host-crash: {fault: down, on: hosts, mttr: 1h}", "needs either every"),
    ],
)
def test_a_wrong_change_is_reported_at_its_line(fault: str, message: str) -> None:
    """If this fails, one of two conflicting keys wins silently, or the base profile is blamed."""
    with pytest.raises(SpecError, match=message) as raised:
        parse_profile(f"extends: own-rooms\nfaults:\n  {fault}")
    assert raised.value.line == 3

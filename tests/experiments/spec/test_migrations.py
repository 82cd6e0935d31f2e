"""Designs that earlier releases wrote keep their meaning."""

from __future__ import annotations

from pathlib import Path

import pytest

import sengu
from sengu.experiments.spec.catalogue import find, load_design
from sengu.experiments.spec.rewriting.editing import apply_settings
from sengu.experiments.study.serialization import from_json, to_json
from sengu.experiments.study.spec_json import FORMAT, migrate
from sengu.models.assembly.design.design import DesignSpec


def write_consul(keys: str) -> str:
    """Return a shipped design with these lines in place of Consul's version."""
    return find("design", "deck-names").text.replace("version: 0.5.2", keys)


@pytest.mark.parametrize(
    ("keys", "version"),
    [
        ("era: '2015'", "0.5.2"),
        ("era: 2015", "0.5.2"),
        ("era: new", "1.19.2"),
        ("era: '2015'\n  version: 0.9.3", "0.9.3"),
        ("era: new\n  version: 1.10", "1.10"),
    ],
)
def test_an_era_becomes_a_version(keys: str, version: str) -> None:
    """If this fails, saved output of `sengu show` is refused, or gets another Consul."""
    design = sengu.parse_design(write_consul(keys))

    assert design.spec == load_design("deck-names", [f"consul.version={version}"])[1]
    assert " era:" not in design.yaml


def test_the_version_of_a_file_with_an_era_can_be_changed() -> None:
    """If this fails, `--set consul.version` conflicts with the era, or saves a file that does."""
    text = write_consul("era: '2015'")
    changed = sengu.parse_design(text).set("consul.version", "1.7.2")
    saved = apply_settings(text, ["consul.version=1.7.2"])

    assert changed.spec == load_design("deck-names", ["consul.version=1.7.2"])[1]
    assert sengu.parse_design(saved).spec == changed.spec


@pytest.mark.parametrize("keys", ["era: new\n  version: 0.5.2", "era: old"])
def test_an_era_that_cannot_be_migrated_is_refused(keys: str) -> None:
    """If this fails, the key is silently ignored."""
    with pytest.raises(sengu.SpecError, match="version replaces it"):
        sengu.parse_design(write_consul(keys))


@pytest.mark.parametrize("has_version", [False, True])
def test_a_stored_era_becomes_a_version(has_version: bool) -> None:
    """If this fails, a study with Consul does not open, or reports another version."""
    design = load_design("deck-names")[1]
    stored = to_json(design)
    stored["consul"]["era"] = "2015"
    if not has_version:
        del stored["consul"]["version"]

    document = migrate({"format": FORMAT, "designs": {"talk": stored}}, Path("results"))

    assert from_json(document["designs"]["talk"], DesignSpec) == design

"""A slip in the name of a site must not silently add a site."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.configs import check_design
from sengu.experiments.assessment.differences.violations import count_violations
from tests.support.deployments import write

RULE = "site-spelled-twice"
DESIGN = """hosts:
  a: east
  b: %s
  c: %s
redis: {cache: [a, b]}
sentinel: {cache: {quorum: 2, processes: [a, b, c]}}
applications: {shop: {instances: [a], stores: {cache: {}}}}
"""


@pytest.mark.parametrize(
    ("usual", "other"),
    [
        ("west", "West"),
        ("eu-west", "eu_west"),
        ("dc1", "DC-1"),
        ("dc1", "dc01"),
        ("a.fra", "a-fra"),
    ],
)
def test_both_spellings_are_named(usual: str, other: str) -> None:
    """If this fails, a third site that does not exist hides a majority at one site."""
    design = sengu.parse_design(DESIGN % (usual, other))
    (breach,) = [each.breach for each in check_design(design) if each.rule.name == RULE]

    assert breach.values == f"'{other}' and '{usual}' count as two sites"
    assert breach.mark.line == 4
    assert count_violations(design.spec)[RULE] == 1


@pytest.mark.parametrize(
    "sites", [("west", "west"), ("zone-a", "zone-b"), ("dc1", "dc10"), ("dc1-1", "dc11")]
)
def test_similar_sites_are_no_slip(sites: tuple[str, str]) -> None:
    """If this fails, numbered zones get a warning."""
    assert RULE not in count_violations(sengu.parse_design(DESIGN % sites).spec)


def test_the_sites_of_configuration_files_are_compared(tmp_path: Path) -> None:
    """If this fails, the same slip in ``--site`` goes unnoticed."""
    write(tmp_path, {"consul.hcl": 'bootstrap_expect = 3\nretry_join = ["a", "b", "c"]'})
    findings = sengu.check(tmp_path, sites={"a": "east", "b": "west", "c": "West"})
    assert [finding.rule.name for finding in findings] == [RULE]

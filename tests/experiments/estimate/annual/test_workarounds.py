"""The annual model agrees with whole years where operators work around the faults."""

import pytest
from ruamel.yaml import YAML

import sengu
from tests.support.paths import ROOT
from tests.validation.campaign.annual import Contrast, compare_with_years
from tests.validation.campaign.cases import Case, read_profile

DESIGNS = sorted((ROOT / "tests/experiments/simulation/lasting_outages").glob("*.yaml"))
HOURS = {"distribution": "uniform", "low": "10min", "high": "6h"}
FAULTS = {
    "site": {"fault": "down", "on": "sites", "mtbf": "1y", "lasts": HOURS},
    "link": {"fault": "cut", "on": "site-paths", "mtbf": "1y", "lasts": HOURS},
    "host": {"fault": "down", "on": "hosts", "mtbf": "2y", "lasts": HOURS},
}


@pytest.mark.slow
@pytest.mark.parametrize("path", DESIGNS, ids=lambda path: path.stem)
def test_the_model_agrees_with_whole_years(path):
    """A remedy would leave state behind that single incidents miss, such as a lifted quorum."""
    profile = sengu.profile({"faults": FAULTS, "people": read_profile("evidence-2026")["people"]})
    case = Case(seed=1, document=YAML(typ="safe").load(path))

    figures = compare_with_years(case, profile, goals=["downtime"])
    assert not Contrast(*figures["downtime"]).is_undecided
    assert not figures["recoveries"]

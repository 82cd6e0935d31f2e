"""A sweep measures the load whenever its points spread their requests differently."""

from types import SimpleNamespace

import sengu
from sengu.experiments.estimate.analysis.loads import has_uneven_loads
from tests.support.paths import ROOT


def test_a_shuffle_that_happens_to_be_sorted_still_counts() -> None:
    """With seed 3, the hosts experiment would say nothing about the load."""
    design, profile = sengu.design(ROOT / "notebooks/baseline.yaml"), sengu.profile("two-regions")
    by_name, shuffled = (
        SimpleNamespace(
            design=design.set("names.consul-template.order", order).spec, profile=profile.spec
        )
        for order in ("by-name", "shuffled")
    )
    assert has_uneven_loads([by_name, shuffled], seed=3)
    assert not has_uneven_loads([by_name, by_name], seed=3)

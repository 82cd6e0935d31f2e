"""A legend lists each design, whatever its name."""

import pytest
from matplotlib.figure import Figure

import sengu

CRASHES = {"faults": {"crash": {"fault": "down", "on": ["a"], "mtbf": "1y", "mttr": "1h"}}}
SHOP = sengu.parse_design("""
hosts: [a, b, c, web]
redis: {shop: [a, b]}
sentinel: {shop: {processes: [a, b, c], down-after-milliseconds: 5s}}
applications: {web: [web]}
""")


@pytest.fixture(scope="module")
def results():
    slow = SHOP.set("sentinel.shop.down-after-milliseconds", "1min", name="_slow")
    return sengu.run([SHOP, slow], CRASHES, years=10, workers=1)


@pytest.mark.parametrize("kind", ["ccdf", "paired", "pareto"])
def test_a_name_may_begin_with_an_underscore(results, kind):
    """If this fails, matplotlib would take the design's label for a private one, and omit it."""
    ax = Figure(figsize=(4, 4)).subplots()
    results.figure(kind, ax=ax)
    labels = ax.texts if kind == "ccdf" else ax.get_legend().get_texts()
    assert any(text.get_text().lstrip("2 ").startswith("_slow") for text in labels)

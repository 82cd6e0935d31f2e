"""The records of the metrics, and the tables that are derived from them."""

import pytest

from sengu.experiments.estimate.annual.harm import (
    DOWN,
    LONG,
    LOST,
    MEASURED,
    SPLIT,
    coefficients_of,
)
from sengu.experiments.results.metrics import (
    COUNTERS,
    FAILOVER_COUNTERS,
    MODELLED,
    REPORTED_COUNTERS,
    STATE_DURATIONS,
    Metric,
)
from sengu.experiments.results.schema import RUNS


@pytest.mark.parametrize(
    "metric", [*FAILOVER_COUNTERS, *COUNTERS, *STATE_DURATIONS], ids=lambda metric: metric.column
)
def test_a_mean_is_named_after_a_column_of_runs(metric: Metric) -> None:
    """If this fails, a summary cannot read the metric, or reports it for a study that lacks it."""
    assert metric.column in [column.name for column in RUNS]
    assert metric.number == f"{metric.column}_per_year"


def test_a_reported_counter_has_all_its_names() -> None:
    """If this fails, a sweep cannot select, name or estimate one of its counters."""
    for counter in REPORTED_COUNTERS:
        assert counter.word
        assert counter.name
        assert counter in MODELLED


def test_the_annual_model_knows_each_modelled_metric() -> None:
    """If this fails, the summary of an annual estimate asks for a harm that does not exist."""
    for metric in MODELLED:
        assert coefficients_of(metric.harm, ()).any()


def test_the_harm_vector_begins_with_the_headline() -> None:
    """If this fails, code that indexes a harm vector reads the wrong harm."""
    names = [MEASURED[index] for index in (DOWN, SPLIT, LOST, LONG)]
    assert names == ["total_downtime_s", "split_brain_s", "writes_lost", "long_split_brains"]

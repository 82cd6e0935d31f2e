"""SciPy distributions and series of Timedeltas are accepted as distributions."""

import re

import numpy as np
import pandas as pd
import pytest
from scipy import stats

import sengu
from tests.experiments.estimate.annual.small_cases import ALONE

REPAIRS = pd.Series(pd.to_timedelta([30, 90.5, 600], unit="s"))
MTTR = "faults.crash.mttr"


def crashes(mttr):
    return {"faults": {"crash": {"fault": "down", "on": "hosts", "mtbf": "1y", "mttr": mttr}}}


def read_both_ways(mttr):
    from_dict = sengu.profile(crashes(mttr)).spec.faults["crash"].lasts
    assert sengu.profile(crashes("1h")).set(MTTR, mttr).spec.faults["crash"].lasts == from_dict
    return from_dict


@pytest.mark.parametrize(
    "frozen",
    [
        stats.expon(scale=3600),
        stats.expon(0, np.float64(1e8 / 3)),
        stats.weibull_min(1.5, 0, 900),
        stats.weibull_min(c=0.7, scale=900),
        stats.lognorm(*stats.lognorm.fit([30, 90, 600], floc=0)),
        stats.gamma(2.5, scale=40),
        stats.erlang(a=3, scale=40),
        stats.uniform(60, 120),
    ],
)
def test_a_scipy_distribution_keeps_its_quantiles(frozen) -> None:
    """A parameter would be mistaken for another, and a fit would silently change."""
    distribution = read_both_ways(frozen)
    for p in (0.05, 0.5, 0.99):
        assert distribution.quantile(p) == pytest.approx(frozen.ppf(p))


@pytest.mark.parametrize(
    "series",
    [
        REPAIRS,
        REPAIRS.to_numpy(),
        REPAIRS.astype(object),
        pd.TimedeltaIndex(REPAIRS),
        {"distribution": "empirical", "values": REPAIRS},
    ],
)
def test_timedeltas_are_an_empirical_distribution(series) -> None:
    """A column of an incident table would have to be converted by hand."""
    assert read_both_ways(series).values_s == (30, 90.5, 600)


@pytest.mark.parametrize(
    ("value", "advice"),
    [
        (stats.expon(3600), "expon(scale=3600)"),
        (stats.lognorm(1, 5, 60), "floc=0"),
        (stats.uniform(-5, 10), "loc=-5"),
        (stats.gamma(-1), "one positive number"),
        (stats.expon(scale=[1, 2]), "one positive number"),
        (stats.expon(scale=np.timedelta64(3600 * 10**9, "ns")), "one positive number"),
        (stats.expon, "has no parameters"),
        (stats.pareto(2), "pd.to_timedelta"),
        (stats.poisson(2), "weibull_min"),
        (stats.Normal(), "weibull_min"),
        (pd.Series([30.0, 60.0]), "pd.to_timedelta"),
        (REPAIRS.diff(), ".dropna()"),
    ],
)
def test_a_refusal_shows_the_form_that_works(value, advice) -> None:
    """A shift or a unit would be guessed, or the user would not know what to write."""
    with pytest.raises((ValueError, sengu.SpecError), match=re.escape(advice)):
        sengu.profile(crashes(value))


def test_a_profile_has_a_readable_name() -> None:
    """Tables would say "under profile", or list a thousand durations."""
    ours = sengu.profile(crashes("1h"), name="ours")
    changed = ours.set(MTTR, pd.to_timedelta([60] * 1000, unit="s"))
    assert changed.name == "ours, mttr=empirical(1000 values, mean 60s, median 60s)"


def test_a_swept_series_gives_one_value_to_each_row() -> None:
    """A sweep of timedeltas would become one distribution, or a profile's series would be lost."""
    sweep = sengu.sweep(ALONE, crashes(REPAIRS), {"hosts.db.boot": REPAIRS}, years=1, workers=1)
    assert sweep.frame["boot_s"].tolist() == [30, 90.5, 600]

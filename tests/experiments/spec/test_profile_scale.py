"""A profile's ``scale``, and the shape of a fault's distribution as a setting."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

import sengu
from sengu.experiments.commands.base.current_values import find_current
from sengu.experiments.commands.review.assumptions import list_profile_entries
from sengu.experiments.estimate.analysis.sweep.grid import Variation
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.results.statistics.unknown_rates import has_uncertain_rate, rate_bounds
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.serialization import from_json, to_json
from sengu.experiments.text.estimates.assumed_rates import describe_frequency
from sengu.sim.distributions import Weibull, distribution_from_mapping, divide_durations

DESIGN = {
    "hosts": {"a": "east", "b": "west"},
    "redis": {"cache": {"master": "a", "replicas": ["b"]}},
    "applications": {"web": {"instances": ["b"], "stores": ["cache"]}},
}


def write_profile(days: int) -> dict:
    """Return a profile whose MTBFs are all multiples of some days."""
    ranged = {"mean": f"{4 * days}d", "low": f"{days}d", "high": f"{9 * days}d"}
    worn = {"distribution": "weibull", "shape": 3, "mean": f"{2 * days}d"}
    faults = {
        "cut": {"fault": "cut", "on": "site-paths", "every": {"law": "exponential", **ranged}},
        "wear": {"fault": "down", "on": ["a"], "every": worn},
        "crash": {"fault": "down", "on": ["b"], "every": {"events": 5, "years": days / 10}},
    }
    return {"faults": {name: fault | {"lasts": "2min"} for name, fault in faults.items()}}


@pytest.mark.parametrize(
    "written",
    [
        "30d",
        {"law": "exponential", "mean": "4y"},
        {"law": "exponential", "events": 0, "years": 30},
        {"law": "exponential", "mean": "4y", "low": "1y", "high": "9y"},
        {"law": "weibull", "shape": 0.7, "mean": "1y"},
        {"law": "lognormal", "median": "1y", "log-sd": 1.2},
        {"law": "gamma", "shape": 2, "mean": "1y"},
        {"law": "uniform", "low": "1d", "high": "9d"},
        {"law": "empirical", "values": ["1d", "5d", "9d"]},
        {"law": "mixture", "of": [{"weight": 1, "law": "1d"}, {"weight": 3, "law": "9d"}]},
    ],
)
@given(divisor=st.floats(0.01, 100), u=st.floats(0.01, 0.99))
def test_every_draw_is_divided(written, divisor, u) -> None:
    """A scale would change the shape of a distribution, or its family."""
    original = distribution_from_mapping(written)
    scaled = divide_durations(original, divisor)
    assert type(scaled) is type(original)
    assert scaled.value_at(u) == pytest.approx(original.value_at(u) / divisor)


def test_a_scale_gives_the_estimates_of_edited_mtbfs() -> None:
    """Some part of a simulation would read the rates without their scale."""
    scaled = sengu.run(DESIGN, write_profile(1000), settings=["profile.scale=10"], workers=1)
    edited = sengu.run(DESIGN, write_profile(100), workers=1)
    numbers = scaled.frame.select_dtypes("number")
    expected = edited.frame.select_dtypes("number")
    assert float(scaled.downtime) > 10
    assert numbers.to_numpy() == pytest.approx(expected.to_numpy(), rel=1e-6, nan_ok=True)
    assert str(scaled) == str(edited)


def test_whole_years_have_the_scaled_rates() -> None:
    """Only the annual model would have the scale."""
    options = {"years": 2, "workers": 1, "fresh_start": True}
    scaled = sengu.run(DESIGN, write_profile(1000) | {"scale": 10}, **options)
    edited = sengu.run(DESIGN, write_profile(100), **options)
    assert float(scaled.downtime) == pytest.approx(float(edited.downtime))
    assert float(scaled.downtime) > 0


def test_a_scale_is_swept_like_a_rate(tmp_path) -> None:
    """A scale of 1 would not be current, or a stored sweep would lose its scales."""
    vary = {"profile.scale": [1, 10]}
    sweep = sengu.sweep(DESIGN, write_profile(1000), vary, workers=1, out=tmp_path / "s")
    low, high = sweep.frame[DOWNTIME.number]
    assert high == pytest.approx(10 * low, rel=0.01)
    assert sweep.conclusion.startswith("With failure rates \N{MULTIPLICATION SIGN} 10, ")
    assert sweep.best is None
    assert sengu.open_study(tmp_path / "s").conclusion == sweep.conclusion


@pytest.mark.parametrize("name", sengu.profiles())
def test_a_scale_changes_only_the_mtbfs(name) -> None:
    """Repairs, planned work or faults at boot would change too, or a range would not."""
    original = sengu.profile(name).spec
    scaled = sengu.profile(name).set("scale", 10).spec
    assert (scaled.planned, scaled.people) == (original.planned, original.people)

    for cause, fault in scaled.scaled_faults.items():
        old = original.faults[cause]
        assert fault.model_copy(update={"every": old.every}) == old
        if old.every is not None and has_uncertain_rate(old.every):
            bounds = [10 * bound for bound in rate_bounds(old.every)]
            assert rate_bounds(fault.every) == pytest.approx(bounds)


def test_a_scale_is_inherited_and_applied_once(tmp_path) -> None:
    """A derived or a saved profile would lose the scale, or have it twice."""
    base = tmp_path / "base.yaml"
    base.write_text("extends: two-regions\nscale: 10\n")
    derived = sengu.profile({"extends": str(base)})
    assert derived.spec.scale == 10
    assert sengu.profile({"extends": str(base), "scale": 2}).spec.scale == 2

    expected = derived.spec.scaled_faults
    assert sengu.profile(derived.yaml).spec.scaled_faults == expected
    assert from_json(to_json(derived.spec), ProfileSpec).scaled_faults == expected


def test_tables_have_the_scaled_rate_and_its_evidence() -> None:
    """A scaled rate would be printed as it was written, or credited to its old source."""
    profile = sengu.profile("two-regions").set("scale", 10).spec
    assert describe_frequency("zone-cut", profile) == "each link, 150 days"
    entry = next(each for each in list_profile_entries(profile) if each[0] == "zone-cut")
    assert entry.provenance.source.startswith("Scaled by you: 10 times the rate.")


@pytest.mark.parametrize(
    ("scale", "message"), [(0, "0"), (-1, "0"), (1e9, "under 1s"), (1e-30, "cannot scale")]
)
def test_an_impossible_scale_is_refused(scale, message) -> None:
    """A simulation would divide by zero, or never end."""
    with pytest.raises(sengu.SpecError, match=f"scale.*{message}"):
        sengu.profile("two-regions").set("scale", scale)


@pytest.mark.parametrize("name", sengu.profiles())
def test_a_shape_keeps_the_mean_of_every_shipped_fault(name) -> None:
    """A sweep of the shape would fail, or change the rate as well."""
    profile = sengu.profile(name)
    recurring = {cause: fault for cause, fault in profile.spec.faults.items() if fault.every}
    shaped = profile.set({f"faults.{cause}.mtbf.shape": 3 for cause in recurring}).spec
    for cause, fault in recurring.items():
        every = shaped.faults[cause].every
        assert (type(every), every.shape) == (Weibull, 3)
        assert every.mean_s == pytest.approx(fault.every.mean_s)


def test_another_distribution_keeps_the_mean_and_asks_for_its_shape() -> None:
    """The error would blame a key that the user never wrote."""
    profile = sengu.profile("two-regions")
    path = "faults.host-crash.mtbf"
    with pytest.raises(sengu.SpecError, match=r"weibull takes mean \+ shape.*got mean \("):
        profile.set(f"{path}.distribution", "weibull")

    gamma = profile.set({f"{path}.distribution": "gamma", f"{path}.shape": 2})
    assert "gamma(shape 2, mean 3650d)" in gamma.spec.faults["host-crash"].frequency_text


@pytest.mark.parametrize(
    ("key", "values", "current"),
    [
        ("mtbf", ("1y", "10y"), "10y"),
        ("mtbf", ("10y", "3650d"), "3650d"),
        ("mtbf", ("1y", "3640d"), None),
        ("every", ("1y", "10y"), None),
        ("mtbf.shape", ("0.7", "1", "3"), "1"),
        ("mtbf.shape", ("1.001", "3"), None),
    ],
)
def test_the_printed_mtbf_is_current(key, values, current) -> None:
    """A sweep would deny that the profile has the rate which a run prints."""
    path = f"profile.faults.host-crash.{key}"
    profile = sengu.profile("two-regions")
    found = find_current(sengu.design(DESIGN), profile, [Variation(path, values)], [])
    assert found.get(path) == current


@pytest.mark.parametrize(
    "arguments",
    [
        (["two-regions", "no-faults"], {"hosts.a.boot": ["1min", "2min"]}),
        (None, {"profile": [1, 2]}),
    ],
)
def test_a_sweep_of_profiles_names_the_calls_that_work(arguments) -> None:
    """A user would have to guess how to try other rates."""
    with pytest.raises(sengu.ArgumentError, match=r"compare takes several.*profile\.scale"):
        sengu.sweep(DESIGN, *arguments)

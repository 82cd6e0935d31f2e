"""Properties of all distributions, and the parsing of their mappings."""

import math
import pickle
import subprocess
import sys
from importlib import import_module
from pathlib import Path

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from sengu.sim.clock import format_duration, parse_duration
from sengu.sim.distributions import (
    Distribution,
    Empirical,
    Exponential,
    Fixed,
    Gamma,
    Lognormal,
    Mixture,
    Replay,
    Uniform,
    Weibull,
    distribution_from_mapping,
    distribution_to_text,
)
from sengu.sim.streams import Streams

# Import it now: the lazy import takes half a second, which would time out a random example.
import_module("scipy.special")

U = st.floats(2.0**-54, 1 - 2.0**-53)
DURATIONS = st.floats(1e-6, 1e9)
VALUES = st.lists(st.floats(0.0, 1e9), min_size=1, max_size=20).map(tuple)
SIMPLE: st.SearchStrategy[Distribution] = st.one_of(
    st.builds(Exponential, DURATIONS),
    st.builds(Weibull, st.floats(0.05, 50.0), DURATIONS),
    st.builds(Lognormal, DURATIONS, st.floats(0.01, 10.0)),
    st.builds(Gamma, st.floats(0.01, 1000.0), DURATIONS),
    st.tuples(DURATIONS, DURATIONS)
    .filter(lambda ends: ends[0] < ends[1])
    .map(lambda ends: Uniform(*ends)),
    st.builds(Fixed, st.just(0.0) | DURATIONS),
    st.builds(Empirical, VALUES),
)


def mixtures(parts: st.SearchStrategy[Distribution]) -> st.SearchStrategy[Distribution]:
    """Return a strategy of mixtures of one to four of `parts`."""
    weighted = st.lists(st.tuples(st.floats(1e-6, 1e6), parts), min_size=1, max_size=4)
    return weighted.map(lambda pairs: Mixture(*map(tuple, zip(*pairs, strict=True))))


DISTRIBUTIONS = SIMPLE | mixtures(SIMPLE) | mixtures(mixtures(SIMPLE)) | st.builds(Replay, VALUES)


@given(DISTRIBUTIONS, U, U)
def test_quantiles_are_monotonic(distribution: Distribution, u: float, v: float) -> None:
    """If this fails, a larger uniform number could give a shorter repair, which would break
    pairing.
    """
    low, high = sorted((u, v))
    # Special functions are accurate to a few ulps, so they are not exactly monotone.
    assert distribution.quantile(low) <= distribution.quantile(high) * (1 + 1e-9)


@given(DISTRIBUTIONS, U)
def test_quantile_and_cdf_agree(distribution: Distribution, u: float) -> None:
    """If this fails, a distribution's reported quantiles would contradict its draws."""
    x_s = distribution.quantile(u)
    # Allow a picosecond: the quantiles of very skewed distributions underflow to 0.
    assert distribution.cdf(x_s * (1 + 1e-9) + 1e-12) >= u * (1 - 1e-6) - 1e-8
    assert distribution.cdf(-1.0) == 0


@given(DISTRIBUTIONS, st.integers(0, 2**64))
def test_draws_are_never_negative(distribution: Distribution, seed: int) -> None:
    """If this fails, an event could be scheduled in the past, stopping the kernel."""
    stream = Streams(seed, 0).stream("any")
    assert all(distribution.sample_ns(stream) >= 0 for _ in range(5))
    assert distribution.first_residual_ns(stream) >= 0


@given(
    DISTRIBUTIONS,
    st.sampled_from([2.0**-54, 0.5, 1 - 2.0**-53]),
    st.sampled_from([2.0**-54, 0.999]),
)
def test_extreme_uniforms_give_finite_values(
    distribution: Distribution, u: float, v: float
) -> None:
    """If this fails, one draw in 2**53 would end a study with an overflow or a NaN."""
    assert 0 <= distribution.value_at(u) < math.inf
    assert 0 <= distribution.residual_at(v, u) < math.inf
    assert 0 <= distribution.mean_s < math.inf
    assert 0 <= distribution.median_s < math.inf


@pytest.mark.parametrize(
    "distribution",
    [
        Exponential(60.0),
        Weibull(0.7, 60.0),
        Weibull(2.5, 60.0),
        Lognormal(60.0, 1.253),
        Gamma(0.5, 60.0),
        Gamma(4.0, 60.0),
        Uniform(10.0, 90.0),
        Mixture((3.0, 1.0), (Exponential(60.0), Lognormal(600.0, 0.7))),
        Empirical((0.0, 20.0, 20.0, 70.0)),
        Replay((70.0, 0.0, 20.0, 20.0)),
    ],
)
@pytest.mark.parametrize("age_s", [0.0, 5.0, 40.0, 69.0])
def test_the_mean_residual_is_right_at_every_age(distribution: Distribution, age_s: float) -> None:
    """If this fails, a long repair would count as bad luck before it has lasted long."""
    # Integrate the quantiles beyond the age, on a grid that is finer in the tail.
    below = (np.arange(2000) + 0.5) / 2000
    above = (1.0 - distribution.cdf(age_s)) * below**3
    longer_s = np.array([distribution.quantile(1.0 - float(tail)) for tail in above])
    residual_s = float(np.mean((longer_s - age_s) * 3 * below**2))
    assert distribution.mean_left_s(age_s) == pytest.approx(residual_s, rel=1e-2)


@given(DISTRIBUTIONS)
def test_distributions_are_values(distribution: Distribution) -> None:
    """If this fails, a spec could not be hashed, compared or sent to a worker."""
    copy = pickle.loads(pickle.dumps(distribution))
    assert copy == distribution
    assert hash(copy) == hash(distribution)
    assert "(" in distribution_to_text(distribution)


@given(VALUES.flatmap(lambda values: st.tuples(st.just(values), st.permutations(values))))
def test_the_order_of_measurements_changes_nothing(
    both: tuple[tuple[float, ...], list[float]],
) -> None:
    """If this fails, sorting a list in a file would change the results."""
    assert Empirical(both[0]) == Empirical(tuple(both[1]))


@given(st.integers(0, 10**22))
def test_a_formatted_duration_round_trips(ns: int) -> None:
    """If this fails, a stored spec would differ from the one that was run."""
    assert parse_duration(format_duration(ns)) == ns


@given(st.integers(1, 10**17), st.floats(0.1, 5.0))
def test_a_mapping_is_parsed_exactly(mean: int, shape: float) -> None:
    """If this fails, a parsed distribution would differ from the one in the profile."""
    text = format_duration(mean)
    # Divide by an integer: 1e9 would first round the nanoseconds to a float.
    mean_s = mean / 10**9
    assert distribution_from_mapping({"law": "exponential", "mean": text}) == Exponential(mean_s)
    data = {"law": "weibull", "shape": shape, "mean": text}
    assert distribution_from_mapping(data) == Weibull.from_mean_shape(mean_s, shape)
    data = {"law": "gamma", "shape": shape, "mean": text}
    assert distribution_from_mapping(data) == Gamma(shape, mean_s)
    assert distribution_from_mapping(text) == Fixed(mean_s)


@pytest.mark.parametrize(
    ("data", "distribution", "text"),
    [
        ("30s", Fixed(30.0), "fixed(30s)"),
        ({"law": "exponential", "mean": "4h"}, Exponential(14400.0), "exponential(mean 4h)"),
        (
            {"law": "weibull", "shape": 0.7, "mean": "1000h"},
            Weibull.from_mean_shape(3.6e6, 0.7),
            "weibull(shape 0.7, mean 1000h)",
        ),
        ({"law": "weibull", "shape": 2, "scale": "1s"}, Weibull(2.0, 1.0), None),
        (
            {"law": "lognormal", "median": "64min", "log-sd": 1.4},
            Lognormal(3840.0, 1.4),
            "lognormal(median 64min, log-sd 1.4)",
        ),
        (
            {"law": "lognormal", "mean": "6min", "median": "2.7min"},
            Lognormal.from_mean_median(360.0, 162.0),
            "lognormal(median 162s, log-sd 1.264)",
        ),
        (
            {"law": "lognormal", "median": "2.7min", "p95": "19.9min"},
            Lognormal.from_median_p95(162.0, 1194.0),
            None,
        ),
        (
            {"law": "gamma", "shape": 2, "mean": "3h"},
            Gamma(2.0, 10800.0),
            "gamma(shape 2, mean 3h)",
        ),
        (
            {"law": "uniform", "low": "1h", "high": "6h"},
            Uniform(3600.0, 21600.0),
            "uniform(1h to 6h)",
        ),
        ({"law": "fixed", "value": "30s"}, Fixed(30.0), "fixed(30s)"),
        ({"law": "fixed", "value": "36.525d"}, Fixed(36.525 * 86_400), "fixed(36.525d)"),
        ({"law": "fixed", "value": "7d"}, Fixed(7 * 86_400.0), "fixed(7d)"),
        ({"law": "fixed", "value": "1y"}, Fixed(8766 * 3600.0), "fixed(1y)"),
        (
            {
                "law": "mixture",
                "of": [
                    {"weight": 9, "law": "30s"},
                    {"weight": 1, "law": {"law": "exponential", "mean": "4h"}},
                ],
            },
            Mixture((0.9, 0.1), (Fixed(30.0), Exponential(14400.0))),
            "mixture(0.9 fixed(30s), 0.1 exponential(mean 4h))",
        ),
        (
            {"law": "empirical", "values": ["2s", "1s"]},
            Empirical((1.0, 2.0)),
            "empirical(2 values, mean 1.5s, median 1s)",
        ),
    ],
)
def test_documented_forms_are_parsed(
    data: dict[str, object] | str, distribution: Distribution, text: str | None
) -> None:
    """If this fails, a form that the documentation shows would be rejected or misread."""
    assert distribution_from_mapping(data) == distribution
    assert text is None or distribution_to_text(distribution) == text


@pytest.mark.parametrize(
    ("data", "message"),
    [
        ({"law": "lognorml"}, "did you mean 'lognormal'?"),
        ({"law": 3}, "unknown distribution 3"),
        (
            {"Law": "fixed", "value": "1s"},
            'missing key "distribution" (did you misspell it as "Law"?)',
        ),
        (
            {"law": "lognormal", "median": "1h", "log_sd": 1.4},
            'lognormal: unknown key "log_sd"; it takes median + log-sd',
        ),
        ({"law": "lognormal", "median": "1h", "log_sd": 1.4}, "; did you mean 'log-sd'?"),
        ({"law": "weibull", "shape": 0.7}, "takes mean + shape, or shape + scale, or median + p95"),
        ({"law": "exponential"}, "got nothing"),
        ({"law": "exponential", "mean": 30}, 'exponential mean: "30" has no unit; write 30s'),
        ({"law": "exponential", "mean": True}, "must be a duration"),
        ({"law": "exponential", "mean": "30m"}, "write 30min or 30ms"),
        ({"law": "weibull", "shape": "0.7", "mean": "1h"}, "weibull shape must be a number"),
        ({"law": "weibull", "shape": float("nan"), "mean": "1h"}, "weibull: shape must be from"),
        ({"law": "exponential", "mean": "0s"}, "exponential: mean must be above 0"),
        ({"law": "lognormal", "mean": "1h", "median": "2h"}, "mean (3600 s) must be above median"),
        ({"law": "uniform", "low": "2h", "high": "1h"}, "high (3600 s) must be above low"),
        (
            {"law": "gamma", "mean": "1h", "p95": "9h"},
            "gamma: no distribution has a p95 of 9 times its mean",
        ),
        ({"law": "mixture", "of": []}, "at least one distribution"),
        ({"law": "mixture", "of": [{"weight": 0, "law": "1s"}]}, "weight 1 must be above 0"),
        ({"law": "mixture", "of": [{"wieght": 1}]}, 'mixture entry 1: unknown key "wieght"'),
        ({"law": "mixture", "of": [{"weight": 1}]}, 'mixture entry 1: missing key "distribution"'),
        ({"law": "mixture", "of": ["1s"]}, "mixture entry 1 must be {weight"),
        ({"law": "mixture", "of": [{"weight": 1, "law": "1"}]}, "mixture entry 1: distribution: "),
        ({"law": "empirical", "values": []}, "empirical needs at least one value"),
        ({"law": "empirical", "values": "1s"}, "must be a list"),
        ({"law": "empirical", "values": ["1s", "2"]}, 'empirical value 2: "2" has no unit'),
        ({"law": "empirical", "value": ["1s"]}, "did you mean 'values'?"),
        ({"law": "empirical"}, "empirical needs the key values"),
        ({"law": "trace", "file": "nowhere.csv"}, "trace file: cannot read"),
        ({"law": "trace", "file": "."}, "is not a regular file"),
        ({"law": "trace", "file": "x" * 300}, "trace file: cannot read"),
        ({"law": "trace", "file": 3}, "must be a path"),
        ("30", "has no unit"),
    ],
)
def test_an_invalid_mapping_is_explained(data: dict[str, object] | str, message: str) -> None:
    """If this fails, a typo in a profile would be accepted, or rejected without a reason."""
    with pytest.raises(ValueError, match=r".") as caught:
        distribution_from_mapping(data)
    assert message in str(caught.value)


@pytest.mark.parametrize("u", [2.0**-54, 1 - 2.0**-53])
def test_the_cdf_accepts_a_tiny_quantile(u: float) -> None:
    """If this fails, the quantile of a mixture with a very skewed component would raise."""
    distribution = Mixture((0.2, 0.8), (Lognormal(2.0, 1.0), Weibull(0.05, 1.0)))
    assert 0 <= distribution.quantile(u) < math.inf


@pytest.mark.parametrize(
    "make",
    [
        lambda: Exponential(-1.0),
        lambda: Exponential(math.nan),
        lambda: Exponential(math.inf),
        lambda: Weibull(0.0, 1.0),
        lambda: Weibull.from_mean_shape(1.0, 0.0),
        lambda: Weibull.from_median_p95(1.0, 1.0),
        lambda: Lognormal(1.0, 0.0),
        lambda: Lognormal(0.0, 1.0),
        lambda: Gamma(math.nan, 1.0),
        lambda: Gamma.from_mean_p95(1.0, 0.5),
        lambda: Uniform(-1.0, 1.0),
        lambda: Uniform(1.0, math.nan),
        lambda: Fixed(-0.1),
        lambda: Empirical(()),
        lambda: Empirical((1.0, math.nan)),
        lambda: Replay((-1.0,)),
        lambda: Mixture((), ()),
        lambda: Mixture((1.0,), (Fixed(1.0), Fixed(2.0))),
        lambda: Mixture((math.nan,), (Fixed(1.0),)),
        lambda: Mixture((1.0,), (Replay((1.0,)),)),
    ],
)
def test_impossible_parameters_are_rejected(make: object) -> None:
    """If this fails, a negative or missing parameter would surface as nonsense in a result."""
    assert callable(make)
    with pytest.raises(ValueError, match=r"must|needs|weights|order"):
        make()


@pytest.mark.parametrize(
    ("text", "encoding"),
    [
        ("30\n1.5\n", "utf-8"),
        ("seconds\n30\n\n1.5", "utf-8"),
        ("\ufeff30\r\n1.5\r\n", "utf-8"),
        ("30 # the big one\n1.5s\n", "utf-8"),
        ("00:00:30\n1500ms\n", "utf-8"),
        ('"30",\r\n"1.5",\r\n', "utf-8"),
        ("how long;\n30;\n1.5;\n", "utf-16"),
        ("sep=,\nhow long\n30\n1.5\n", "utf-8"),
        ("# ours\n\nhow long\n30\n1.5\n", "utf-8"),
    ],
)
def test_a_trace_file_is_read(tmp_path: Path, text: str, encoding: str) -> None:
    """If this fails, a recorded trace would be rejected, or would lose lines."""
    (tmp_path / "outages.csv").write_bytes(text.encode(encoding))
    assert distribution_from_mapping({"law": "trace", "file": "outages.csv"}, tmp_path) == Replay(
        (30.0, 1.5)
    )


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("", "contains no durations"),
        ("seconds\n", "contains no durations"),
        ("1\ntwo\n", 'outages.csv:2: "two" is not a duration'),
        ("1\n-2\n", 'outages.csv:2: "-2"'),
        ("-1\n2\n", 'outages.csv:1: "-1"'),
        ("nan\n2\n", 'outages.csv:1: "nan"'),
        ("about 45\n2\n", 'outages.csv:1: "about 45"'),
        ("1_000\n2\n", 'outages.csv:1: "1_000": write the number without separators, as in 1000s'),
        ("n/a\n2\n", 'outages.csv:1: "n/a" is not a duration'),
        ("1\n#N/A\n", 'outages.csv:2: "#N/A" is not a duration'),
        ("1\n#DIV/0!\n", 'outages.csv:2: "#DIV/0!" is not a duration'),
        ("1,ok\n2,ok\n", 'outages.csv:1: "1,ok" has several columns'),
        ("1\nn/a\n", 'outages.csv:2: "n/a"'),
        ("1,2\n3,4\n", 'outages.csv:1: "1,2"'),
    ],
)
def test_a_trace_file_error_names_its_line(tmp_path: Path, text: str, message: str) -> None:
    """If this fails, a damaged trace would silently be replayed in part."""
    (tmp_path / "outages.csv").write_text(text)
    with pytest.raises(ValueError, match=r".") as caught:
        distribution_from_mapping({"law": "trace", "file": "outages.csv"}, tmp_path)
    assert message in str(caught.value)


def test_distributions_load_without_heavy_imports() -> None:
    """If this fails, `sengu --help` and every worker would wait for scipy."""
    program = (
        "import sys, sengu.sim.distributions; "
        "print([m for m in ('scipy', 'numpy') if m in sys.modules])"
    )
    result = subprocess.run([sys.executable, "-c", program], capture_output=True, check=True)
    assert result.stdout.strip() == b"[]"

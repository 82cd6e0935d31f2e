"""`mtbf`, `mttr` and `law` as aliases of `every`, `lasts` and `distribution`."""

import pytest

import sengu
from sengu.experiments.spec.catalogue import load_profile
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.load import parse_spec
from sengu.experiments.spec.profile import FaultSpec, ProfileSpec
from sengu.experiments.study.serialization import to_json
from sengu.sim.distributions import Exponential, Fixed, Lognormal, Mixture, Weibull

DAY_S = 86_400.0
WEAR_OUT = "mtbf: {distribution: weibull, shape: 3, mean: 30d}, mttr: 1h"


def fault(keys: str, *overrides: str) -> FaultSpec:
    text = f"title: t\nfaults:\n  crash: {{fault: down, on: hosts, source: s, {keys}}}"
    changes = [f"faults.crash.{override}" for override in overrides]
    return parse_spec(text, "p.yaml", ProfileSpec, changes).faults["crash"]


def test_a_plain_mtbf_is_a_mean() -> None:
    """If this fails, `mtbf: 30d` is a fixed period, or `every: 30d` becomes random."""
    spec = fault("mtbf: 30d, mttr: 1h")
    assert (spec.every, spec.lasts) == (Exponential(30 * DAY_S), Exponential(3600.0))
    assert fault("every: 30d, lasts: 1h").every == Fixed(30 * DAY_S)
    assert fault("every: 30d, lasts: 1h", "mtbf=9d").every == Exponential(9 * DAY_S)


@pytest.mark.parametrize(
    ("overrides", "mean_days", "shape"),
    [
        ((), 30, 3),
        (("mtbf=90d",), 90, 3),
        (("mtbf.mean=90d",), 90, 3),
        (("every.shape=0.7",), 30, 0.7),
        (("mtbf={distribution: weibull, shape: 2, mean: 9d}", "mtbf.shape=4"), 9, 4),
    ],
)
def test_one_parameter_changes_and_the_others_stay(
    overrides: tuple[str, ...], mean_days: float, shape: float
) -> None:
    """If this fails, a sweep over the MTBF would silently change the distribution, too."""
    assert fault(WEAR_OUT, *overrides).every == Weibull.from_mean_shape(mean_days * DAY_S, shape)


@pytest.mark.parametrize("written", ["law", "distribution"])
@pytest.mark.parametrize("changed", ["law", "distribution"])
def test_override_accepts_either_spelling(written: str, changed: str) -> None:
    """If this fails, `--set` would work only with the spelling of the file."""
    keys = f"every: {{{written}: exponential, mean: 30d}}, lasts: 1h"
    spec = fault(keys, f"mtbf.{changed}=weibull", "mtbf.shape=3")
    assert spec.every == Weibull.from_mean_shape(30 * DAY_S, 3)


def test_mttr_keeps_the_spread_and_replaces_the_crew() -> None:
    """If this fails, a repair time could not be set on the faults of the shipped profiles."""
    changes = ["faults.host-crash.mttr=2h", "faults.vpn-flap.mttr=1min"]
    faults = load_profile("cloud-2015", changes)[1].faults
    assert faults["host-crash"].lasts == Exponential(7200.0)
    assert faults["vpn-flap"].lasts == Lognormal.from_mean_spread(60.0, 0.8)


def test_mixture_accepts_the_alias() -> None:
    """If this fails, the alias would work only at the top level of a distribution."""
    parts = "[{weight: 1, distribution: 1h}, {weight: 1, law: 2h}]"
    spec = fault(f"mtbf: 9d, mttr: {{distribution: mixture, of: {parts}}}")
    assert spec.lasts == Mixture((1.0, 1.0), (Fixed(3600.0), Fixed(7200.0)))


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ("mtbf: 30d, every: 9d, mttr: 1h", "named twice"),
        ("mtbf: {law: gamma, distribution: weibull}, mttr: 1h", "are synonyms"),
        ("mtbf: 30d, mttr: 1h, distribution: weibull", "as in mtbf: {distribution"),
        ("mtbf: 30, mttr: 1h", "unit"),
    ],
)
def test_ambiguous_keys_are_rejected(keys: str, message: str) -> None:
    """If this fails, one of two values would silently win."""
    with pytest.raises(SpecError, match=message):
        fault(keys)


@pytest.mark.parametrize(
    ("keys", "written"),
    [
        ("mtbf: -3d, mttr: 1h", "'mtbf'"),
        ("mtbf: 3d, mttr: soon", "'mttr'"),
        ("mtbf: {distribution: weibul}, mttr: 1h", "'mtbf'.* distribution: unknown"),
        ("mtbf: 3d, at_boot: 0.1, mttr: 1h", "either mtbf or at_boot"),
    ],
)
@pytest.mark.parametrize("rest", ["", "fault: down, on: hosts, "])
def test_an_error_uses_the_key_that_was_written(keys: str, written: str, rest: str) -> None:
    """If this fails, an error names a key that the user's file does not have."""
    with pytest.raises(sengu.SpecError, match=written):
        sengu.parse_profile(f"extends: cloud-2026\nfaults: {{host-crash: {{{rest}{keys}}}}}")


@pytest.mark.parametrize("path", ["mtbf", "mtbf.mean", "every.mean", "mttr.median"])
def test_an_error_uses_the_key_of_the_override(path: str) -> None:
    """If this fails, an error names the shipped file's key instead of the user's."""
    with pytest.raises(sengu.SpecError, match=f"'{path.partition('.')[0]}' in fault"):
        sengu.profile("cloud-2026").set(f"faults.host-crash.{path}", "soon")


def test_a_profile_with_the_alias_extends_one_without(tmp_path) -> None:
    """If this fails, the spelling would conflict with the base's, or change a study's inputs."""
    documents = []
    for key in ("law", "distribution"):
        file = tmp_path / f"{key}.yaml"
        mtbf = f"{{{key}: weibull, shape: 3, mean: 30d}}"
        file.write_text(f"title: t\nextends: cloud-2015\nfaults:\n  host-crash: {{mtbf: {mtbf}}}\n")
        spec = sengu.profile(file).spec
        assert spec.faults["host-crash"].every == Weibull.from_mean_shape(30 * DAY_S, 3)
        documents.append(to_json(spec))

    assert documents[0] == documents[1]
    assert documents[0]["faults"]["host-crash"]["every"]["=law"] == "Weibull"

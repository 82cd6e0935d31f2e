"""The annual model must agree with whole years: in total, by cause, in the median and in the risk.

Both methods use the shipped profile for the design's sites, with each duration capped. Without the
cap, an affordable number of years would be too imprecise to refute anything.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from functools import cache
from hashlib import sha256
from math import sqrt
from typing import Final, NamedTuple

import numpy as np
import numpy.typing as npt

import sengu
from sengu.experiments.results.metrics import LONG_SPLIT_BRAIN_S
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.study.analysis.assumed_rates import infer_site_kind
from sengu.sim.distributions import Distribution
from tests.support.generated_designs import Block
from tests.validation.campaign.cases import Case, Disagreement, Figures, read_profile

CAP_S: Final = 1800.0
"""Longer than the slowest failover: mysqlfailover needs up to 22 minutes."""

TOLERANCE: Final = 0.25
"""The share by which the model may differ, beyond the error of the reference."""

_QUANTILES: Final = (np.arange(100) + 0.5) / 100
_NEGLIGIBLE_S: Final = 1.0
"""A smaller difference in the downtime of a year is ignored; many figures are exactly 0."""

_RESAMPLES: Final = 400
_Z: Final = 1.96
_Z_OF_CAUSES: Final = 3.0
"""Each design has some twenty causes, so chance alone would often exceed `_Z`."""

_UNSEEN: Final = 3.0
"""The rule of three: a sample can miss an event that it should contain this many times."""

Years = dict[str, list[float]]
"""The downtime of each year in seconds, by cause. Under `_RISK`, 1 for a long split brain."""

_RISK: Final = "split-brain risk"
_Floats = npt.NDArray[np.float64]


class Contrast(NamedTuple):
    """A figure of the model, and the same from whole years with its confidence interval."""

    model: float
    reference: float
    low: float
    high: float

    def agrees(self, negligible: float) -> bool:
        """Return whether the model is within `TOLERANCE` of the interval."""
        slack = max(TOLERANCE * self.reference, negligible)
        return self.low - slack <= self.model <= self.high + slack


def check_annual(case: Case) -> Figures:
    """Compare the model with ``case.years`` whole years. Downtime is in seconds a year."""
    design = case.load()
    profile_name = infer_site_kind(design.spec).profile
    profile = cap_durations(profile_name)
    years = _load_reference(case, design, profile)
    estimate = sengu.faults(design, profile=profile, seed=case.seed, workers=1).year
    assert estimate.distribution is not None
    model = estimate.downtime_by_cause | {
        "downtime": estimate.mean_of("down_s"),
        "median year": estimate.distribution.quantile(0.5).estimate,
        _RISK: estimate.risk().estimate,
    }
    contrasts = dict(_contrast(case, model, years))
    figures: Figures = {"profile": profile_name, "fallback": estimate.fallback}
    figures |= {name: [float(f"{x:.4g}") for x in values] for name, values in contrasts.items()}
    wrong = {
        name: values
        for name, values in contrasts.items()
        if not values.agrees(0.0 if name == _RISK else _NEGLIGIBLE_S)
    }
    if wrong:
        details = "; ".join(
            "{}: {:.4g}, but {:.4g} ({:.4g} to {:.4g}) in whole years".format(name, *values)
            for name, values in wrong.items()
        )
        kind = "the downtime differs" if "downtime" in wrong else "another figure differs"
        raise Disagreement(kind, f"under {profile_name}, {details}", figures)
    return figures


@cache
def cap_durations(name: str) -> sengu.Profile:
    """Return a shipped profile in which no fault, repair or response takes longer than `CAP_S`."""
    document, spec = read_profile(name), sengu.profile(name).spec
    for cause, fault in spec.faults.items():
        _cap(document["faults"][cause], {"lasts": fault.lasts, "fix": fault.fix})
    assert spec.people is not None
    keys = ("acknowledge", "fix", "restart", "manual-failover", "escalation")
    _cap(document["people"], {key: getattr(spec.people, key.replace("-", "_")) for key in keys})
    return sengu.profile(document)


def _cap(block: Block, durations: dict[str, Distribution | None]) -> None:
    for key, duration in durations.items():
        if duration is not None and duration.cdf(CAP_S) < 0.9999:
            values = [f"{min(duration.quantile(u), CAP_S):.3f}s" for u in _QUANTILES.tolist()]
            block[key] = {"law": "empirical", "values": values}


def _load_reference(case: Case, design: sengu.Design, profile: sengu.Profile) -> Years:
    """Return the whole years of a case. The cache key ignores the version of sengu."""
    if case.references is None:
        return _simulate_reference(case, design, profile)
    key = sha256(f"{design.text}{profile.text}".encode()).hexdigest()[:16]
    path = case.references / f"{case.seed}-{case.years}-{key}.json"
    if not path.exists():
        case.references.mkdir(parents=True, exist_ok=True)
        path.write_text(json.dumps(_simulate_reference(case, design, profile)))
    years: Years = json.loads(path.read_text())
    return years


def _simulate_reference(case: Case, design: sengu.Design, profile: sengu.Profile) -> Years:
    study = sengu.run(design, profile, years=case.years, seed=case.seed, workers=1)
    if study.failed:
        raise Disagreement("whole years fail", f"{study.failed} of {case.years}")
    years: Years = {_RISK: [0.0] * case.years}
    cause = "aftermath"
    for row in study.tables.incidents.sort_values(["replication", "start_s"]).to_dict("records"):
        # The model counts an after-effect as part of the incident that caused it.
        cause = cause if row["cause"] == "aftermath" else row["cause"]
        years.setdefault(cause, [0.0] * case.years)[row["replication"]] += row["unserved_s"]
        if row["split_brain_s"] > LONG_SPLIT_BRAIN_S:
            years[_RISK][row["replication"]] = 1.0
    return years


def _contrast(case: Case, model: dict[str, float], years: Years) -> Iterator[tuple[str, Contrast]]:
    """Yield each figure. The years of one service life are correlated, so lives are the sample."""
    lives = {name: np.reshape(values, (-1, SERVICE_LIFE_YEARS)) for name, values in years.items()}
    risk = lives.pop(_RISK)
    total = sum(lives.values(), np.zeros_like(risk))
    yield "downtime", _contrast_mean(model["downtime"], total, _Z, CAP_S)
    picks = case.stream("bootstrap").generator().integers(len(total), size=(_RESAMPLES, len(total)))
    low, high = np.quantile(np.median(total[picks], axis=(1, 2)), [0.005, 0.995]).tolist()
    yield "median year", Contrast(model["median year"], float(np.median(total)), low, high)
    yield _RISK, _contrast_mean(model[_RISK], risk, _Z_OF_CAUSES, 1.0)
    causes = (model.keys() - {"downtime", "median year", _RISK}) | lives.keys()
    for cause in sorted(causes):
        sample = lives.get(cause, np.zeros_like(risk))
        if sample.any() or cause in model:
            yield cause, _contrast_mean(model.get(cause, 0.0), sample, _Z_OF_CAUSES, CAP_S)


def _contrast_mean(model: float, lives: _Floats, z: float, unseen: float) -> Contrast:
    """Compare a mean. The upper bound also allows for missed events of the size ``unseen``."""
    mean, error = float(lives.mean()), float(lives.mean(axis=1).std(ddof=1)) / sqrt(len(lives))
    reach = sqrt((z * error) ** 2 + (_UNSEEN * unseen / lives.size) ** 2)
    return Contrast(model, mean, max(0.0, mean - z * error), mean + reach)

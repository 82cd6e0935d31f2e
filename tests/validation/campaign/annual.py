"""The annual model must agree with whole years, in each headline figure and each major cause.

Three of four designs get a generated profile with frequent, light-tailed faults. The others get a
shipped profile with each duration capped; without the cap, whole years would refute nothing.
"""

import json
from collections.abc import Iterator, Sequence
from functools import cache
from hashlib import sha256
from math import hypot, sqrt
from time import process_time
from typing import Final, NamedTuple
from unittest import mock

import numpy as np
import numpy.typing as npt

import sengu
from sengu.experiments.estimate.annual import integration
from sengu.experiments.estimate.annual.ageing import PastSampler
from sengu.experiments.estimate.annual.distribution import DrawnYears
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.harm import LOST, MEASURED
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.results.metrics import LONG_SPLIT_BRAIN_S
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.spec.parts import DesignParts
from sengu.sim.distributions import Distribution
from tests.support.generated_designs import Block
from tests.support.generated_profiles import generate_profile
from tests.validation.campaign.cases import Case, Disagreement, Figures, read_profile

CAP_S: Final = 1800.0
"""Longer than the slowest failover: mysqlfailover needs up to 22 minutes."""

PRECISE: Final = 0.05
"""The relative standard error at which a reference is complete."""

_CLOSE: Final = 0.15
_LAG: Final = {"law": "lognormal", "median": "200ms", "log-sd": 0.4}
_MAJOR_SHARE: Final = 0.1
_BATCH_YEARS, _MIN_YEARS = 50, 200
_QUANTILES: Final = (np.arange(100) + 0.5) / 100

_Z: Final = 3.0
"""A campaign compares hundreds of figures, so chance alone would often exceed a smaller limit."""

_UNSEEN: Final = 3.0
"""The rule of three: a sample can miss an event that it should contain this many times."""

_MIN_EVENTS: Final = 5
"""The usual rule for the normal approximation of a count. Fewer events decide nothing."""

_HARMS: Final = {
    "downtime": "total_downtime_s",
    "split brain": "split_brain_s",
    "lost writes": "writes_lost",
}
_COLUMNS: Final = dict(
    zip(_HARMS, ("total_downtime_s", "split_brain_s", "writes_lost"), strict=True)
)
_RISK: Final = "split-brain risk"
HEADLINES: Final = (*_HARMS, _RISK)

Years = dict[str, list[float]]
"""Each headline figure of each year, and the downtime of each cause."""


class Contrast(NamedTuple):
    """A figure of the model with its 95 % interval, and the mean of whole years.

    Attributes:
        error: the standard error of the reference.
        unseen: what a harm that the reference has missed may add to it.
        implied_error: the standard error of so many years if the model is right. A reference that
            has missed a rare, large harm understates its own.
    """

    model: float
    low: float
    high: float
    reference: float
    error: float
    unseen: float
    implied_error: float = 0.0

    @property
    def agrees(self) -> bool:
        """Whether the model's interval reaches that of the reference."""
        most = self.reference + hypot(_Z * self.error, self.unseen)
        return self.low <= most and self.high >= self.reference - _Z * self.error

    @property
    def is_undecided(self) -> bool:
        """Whether the reference has too few events to confirm the model, and does not refute it.

        These are the events that the model expects, or those of a reference that found more harm.
        """
        events = _count_events(self.model, self.implied_error)
        if self.reference > self.model:
            events = max(events, _count_events(self.reference, self.error))
        return self.agrees and events < _MIN_EVENTS

    @property
    def is_close(self) -> bool:
        """Whether the model is within `_CLOSE` of the reference."""
        return abs(self.model - self.reference) <= _CLOSE * self.reference

    def covers(self, error: float = 0.0) -> bool:
        """Return whether the interval contains the reference, if widened by a standard error."""
        return abs(self.reference - self.model) <= hypot(self._reach, 1.96 * error)

    @property
    def standardised_error(self) -> float:
        """The model minus the reference, in standard errors of that difference."""
        error = hypot(self._reach / 1.96, self.error)
        return (self.model - self.reference) / error if error else 0.0

    @property
    def _reach(self) -> float:
        """The width of the interval on the side of the reference."""
        return self.high - self.model if self.reference > self.model else self.model - self.low


def _count_events(mean: float, error: float) -> float:
    """Return the effective number of events: the Poisson count with the same relative error."""
    if not mean:
        return 0.0
    return (mean / error) ** 2 if error else np.inf


def check_annual(case: Case) -> Figures:
    """Compare the model with whole years, under a generated or a shipped profile."""
    return compare_with_years(case, _choose_profile(case), goals=["downtime"])


def compare_with_years(case: Case, profile: sengu.Profile, goals: Sequence[str]) -> Figures:
    """Compare the model with whole years. Times are in seconds a year.

    ``goals`` are the `HEADLINES` for which the reference should be `PRECISE`.
    """
    design = case.load(_shorten_lags(case.document))
    years = _load_reference(case, design, profile, goals)
    began_s = process_time()
    divide = DesignParts.with_couplings
    with (
        mock.patch.object(DesignParts, "with_couplings", autospec=True, side_effect=divide) as spy,
        mock.patch.object(integration, "PastSampler", wraps=PastSampler) as ageing,
    ):
        estimate = estimate_year(design.spec, profile.spec, case.seed)
    reasons = {coupling.reason for call in spy.call_args_list for coupling in call.args[1]}
    figures: Figures = {
        "years": len(years[_RISK]),
        "model_cpu_s": round(process_time() - began_s, 1),
        "recoveries": sorted(reasons | {estimate.fallback} - {""}),
        "uses_aged_worlds": ageing.called,
    }
    contrasts = dict(_contrast(estimate, years, profile))
    figures |= {name: [float(f"{x:.4g}") for x in values] for name, values in contrasts.items()}
    if wrong := {name: values for name, values in contrasts.items() if not values.agrees}:
        details = "; ".join(
            "{}: {:.4g} ({:.4g} to {:.4g}), but {:.4g} ± {:.2g} in whole years".format(
                name, *values
            )
            for name, values in wrong.items()
        )
        kind = "a cause differs" if wrong.keys().isdisjoint(HEADLINES) else "a figure differs"
        raise Disagreement(kind, f"under {profile.name}, {details}", figures)
    return figures


def format_accuracy(results: Sequence[Figures]) -> Iterator[str]:
    """Yield a Markdown table of the headline figures; one that neither method saw is left out."""
    tallies = [
        _tally([Contrast(*figures[name]) for figures in results if name in figures])
        for name in HEADLINES
    ]
    yield f"| number of designs | {' | '.join(HEADLINES)} |"
    yield "| --- " * (1 + len(HEADLINES)) + "|"
    for label in tallies[0]:
        counts = " | ".join(str(tally[label]) for tally in tallies)
        yield f"| {label} | {counts} |"
    aged = sum(figures.get("uses_aged_worlds", False) for figures in results)
    yield ""
    yield f"Aged worlds were used for {aged} of {len(results)} designs."


def _tally(contrasts: Sequence[Contrast]) -> dict[str, int]:
    """Count the designs in each row of the table; an undecided one counts only in the first."""
    seen = [each for each in contrasts if each.model or each.reference]
    decided = [each for each in seen if not each.is_undecided]
    precise = [each for each in decided if each.error < _CLOSE / 2 * each.reference]
    return {
        "undecided: too few events in the reference": len(seen) - len(decided),
        "compared": len(decided),
        "the 95 % interval contains the reference": sum(each.covers() for each in decided),
        "the same, widened by the reference's error": sum(
            each.covers(each.error) for each in decided
        ),
        "within 15 % of the reference": sum(each.is_close for each in decided),
        "references good to 7.5 %": len(precise),
        "of those, within 15 %": sum(each.is_close for each in precise),
    }


def _shorten_lags(document: Block) -> Block:
    """Replace MySQL's default lag, whose rare long values cause nearly all its lost writes."""
    lags = dict.fromkeys(("io-thread-lag", "sql-thread-lag"), _LAG)
    stores = {name: store | lags for name, store in document.get("mysql", {}).items()}
    return document | {"mysql": stores} if stores else document


def _choose_profile(case: Case) -> sengu.Profile:
    if case.seed % 8 < 2:
        return cap_durations(case.profile().name)
    return sengu.profile(generate_profile(case.seed, case.document))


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


def _load_reference(
    case: Case, design: sengu.Design, profile: sengu.Profile, goals: Sequence[str]
) -> Years:
    """Return the whole years of a case. The cache key ignores the version of sengu."""
    if case.references is None:
        return _simulate_reference(case, design, profile, goals)
    key = sha256(f"{design.text}{profile.text}".encode()).hexdigest()[:16]
    path = case.references / f"{case.seed}-{case.events}-{key}.json"
    if not path.exists():
        case.references.mkdir(parents=True, exist_ok=True)
        path.write_text(json.dumps(_simulate_reference(case, design, profile, goals)))
    years: Years = json.loads(path.read_text())
    return years


def _simulate_reference(
    case: Case, design: sengu.Design, profile: sengu.Profile, goals: Sequence[str]
) -> Years:
    """Add years until the ``goals`` are `PRECISE`, or the work exceeds ``case.events``."""
    batches: list[Years] = []
    events = 0
    while True:
        seed = 1000 * case.seed + len(batches)
        study = sengu.run(design, profile, years=_BATCH_YEARS, seed=seed, workers=1)
        if study.failed:
            raise Disagreement("whole years fail", f"{study.failed} of {_BATCH_YEARS}")
        batches.append(_read_years(study))
        events += int(study.tables.runs["kernel_events"].sum())
        years = {
            name: [*batch.get(name, [0.0] * _BATCH_YEARS) for batch in batches]
            for name in dict.fromkeys(name for batch in batches for name in batch)
        }
        spent_share = events / case.events
        is_open = any(needs_more_years(name, years[name], spent_share) for name in goals)
        if spent_share >= 1 or not is_open:
            return years


def needs_more_years(name: str, values: Sequence[float], spent_share: float) -> bool:
    """Return whether a figure is not yet `PRECISE`, after a share of the allowed work.

    A figure other than the downtime is given up if the rest of that work would not suffice.
    """
    if len(values) < _MIN_YEARS:
        return True

    mean, error = _summarise(values)
    if error <= PRECISE * mean:
        return False

    final_error = error * sqrt(spent_share)
    return name == "downtime" or final_error <= PRECISE * mean


def _read_years(study: sengu.Results) -> Years:
    runs = study.tables.runs.sort_values("replication")
    years: Years = {name: runs[column].tolist() for name, column in _COLUMNS.items()}
    years[_RISK], cause = [0.0] * len(runs), "aftermath"
    for row in study.tables.incidents.sort_values(["replication", "start_s"]).to_dict("records"):
        # The model counts an after-effect as part of the incident that caused it.
        cause = cause if row["cause"] == "aftermath" else row["cause"]
        years.setdefault(cause, [0.0] * len(runs))[row["replication"]] += row["total_downtime_s"]
        if row["longest_split_s"] > LONG_SPLIT_BRAIN_S:
            years[_RISK][row["replication"]] = 1.0
    return years


def _summarise(values: npt.ArrayLike) -> tuple[float, float]:
    """Return a mean and its standard error. The years of a service life are correlated."""
    lives = np.reshape(values, (-1, SERVICE_LIFE_YEARS)).mean(axis=1)
    return float(lives.mean()), float(lives.std(ddof=1)) / sqrt(len(lives))


def _contrast(
    estimate: YearlyTotal, years: Years, profile: sengu.Profile
) -> Iterator[tuple[str, Contrast]]:
    """Yield the headline figures, and the downtime of each major cause."""
    count = len(years[_RISK])

    def contrast(interval: Interval, values: npt.ArrayLike, largest: float) -> Contrast:
        model = interval.estimate
        bounds = interval.low or 0.0, np.inf if interval.high is None else interval.high
        return Contrast(model, *bounds, *_summarise(values), _UNSEEN * largest / count)

    assert estimate.distribution is not None
    most_lost = float(estimate.distribution.harms[:, LOST].max(initial=0.0))
    for name, harm in _HARMS.items():
        largest = most_lost if name == "lost writes" else CAP_S
        own = contrast(estimate.interval_of(harm), years[name], largest)
        yield name, own._replace(implied_error=sqrt(_find_variance(estimate, harm) / count))
    risk = contrast(estimate.risk(), years[_RISK], 1.0)
    yield _RISK, risk._replace(implied_error=sqrt(risk.model * (1 - risk.model) / count))
    major_s = _MAJOR_SHARE * np.mean(years["downtime"])
    for causes in _group_causes(profile):
        faults = (fault for fault in estimate.faults if fault.source.cause in causes)
        interval = estimate.restrict_to(faults).interval_of("total_downtime_s")
        values = np.sum([years.get(cause, [0.0] * count) for cause in causes], axis=0)
        if max(interval.estimate, values.mean()) > major_s:
            yield " and ".join(causes), contrast(interval, values, CAP_S)


def _find_variance(estimate: YearlyTotal, harm: str) -> float:
    """Return the variance of a year's harm if its incidents are independent; 0 without a model."""
    if not isinstance(estimate.distribution, DrawnYears):
        return 0.0
    model = estimate.distribution.model
    return float(model.frequencies @ model.harms[:, MEASURED.index(harm)] ** 2)


def _group_causes(profile: sengu.Profile) -> list[list[str]]:
    """Return the causes; whole years count an at-boot fault with the incident before it."""
    faults = profile.spec.faults
    causes = [*faults, *profile.spec.planned]
    if all(fault.at_boot is None for fault in faults.values()):
        return [[cause] for cause in causes]
    boots = [c for c in causes if c not in faults or faults[c].at_boot or faults[c].fault == "down"]
    return [boots, *([cause] for cause in causes if cause not in boots)]

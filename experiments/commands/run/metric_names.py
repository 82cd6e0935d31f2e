"""The ``metric`` argument of sweeps and curves: ``downtime``, ``split-brain-risk:cache``."""

from collections.abc import Collection, Iterable, Sequence

from sengu.experiments.api.arguments import ArgumentError, read_choice
from sengu.experiments.estimate.analysis.sweep.metrics import SWEPT
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.phrases import join_words
from sengu.experiments.results.metrics import (
    SPLIT_BRAIN_RISK,
    STORE_METRICS,
    Metric,
)
from sengu.experiments.results.wording import METRICS
from sengu.models.base.spec.quantities import printable


def split_metrics(text: str) -> list[str]:
    """Return the one or two names in ``A,B``; raises NotDrawable if there are more."""
    names = list(dict.fromkeys(name.strip() for name in text.split(",")))
    if len(names) > 2:
        raise NotDrawable("a curve has one metric, or two for a trade-off")
    return names


def find_swept_metric(text: str, numbers: Collection[str] = ()) -> Metric:
    """Look up ``NAME`` or ``NAME:STORE``; the name may also be one of a summary's ``numbers``.

    Raises ArgumentError for an unknown name, or a metric that no single data store has.
    """
    name, colon, store = (part.strip() for part in text.partition(":"))
    metric = _find_total(name, numbers)
    if not colon:
        return metric
    if metric not in STORE_METRICS:
        choices = join_words([choice.word for choice in STORE_METRICS])
        problem = f"{name} is measured for the whole design; only {choices} take a data store"
        raise ArgumentError("metric", problem)
    if not store:
        raise ArgumentError("metric", f"expected the name of a data store after '{name}:'")
    return metric.of_store(store)


def _find_total(name: str, numbers: Collection[str]) -> Metric:
    """Look up a metric of the whole design, by a column's name or its command-line name."""
    for metric in SWEPT:
        if name and name in (metric.number, metric.column):
            return metric

    if name in numbers:
        heading = METRICS[name].label if name in METRICS else ""
        return Metric(
            column="",
            label=name,
            number=name,
            word=name,
            name=name,
            heading=heading,
            is_additive=name.endswith("_per_year"),
        )

    known = {metric.word: metric for metric in SWEPT}
    return known[read_choice("metric", name, list(known))]


def require_stores(metrics: Sequence[Metric], stores: Iterable[str], *, has_model: bool) -> None:
    """Raise ArgumentError for an unknown data store, or for its risk without the annual model."""
    known = list(dict.fromkeys(stores))
    for metric in metrics:
        if not metric.store:
            continue
        if metric.store not in known:
            choices = join_words(known) if known else "none"
            problem = f"no data store '{printable(metric.store[:60])}'; the design has {choices}"
            raise ArgumentError("metric", problem)
        if metric.total == SPLIT_BRAIN_RISK and not has_model:
            raise ArgumentError(
                "metric",
                f"{metric.word} needs the annual model, but these figures come from whole years; "
                f"use split-brain:{metric.store}, or split-brain-risk for all stores together",
            )

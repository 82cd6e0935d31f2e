"""Which options each kind of figure takes. ``sengu plot`` refuses the others, and Python warns."""

from __future__ import annotations

import warnings
from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from sengu.experiments.figures.plot_options import PlotOptions
from sengu.experiments.phrases import join_words
from sengu.experiments.results.metrics import DOWNTIME, HARM, SPLIT_BRAIN_RISK, to_word
from sengu.models.base.spec.remarks import user_stacklevel

OPTION_KINDS: Final = {
    "incident": ("timeline", "names"),
    "rows": ("timeline", "names"),
    "by": ("waterfall", "curve"),
    "metric": ("nines", "waterfall", "curve", "heat", "pareto", "paired", "convergence"),
}
"""The kinds that take each of these fields of `PlotOptions`."""

WATERFALL_METRICS: Final = (*HARM, SPLIT_BRAIN_RISK)


def list_foreign_options(kind: str, options: PlotOptions) -> list[str]:
    """Return the given options of `OPTION_KINDS` that this kind does not take."""
    given = (name for name in OPTION_KINDS if getattr(options, name) is not None)
    return [name for name in given if kind not in OPTION_KINDS[name]]


def drop_ignored_options(kind: str, options: PlotOptions) -> PlotOptions:
    """Return the options that a figure can use, and warn of each other one."""
    for name, reason in _list_ignored(kind, options):
        warn_ignored(name, reason)
        options = replace(options, **{name: getattr(PlotOptions(), name)})
    return options


def warn_ignored(name: str, reason: str) -> None:
    """Warn that a figure is drawn without one of its options."""
    warnings.warn(f"{name} is ignored: {reason}", stacklevel=user_stacklevel())


def _list_ignored(kind: str, options: PlotOptions) -> Iterator[tuple[str, str]]:
    for name in list_foreign_options(kind, options):
        yield name, f"it applies only to {join_words(OPTION_KINDS[name])}, not to {kind}"
    if kind == "names" and options.rows is not None and options.incident is None:
        yield "rows", "names takes it only with an incident"
    if kind == "tornado" and options.designs:
        yield "designs", "a tornado draws every parameter"
    if kind == "waterfall" and (reason := explain_waterfall_metric(options)):
        yield "metric", reason


def explain_waterfall_metric(options: PlotOptions) -> str:
    """Return why a waterfall cannot draw the chosen metric; "" if it can."""
    word = to_word(options.metric or DOWNTIME.word).replace("_", "-")
    words = [metric.word for metric in WATERFALL_METRICS]
    if word not in words:
        return f"a waterfall draws one of {join_words(words, 'or')}"
    if options.by == "stage" and word != DOWNTIME.word:
        return "only downtime has stages; the other harms are drawn by cause"
    return ""

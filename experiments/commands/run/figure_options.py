"""Which options each kind of figure takes; it refuses the others."""

from typing import Final

from sengu.experiments.api.arguments import ArgumentError
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.plot_options import PlotOptions
from sengu.experiments.phrases import join_words
from sengu.experiments.results.metrics import DOWNTIME, HARM, SPLIT_BRAIN_RISK, to_word

OPTION_KINDS: Final = {
    "incident": ("timeline", "names"),
    "rows": ("timeline", "names"),
    "by": ("waterfall", "curve"),
    "metric": (
        "nines",
        "differences",
        "waterfall",
        "curve",
        "heat",
        "pareto",
        "paired",
        "convergence",
    ),
}
"""The kinds that take each of these fields of `PlotOptions`."""

WATERFALL_METRICS: Final = (*HARM, SPLIT_BRAIN_RISK)


def check_options(kind: str, options: PlotOptions) -> None:
    """Raise ArgumentError or NotDrawable for an option that a kind of figure cannot use."""
    for name, kinds in OPTION_KINDS.items():
        if getattr(options, name) is not None and kind not in kinds:
            problem = f"applies only to {join_words(kinds)}, not to {kind}"
            if name == "incident":  # The command line takes it as an argument.
                raise NotDrawable(f"an incident {problem}")
            raise ArgumentError(name, problem)

    curve_texts = options.list_curve_texts()
    if curve_texts and kind != "curve":
        raise NotDrawable(f"only a curve takes {join_words(curve_texts)}")
    if kind == "nines" and options.x_label:
        raise NotDrawable("nines has no x-axis to label")
    if kind == "names" and options.rows is not None and options.incident is None:
        raise ArgumentError("rows", "names takes it only with an incident")
    if kind == "tornado" and options.designs:
        raise ArgumentError("designs", "a tornado draws every parameter")
    if kind == "waterfall":
        _check_waterfall_metric(options)


def _check_waterfall_metric(options: PlotOptions) -> None:
    word = to_word(options.metric or DOWNTIME.word).replace("_", "-")
    words = [metric.word for metric in WATERFALL_METRICS]
    if word not in words:
        raise ArgumentError("metric", f"a waterfall draws one of {join_words(words, 'or')}")
    if options.by == "stage" and word != DOWNTIME.word:
        raise ArgumentError(
            "metric", "only downtime has stages; the other harms are drawn by cause"
        )

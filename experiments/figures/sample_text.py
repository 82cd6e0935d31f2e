"""The description of a figure's sample: its profiles, and the years or runs simulated."""

from collections.abc import Sequence

lazy import pandas as pd

from sengu.experiments.estimate.analysis.sweep.labels import label_name
from sengu.experiments.phrases import abbreviate, join_words
from sengu.experiments.results.formatting import format_range
from sengu.sim.clock import YEAR_S
lazy from sengu.experiments.results.summary import DesignSummary


def describe_study(summaries: Sequence[DesignSummary], seed: int | None = None) -> str:
    """Describe the profiles, the sample size and the seed of a study's summaries."""
    counts = [summary.runs for summary in summaries]
    profiles = [summary.profile for summary in summaries]
    return describe_sample(counts, summaries[0].observation, profiles, seed)


def infer_period_name(runs: pd.DataFrame) -> str:
    """Return "year" if all runs are one year long, otherwise "run"."""
    years = runs["horizon_s"].to_numpy(dtype=float) / YEAR_S
    return "year" if bool((abs(years - 1) < 0.01).all()) else "run"


def describe_sample(
    counts: Sequence[int], period: str, profiles: Sequence[object], seed: int | None = None
) -> str:
    """Describe a sample: "Failure profile: cloud-2015. 100 simulated years each, seed 0."

    Args:
        counts: the number of finished runs of each point.
        period: the word for one run, "year" or "run".
        profiles: the profile names; duplicates are ignored.
        seed: the seed of the study.
    """
    largest = max(counts)
    number = format_range(min(counts), largest, "{:,}".format)
    periods = period if largest == 1 else f"{period}s"
    size = f"{number} simulated {periods}"
    if len(counts) > 1:
        size += " each"
    if seed is not None:
        size += f", seed {seed}"

    names = list(dict.fromkeys(label_name(str(name)) for name in profiles))
    # A profile that was passed as a dict is called "profile", which tells the reader nothing.
    if names == ["profile"]:
        return f"{size}."
    if len(names) > 2:
        return f"{len(names)} failure profiles. {size}."

    noun = "profiles" if len(names) > 1 else "profile"
    return f"Failure {noun}: {join_words([abbreviate(name) for name in names])}. {size}."

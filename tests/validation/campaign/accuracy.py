"""The error of the default estimate, where whole years are precise enough to measure it.

The designs have Sentinel or mysqlfailover, behind Consul, HAProxy or neither. Their profiles have
far more partitions than a real system, so that a few hundred years have enough split brains.
"""

from collections.abc import Iterator, Sequence
from math import sqrt
from statistics import fmean, median, stdev

import sengu
from tests.support.generated_designs import Block, generate_document
from tests.support.generated_profiles import generate_partitions
from tests.validation.campaign.annual import HEADLINES, PRECISE, Contrast, compare_with_years
from tests.validation.campaign.cases import Case, Figures


def generate_core_document(seed: int, stores: int | None) -> Block:
    """Return a design with the case study's programs; by default, one in five has two stores."""
    if stores is None:
        stores = 2 if seed % 5 == 0 else 1
    return generate_document(seed, stores=stores, systems=("sentinel", "mysqlfailover"))


def check_accuracy(case: Case) -> Figures:
    """Compare the model with whole years that aim at a precise value of each headline figure."""
    profile = sengu.profile(generate_partitions(case.seed, case.document))
    return compare_with_years(case, profile, goals=HEADLINES)


def format_errors(results: Sequence[Figures]) -> Iterator[str]:
    """Yield a Markdown table of the estimates' errors, with a column for each headline figure."""
    columns = []
    for name in HEADLINES:
        contrasts = [Contrast(*figures[name]) for figures in results if name in figures]
        columns.append(_summarise_errors(contrasts))

    yield f"| | {' | '.join(HEADLINES)} |"
    yield "| --- " * (1 + len(HEADLINES)) + "|"
    for label in columns[0]:
        cells = " | ".join(str(column[label]) for column in columns)
        yield f"| {label} | {cells} |"


def _summarise_errors(contrasts: Sequence[Contrast]) -> dict[str, int | str]:
    seen = [each for each in contrasts if each.model or each.reference]
    judged = [each for each in seen if each.reference and each.error <= PRECISE * each.reference]
    errors = [abs(each.model / each.reference - 1) for each in judged]
    return {
        "designs with that harm": len(seen),
        "judged: the reference is precise": len(judged),
        "the estimate is within 15 %": sum(each.is_close for each in judged),
        "its 95 % interval, widened by the reference's error, contains the reference": sum(
            each.covers(each.error) for each in judged
        ),
        "bias, with its standard error": _format_bias(judged),
        "deviation of the standardised errors": _format_spread(judged),
        "median difference": f"{100 * median(errors):.0f} %" if errors else "",
        "largest difference": f"{100 * max(errors):.0f} %" if errors else "",
    }


def _format_bias(judged: Sequence[Contrast]) -> str:
    """Format the mean relative difference from the references."""
    if len(judged) < 2:
        return ""
    differences = [100 * (each.model / each.reference - 1) for each in judged]
    return f"{fmean(differences):+.1f} ± {stdev(differences) / sqrt(len(judged)):.1f} %"


def _format_spread(judged: Sequence[Contrast]) -> str:
    """Format the deviation of the differences in their standard errors; 1 if those are right."""
    if len(judged) < 2:
        return ""
    return f"{stdev(each.standardised_error for each in judged):.2f}"

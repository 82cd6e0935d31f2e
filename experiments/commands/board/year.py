"""The board's yearly figures: downtime, split brain, lost writes, costs, and the main rates.

When the user changes an MTBF, the incidents are reweighted immediately, and then simulated again.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from typing import Any, Final

from sengu.experiments.advice.steps.step import list_paid_hosts
from sengu.experiments.api.arguments import ArgumentError
from sengu.experiments.commands.base.prices import Prices, read_prices
from sengu.experiments.estimate.analysis.model_estimates import ModelEstimates
from sengu.experiments.estimate.annual.amounts import write_mean
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.decisions.recommendation import recommend
from sengu.experiments.results.estimate_text import write_probability
from sengu.experiments.results.formatting import (
    format_seconds,
    short_number,
)
from sengu.experiments.results.metrics import (
    DOWNTIME,
    HARM,
    LONG_SPLIT_BRAIN_S,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.text.estimates.annual_table import format_rate_range
from sengu.experiments.text.estimates.assumed_rates import (
    describe_mistakes,
    describe_targets,
    format_frequency,
    mtbf_path,
)
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import parse_duration, to_seconds

_MAIN_RATES: Final = 4
_MTBFS: Final = ("1d", "7d", "30d", "90d", "1y", "3y", "10y", "30y", "100y")
"""Heuristic: the number of editable rates on the page, and the MTBF values offered for each."""


def read_price_fields(fields: Sequence[object]) -> tuple[Prices, list[str]]:
    """Return the prices of a host and of a minute, and each field's error. An invalid one is 0."""
    values: list[object] = []
    errors = []
    for field in fields:
        try:
            read_prices(field or 0, 0)
        except ArgumentError:
            values.append(0)
            errors.append("Enter a price such as 1200 or 1200 EUR.")
        else:
            values.append(field or 0)
            errors.append("")

    host, minute = values
    try:
        return read_prices(host, minute), errors
    except ArgumentError:
        return read_prices(host, 0), ["", "Use the currency of the host's price."]


def build_yearly_rows(
    design: DesignSpec, year: YearlyTotal, prices: Prices, profile: ProfileSpec
) -> dict[str, tuple[str, str]]:
    """Return each estimate and its 95 % confidence interval, keyed by row label."""
    rows = {}

    for harm in HARM:
        mean = write_mean(year, harm)
        rows[harm.name] = mean.estimate, mean.remark
        if harm == DOWNTIME and (rates := format_rate_range(year, harm)):
            rows["… with uncertain rates"] = "", rates
    risk = write_probability(year.risk())
    rows[SPLIT_BRAIN_RISK.name] = risk.estimate, risk.remark
    if len(design.stores) > 1:
        lost = ((name, year.mean_of(WRITES_LOST.of_store(name))) for name in design.stores)
        rows["… by store"] = "", ", ".join(f"{name} {short_number(count)}" for name, count in lost)
    if assumed := design.assumed_hosts:
        assumed_faults = (
            fault for fault in year.faults if fault.source.target.rpartition("@")[2] in assumed
        )
        downtime_s = sum(fault.mean_of(DOWNTIME) for fault in assumed_faults)
        rows["downtime of assumed hosts"] = format_seconds(downtime_s), "included above"
    if prices.host or prices.minute:
        hosts = prices.host * len(list_paid_hosts(design))
        total = hosts + prices.minute * year.mean_of(DOWNTIME) / 60
        rows["cost"] = prices.format_cell(total), f"hosts {short_number(hosts)}" if hosts else ""
    if any(describe_mistakes([profile])):
        rows["operator mistakes"] = "", "excluded by default"
    return rows


def describe_yearly_change(current: YearlyTotal, before: YearlyTotal) -> str:
    """Return the recommendation of `sengu compare`, with each annual difference that matters."""
    years = {("Better", ""): current, ("Worse", ""): before}
    estimates = ModelEstimates(years, LONG_SPLIT_BRAIN_S)
    advice = recommend(estimates, [*years])
    differences = []
    for (winner, _), metrics in advice.decisive.items():
        for metric in metrics:
            old, new = (estimates.estimate((name, ""), metric) for name in ("Worse", "Better"))
            amount = abs(float(old or 0.0) - float(new or 0.0))
            differences.append(describe_difference(metric, amount, is_less=winner == "Better"))
    if not differences:
        return "No meaningful annual difference."
    differences += (
        f"perhaps {m.less}" for m in advice.possible["Better", "Worse"] if not advice.design
    )
    differences += (
        f"perhaps more {m.name}" for m in advice.possible["Worse", "Better"] if not advice.design
    )
    outcome = "Trade-off" if advice.lead.is_trade_off else "Unclear"
    return f"{advice.design or outcome}: {', '.join(differences)}."


def list_main_rates(
    year: YearlyTotal, profile: ProfileSpec, changed: Collection[str]
) -> Iterator[dict[str, Any]]:
    """Yield the fault rates that cause the most harm, and those that the user has changed."""
    harm_s = defaultdict[str, float](float)
    for source in year.faults:
        harm_s[source.source.cause] += source.trouble_s
    choices = {text: format_frequency(to_seconds(parse_duration(text))) for text in _MTBFS}
    for rank, cause in enumerate(sorted(harm_s, key=harm_s.__getitem__, reverse=True)):
        fault = profile.scaled_faults.get(cause)
        if fault and fault.every and (rank < _MAIN_RATES or mtbf_path(cause, fault) in changed):
            lasts = f", for {format_seconds(fault.lasts.mean_s)} on average" if fault.lasts else ""
            yield {
                "cause": cause,
                "meaning": f"{fault.summary}: {describe_targets(fault)}{lasts}",
                "path": mtbf_path(cause, fault),
                "values": {"": format_frequency(fault.every.mean_s)} | choices,
            }


def describe_difference(metric: Metric, amount: float, *, is_less: bool = False) -> str:
    """Describe how much more, or less, of a metric a design has: ``3 min more downtime a year``."""
    comparison = metric.less if is_less else f"more {metric.name}"
    if metric == SPLIT_BRAIN_RISK:
        return f"{short_number(100 * amount)} percentage points {comparison}"

    period = " a year" if metric.column else ""
    return f"{metric.format(amount)} {comparison}{period}"

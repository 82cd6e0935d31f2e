"""Sentences and a table for the changes that were tried."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.api.prices import Prices
from sengu.experiments.commands.improve.variant import NOTABLE, Variant
from sengu.experiments.fmea.yearly import HARMS, LEAST
from sengu.experiments.results.formatting import format_minutes, short_number
from sengu.experiments.results.number_table import number_table
from sengu.experiments.spec.phrases import capital, join_words, pluralise
from sengu.sim.clock import NS_PER_S

if TYPE_CHECKING:
    from rich.table import Table

MOST_CAUSES: Final = 3
"""Chosen: so many faults are named that cost most."""

_NOTE: Final = (
    "In brackets: 95 % CI of the yearly mean. All designs meet the same incidents (paired), so\n"
    "their differences are more precise. Needless: the master would have been back within 2 min."
)

_NAMES: Final = {
    "down_s": "{} of downtime",
    "split_brain_s": "two masters for {}",
    "writes_lost": "{} acknowledged writes lost",
}


def saved(prices: Prices, tried: Variant, before: Variant) -> float:
    """What a change saves a year; less than 0 if it costs more than it brings."""
    minutes = tried.less("down_s", before).estimate / 60
    return prices.minute * minutes - prices.host * (tried.hosts - before.hosts)


def describe_baseline(today: Variant) -> str:
    """From which faults the downtime is; how much there is, later looks know better."""
    total_s = today.mean_of("down_s")
    causes = [one.name for one in today.faults if one.mean_of("down_s") > NOTABLE * total_s]
    if not causes:
        return "No fault costs much downtime."
    return f"Most of the downtime is from {join_words(causes[:MOST_CAUSES])}."


def describe_year(today: Variant) -> str:
    """What a year has without any change, as `sengu run` tells it."""
    downtime = today.range_of("down_s").text(format_minutes)
    return f"Today a year has {downtime} of downtime."


def describe_result(tried: Variant, before: Variant) -> str:
    """What a change brings, and what it costs, in a sentence."""
    helped = tried.helped(before)
    if not helped and tried.hosts >= before.hosts:
        # It surely has less downtime than with the best change alone.
        helped = ["down_s"]
    brings = [
        f"{_format_harm(one, tried)} a year in place of {_amount(one, before)}" for one in helped
    ]
    brings += [
        f"perhaps also {_format_harm(one, tried)} in place of {_amount(one, before)}"
        for one in LEAST
        if one not in helped and tried.may_help(one, before)
    ]
    costs = [*costs_of(tried, before)]
    told = ", ".join(brings) or "nothing gets worse"
    change = f"{tried.text} (a trade-off)" if tried.worse(before) else tried.text
    return f"{change}: {told}." + (f" {capital('; '.join(costs))}." if costs else "")


def costs_of(tried: Variant, before: Variant) -> Iterator[str]:
    """What a change costs, each in a few words."""
    more = tried.hosts - before.hosts
    if more:
        yield f"{pluralise(abs(more), 'host')} {'more' if more > 0 else 'less'}"
    if slower_ns := tried.slower_ns - before.slower_ns:
        yield f"each write takes {short_number(slower_ns / NS_PER_S * 1000)} ms longer"
    needless = "needless_failovers"
    if tried.mean_of(needless) > before.mean_of(needless) + 0.05:
        yield (
            f"{tried.told(needless)} needless failovers a year in place of {before.told(needless)}"
        )
    for harm in tried.worse(before):
        now, today = _amount(harm, tried), _amount(harm, before)
        against = "slightly more than today" if now == today else f"today {today}"
        yield f"{_format_harm(harm, tried)} a year, {against}"
    yield from (one.price for one in tried.changes if one.price and one not in before.changes)


def describe_additions(number: int, beside: Sequence[Variant]) -> str:
    """What brings no more once a change is made; empty if nothing was tried."""
    if not beside:
        return ""
    named = "; ".join(_lower(one.changes[-1].text) for one in beside)
    return f"With {number} done, these bring no less downtime: {named}."


def describe_price(tried: Variant, before: Variant, prices: Prices) -> str:
    """Whether a change pays for itself; empty without prices, or if it costs and saves nothing."""
    money = round(saved(prices, tried, before))
    told = f"{abs(money):,} {prices.currency}".strip()
    if money > 0:
        return f" It pays for itself, and saves {told} a year."
    return f" It costs {told} a year more than it saves." if money else ""


def describe_lesser(lesser: Sequence[Variant], before: Variant) -> str:
    """What helps less than another change that costs no more; empty without any."""
    if not lesser:
        return ""
    named = "; ".join(
        f"{_lower(one.text)} "
        f"({', '.join(_format_harm(harm, one) for harm in one.helped(before)[:1])})"
        for one in lesser
    )
    return f"These help too, and less: {named}."


def improvement_table(today: Variant, several: Sequence[Variant], prices: Prices) -> Table:
    """A row for each change that helps: what a year has with it, and what it costs."""
    heads = ["downtime", "2 masters", "writes lost", "needless failovers", "hosts", "slower writes"]
    priced = any(prices[:2])
    table = number_table("", [*heads, *(["saves a year"] * priced)], _NOTE)
    for number, one in enumerate([today, *several]):
        cells = [one.ranged(harm, "\n") for harm in HARMS]
        cells.append(str(one.hosts))
        cells.append(
            f"{short_number(one.slower_ns / NS_PER_S * 1000)} ms" if one.slower_ns else "-"
        )
        if priced:
            cells.append(f"{saved(prices, one, today):,.0f}" if number else "")
        table.add_row(str(number) if number else "today", *cells)
    return table


def _format_harm(harm: str, tried: Variant) -> str:
    return _NAMES[harm].format(_amount(harm, tried))


def _amount(harm: str, tried: Variant) -> str:
    told = tried.told(harm)
    return "no" if harm == "writes_lost" and told == "0" else told


def _lower(text: str) -> str:
    return f"{text[:1].lower()}{text[1:]}"

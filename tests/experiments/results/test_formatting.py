"""Formatting of numbers and confidence intervals."""

from dataclasses import replace

import pytest

from sengu.experiments.results import formatting
from sengu.experiments.results.formatting import Formatter, format_minutes, format_seconds
from sengu.experiments.results.statistics.interval import Interval

CASES: dict[Formatter, dict[float, str]] = {
    formatting.short_number: {0: "0", 45.64: "46", 248_272: "250,000", 999_999: "1 million"},
    format_seconds: {
        **{
            0: "0 s",
            0.04: "40 ms",
            0.227: "0.2 s",
            451: "7.5 min",
            3590: "60 min",
            -90: "-1.5 min",
        },
        **{
            6310: "105 min",
            86_000: "24 h",
            7200: "2 h",
            86_400: "1 day",
            1.415e4 * 86_400: "39 years",
        },
    },
    formatting.format_elapsed: {4.24: "4.2 s", 59.7: "1 min", 725: "12 min 5 s", 3599.8: "1 h"},
    formatting.format_percent: {0.075: "7.5 %", 0.9995: "99.95 %", 0.999821: "99.982 %"},
    formatting.format_rate: {1 / 12: "once in 12 years", 1.1: "once a year", 24: "twice a month"},
}


@pytest.mark.parametrize("number", CASES)
def test_numbers_are_human_readable(number: Formatter) -> None:
    """If this fails, a report would say 0.00378 min or 6,310 s, or round 59.7 s up to "60 s"."""
    assert {value: number(value) for value in CASES[number]} == CASES[number]


def test_intervals_have_one_format() -> None:
    """If this fails, readers would have to guess what brackets mean, or mistake a rough mean for a
    precise one.
    """
    mean = Interval(0.00378, 0.00279, 0.00605, "", 100, 50)
    assert mean.text(format_minutes) == "0.2 s (95 % CI 0.2 to 0.4 s)"
    rough = replace(mean, estimate=7.52, low=0.5, high=150.0, thin=True)
    assert rough.text(format_minutes, " a year") == (
        "7.5 min a year (rough, 95 % CI 30 s to 150 min)"
    )
    assert formatting.format_range(95, 155, format_minutes) == "95 to 155 min"
    assert replace(mean, high=None).text(format_minutes, brief=True) == "0.2 s (at least 0.2 s)"
    assert Interval(24.2, 24.1, 24.3, "", 100, 50).text(format_seconds) == "24 s"
    assert replace(mean, needed=80).text() == "too few years (about 80 needed)"
    assert replace(mean, p_any_high=0.03).text() == "none seen (at most 1 year in 33)"

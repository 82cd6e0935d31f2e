"""Parsing, formatting and conversion of durations."""

import pytest

from sengu.sim.clock import (
    NS_PER_MS,
    NS_PER_S,
    YEAR_NS,
    format_duration,
    from_seconds,
    parse_duration,
    to_seconds,
)

MINUTE = 60 * NS_PER_S
HOUR = 60 * MINUTE


@pytest.mark.parametrize(
    ("text", "ns"),
    [
        ("30s", 30 * NS_PER_S),
        ("5min", 5 * MINUTE),
        ("4h", 4 * HOUR),
        ("250ms", 250 * NS_PER_MS),
        ("1.5h", 90 * MINUTE),
        ("2d", 48 * HOUR),
        ("1w", 168 * HOUR),
        ("1y", YEAR_NS),
        ("1h30min", 90 * MINUTE),
        ("1h 30 min", 90 * MINUTE),
        ("10us", 10_000),
        ("5ns", 5),
        ("0s", 0),
        ("60.130s", 60_130_000_000),
        # 0.1 is not a binary fraction, so parsing through a float would be off by a nanosecond.
        ("100000000.1s", 100_000_000_100_000_000),
        ("19.9min", 1194 * NS_PER_S),
    ],
)
def test_a_duration_is_read_exactly(text: str, ns: int) -> None:
    """If this fails, a design's timers would differ from the values in its file."""
    assert parse_duration(text) == ns


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("30", '"30" has no unit; write 30s, 30ms or 30min'),
        ("1h30", '"1h30" has no unit; write 30s'),
        ("30m", "ambiguous; write 30min or 30ms"),
        ("30sek", "did you mean 30s?"),
        ("1,000ms", "write 1000ms or 1ms"),
        ("1,125ms", "write 1125ms or 1.125ms"),
        ("1.000h", "write 1000h or 1h"),
        ("8.760h", "write 8760h or 8.76h"),
        ("1.5.2d", "write the number with one point, as in 1500.5d"),
        ("1 Jahr", 'unknown unit "Jahr"; the units are y, w, d'),
        ("3 jours", 'unknown unit "jours"; the units are y, w, d'),
        ("1:30", "write 1h30min or 1min30s"),
        ("6months", "months differ in length; write 183d or 26w"),
        ("1 month", "write 30d or 4w"),
        ("1.000,5s", "write the number with a point only"),
        ("3fortnights", "the units are y, w, d, h, min, s, ms, us, ns"),
        ("-5s", "negative"),
        ("", "empty"),
        ("  ", "empty"),
        ("soon", "not a duration"),
        ("5s!", "not a duration"),
        ("1_000ms", "without separators, as in 1000ms"),
        ("1 000", "without separators, as in 1000s"),
        ("1'500s", "without separators, as in 1500s"),
        ("1e3s", 'unknown unit "e"'),
        ("30min1h", "the longest first"),
        ("1h1h", "each unit once"),
        ("0.3ns", "not a whole number of nanoseconds"),
    ],
)
def test_an_invalid_duration_suggests_a_correction(text: str, message: str) -> None:
    """If this fails, a typo in a file would be accepted, or rejected with an unhelpful message."""
    with pytest.raises(ValueError, match=r".") as caught:
        parse_duration(text)
    assert message in str(caught.value)


@pytest.mark.parametrize(
    ("typed", "clean"),
    [
        ("5 sec", "5s"),
        ("5S", "5s"),
        ("4 hours 5 minutes", "4h5min"),
        ("0,5s", "500ms"),
        ("0,500s", "500ms"),
        ("0.500s", "500ms"),
        ("8.766h", "8h45min57.6s"),
        ("1,5h", "90min"),
        ("00:00:05", "5s"),
        ("00:02:10", "130s"),
        ("5\u00a0s", "5s"),
    ],
)
def test_unambiguous_variants_are_accepted(typed: str, clean: str) -> None:
    """If this fails, common notations would be rejected although their meaning is clear."""
    assert parse_duration(typed) == parse_duration(clean)


@pytest.mark.parametrize(
    ("ns", "text"),
    [
        (0, "0s"),
        (90 * MINUTE, "1.5h"),
        (30 * MINUTE, "30min"),
        (64 * MINUTE, "64min"),
        (61 * MINUTE + NS_PER_S, "3661s"),
        (25 * HOUR + NS_PER_MS, "1d1h1ms"),
        (250 * NS_PER_MS, "250ms"),
        (120 * NS_PER_S, "2min"),
        (1000 * HOUR, "1000h"),
        (YEAR_NS, "1y"),
        (1, "1ns"),
    ],
)
def test_a_duration_is_formatted_compactly(ns: int, text: str) -> None:
    """If this fails, reports and error messages would show durations in unnatural units."""
    assert format_duration(ns) == text


def test_a_negative_duration_cannot_be_formatted() -> None:
    """If this fails, a negative duration would be printed as if it were valid."""
    with pytest.raises(ValueError, match="negative"):
        format_duration(-1)


def test_seconds_are_rounded_to_the_nearest_nanosecond() -> None:
    """If this fails, 0.3 s would be truncated to 299999999 ns, and ticks would drift."""
    assert from_seconds(0.3) == 300 * NS_PER_MS
    assert from_seconds(1e-9) == 1
    assert from_seconds(-1.5) == -1_500_000_000
    assert to_seconds(1_500_000_000) == 1.5


@pytest.mark.parametrize("seconds", [float("nan"), float("inf"), float("-inf")])
def test_a_time_must_be_finite(seconds: float) -> None:
    """If this fails, a NaN would propagate as a time until unrelated code crashed."""
    with pytest.raises(ValueError, match="finite"):
        from_seconds(seconds)


def test_a_year_is_365_and_a_quarter_days() -> None:
    """If this fails, every annual figure would disagree with the reference tables."""
    assert YEAR_NS == parse_duration("365.25d") == parse_duration("8766h")

"""Read the text of a review page, and find the names and figures on which it disagrees."""

import re
from collections import defaultdict
from collections.abc import Iterator
from typing import Final

from markupsafe import Markup

_AMOUNT: Final = r"(?:at most )?\d[\d,.]*(?: (?:s|min|h|%)(?!\w))?"
_FREQUENCY: Final = r"\(((?:once|twice|[\d.]+ times) (?:in [\d.,]+ years|a year))"

_TOTALS: Final = {
    "Downtime": "downtime a year",
    "Split-brain risk": "split-brain risk (> 60 s in a year)",
    "Lost writes": "acked writes lost/year",
    "Downtime in a bad year": "downtime, p95 year",
}
"""The label of each total in a scorecard, and in the appendix."""


def check_agreement(html: str) -> None:
    """Assert that a page never disagrees with itself, and that each time has its usual unit."""
    for collect in (collect_frequencies, collect_values, collect_outcomes):
        texts = collect(html)
        assert len(texts) > 1
        assert {name: each for name, each in texts.items() if len(each) > 1} == {}

    for table in re.findall(r'(?s)<table class="(?:scorecard|steps)".*?</table>', html):
        annual = re.sub(r"\(.*?\)", "", read_text(table).rpartition("An average year")[2])
        assert not re.findall(
            r"(?<![\d.])(?:(?:0|0\.\d+|1|1\.[0-4]) min|(?:9\d|\d{3}) s)\b", annual
        )
    assert "raised to" not in read_text(html)


def read_text(html: str) -> str:
    """Return the text of some HTML, with single spaces."""
    return " ".join(Markup(html.replace("<", " <")).striptags().split())


def read_part(html: str, name: str) -> str:
    """Return the HTML of the section, or the part of the appendix, with an ID."""
    return re.search(rf'(?s)<(section|details) id="{name}".*?</\1>', html)[0]


def read_rows(html: str) -> list[list[str]]:
    """Return the text of each cell, by row."""
    rows = re.findall(r"(?s)<tr\b.*?</tr>", html)
    return [[*map(read_text, re.findall(r"(?s)<t[hd]\b.*?</t[hd]>", row))] for row in rows]


def collect_frequencies(html: str) -> dict[str, set[str]]:
    """Return the frequencies that follow each name of a fault."""
    frequencies = defaultdict(set)
    for block in re.split(r"</(?:p|dd|li|t[hd])>", html.partition("<main>")[2]):
        for clause, frequency in re.findall(rf"([^.,:;()]+) {_FREQUENCY}", read_text(block)):
            name = clause.lower().rpartition("when ")[2].strip()
            frequencies[name.removeprefix("the ").removeprefix("site ")].add(frequency)
    return frequencies


def collect_values(html: str) -> dict[tuple[str, str], set[str]]:
    """Return the texts of each annual figure, of today's design and of that with all steps."""
    values = defaultdict(set)
    for table in re.findall(r'(?s)<table class="scorecard".*?</table>', html):
        for key, text in _read_scorecard(table):
            values[key].add(text)

    metrics = {row[0]: row[-1] for row in read_rows(read_part(html, "metrics"))}
    for label, name in _TOTALS.items():
        values["today", label.lower()].add(_read_amount(metrics[name]))

    gains = map(read_text, re.findall(r"<div>[^<]+ <b>[^<]+</b></div>", read_part(html, "steps")))
    pattern = rf"(.+?) (?:cut to|raised from .+ to|ends at) ({_AMOUNT})"
    for name, last in dict(re.match(pattern, gain).groups() for gain in gains).items():
        values["steps", name].add(last)
    return values


def _read_scorecard(table: str) -> Iterator[tuple[tuple[str, str], str]]:
    heads, *rows = read_rows(table)
    columns = {"today": next(i for i, head in enumerate(heads) if head.endswith("today"))}
    if re.search(r"\bsteps?\b", heads[-1]):
        columns["steps"] = -1

    total = ""
    for row in rows:
        label = row[0]
        total = label if label in _TOTALS else total
        is_item = total and re.search(_FREQUENCY, label)
        if label == total or is_item:
            name = f"{total}: {label}" if is_item else label
            for design, column in columns.items():
                yield (design, name.lower()), _read_amount(row[column])


def _read_amount(text: str) -> str:
    return re.search(_AMOUNT, text)[0]


def collect_outcomes(html: str) -> dict[str, set[str]]:
    """Return the usual outcomes of each single fault today, in the table and in the appendix."""
    outcomes = defaultdict(set)
    for table in re.findall(r'(?s)<table class="cards outcomes".*?</table>', html):
        for label, today, *_ in read_rows(table)[1:]:
            outcomes[label].add(" ".join(re.findall(r"\d[\d,.]*", today.partition(";")[0])))
    return outcomes

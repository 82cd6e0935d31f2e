"""One number has one interval: in tables, in figures and in Python."""

import re
import shutil
from html import unescape
from pathlib import Path
from typing import Final

import pytest

import sengu
from sengu.experiments.estimate.analysis.one_at_a_time import BASELINE, load_effects
from sengu.experiments.figures.cause_names import label_part, name_causes
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.results import metrics
from sengu.experiments.results.formatting import format_minutes, format_seconds
from sengu.experiments.results.wording import choose_formatter
from tests.support.figure_texts import read_texts
from tests.support.paths import STORED_STUDIES

DOWNTIME: Final = "downtime_min_per_year"

_NUMBER: Final = r"\d[\d,.]*(?: h \d+ min| (?:ms|s|min|h|days?|%|million)(?!\w))?"
PRINTED: Final = re.compile(
    rf"(?<![\d,.])({_NUMBER})(?: a year)? \(?(?:rough, )?(?:95 % CI )?({_NUMBER} to {_NUMBER})"
)
"""A number with its interval, in brackets or, in a picture, below it."""


@pytest.fixture(scope="module")
def study() -> sengu.Results:
    """A few years of two designs."""
    return sengu.run(["deck-redis", "deck-redis-never-moved"], "cloud-2015", years=8, workers=1)


def extract_figure_text(picture: sengu.Picture) -> str:
    """Return all text of a figure as one line."""
    return " ".join(read_texts(picture.figure))


def extract_page_text(page: str) -> str:
    """Return the text of an HTML page, with a bar between cells and paragraphs."""
    apart = re.sub(r"</?(?:td|th|tr|p|li|div|text)\b[^>]*>", " | ", page)
    return " ".join(unescape(re.sub("<[^>]+>", " ", apart)).split())


@pytest.mark.slow
def test_the_mean_of_a_design_has_one_interval(study: sengu.Results) -> None:
    """If this fails, two pages of one study would give different numbers for the same quantity."""
    ranking = study.compare()._rankings[0]
    text = extract_page_text(study._repr_html_())
    whole = [extract_figure_text(study.figure("waterfall", by=by)) for by in ("cause", "stage")]
    names = name_causes([sengu.profile("cloud-2015").spec])
    for summary in study.summary().designs:
        mean = summary.numbers[DOWNTIME]
        (standing,) = (
            standing for standing in ranking.standings if standing.design == summary.design
        )
        assert standing.value == mean
        assert mean.ci(format_minutes, brief=True) in text
        unit = PanelUnit.fit(metrics.DOWNTIME, [mean.estimate])
        expected = f"{unit.estimate(mean)} {unit.bounds(mean)}"
        causes, stages = (
            extract_figure_text(study.figure("waterfall", by=by, designs=[summary.design]))
            for by in ("cause", "stage")
        )
        assert all(expected in words for words in (*whole, causes, stages))
        # The small causes are one part of the picture.
        bars = study.figure("waterfall", designs=[summary.design]).figure.axes[0].patches
        widths = {bar.get_gid(): bar.get_width() for bar in bars}
        cause, minutes = next(iter(summary.by_origin(DOWNTIME).items()))
        assert widths[f"{label_part(cause, names)}/0"] == pytest.approx(minutes.estimate)
        lines = {line.get_gid(): line for line in study.figure("nines").figure.axes[0].lines}
        assert [*lines[f"{summary.design}/interval"].get_xdata()] == [mean.low, mean.high]


@pytest.mark.slow
def test_a_late_effect_lowers_no_upper_bound(study: sengu.Results) -> None:
    """If this fails, a second more of downtime would halve the bound of a rare cause."""
    summary = study.summary().designs[0]
    own = summary.downtime_by_cause["host-crash"]
    attributed = summary.by_origin(DOWNTIME)["host-crash"]
    assert attributed.estimate > own.estimate
    assert attributed.high >= own.high


@pytest.mark.slow
def test_the_difference_of_two_designs_has_one_interval(study: sengu.Results) -> None:
    """If this fails, the table and the figure below it would disagree."""
    ranking = study.compare()._rankings[0]
    best, other = ranking.standings
    more = other.difference
    assert more is not None and more.low is not None and more.high is not None
    picture = study.figure("paired", designs=[other.design, best.design])
    unit = PanelUnit.fit(metrics.DOWNTIME, [other.value.estimate])
    assert (more.text(unit.text) in extract_figure_text(picture)) == other.sure


@pytest.mark.slow
def test_every_printed_number_has_its_interval(study: sengu.Results) -> None:
    """If this fails, a new table could compute its own, different interval."""
    known: dict[str, set[str]] = {}
    for summary in study.summary().designs:
        values = [(choose_formatter(name), value) for name, value in summary.numbers.items()]
        values += [(format_minutes, value) for value in summary.by_origin(DOWNTIME).values()]
        values += [(format_seconds, value) for value in summary.seconds_by_class.values()]
        for number, value in values:
            known.setdefault(number(value.estimate), set()).add(value.ci(number, brief=True))
    # Counts and shares of two digits are too often equal by chance.
    known = {text: known[text] for text in known if text.endswith((" min", " h", ",000"))}
    places = {
        "results": extract_page_text(study._repr_html_()),
        "summary": extract_page_text(study.summary()._repr_html_()),
        "comparison": extract_page_text(study.compare()._repr_html_()),
    }
    for place, text in places.items():
        count = 0
        for estimate, bounds in PRINTED.findall(text):
            if estimate in known:
                count += 1
                # A scorecard does not repeat the estimate's unit.
                spellings = {bounds, f"{bounds} {estimate.rpartition(' ')[2]}"}
                assert spellings & known[estimate], (place, estimate)
        assert count, place


def test_a_sensitivity_has_the_intervals_of_a_comparison(tmp_path: Path) -> None:
    """If this fails, a significant parameter is called noise, as if the years were unpaired."""
    place = tmp_path / "study"
    shutil.copytree(STORED_STUDIES / "0.1.0a-sensitivity", place)
    results = sengu.open_study(place)
    differences = {
        frozenset((best.design, other.design)): other.difference
        for ranking in results.compare()._rankings[:1]
        for best, *others in [ranking.standings]
        for other in others
    }
    compared = 0
    for effect in load_effects(sengu.open_study(place)._stored):
        for end in (effect.low, effect.high):
            difference = differences.get(frozenset((BASELINE, f"{effect.parameter}={end.value}")))
            if difference is not None:
                compared += 1
                assert {abs(end.more.low or 0), abs(end.more.high or 0)} == {
                    *(abs(difference.low or 0), abs(difference.high or 0)),
                }
    assert compared == 1


@pytest.mark.slow
def test_percentiles_of_short_runs_are_not_scaled_to_a_year() -> None:
    """If this fails, the p95 of months is reported as if a year were twelve of the worst."""
    results = sengu.run("deck-redis", "cloud-2015", years=4, horizon="30d", workers=1)
    summary = results.summary().designs[0]
    median = summary.numbers["downtime_min_p50"]
    minutes = sorted(results.tables.runs["total_downtime_s"] / 60)
    assert median.estimate == pytest.approx(minutes[1])
    assert summary.period == median.period == "run"
    title = re.sub(r"\s+", " ", results.figure("ccdf").figure.axes[0].get_title(loc="left"))
    assert title.startswith("Half of the runs have more than")

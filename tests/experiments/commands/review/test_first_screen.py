"""The review of the README's design in a browser: its first screen, its tables and its figures."""

import re
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path

import pytest

import sengu
from sengu.experiments.advice.effects.missing_failover import MissingFailover
from sengu.experiments.cli.demo import DESIGN, PROFILE
from sengu.experiments.commands.base.planning import StudyRequest
from sengu.experiments.commands.base.prices import Prices
from sengu.experiments.commands.base.studies import build_execution
from sengu.experiments.commands.review.included import IncludedStudy
from sengu.experiments.commands.review.page import render_page
from sengu.experiments.commands.review.plan import plan_page
from sengu.experiments.commands.review.review import Review, add_changes, run_review
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.text.advice.brief_changes import shorten_change
from sengu.models.base.system import ProposedChange
from tests.support.chromium import CHROMIUM, Tab
from tests.support.few_trials import one_trial_each
from tests.support.given_sweeps import given_sweep, scorecard_of
from tests.support.page_layout import check_printed_pages, check_widths, list_faint_texts
from tests.support.page_text import check_agreement

pytestmark = pytest.mark.skipif(CHROMIUM is None, reason="no Chromium is installed")

PHONE = 360, 740
NO_WORKAROUNDS = "\noperator: {disaster-recovery: no}\n"
"""A team that waits for repairs is advised to buy a site, so its page shows a second plan."""

FENCE = ProposedChange("Fence <b>", ("redis.shop.restart=5s",), needs_power_control=True)


def make_study(count: int) -> IncludedStudy:
    """Return a sweep whose downtime rises with each value."""
    names = [f"interval={number}s" for number in range(1, count + 1)]
    sweep = given_sweep(names, {DOWNTIME: [11 * 3**number for number in range(count)]})
    return IncludedStudy(Path(f"sweep-of-{count}"), scorecard_of(sweep), [])


@pytest.fixture(scope="module")
def review() -> Review:
    """The review, with prices and with sweeps of few and of many values."""
    with one_trial_each():
        plan = plan_page(
            sengu.parse_design(DESIGN + NO_WORKAROUNDS),
            PROFILE,
            StudyRequest().choose_method(),
            prices=Prices(1200, 300, "EUR"),
        )
        for count in (2, 6, 10):
            plan = plan.include(make_study(count))
        execution = build_execution(1, None, None)
        return add_changes(run_review(plan, execution), execution)


@pytest.fixture(scope="module")
def show(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Callable[[Review], Tab]]:
    """Provide a function that opens a review on a phone."""
    directory = tmp_path_factory.mktemp("pages")
    (directory / "empty.html").touch()
    with Tab((directory / "empty.html").as_uri(), directory / "profile") as tab:

        def open_review(review: Review) -> Tab:
            page = directory / f"{len([*directory.iterdir()])}.html"
            page.write_text(render_page(review, {"downtime": [], "incidents": []}), "utf-8")
            tab.resize(*PHONE)
            tab.open(page.as_uri())
            tab.wait(f"location.href.endsWith('/{page.name}') && document.readyState == 'complete'")
            return tab

        yield open_review


def read(tab: Tab, selector: str) -> list[str]:
    """Return the visible text of each element that matches."""
    texts = tab.find(f"[...document.querySelectorAll({selector!r})].map(node => node.innerText)")
    return [" ".join(text.split()) for text in texts]


def with_plan(review: Review, **fields: object) -> Review:
    subject = replace(review.designs[review.subject], plan=replace(review.changes, **fields))
    return replace(review, designs={review.subject: subject})


def test_a_phone_shows_the_changes_at_once(review, show) -> None:
    """If this fails, a manager must scroll to learn what to do, and what is free."""
    tab = show(review)
    assert tab.find("document.querySelector('.steps').getBoundingClientRect().bottom") < PHONE[1]

    (title,), (decision,), (front,) = (read(tab, each) for each in ("h1", ".decision", "main"))
    assert re.fullmatch(
        r"Make \d changes: .*(long split brains end|risk falls .* none seen \(rough\))", title
    )
    free = r"Steps .* alone need no purchase\. The loss of west is then fatal\."
    assert re.fullmatch(f"The plan needs 1 more site.* {free}", decision)
    for step in review.changes.steps:
        assert front.count(" ".join(shorten_change(step.remedy.change).split())) == 1


def test_no_table_hides_a_column(review, show) -> None:
    """If this fails, the recommended column is out of view, and the table looks complete."""
    tab = show(review)
    (heading, *cells) = read(tab, "#year .chosen")
    assert heading == f"All {len(review.changes.steps)} steps"
    for row, text in zip(review.scorecard.grid.rows, cells, strict=True):
        assert text.startswith(" ".join(row.cells[-1].text.split()))

    # Cells that wrap have no heading above them.
    label = "getComputedStyle(document.querySelector('#study-2 td[class]'), '::before').content"
    assert "1s" in tab.find(label).replace(" ", "")
    check_widths(tab)


def test_a_sweep_keeps_its_label_on_a_phone(review, show) -> None:
    """If this fails, the columns are only numbers, and nothing says of which setting."""
    tab = show(review)
    shown = "[...document.querySelectorAll('.included thead td')].map(td => td.checkVisibility())"
    assert tab.find(shown) == [True] * 3
    assert read(tab, ".included thead td") == ["interval"] * 3


@pytest.mark.parametrize("studies", [(), (0,), (1, 0), (0, 1, 2)])
def test_no_printed_page_is_nearly_empty(review, show, studies) -> None:
    """If this fails, a few assumptions or a small sweep take a sheet of their own."""
    included = [review.plan.included[index] for index in studies]
    tab = show(replace(review, plan=replace(review.plan, included=included)))

    # Longer notes move every later page break.
    for height_mm in (0, 30, 70):
        tab.find(f"document.querySelector('#numbers').style.paddingTop = '{height_mm}mm'")
        check_printed_pages(tab)


def test_the_page_agrees_with_itself(review) -> None:
    """If this fails, a fault has two frequencies, or a figure two values."""
    alone = replace(review, plan=replace(review.plan, included=()))
    check_agreement(render_page(alone, {"downtime": [], "incidents": []}))


def test_a_raised_figure_has_its_previous_value(review, show) -> None:
    """If this fails, "raised to 2 min" seems to contradict today's 41 min."""
    today = review.annual[review.subject, review.first_profile]
    final = review.milestones[len(review.changes.steps)]
    undone = replace(review, milestones={1: final, len(review.changes.steps): today})
    gains = read(show(undone), ".gain div")

    row = next(row for row in review.scorecard.grid.rows if row.label == "Lost writes")
    before, after = row.cells[0].text, row.cells[-1].text
    assert f"lost writes cut to {after}" in gains
    assert f"lost writes raised from {after} to {before}" in gains


def test_all_text_has_enough_contrast(review, show) -> None:
    """If this fails, a worse figure is hard to read."""
    tab = show(review)
    assert read(tab, "b[title=worse]") and read(tab, "b[title=better]")
    assert list_faint_texts(tab) == []


def test_the_sheet_answers_each_study(review, show) -> None:
    """If this fails, the answer of a sweep is only on the last printed page."""
    headlines = [f"{study.scorecard.headline}." for study in review.plan.included]
    assert read(show(review), "#sheet #studies dd") == [" ".join(h.split()) for h in headlines]


def test_another_free_plan_is_listed(review, show) -> None:
    """If this fails, the column "No purchase" shows steps that the page does not name."""
    first = review.changes.steps[0]
    fence = first._replace(remedy=first.remedy._replace(change=FENCE))
    free = review.changes.free._replace(steps=(first, fence), omitted=())

    tab = show(with_plan(review, free=free))
    assert "2 steps, listed below, needs no purchase but power control" in read(tab, "header")[0]
    assert read(tab, "#other-plan") == ["Step 1. Fence <b>."]
    assert read(show(review), "#other-plan") == []
    assert (
        "No clear gain was found without" in read(show(with_plan(review, free=None)), "header")[0]
    )


def test_a_manual_failover_remains(review, show) -> None:
    """If this fails, the page is silent on a failover that the first screen calls missing."""
    missing = MissingFailover(FENCE, sites=2, constraint="new-sites: 0")
    (worse,) = read(show(with_plan(review, missing_failover=missing)), "#worse")
    assert "An automatic failover needs a third site, which" in worse.partition("Remaining:")[2]


def test_a_finding_has_one_share_and_names_a_moved_master(review, show) -> None:
    """If this fails, a finding contradicts its own summary, or the table of faults."""
    tab = show(review)
    summaries = read(tab, "#steps dd")
    for summary, article in zip(summaries, read(tab, "#findings article"), strict=True):
        assert summary in article
        shares = set(re.findall(r"(\d+) % of the (downtime|lost writes|split-brain risk)", article))
        assert len(shares) == len({metric for _, metric in shares})

    assert "% of the split-brain risk" in summaries[0]
    assert "Users are down, for example when site west is lost, with b as master." in summaries


def test_the_steps_end_at_the_figures_of_the_scorecard(review, show) -> None:
    """If this fails, the last step seems to raise a risk that it does not change."""
    tab = show(review)
    tab.resize(1280, 800)
    gains = dict(text.split(" cut to ") for text in read(tab, ".gain div") if " cut to " in text)
    final = {row.label: row.cells[-1] for row in review.scorecard.grid.rows}
    assert gains["split-brain risk"] == " ".join(final["Split-brain risk"].bounds.split())
    assert gains["lost writes"] == " ".join(final["Lost writes"].text.split())


def test_a_site_without_a_price_has_no_cost_row(review, show) -> None:
    """If this fails, a third site looks free, and its plan the cheapest."""
    (year,) = read(show(review), "#year")
    assert "Cost a year" not in year
    assert "No total cost is shown, because there is no price for a site." in year


def test_each_legend_explains_only_what_is_drawn(review, show) -> None:
    """If this fails, a reader searches a scorecard for lines or colours that it lacks."""
    tab = show(review)
    for section in ("#year", "#study-1"):
        legend = read(tab, section)[0].lower()
        assert ("blue:" in legend) == bool(read(tab, f"{section} b[title=better]"))
        assert ("orange:" in legend) == bool(read(tab, f"{section} b[title=worse]"))
        assert "lines:" not in legend

"""The first sheet of a review says what to do and what that costs, and fits on one page."""

import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest
from markupsafe import Markup

import sengu
from sengu.experiments.advice.effects.credit import Credit
from sengu.experiments.commands.base.planning import StudyRequest
from sengu.experiments.commands.base.prices import Prices
from sengu.experiments.commands.base.studies import build_execution
from sengu.experiments.commands.review import review as review_module
from sengu.experiments.commands.review.gains import select_milestones
from sengu.experiments.commands.review.page import render_page
from sengu.experiments.commands.review.plan import plan_page
from sengu.experiments.commands.review.review import Review, add_changes, run_review
from sengu.experiments.commands.review.sheet import decide
from sengu.experiments.commands.run.promises import SloRequest
from sengu.experiments.outcomes.fault_result import Harm
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.text.advice.before_after import FaultEffect
from sengu.models.base.system import ProposedChange
from tests.support.chromium import CHROMIUM, Tab
from tests.support.few_trials import one_trial_each
from tests.support.page_layout import PAPERS_MM

DESIGN = """\
hosts: {a: eu-central-1a, b: eu-central-1b, c: eu-central-1b}
redis: {shop: [a, b]}
sentinel: {shop: [a, b, c]}
applications: {web: [a, b]}
"""
PROFILE = """\
faults:
  crash: {fault: down, on: hosts, mtbf: 1y, mttr: 20min}
  cut: {fault: cut, on: site-paths, mtbf: 1y, mttr: 30min}
"""

ONLY_SHEET = "<style>main > :not(#sheet) { display: none }</style>"
WIDER_FONT = "<style>#sheet { letter-spacing: 0.04em; line-height: 1.36 }</style>"


@pytest.fixture(scope="module")
def review(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Review]:
    """The review of a design with two sites, with an SLO and prices."""
    profile = tmp_path_factory.mktemp("sheet") / "rates.yaml"
    profile.write_text(PROFILE)
    with one_trial_each():
        plan = plan_page(
            sengu.parse_design(DESIGN),
            profile,
            StudyRequest().choose_method(),
            slo=SloRequest(0.9995, 0.01),
            prices=Prices(1200, 300, "EUR"),
        )
        execution = build_execution(1, None, None)
        yield add_changes(run_review(plan, execution), execution)


def crowd(review: Review, count: int, main_count: int) -> Review:
    """Return a review with many long steps, each with a price, and many faults that get worse."""
    last = review.changes.steps[-1]
    steps = []
    for number in range(1, count + 1):
        change = ProposedChange(
            f"Set min-replicas-to-write to 1 and min-replicas-max-lag to 2 in redis.store{number}; "
            f"add a replica of store{number} on cache-eu-central-{number}",
            ("redis.shop.appendfsync=always",),
            labels=("min-replicas-to-write", f"a replica of store{number}"),
            price="writes wait for the disk" if number % 3 == 0 else "",
            needs_power_control=number == 2,
        )
        remedy = last.remedy._replace(change=change, added_hosts=number // count, added_sites=0)
        steps.append(last._replace(remedy=remedy, completed_by=0, reduced_harm="downtime"))

    credits = {1: Credit(is_reduced=True, steps=tuple(range(1, main_count + 1)))}
    plan = replace(review.changes, steps=tuple(steps), credits=credits, free=None)
    milestones = dict.fromkeys(select_milestones(plan), plan.effect.after)

    effects = [
        FaultEffect(TrialSummary(finding.outcome), finding.placement, Harm.DOWN, 0.1, step=1)
        for finding in review.findings
    ]
    outlook = review.outlook._replace(
        worse=effects, more_worse=effects[:1] * 4, fatal_losses=effects
    )
    return replace(with_subject(review, plan=plan, outlook=outlook), milestones=milestones)


def with_subject(review: Review, **fields: object) -> Review:
    subject = replace(review.designs[review.subject], **fields)
    return replace(review, designs={review.subject: subject})


def render(review: Review) -> str:
    return render_page(review, {"downtime": [], "incidents": []})


def read_sheet(html: str) -> str:
    sheet = html.partition('<div id="sheet"')[2].partition("</figure>")[0]
    return " ".join(Markup(re.sub(r"</(td|th|dt|dd)>", " ", sheet)).striptags().split())


def test_the_sheet_has_its_parts_in_order(review: Review) -> None:
    """If this fails, a reader must search the page for the decision, its gain or its price."""
    html = render(review)
    sheet = read_sheet(html)
    parts = re.findall(r'<(h1)>|<section id="(\w+)">', html)
    assert ["".join(part) for part in parts][:6] == [
        *("h1", "steps", "year", "worse", "picture", "changes")
    ]
    assert html.count("An average year") == 1

    assert re.search(r"Make \d changes: .* The plan needs no new host or site", sheet)
    assert re.search(
        r"SLO of 99.95 % a month \w+ ?(missed )?in 1 month in \d+ ?mean 99\.\d+ % \w", sheet
    )
    assert re.search(r"Cost a year, at your prices [\d,]+ EUR.* for downtime .* for hosts", sheet)
    assert re.search(r"replica of shop on c \(for A\) No purchase; a fault gets worse", sheet)
    assert re.search(r"Worse: After step \d, users are down when eu-central-1b is lost", sheet)
    assert re.search(r"split-brain risk cut to ", sheet)
    assert "Errors left: Sentinel: no failover once eu-central-1b is lost" in sheet
    assert "Remaining: " in sheet and "Still fatal" not in sheet
    assert "Finding A: " in sheet and not re.search(r"[Ff]indings? \d", html)
    assert "…central-1a" in sheet and "…central-1b" in sheet


@pytest.mark.skipif(CHROMIUM is None, reason="no Chromium is installed")
def test_the_sheet_stays_on_one_page(review: Review, tmp_path: Path) -> None:
    """If this fails, the price or the drawing is on a second page, at least with another font."""
    reviews = [review, crowd(review, 7, 7), crowd(review, 16, 5), crowd(review, 16, 14)]
    pages = []
    for number, each in enumerate(reviews):
        pages.append(tmp_path / f"{number}.html")
        pages[-1].write_text(render(each) + ONLY_SHEET + WIDER_FONT, encoding="utf-8")

    with Tab(pages[0].as_uri(), tmp_path / "profile") as tab:
        for page in pages:
            tab.open(page.as_uri())
            tab.wait(f"location.href.endsWith('{page.name}') && document.readyState == 'complete'")
            counts = {paper: tab.count_pages(*size) for paper, size in PAPERS_MM.items()}
            assert counts == dict.fromkeys(PAPERS_MM, 1), page.name


def test_a_crowded_sheet_keeps_the_price_of_every_step(review: Review) -> None:
    """If this fails, a purchase is hidden because its step is not a main one."""
    html = render(crowd(review, 16, 5))
    sheet = read_sheet(html)
    assert "The plan needs 1 more host, and power control that survives a partition" in sheet
    assert "those in bold matter most" in sheet and html.count('<tr class="main">') == 5
    assert re.search(r"6 to 16 Lesser: .* Needs 1 more host; writes wait for the", sheet)
    assert "a fault gets worse" in sheet and "After step 1, " in sheet

    # A step that the sheet only names has its instruction on the next page, and no other step has.
    notes = html.partition('<section id="changes">')[2].partition("</section>")[0]
    assert re.findall(r"a replica of store(\d+)", notes) == [*map(str, range(6, 17))]


def test_the_sheet_has_the_scorecard_of_assess(review: Review) -> None:
    """If this fails, the slide and the page of one design have other rows or another headline."""
    with one_trial_each():
        design = review.plan.designs[review.subject]
        slide = sengu.assess(design, review.plan.profiles[0], workers=1, slo=0.9995).scorecard

    assert decide(review).title == slide.headline
    rows = {row.label: [cell.text for cell in row.cells] for row in review.scorecard.grid.rows}
    for row in slide.grid.rows:
        assert rows[row.label] == [cell.text for cell in row.cells]


def test_the_drawing_explains_only_its_own_marks(review: Review) -> None:
    """If this fails, the legend names arrows that are not drawn, and omits the lines that are."""
    sheet = read_sheet(render(review))
    assert "Dotted line: replication has stopped." in sheet and "Black arrows" not in sheet


def test_a_design_without_steps_has_a_decision(review: Review) -> None:
    """If this fails, a flawed design is called sound, or the sheet does not say what to do."""
    with one_trial_each():
        unchanged = run_review(review.plan, build_execution(1, None, None))
    sheet = read_sheet(render(with_subject(unchanged, outlook=review.outlook)))
    assert "No change is recommended On average " in sheet
    assert not re.search(r"(All \d|Both) steps", sheet) and "The steps" not in sheet


def test_a_plan_without_steps_names_the_constraints(review: Review) -> None:
    """If this fails, the design seems to be beyond help, although a constraint forbids the cure."""
    with one_trial_each():
        unchanged = run_review(review.plan, build_execution(1, None, None))
    plan = replace(unchanged.changes, forbidden_by=("new-sites: 0", "power-control: no"))
    forbidden = with_subject(unchanged, plan=plan, outlook=review.outlook)

    reason = "“new-sites: 0” and “power-control: no” forbid what would help"
    assert f"No change is recommended: {reason} On average " in read_sheet(render(forbidden))


def test_each_profile_has_its_figures(tmp_path: Path) -> None:
    """If this fails, a review under two profiles shows the changes under only one."""
    fault = {"fault": "down", "on": ["a"], "mttr": "30min"}
    profiles = [tmp_path / "calm.yaml", tmp_path / "rough.yaml"]
    for profile, mtbf in zip(profiles, ("10y", "30d"), strict=True):
        profile.write_text(str({"faults": {"crash": fault | {"mtbf": mtbf}}}))

    design = sengu.parse_design(DESIGN).set("sentinel.shop.down-after-milliseconds", "60s")
    with one_trial_each():
        page = sengu.review(design, profiles, out=tmp_path / "page.html", workers=1)
    sheet = read_sheet(page.read_text("utf-8"))
    downtime = r"Downtime (?:.*?\d (?:s|min)){2}.*?Downtime in a bad year"
    assert re.search(f"year under calm {downtime}.* year under rough {downtime}", sheet), sheet


def test_the_status_counts_the_estimates(review: Review, monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, a user waits for an unknown number of annual estimates."""
    texts = []
    show_status = review_module.show_status

    def record_status(text: str, **options: bool) -> object:
        texts.append(text.rpartition(": ")[2])
        return show_status(text, **options)

    monkeypatch.setattr(review_module, "show_status", record_status)
    review_module._estimate_milestones(review.designs[review.subject].evaluator, review.changes)
    assert len(review.milestones) == 3
    assert texts == ["1 of 3", "2 of 3", "3 of 3"]


@pytest.mark.parametrize(("findings", "needs", "expected"), [
    ([[], [], []], {}, [3]),
    ([[1], [1], [2], [2], [3], []], {}, [2, 4, 6]),
    ([[1], [1], []], {}, [1, 2, 3]),
    ([[1], [], [], [2]], {1: 3}, [4]),
    ([[2], [], [1, 3], [1], []], {}, [1, 4, 5]),
    ([], {}, []),
])  # fmt: skip
def test_at_most_three_years_are_estimated(findings, needs, expected) -> None:
    """If this fails, a review repeats a known estimate, or shows a step that is harmful alone."""
    numbers = range(1, len(findings) + 1)
    plan = SimpleNamespace(
        steps=[
            SimpleNamespace(completed_by=needs.get(number, 0), joint_fix=()) for number in numbers
        ],
        list_reduced_findings=lambda number: findings[number - 1],
    )
    assert select_milestones(plan) == expected

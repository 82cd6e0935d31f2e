"""A review names every override of its inputs, and holds the user's own studies."""

import json
from html import unescape
from pathlib import Path

import pytest
from markupsafe import Markup

import sengu
from sengu.experiments.cli import main
from sengu.experiments.commands.base.planning import StudyRequest
from sengu.experiments.commands.review.plan import plan_page
from sengu.models.base.local_shell import split

pytestmark = pytest.mark.usefixtures("few_trials")

DESIGN = """\
hosts: [a, b, c]
redis: {shop: [a, b]}
sentinel: {shop: [a, b, c]}
applications: {web: [c]}
"""
QUORUM = "sentinel.shop.quorum"


@pytest.fixture(autouse=True)
def files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("shop.yaml").write_text(DESIGN)
    Path("rates.yaml").write_text("faults: {crash: {fault: down, on: [a], mtbf: 1y, mttr: 20min}}")


def test_the_page_has_the_overrides_of_objects() -> None:
    """The printed command would give other figures than the page."""
    design = sengu.design("shop.yaml").set(QUORUM, 3)
    profile = sengu.profile("rates.yaml").set("faults.crash.mtbf", "30d")
    page = sengu.review(design, profile, workers=1, no_fixes=True, settings=["title=<i>Shop"])

    html = page.read_text()
    byline = Markup(html.partition("Design review of")[2].partition("</p>")[0]).striptags()
    assert f"changed: {QUORUM}=3, title=<i>Shop, profile.faults.crash.mtbf=30d" in byline
    assert (
        f"sengu review shop.yaml --set {QUORUM}=3 --set 'title=<i>Shop' --profile rates.yaml "
        "--set profile.faults.crash.mtbf=30d"
    ) in unescape(html)


def test_a_design_with_its_own_overrides_is_saved_first(capsys) -> None:
    """`--set` would change both designs of a comparison."""
    today = sengu.design("shop.yaml")
    changed = today.set(QUORUM, 3)
    command = plan_page([today, changed], "rates.yaml", StudyRequest()).command

    preparation, review = command.split(" && ")
    _, *show, _, copy = split(preparation)
    assert main(show) == 0
    assert sengu.parse_design(capsys.readouterr().out).spec == changed.spec
    assert review.startswith(f"sengu review shop.yaml {copy} --profile rates.yaml --seed")


def test_each_included_study_has_its_scorecard() -> None:
    """The answers of sweeps would have to be rebuilt in slides."""
    slow = sengu.design("shop.yaml").set("sentinel.shop.down-after-milliseconds", "60s", name="<b>")
    studies = [
        sengu.sweep("shop.yaml", "rates.yaml", {QUORUM: [2, 3]}, workers=1, out="quorum"),
        sengu.compare(["shop.yaml", slow], "rates.yaml", workers=1, out="timeout"),
    ]
    words = ["review", "shop.yaml", "--profile", "rates.yaml", "--workers", "1", "--no-fixes"]
    assert main([*words, "--include", "quorum", "--include", "timeout"]) == 0

    html = Path("review.html").read_text()
    pages = [part.partition("</section>")[0] for part in html.split('class="included">')[1:]]
    for study, page in zip(studies, pages, strict=True):
        text = Markup(page).striptags()
        assert text.startswith(" ".join(study.scorecard.headline.split()))
        assert all(" ".join(cell.split()) in text for cell in study.scorecard.frame["text"])
    assert "--include quorum --include timeout" in html


@pytest.mark.parametrize(("directory", "message"), [
    ("missing", "missing"),
    ("single", "single has one design; save a sweep or a comparison"),
    ("damaged", "damaged"),
])  # fmt: skip
def test_another_directory_is_refused_at_once(directory: str, message: str, capsys) -> None:
    """A typing mistake would surface only after minutes of simulation."""
    sengu.run("shop.yaml", "rates.yaml", workers=1, out="single")
    Path("damaged").mkdir()
    Path("damaged/spec.json").write_text(json.dumps([]))

    assert main(["review", "shop.yaml", "--include", directory]) == 2
    error = capsys.readouterr().err
    assert "--include: " in error and message in error
    assert not Path("review.html").exists()

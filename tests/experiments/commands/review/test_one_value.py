"""On a review page, each name has one frequency, and each figure one value."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli.demo import DESIGN, PROFILE
from sengu.experiments.commands.review import appendix
from tests.support.page_text import check_agreement, collect_frequencies

TICKETS = Path(__file__).with_name("tickets.yaml")


@pytest.fixture(autouse=True)
def _no_pictures(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(appendix, "render_downtime_figures", lambda review: ())


@pytest.mark.slow
def test_the_review_of_the_readme_agrees_with_its_sweep(tmp_path: Path) -> None:
    """Today's downtime would be 250 s on the first sheet, and 4.2 min in the sweep."""
    design = sengu.parse_design(DESIGN)
    study = tmp_path / "quorum"
    sengu.sweep(design, PROFILE, {"sentinel.shop.quorum": [1, 2, 3]}, workers=1, out=study)
    page = sengu.review(design, PROFILE, include=[study], workers=1, out=tmp_path / "page.html")

    html = page.read_text("utf-8")
    check_agreement(html)
    assert collect_frequencies(html)["west is lost"] == {"once in 100 years"}


@pytest.mark.slow
def test_the_review_of_two_stores_agrees_with_itself(tmp_path: Path) -> None:
    """The steps would end at another risk than the scorecard, and room-a have two frequencies."""
    html = sengu.review(TICKETS, workers=1, out=tmp_path / "page.html").read_text("utf-8")
    check_agreement(html)
    assert collect_frequencies(html)["room-a is lost"] == {"once in 2 years"}

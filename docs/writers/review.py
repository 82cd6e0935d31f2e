"""The screenshot of the page that ``sengu review`` writes, taken in Chromium."""

from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

import sengu
from docs.writers.markdown import ROOT
from sengu.experiments.cli.demo import DESIGN, PROFILE
from tests.support.chromium import Tab

PICTURE: Final = ROOT / "docs/images/review.png"

_WIDTH_PX: Final = 1060
_HIDE_SCROLLBAR: Final = "document.documentElement.style.overflow = 'hidden'"
_END_OF_SHEET: Final = "document.querySelector('#sheet').getBoundingClientRect().bottom + 24"


def write() -> None:
    """Review the README's design, and capture the page's first sheet."""
    with TemporaryDirectory() as name:
        directory = Path(name)
        design = directory / "my-design.yaml"
        design.write_text(DESIGN, encoding="utf-8")
        page = sengu.review(design, PROFILE, incidents=0, out=directory / "page.html")

        with Tab(page.as_uri(), directory / "measuring", width=_WIDTH_PX) as tab:
            tab.find(_HIDE_SCROLLBAR)
            height_px = int(tab.find(_END_OF_SHEET))

        with Tab(page.as_uri(), directory / "capturing", width=_WIDTH_PX, height=height_px) as tab:
            tab.find(_HIDE_SCROLLBAR)
            tab.picture(PICTURE)

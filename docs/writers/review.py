"""The screenshot of the page that ``sengu review`` writes, taken in Chromium."""

from __future__ import annotations

from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

import sengu
from docs.writers.markdown import ROOT
from tests.support.chromium import Tab

PICTURE: Final = ROOT / "docs/images/review.png"

DESIGN: Final = """\
hosts: {a: east, b: west, c: west}
redis: {shop: [a, b]}
sentinel: {shop: [a, b, c]}
applications: {web: [a, b]}
"""

_WIDTH: Final = 1060
_FIRST_FINDING_END: Final = "document.querySelector('article').getBoundingClientRect().bottom"


def write() -> None:
    """Review the README's design, and capture the page down to its first finding."""
    with TemporaryDirectory() as name:
        directory = Path(name)
        (directory / "my-design.yaml").write_text(DESIGN)
        design, out = directory / "my-design.yaml", directory / "page.html"
        page = sengu.review(design, years=30, incidents=0, out=out)
        with Tab(page.as_uri(), directory / "measure", _WIDTH) as tab:
            height = round(tab.find(_FIRST_FINDING_END)) + 10
        with Tab(page.as_uri(), directory / "capture", _WIDTH, height) as tab:
            tab.find("document.documentElement.style.overflow = 'hidden'")
            tab.picture(PICTURE)

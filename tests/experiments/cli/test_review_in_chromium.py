"""The page of ``sengu review`` in a real browser: it fits each screen, and two sheets of paper.

The test puts copies of the page into frames of the widths in question (Chromium opens no window
below 500 pixels), with a script of its own at the end, which unfolds the appendix and
records what it finds; Chromium prints the outer document as it then is.
"""

import json
import re
import subprocess
from html import escape, unescape
from pathlib import Path
from typing import Any

import pytest

from tests.support.chromium import CHROMIUM, Tab
from tests.support.page_layout import check_printed_pages, check_widths, list_faint_texts

pytestmark = pytest.mark.skipif(CHROMIUM is None, reason="no Chromium is installed")

WIDTHS = (390, 1280, 1920)

PROBE = """
<script>
window.addEventListener("load", function () {
  var report = {};
  document.querySelectorAll("details").forEach(function (part) { part.open = true; });
  report.drawn = Array.prototype.filter.call(document.images, function (image) {
    return image.complete && image.naturalWidth > 0;
  }).length;
  report.frame = window.innerWidth;
  report.width = document.documentElement.scrollWidth;
  var small = Array.prototype.filter.call(document.querySelectorAll("p, li, td, th"),
    function (node) { return parseFloat(getComputedStyle(node).fontSize) < 12; });
  report.small = small.length;
  var result = document.createElement("pre");
  result.id = "probe";
  result.textContent = JSON.stringify(report);
  parent.document.body.appendChild(result);
});
</script>
"""


def open_in_browser(page: Path, profile: Path, *flags: str) -> tuple[str, str]:
    """Return the browser's output and log after the page's scripts have run."""
    assert CHROMIUM is not None
    process = subprocess.run(
        [
            *(CHROMIUM, "--headless", "--no-sandbox", "--disable-gpu", "--no-first-run"),
            *("--disable-background-networking", "--disable-component-update", "--disable-sync"),
            "--hide-scrollbars",
            *("--enable-logging=stderr", "--v=0", f"--user-data-dir={profile}"),
            *("--window-size=2000,1000", "--virtual-time-budget=4000", *flags),
            page.as_uri(),
        ],
        capture_output=True,
        text=True,
        timeout=60,
        check=True,
    )
    return process.stdout, process.stderr


@pytest.fixture(scope="module")
def probed(page: Path, tmp_path_factory: pytest.TempPathFactory) -> dict[int, Any]:
    """The probe's measurements at each width: a phone, a laptop and a large screen."""
    directory = tmp_path_factory.mktemp("frames")
    inner = escape(page.read_text().replace("</body>", f"{PROBE}</body>"), quote=True)
    frame = '<iframe style="width:{}px;height:900px;border:0" srcdoc="{}"></iframe>'
    frames = "".join(frame.format(width, inner) for width in WIDTHS)
    copy = directory / "copy.html"
    copy.write_text(f"<!DOCTYPE html><html><body>{frames}</body></html>")
    document, log = open_in_browser(copy, directory / "profile", "--dump-dom")
    assert not [line for line in log.splitlines() if "CONSOLE" in line]
    results = re.findall(r'<pre id="probe">(.*?)</pre>', document, re.DOTALL)
    assert len(results) == len(WIDTHS), "the script of the test did not run to its end"
    return {result["frame"]: result for result in map(json.loads, map(unescape, results))}


@pytest.mark.parametrize("width", WIDTHS)
def test_every_figure_renders_without_errors(
    page: Path, probed: dict[int, Any], width: int
) -> None:
    """If this fails, an image would be broken, or a wide table would overflow a phone screen."""
    result = probed[width]
    assert result["drawn"] == page.read_text().count("<img ")
    assert result["small"] == 0, "text too small to read"
    assert result["width"] == width, "the page scrolls sideways"


def test_a_comparison_is_legible_on_a_phone(page: Path, tmp_path: Path) -> None:
    """If this fails, a table hides a design, or the label of a chart is too faint."""
    with Tab(page.as_uri(), tmp_path / "profile") as tab:
        check_widths(tab)
        assert list_faint_texts(tab) == []


def test_a_phone_gets_the_narrow_layout_of_each_figure(page: Path, tmp_path: Path) -> None:
    """If this fails, a slide is shrunk until its labels cannot be read."""
    is_upright = "[...document.images].map(image => image.naturalHeight > image.naturalWidth)"
    with Tab(page.as_uri(), tmp_path / "profile", width=360) as tab:
        assert tab.find(is_upright) == [True] * page.read_text().count("<img ")


def test_no_printed_page_of_a_comparison_is_nearly_empty(page: Path, tmp_path: Path) -> None:
    """If this fails, the assumptions take a sheet of their own."""
    with Tab(page.as_uri(), tmp_path / "profile") as tab:
        check_printed_pages(tab)


def test_the_page_prints_on_two_sheets(page: Path, tmp_path: Path) -> None:
    """If this fails, the printed review is too long to be read in a meeting."""
    paper = tmp_path / "review.pdf"
    open_in_browser(page, tmp_path / "profile", "--no-pdf-header-footer", f"--print-to-pdf={paper}")
    assert len(re.findall(rb"/Type\s*/Page\b", paper.read_bytes())) <= 2

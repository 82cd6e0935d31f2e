"""The screenshot of the page that ``sengu review`` writes, taken in Chromium."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

import sengu
from docs.writers.markdown import ROOT
from tests.support.chromium import CHROMIUM

PICTURE: Final = ROOT / "docs/images/review.png"

DESIGN: Final = """\
hosts: {a: east, b: west, c: west}
redis: {shop: [a, b]}
sentinel: {shop: [a, b, c]}
applications: {web: [a, b]}
"""

_SIZE: Final = "1060,1130"
"""The window size in pixels; it shows the page down to its first finding."""


def write() -> None:
    """Review the README's design, and capture the top of the page."""
    with TemporaryDirectory() as name:
        design, out = Path(name) / "my-design.yaml", Path(name) / "page.html"
        design.write_text(DESIGN)
        _capture(sengu.review(design, incidents=0, out=out), Path(name) / "profile")


def _capture(page: Path, profile: Path) -> None:
    assert CHROMIUM is not None, "no Chromium is installed"
    is_root = hasattr(os, "geteuid") and os.geteuid() == 0
    flags = [
        *("--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--hide-scrollbars"),
        *("--disable-background-networking", "--disable-component-update", "--disable-sync"),
        *["--no-sandbox"] * is_root,
        *(f"--user-data-dir={profile}", f"--window-size={_SIZE}", f"--screenshot={PICTURE}"),
    ]
    subprocess.run([CHROMIUM, *flags, page.as_uri()], check=True, capture_output=True, timeout=60)

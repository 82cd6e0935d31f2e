"""The pictures of ``docs/talk.md``, which are those of the executed notebooks."""

from __future__ import annotations

import json
import re
from base64 import b64decode
from pathlib import Path
from typing import Final

from docs.writers.markdown import ROOT

_IMAGES: Final = ROOT / "docs/images"
_FIGURES: Final = {
    "shapes.png": "01-failure-distributions",
    "quorums.png": "02-sentinel-quorum",
    "pings.png": "03-mysqlfailover-pings",
    "intervals.png": "04-consul-check-interval",
    "orders.png": "05-hosts-order",
    "cloud.png": "09-clean-lab-against-cloud",
    "10-repair.png": "10-repair",
    "switching.png": "11-routine-switching",
}
_DIAGRAM: Final = re.compile(r'data:image/svg\+xml;base64,([^"]+)')


def read_pictures() -> dict[Path, bytes]:
    """Return the content of each picture: the baseline's diagram, and each notebook's figure."""
    html = "".join(_read_outputs("01-failure-distributions", "text/html"))
    (diagram,) = _DIAGRAM.findall(html)
    pictures = {_IMAGES / "baseline.svg": b64decode(diagram)}
    for name, notebook in _FIGURES.items():
        (figure,) = _read_outputs(notebook, "image/png")
        pictures[_IMAGES / name] = b64decode(figure)
    return pictures


def write() -> None:
    """Copy the pictures from the notebooks."""
    for path, content in read_pictures().items():
        path.write_bytes(content)


def _read_outputs(notebook: str, media_type: str) -> list[str]:
    path = ROOT / "notebooks" / f"{notebook}.ipynb"
    cells = json.loads(path.read_text(encoding="utf-8"))["cells"]
    outputs = (output.get("data", {}) for cell in cells for output in cell.get("outputs", ()))
    return ["".join(data[media_type]) for data in outputs if media_type in data]

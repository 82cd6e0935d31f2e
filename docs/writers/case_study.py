"""The pictures of ``docs/talk.md``, which are those of the executed notebooks."""

import json
import re
from base64 import b64decode
from pathlib import Path
from typing import Final

from docs.writers.markdown import ROOT

_IMAGES: Final = ROOT / "docs/images"
_FIGURES: Final[dict[str, tuple[str | None, ...]]] = {
    "01-failure-distributions": ("shapes.png", None),
    "02-sentinel-quorum": ("quorums.png", None),
    "03-mysqlfailover-pings": (None, None, "pings.png"),
    "04-consul-check-interval": (None, None, "intervals.png", None, None),
    "05-hosts-order": ("orders.png",),
    "09-clean-lab-against-cloud": ("cloud.png", "short-partition.png"),
    "10-repair": ("10-repair.png", "conclusion.png"),
    "11-routine-switching": ("switching.png",),
}
"""The file of each figure of a notebook, in order; None if the page does not show the figure."""

_DIAGRAM: Final = re.compile(r'data:image/svg\+xml;base64,([^"]+)')


def read_pictures() -> dict[Path, bytes]:
    """Return the content of each picture: the baseline's diagram, and the notebooks' figures."""
    html = "".join(_read_outputs("01-failure-distributions", "text/html"))
    (diagram,) = _DIAGRAM.findall(html)
    pictures = {_IMAGES / "baseline.svg": b64decode(diagram)}

    for notebook, names in _FIGURES.items():
        figures = _read_outputs(notebook, "image/png")
        for name, figure in zip(names, figures, strict=True):
            if name is not None:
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

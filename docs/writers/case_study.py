"""The figures of ``docs/talk.md``: those of its commands, and one from an executed notebook."""

from __future__ import annotations

import json
from base64 import b64decode
from typing import Final

from docs.writers import examples
from docs.writers.markdown import ROOT

_NOTEBOOKS: Final = ROOT / "notebooks"


def write() -> None:
    """Run the page's commands, and copy the figure of the repair."""
    examples.write(ROOT / "docs/talk.md", _NOTEBOOKS)
    cells = json.loads((_NOTEBOOKS / "10-repair.ipynb").read_text(encoding="utf-8"))["cells"]
    outputs = (output.get("data", {}) for cell in cells for output in cell.get("outputs", ()))
    (image,) = (data["image/png"] for data in outputs if "image/png" in data)
    (ROOT / "docs/images/10-repair.png").write_bytes(b64decode("".join(image)))

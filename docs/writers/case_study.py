"""The figures of ``docs/talk.md``, copied from the executed notebooks of its experiments."""

from __future__ import annotations

import json
from base64 import b64decode
from pathlib import Path
from typing import Final

from docs.writers.markdown import LINK, ROOT

PAGE: Final = ROOT / "docs/talk.md"


def figures() -> dict[Path, bytes]:
    """Return the page's images; each is the first figure in the notebook of the same name."""
    targets = (link["target"] for link in LINK.finditer(PAGE.read_text(encoding="utf-8")))
    images = [PAGE.parent / target for target in targets if target.endswith(".png")]
    return {image: _extract_image(ROOT / "notebooks" / f"{image.stem}.ipynb") for image in images}


def _extract_image(notebook: Path) -> bytes:
    for cell in json.loads(notebook.read_text(encoding="utf-8"))["cells"]:
        if ".figure(" in "".join(cell["source"]):
            for output in cell.get("outputs", ()):
                if "image/png" in output.get("data", ()):
                    return b64decode("".join(output["data"]["image/png"]))
    raise LookupError(f"{notebook} contains no figure; execute it first")


def write() -> None:
    """Update the figures."""
    for image, content in figures().items():
        image.write_bytes(content)

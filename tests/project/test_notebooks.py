"""Test that the notebooks run, reproduce their saved output, and use only the public API."""

import ast
import re
from base64 import b64decode
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import nbformat
import pytest

from sengu import design
from sengu.experiments.cli import main
from tests.support.notebook_execution import NOTEBOOKS, execute_notebook
from tests.support.paths import ROOT
lazy import sengu

NAMES = [
    "00-first-steps",
    "01-failure-distributions",
    "02-sentinel-quorum",
    "03-mysqlfailover-pings",
    "04-consul-check-interval",
    "05-hosts-order",
    "06-your-own-design",
    "07-your-own-analysis",
    "08-your-own-script",
    "09-clean-lab-against-cloud",
    "10-repair",
    "11-routine-switching",
]
MAX_BYTES = 200_000

SAFE_FORMATS = {"text/plain", "text/html", "text/markdown", "image/png", "stdout"}
SAFE_TAGS = {
    *("div", "p", "span", "b", "small", "br", "img"),
    *("table", "colgroup", "col", "thead", "tbody", "tr", "th", "td"),
}
"""Output that JupyterLab shows in an untrusted notebook; see its ``apputils/src/sanitizer.ts``."""

# Ignore Jupyter's own warnings from kernel start-up and shutdown.
pytestmark = [
    pytest.mark.filterwarnings("ignore:Proactor event loop:RuntimeWarning"),
    pytest.mark.filterwarnings("ignore::DeprecationWarning"),
    pytest.mark.filterwarnings("ignore::ResourceWarning"),
    pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning"),
    pytest.mark.filterwarnings("ignore:Kernel is running over TCP"),
]


def get_cell_outputs(notebook: Any) -> list[list[dict[str, str]]]:
    """Return each code cell's output, except images, which depend on the installed fonts."""
    return [
        [
            {kind: text for kind, text in get_output_data(output).items() if kind != "image/png"}
            for output in cell["outputs"]
        ]
        for cell in notebook.cells
        if cell["cell_type"] == "code"
    ]


def get_output_data(output: Any) -> dict[str, str]:
    if output["output_type"] == "stream":
        return {output["name"]: output["text"]}
    return dict(output.get("data", {}))


def find_unsafe_tags(html: str) -> set[str]:
    # JupyterLab drops the style sheet of a pandas table, which looks right without it.
    return {*re.findall(r"<(\w+)", html.replace("<style scoped>", ""))} - SAFE_TAGS


@pytest.mark.parametrize("path", NOTEBOOKS, ids=NAMES)
def test_saved_output_needs_no_trust(path: Path) -> None:
    """In a fresh clone, JupyterLab would show a drawing as lines of garbled text."""
    for outputs in get_cell_outputs(nbformat.read(path, as_version=4)):
        for data in outputs:
            assert {*data} <= SAFE_FORMATS
            assert not find_unsafe_tags(data.get("text/html", ""))


def test_a_design_is_displayed_as_an_image() -> None:
    """The drawing in a user's notebook would be garbled for everybody who receives it."""
    html = sengu.design("deck-full")._repr_html_()
    assert not find_unsafe_tags(html)
    (image,) = re.findall(r'<img src="data:image/svg\+xml;base64,([^"]+)" alt="\w', html)
    assert "MASTER" in ElementTree.fromstring(b64decode(image)).itertext()


def test_no_notebook_is_missing() -> None:
    """A notebook that the documentation refers to would be missing."""
    assert [path.stem for path in NOTEBOOKS] == NAMES


def test_the_index_lists_every_notebook() -> None:
    """A reader would not find a notebook, or would not know where it belongs."""
    index = (ROOT / "notebooks/README.md").read_text(encoding="utf-8")
    assert sorted(re.findall(r"\]\(([\w-]+)\.ipynb\)", index)) == NAMES


@pytest.mark.slow
def test_the_advised_design_is_the_advice_of_sengu_file(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """The case study would credit `sengu FILE` with changes that it does not advise."""
    monkeypatch.chdir(ROOT / "notebooks")
    saved = tmp_path / "improved.yaml"

    assert main(["baseline.yaml", "--profile", "two-regions", "--save", str(saved)]) == 0
    assert design(saved).spec == design("advised.yaml").spec


@pytest.mark.slow
@pytest.mark.parametrize("path", NOTEBOOKS, ids=NAMES)
def test_a_notebook_reproduces_its_output(path: Path) -> None:
    """The saved output would be out of date, or a cell would fail."""
    saved = nbformat.read(path, as_version=4)
    assert get_cell_outputs(execute_notebook(path)) == get_cell_outputs(saved)
    assert any(part for part in get_cell_outputs(saved))


@pytest.mark.parametrize("path", NOTEBOOKS, ids=NAMES)
def test_a_notebook_is_small_and_has_no_local_paths(path: Path) -> None:
    """Each run would bloat the repository, or leak paths of the author's machine."""
    text = path.read_text(encoding="utf-8")
    assert len(text) < MAX_BYTES
    for word in ("/home/", "/root/", "/tmp/", "site-packages", "ipykernel_"):
        assert word not in text


@pytest.mark.parametrize("path", NOTEBOOKS, ids=NAMES)
def test_each_image_has_alt_text(path: Path) -> None:
    """Screen readers would announce an image without describing it."""
    for cell in nbformat.read(path, as_version=4).cells:
        for output in cell.get("outputs", []):
            text = output.get("data", {}).get("text/plain", "")
            # Plain matplotlib figures have no alternative text.
            if text.startswith("<picture of "):
                subject = text.removeprefix("<picture of ").removesuffix(">")
                assert output["metadata"]["image/png"]["alt"] == f"Picture of {subject}"


@pytest.mark.parametrize("path", NOTEBOOKS, ids=NAMES)
def test_a_notebook_uses_public_names_only(path: Path) -> None:
    """A reader would copy a line that the next version breaks."""
    notebook = nbformat.read(path, as_version=4)
    code = "\n".join(cell["source"] for cell in notebook.cells if cell["cell_type"] == "code")
    imported, used = set(), set()
    for node in ast.walk(ast.parse(code)):
        if isinstance(node, ast.Import):
            imported |= {name.name for name in node.names}
        elif isinstance(node, ast.ImportFrom):
            imported.add(str(node.module))
        elif isinstance(node, ast.Attribute):
            if isinstance(node.value, ast.Name) and node.value.id == "sengu":
                used.add(node.attr)
            assert not node.attr.startswith("_")
    assert imported - {"pandas", "scipy"} == {"sengu"}
    assert used and used <= set(sengu.__all__)


@pytest.mark.parametrize("path", NOTEBOOKS, ids=NAMES)
def test_a_notebook_has_a_question_and_a_next_step(path: Path) -> None:
    """A notebook would lack its opening question or its pointer to the next one."""
    cells = nbformat.read(path, as_version=4).cells
    assert "**Question:**" in cells[0]["source"]
    assert "**Next:**" in cells[-1]["source"]

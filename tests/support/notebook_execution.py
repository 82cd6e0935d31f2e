"""Execute the notebooks; ``python -m tests.support.notebook_execution`` saves their output.

Paths of notebooks, as arguments, select some of them.

`jupyter execute` cannot omit the execution timestamps of cells, so it would change a notebook on
every run.
"""

import os
import sys
from pathlib import Path
from typing import Any, Final

import nbformat
from nbclient import NotebookClient

from tests.support.paths import ROOT

NOTEBOOKS: Final = sorted((ROOT / "notebooks").glob("*.ipynb"))
TIMEOUT_S: Final = 900
INLINE_BACKEND: Final = "module://matplotlib_inline.backend_inline"
"""The default plotting backend of a kernel, which the environment of `make` overrides."""


def execute_notebook(path: Path) -> Any:
    """Run a notebook from top to bottom and return it with its new outputs, without saving it."""
    notebook = nbformat.read(path, as_version=4)
    NotebookClient(
        notebook,
        timeout=TIMEOUT_S,
        kernel_name="python3",
        record_timing=False,
        coalesce_streams=True,
        resources={"metadata": {"path": str(path.parent)}},
    ).execute(env={**os.environ, "MPLBACKEND": INLINE_BACKEND})
    for cell in notebook.cells:
        cell["metadata"].pop("execution", None)
        if "outputs" in cell:
            # Drop progress lines, which have cleared themselves.
            cell["outputs"] = [output for output in cell["outputs"] if output.get("data") != {}]
    return notebook


if __name__ == "__main__":
    for notebook_path in [*map(Path, sys.argv[1:])] or NOTEBOOKS:
        nbformat.write(execute_notebook(notebook_path), notebook_path)
        print(notebook_path.name)

"""Keep the machine's fonts, settings and programs from deciding a test."""

import atexit
import os
import shutil
import sys
import tempfile
from pathlib import Path
from typing import Final

import pytest

_IGNORED_VARIABLES: Final = (
    # The colours and the width of captured output.
    "CLICOLOR_FORCE",
    "COLUMNS",
    "FORCE_COLOR",
    "GITHUB_ACTIONS",
    "LINES",
    "NO_COLOR",
    "PY_COLORS",
    "TTY_COMPATIBLE",
    # The user's own settings.
    "MATPLOTLIBRC",
    "SENGU_CACHE_DIR",
    "SOURCE_DATE_EPOCH",
)

_DIRECTORY_VARIABLES: Final = (
    "DASK_CONFIG",
    "IPYTHONDIR",
    "JUPYTER_CONFIG_DIR",
    "JUPYTER_DATA_DIR",
    "MPLCONFIGDIR",
)
"""These name directories that are otherwise in the user's home."""


def isolate_from_machine() -> None:
    """Give this process and its children default settings, and only matplotlib's own fonts."""
    assert "matplotlib" not in sys.modules, "matplotlib has already read the user's settings"

    for variable in _IGNORED_VARIABLES:
        os.environ.pop(variable, None)
    os.environ["MPL_IGNORE_SYSTEM_FONTS"] = "1"
    os.environ["GIT_CONFIG_GLOBAL"] = os.devnull

    root = tempfile.mkdtemp(prefix="sengu-tests-")
    atexit.register(shutil.rmtree, root, ignore_errors=True)
    for variable in _DIRECTORY_VARIABLES:
        directory = Path(root, variable.lower())
        directory.mkdir()
        os.environ[variable] = str(directory)


def require_program(name: str) -> str:
    """Return the path of an optional program, or skip the test if it is not installed."""
    path = shutil.which(name)
    if path is None:
        pytest.skip(f"needs {name}, which is not installed")
    return path

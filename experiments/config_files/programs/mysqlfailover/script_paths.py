"""The paths of the scripts that a step for mysqlfailover asks for."""

from pathlib import PurePosixPath
from typing import Final

from sengu.experiments.config_files.base.instructions import BlockChange

_DIRECTORY: Final = PurePosixPath("/usr/local/bin")


def name_script(change: BlockChange, name: str) -> str:
    """Return the path of a script. That of one of several monitors begins with its store's name."""
    if len(change.design.mysqlfailover) > 1:
        name = f"{change.new.of}-{name}"
    return str(_DIRECTORY / name)

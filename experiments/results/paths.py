"""Test whether a path exists, without hiding why it cannot be used."""

from pathlib import Path


def path_exists(path: Path) -> bool:
    """Return whether a path exists; raise OSError if it is too long, or access is denied.

    `Path.exists` and `Path.is_file` return False for those errors too.
    """
    try:
        path.stat()
    except FileNotFoundError, NotADirectoryError, ValueError:
        return False
    return True

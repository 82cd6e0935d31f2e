"""Rank files by their paths, preferring the production environment and nearby files."""

from collections.abc import Iterable
from pathlib import PurePath


def sort_production_first(files: Iterable[str]) -> list[str]:
    """Sort the files of several environments: production first, then the least nested."""
    paths = {file: PurePath(file).parts for file in files}
    shared = set.intersection(*map(set, paths.values())) if paths else set()

    def rank(file: str) -> tuple[bool, int, str]:
        distinct = (part for part in paths[file] if part not in shared)
        is_production = any(part.startswith(("prod", "live")) for part in distinct)
        return not is_production, len(paths[file]), file

    return sorted(paths, key=rank)


def shared_path_depth(first: str | PurePath, second: str | PurePath) -> int:
    """Count the leading components that two paths share."""
    depth = 0
    for first_part, second_part in zip(PurePath(first).parts, PurePath(second).parts, strict=False):
        if first_part != second_part:
            break
        depth += 1
    return depth

"""Print the tests that cover the changes since the main branch, one per line, for `make check`.

Tests mirror the source: `models/keepalived/vrrp.py` is covered by `tests/models/keepalived`. A
system also has fidelity tests, and a command all test files that begin with its name.
"""

import subprocess
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path

from tests.support.paths import ROOT, TESTS


def changed_files() -> list[str]:
    """Return the files that are new or differ from the main branch; empty outside a repository."""

    def git(*arguments: str) -> list[str]:
        result = subprocess.run(
            ["git", *arguments], cwd=ROOT, capture_output=True, text=True, check=False
        )
        return result.stdout.splitlines()

    base = git("merge-base", "HEAD", "origin/main") or git("merge-base", "HEAD", "main")
    new = git("ls-files", "--others", "--exclude-standard")
    return [*git("diff", "--name-only", *(base or ["HEAD"])), *new]


def nearest(files: Iterable[str]) -> list[str]:
    """Return the test files and directories that cover the changed files."""
    tests = {test for file in files for test in _find_tests(Path(file)) if test.exists()}
    outermost = (test for test in tests if tests.isdisjoint(test.parents))
    return sorted(test.relative_to(ROOT).as_posix() for test in outermost)


def _find_tests(file: Path) -> Iterator[Path]:
    top, *rest = file.parts
    if top == "tests" and file.match("test_*.py"):
        yield ROOT / file
    elif top == "sim":
        yield TESTS / "sim"
    elif top == "models" and len(rest) > 1:
        yield TESTS / "models" / rest[0]
        yield from TESTS.glob(f"fidelity/test_*{rest[0]}*.py")
    elif top == "experiments" and len(rest) > 2 and rest[0] == "commands":
        yield TESTS / "experiments/commands" / rest[1]
        yield from TESTS.glob(f"experiments/**/test_{rest[1]}*.py")
    elif top == "experiments" and len(rest) > 1:
        yield TESTS / "experiments" / rest[0]


if __name__ == "__main__":
    sys.stdout.write("\n".join(nearest(changed_files())) + "\n")

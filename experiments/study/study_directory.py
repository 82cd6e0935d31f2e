"""A result's reference to the directory of its study, which may be deleted or reused later."""

from collections.abc import Sequence
from pathlib import Path

from sengu.experiments.results.checksums import checksum
from sengu.experiments.study.spec_json import SPEC


class StudyDirectory:
    """The directory of one study, which is recognised by the contents of some files.

    It also needs those of the files in ``optional`` that exist now.
    """

    def __init__(
        self, path: Path, identifying: Sequence[str] = (SPEC,), optional: Sequence[str] = ()
    ) -> None:
        self.path = path
        self._absolute = path.absolute()
        self._checksums = {name: checksum(path / name) for name in identifying}
        self._required = [name for name in optional if (path / name).exists()]

    def find(self) -> Path | None:
        """Return the directory, also after `os.chdir`; None if the study is no longer there."""
        try:
            checksums = {name: checksum(self._absolute / name) for name in self._checksums}
        except OSError:
            return None

        has_files = all((self._absolute / name).exists() for name in self._required)
        if checksums != self._checksums or not has_files:
            return None

        is_still_relative = self.path.exists() and self.path.samefile(self._absolute)
        return self.path if is_still_relative else self._absolute

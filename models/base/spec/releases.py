"""Program versions, and behaviour that depends on them.

A change is often backported to several release series, such as Patroni 3.3.7 and 4.0.6.
"""

import re
from collections.abc import Mapping
from functools import cache
from typing import Final, NamedTuple

from sengu.models.base.spec.remarks import warn_once

_NUMBER: Final = re.compile(r"v?(\d{1,6}(?:\.\d{1,6}){0,3})")
# `3.2` means the last release of that series.
_LAST: Final = 10**6


@cache
def _version_key(release: str) -> tuple[int, ...]:
    parts = [int(part) for part in release.split(".")]
    return tuple(parts) if len(parts) > 2 else (*parts, _LAST)


class Since(NamedTuple):
    """A behaviour change, with the first release that has it in each maintained series."""

    program: Releases
    first: tuple[str, ...]

    def applies_to(self, version: str) -> bool:
        """Return whether a version has the change.

        If its release series is not listed in ``first``, the closest earlier series decides.
        """
        release = _version_key(self.program.release(version))
        series = [first for first in map(_version_key, self.first) if first[:2] <= release[:2]]
        return bool(series) and release >= max(series)


class Releases:
    """The releases of one program.

    ``names`` maps the aliases used in designs to release numbers. ``oldest`` and ``newest`` bound
    the releases that the model was compared with.
    """

    def __init__(self, program: str, names: Mapping[str, str], oldest: str, newest: str) -> None:
        self.program = program
        self.names = names
        self.oldest, self.newest = oldest, newest
        self._changes: set[Since] = set()

    def release(self, version: str) -> str:
        """Return the release number for a version or its alias."""
        return self.names.get(version, version)

    def since(self, *first: str) -> Since:
        """Return a `Since` for a change that was introduced in these releases."""
        change = Since(self, first)
        self._changes.add(change)
        return change

    def read(self, value: object) -> str:
        """Validate a version and return it as text. Raises ValueError if it is not a number."""
        text = str(value).strip() if isinstance(value, str | int | float) else ""
        match = _NUMBER.fullmatch(text.lower())
        if isinstance(value, bool) or match is None:
            raise ValueError(
                f"write the version of {self.program} as a number, such as {self.newest}"
            )
        version = match[1]
        release = _version_key(self.release(version))
        if version not in self.names and release < _version_key(self.oldest):
            self._warn(version, "older", self.oldest)
        elif version not in self.names and release[:2] > _version_key(self.newest)[:2]:
            self._warn(version, "newer", self.newest)
        return version

    def _warn(self, version: str, relation: str, closest: str) -> None:
        if any(
            change.applies_to(version) != change.applies_to(closest) for change in self._changes
        ):
            closest += ", with the later changes that the model knows"
        warn_once(
            f"{self.program} {version} is {relation} than any version that the model was "
            f"compared with; it is simulated as {closest}"
        )

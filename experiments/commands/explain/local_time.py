"""Format times in the reader's time zone."""

from __future__ import annotations

from datetime import UTC, datetime, tzinfo
from typing import Final, NamedTuple
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from sengu.experiments.api.arguments import ArgumentError


class LocalTime(NamedTuple):
    """A formatter for times in the time zone ``zone``, or in the local zone if that is None.

    ``named`` is false if the logs have no zone. Times are then printed as written.
    """

    zone: tzinfo | None = None
    named: bool = True

    def _to_datetime(self, at_s: float) -> datetime:
        return datetime.fromtimestamp(at_s, UTC).astimezone(self.zone)

    def time(self, at_s: float) -> str:
        """Return the time of day."""
        return self._to_datetime(round(at_s)).strftime("%H:%M:%S")

    def format_date(self, at_s: float) -> str:
        """Return the date."""
        return self._to_datetime(at_s).strftime("%Y-%m-%d")

    def name(self, at_s: float) -> str:
        """Return the zone's abbreviation as a suffix, such as " CET"; empty unless ``named``."""
        return self._to_datetime(at_s).strftime(" %Z") if self.named else ""


LOCAL_TIME: Final = LocalTime()


def make_local_time(zone: str | None) -> LocalTime:
    """Return the formatter for a zone name, such as ``Europe/Berlin``."""
    if zone is None:
        return LocalTime()
    try:
        return LocalTime(ZoneInfo(zone))
    except (ZoneInfoNotFoundError, ValueError, OSError):
        message = f"unknown time zone {zone!r}; use a name such as Europe/Berlin or UTC"
        raise ArgumentError("zone", message) from None

"""Records of real outages, in the form that all file readers return."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime


@dataclass(frozen=True)
class Outage:
    """One recorded outage.

    Attributes:
        start, end: in UTC if the record has a time zone, otherwise as written. ``end`` is None if
            it was not recorded.
        what: the record's description of the failure.
        where: the host, zone or service, if the record names one.
        place: the file and line of the record.
    """

    start: datetime
    end: datetime | None = None
    what: str = ""
    where: str = ""
    place: str = ""

    @property
    def lasted_s(self) -> float | None:
        """The duration in seconds; None if it is unknown or zero."""
        lasted_s = (self.end - self.start).total_seconds() if self.end else 0.0
        return lasted_s if lasted_s > 0 else None


@dataclass(frozen=True)
class ObservedSpan:
    """An observation period; ``since`` or ``until`` is None if the record does not state it."""

    since: datetime | None = None
    until: datetime | None = None


@dataclass(frozen=True)
class Records:
    """The contents of one file of records.

    Attributes:
        outages: outages of the service or, if the file is about hosts, of those hosts.
        machines: the observation period of each host; empty for service outages.
        notes: notes on the records that were not counted.
    """

    outages: tuple[Outage, ...]
    machines: Mapping[str, ObservedSpan] = field(default_factory=dict)
    notes: tuple[str, ...] = ()

"""An index of a trial's trace by event name, from its first fault on."""

from collections.abc import Iterable
from typing import NamedTuple

from sengu.sim.clock import NS_PER_S
from sengu.sim.trace import Record

Value = float | int | str
Milestones = dict[str, Value]
"""The result row of a trial: event times and outcome metrics."""


class Event(NamedTuple):
    """An event, with its time in seconds since the first fault.

    ``entity`` logged the event, and ``words`` maps the names of its fields to their values.
    """

    at_s: float
    entity: str
    words: dict[str, object]


class EventLog:
    """Events by name, each list in chronological order."""

    def __init__(self, records: Iterable[Record], zero_ns: int) -> None:
        self._by_name: dict[str, list[Event]] = {}
        for record in records:
            if record.time_ns >= zero_ns:
                at_s = (record.time_ns - zero_ns) / NS_PER_S
                event = Event(at_s, record.entity, dict(record.fields))
                self._by_name.setdefault(record.event, []).append(event)

    def find_all(self, name: str, /, *, entity: str = "", **fields: object) -> list[Event]:
        """Return the events with this name, optionally filtered by entity and field values."""
        matches = []
        for event in self._by_name.get(name, ()):
            if entity and event.entity != entity:
                continue
            if all(event.words.get(key) == value for key, value in fields.items()):
                matches.append(event)
        return matches

    def first(self, name: str, /, *, entity: str = "", **fields: object) -> Event | None:
        """Return the first matching event, or None."""
        matches = self.find_all(name, entity=entity, **fields)
        return matches[0] if matches else None


def as_events(records: Iterable[Record], start_ns: int) -> list[dict[str, object]]:
    """Convert trace records for JSON, with times in seconds since ``start_ns``."""
    return [
        {
            "time_s": (record.time_ns - start_ns) / NS_PER_S,
            "entity": record.entity,
            "event": record.event,
            **{name: _to_plain_value(value) for name, value in record.fields},
        }
        for record in records
    ]


def _to_plain_value(value: object) -> object:
    if value is None or isinstance(value, (bool, int, float, str)):
        return value
    return str(value)

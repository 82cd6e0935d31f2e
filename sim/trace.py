"""The event trace of a run, from which every result can be recomputed."""

from typing import NamedTuple

from sengu.sim.clock import to_seconds


class Record(NamedTuple):
    """A traced event: its time in ns, entity, name and (name, value) fields."""

    time_ns: int
    entity: str
    event: str
    fields: tuple[tuple[str, object], ...]

    def __str__(self) -> str:
        details = " ".join(f"{name}={value}" for name, value in self.fields)
        return (
            f"{to_seconds(self.time_ns):14.6f}  {self.entity:<24} {self.event} {details}".rstrip()
        )


class Trace:
    """The records of a run, in chronological order.

    A year produces about a thousand records, so they are stored in memory. Studies read meters
    instead, and turn tracing off with ``enabled``.
    """

    __slots__ = ("enabled", "records")

    def __init__(self, *, enabled: bool = True) -> None:
        self.enabled = enabled
        self.records: list[Record] = []

    def add(self, time_ns: int, entity: str, event: str, **fields: object) -> None:
        """Append a record, preserving the order of ``fields``."""
        if self.enabled:
            self.records.append(Record(time_ns, entity, event, tuple(fields.items())))

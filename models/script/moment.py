"""The time value that scripts see: a number of seconds that detects any use of absolute time.

Most scripts only compare the present with an earlier time. Such a loop behaves the same at any
time, so its rounds can be skipped (``rounds.py``). A script that uses the absolute time, for
example to test for Monday, cannot be skipped. Differences are exact to the nanosecond.
"""

from functools import total_ordering
from typing import TYPE_CHECKING, Any

from sengu.sim.clock import from_seconds, to_seconds

if TYPE_CHECKING:
    from sengu.models.script.environment import ScriptEnvironment


@total_ordering
class Moment:
    """A point in time, as a script sees it.

    ``ns`` is the time since the start of the run, excluding skipped rounds.
    """

    __slots__ = ("clock", "ns")

    def __init__(self, clock: ScriptEnvironment, ns: int) -> None:
        self.clock = clock
        self.ns = ns

    def __float__(self) -> float:
        """Return the absolute time in seconds. This prevents the round from being skipped."""
        self.clock.record_side_effect()
        return to_seconds(self.ns + self.clock.skipped_ns)

    def __sub__(self, other: Any) -> Any:
        if isinstance(other, Moment):
            return to_seconds(self.ns - other.ns)
        return Moment(self.clock, self.ns - from_seconds(other))

    def __add__(self, seconds: float) -> Moment:
        return Moment(self.clock, self.ns + from_seconds(seconds))

    __radd__ = __add__

    def __eq__(self, other: object) -> bool:
        return self.ns == other.ns if isinstance(other, Moment) else float(self) == other

    def __lt__(self, other: Any) -> bool:
        return self.ns < other.ns if isinstance(other, Moment) else float(self) < other

    def __rsub__(self, other: float) -> float:
        return other - float(self)

    def __truediv__(self, other: float) -> float:
        return float(self) / other

    def __floordiv__(self, other: float) -> float:
        return float(self) // other

    def __mod__(self, other: float) -> float:
        return float(self) % other

    def __int__(self) -> int:
        return int(float(self))

    def __round__(self, digits: int | None = None) -> float:
        return round(float(self), digits)

    def __hash__(self) -> int:
        return hash(float(self))

    def __repr__(self) -> str:
        return repr(float(self))

    def __format__(self, format_spec: str) -> str:
        return format(float(self), format_spec)

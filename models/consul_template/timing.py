"""Timers of consul-template: the wait before rendering, and retries after an error.

Source: hashicorp/consul-template, v0.10.0 and v0.39.1.
"""

from typing import Final

from sengu.models.consul_template.spec import Version, WaitSpec
from sengu.sim.clock import NS_PER_S

RETRY_NS: Final = 5 * NS_PER_S
"""v0.10.0 retries every 5 s, forever."""

ATTEMPTS: Final = 12
"""v0.39.1 exits after this many consecutive failed retries."""

_FIRST_NS: Final = NS_PER_S // 4
_LONGEST_NS: Final = 60 * NS_PER_S


def backoff_ns(attempts: int) -> int:
    """Return the exponential backoff of v0.39.1 after ``attempts`` failed retries."""
    return min(_FIRST_NS << attempts, _LONGEST_NS)


class Quiescence:
    """The timers of the ``wait`` option, which debounce rendering.

    A render is due ``min`` after the last change, but is never delayed by more than ``max``.
    v0.10.0 measures ``max`` from the previous render, so it renders a change at once if the
    previous render was longer ago than that. v0.39.1 measures ``max`` from the first change. Times
    are in nanoseconds.
    """

    def __init__(self, spec: WaitSpec, version: Version) -> None:
        self.spec = spec
        self.version = version
        self.rendered_ns = 0
        self.first_ns = -1

    def due_ns(self, now_ns: int) -> int:
        """Return when to render, given that new data has just arrived."""
        if self.first_ns < 0:
            self.first_ns = now_ns

        since_ns = self.rendered_ns if self.version == "0.10" else self.first_ns
        deadline_ns = since_ns + self.spec.max_ns
        settled_ns = now_ns + self.spec.min
        return max(now_ns, min(settled_ns, deadline_ns))

    def mark_rendered(self, now_ns: int) -> None:
        """Reset the timers after a render, or at the start of the program."""
        self.rendered_ns = now_ns
        self.first_ns = -1

"""Model the polling delays of the instruments that measured real Redis failovers.

Source: ``tests/fidelity/data/redis-real``, README "Setup", and the columns named below. This is
not part of any model: the delays are added to simulated milestones only to make them comparable
with measured ones. The delays are drawn from a random stream that is specific to the trial.
"""

import math
from dataclasses import dataclass
from typing import Final

from sengu.sim.engine import Kernel

ADDRESS_POLL_S: Final = 0.05
"""get-master-addr-by-name is polled every 50 ms at all live Sentinels at once (Set-up)."""

WRITE_POLL_S: Final = 0.02
"""SET is polled every 20 ms at each replica (Set-up)."""

# The promotion closes the poller's connection. One poll detects that, the next reconnects, and 3 of
# 4 trials need a third poll. Measured (new_master_first_write - slaveof_noone_sent, C1_crash_da5):
# quartiles 0.042, 0.049, 0.054 s, extremes 0.024 and 0.063.
_WRITE_DELAY_S: Final = 0.002
_P_EXTRA_POLL: Final = 0.75


@dataclass(frozen=True)
class MeasurementSetup:
    """The measurement setup of one configuration.

    Attributes:
        role_poll_s: the interval at which the old master's ROLE is polled. It is inferred: the
            readings follow +convert-to-slave by 0.05 to 0.10 s in C1 and C7 (the conversion closes
            the connection, which costs one poll), and by 0.02 to 0.04 s in C6.
        writer_stops_s: the time after the fault at which the writer was stopped if no failover
            had occurred (``w_last_ack``).
    """

    role_poll_s: float = 0.05
    writer_stops_s: float = math.inf


DEFAULT_SETUP: Final = MeasurementSetup()
"""The default setup, which most measured configurations use."""


class Instruments:
    """The instruments of one trial. Times are seconds since its first fault."""

    def __init__(self, kernel: Kernel, setup: MeasurementSetup) -> None:
        self.setup = setup
        stream = kernel.stream("inject", "instruments")
        self._address_phase_s = stream.uniform() * ADDRESS_POLL_S
        self._role_phase_s = stream.uniform() * setup.role_poll_s
        self._write_s = _WRITE_DELAY_S + WRITE_POLL_S * (1 + stream.uniform())
        if stream.uniform() < _P_EXTRA_POLL:
            self._write_s += WRITE_POLL_S

    def observe_address_s(self, changed_s: float) -> float:
        """Return when polling the Sentinels detects an address change made at ``changed_s``."""
        return _find_next_poll(changed_s, self._address_phase_s, ADDRESS_POLL_S)

    def observe_first_write_s(self, promoted_s: float) -> float:
        """Return when a polled SET first succeeds on a server promoted at ``promoted_s``."""
        return promoted_s + self._write_s

    def observe_role_s(self, changed_s: float, *, killed: bool = False) -> float:
        """Return when the poll of the old master observes a change of role or link.

        ``killed`` means that the change closed the poller's connection, which costs one poll.
        """
        period_s = self.setup.role_poll_s
        poll_s = _find_next_poll(changed_s, self._role_phase_s, period_s)
        return poll_s + period_s if killed else poll_s


def _find_next_poll(at_s: float, phase_s: float, period_s: float) -> float:
    """Return the time of the first poll at or after ``at_s``; one poll is at ``phase_s``."""
    periods = math.ceil((at_s - phase_s) / period_s)
    return phase_s + periods * period_s

"""Decide which simulated downtime counts as an outage, since nobody records the shortest ones."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from sengu.experiments.commands.learn.fault_effects import InjectionResult
from sengu.experiments.commands.learn.outage import Outage
from sengu.experiments.results.formatting import format_seconds

_MIN_OUTAGE_S: Final = 30.0
"""Heuristic: a shorter outage is not recorded, unless the records show otherwise."""


class OutageThresholds(NamedTuple):
    """The least downtime that counts as an outage: in general, and for causes that have less."""

    general_s: float
    lowered_s: Mapping[str, float]

    def get_s(self, cause: str) -> float:
        """Return the threshold of a cause."""
        return self.lowered_s.get(cause, self.general_s)

    def describe(self, design: str) -> Iterator[str]:
        """Yield the sentences that state the thresholds."""
        yield f"Simulated downtime counts as an outage from {format_seconds(self.general_s)}."
        for cause, threshold_s in self.lowered_s.items():
            yield (
                f"For {cause} it counts from {format_seconds(threshold_s)}, because you recorded "
                f"a fault from which {design} recovers in {format_seconds(2 * threshold_s)}."
            )


def choose_thresholds(
    outages: Sequence[Outage],
    by_cause: Mapping[str, Sequence[Outage]],
    effects: Mapping[str, InjectionResult],
) -> OutageThresholds:
    """Return thresholds of at most half of each outage, both as recorded and as simulated.

    A real failover often takes longer than the simulated one. If the latter did not count, each
    record of such a fault would imply many more that nobody noticed.
    """
    recorded_s = [outage.lasted_s for outage in outages if outage.lasted_s]
    general_s = min([_MIN_OUTAGE_S, *(length_s / 2 for length_s in recorded_s)])

    lowered_s = dict[str, float]()
    for cause, effect in effects.items():
        for outage in by_cause.get(cause, ()):
            simulated_s = effect.find_typical_outage_s(outage.where or outage.what)
            if simulated_s and simulated_s / 2 < lowered_s.get(cause, general_s):
                lowered_s[cause] = simulated_s / 2
    return OutageThresholds(general_s, lowered_s)

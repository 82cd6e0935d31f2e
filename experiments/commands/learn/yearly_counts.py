"""Count outage-causing faults over whole simulated years, so that failovers are included.

After a failover the master is on another host, so different faults matter. For example, of three
links between zones, one is critical at first, but two are critical once the master has moved to the
zone without applications.
"""

import math
from collections import Counter
from collections.abc import Mapping
from functools import partial
from typing import Final, NamedTuple

from sengu.experiments.commands.learn.fault_effects import TrialSettings
from sengu.experiments.commands.learn.outage_thresholds import OutageThresholds
from sengu.experiments.simulation.recording.driven_world import RunConfig
from sengu.experiments.simulation.recording.garbage import collect_after_run
from sengu.experiments.simulation.recording.simulation import simulate
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.workers.worker_map import worker_map

YEARS: Final = 200
"""The years to simulate; at four outages a year, this gives a standard error of 4 %."""

_MIN_OUTAGES: Final = 10
"""The minimum number of outages for a meaningful correction."""


class CauseCount(NamedTuple):
    """The number of simulated faults of one cause, and how many of them caused an outage."""

    faults: int
    outages: int

    @property
    def share(self) -> float:
        """The share of the faults that caused an outage."""
        return self.outages / self.faults

    def differs_from(self, share: float) -> bool:
        """Return whether the outage share is more than two standard errors from ``share``."""
        expected = self.faults * share
        margin = 2 * math.sqrt(max(expected * (1 - share), 0.0))
        return self.outages >= _MIN_OUTAGES and abs(self.outages - expected) > margin


def count_in_years(
    settings: TrialSettings, profile: ProfileSpec, thresholds: OutageThresholds
) -> Mapping[str, CauseCount]:
    """Simulate years, and count each cause's faults and outages."""
    on_finished = settings.make_counter(YEARS)
    all_faults, all_outages = Counter[str](), Counter[str]()
    configs = (
        RunConfig("", settings.design, "", profile, settings.seed, number)
        for number in range(YEARS)
    )
    with worker_map(settings.workers) as map_over:
        for faults, outages in map_over(partial(_count_in_year, thresholds), configs):
            all_faults += faults
            all_outages += outages
            on_finished(1)
    return {cause: CauseCount(number, all_outages[cause]) for cause, number in all_faults.items()}


def _count_in_year(
    thresholds: OutageThresholds, config: RunConfig
) -> tuple[Counter[str], Counter[str]]:
    """Simulate one year, and count its faults and outages by cause."""
    incidents = simulate(config).rows["incidents"]
    collect_after_run()
    return (
        Counter(incident["cause"] for incident in incidents),
        Counter(
            incident["cause"]
            for incident in incidents
            if incident["total_downtime_s"] >= thresholds.get_s(incident["cause"])
        ),
    )

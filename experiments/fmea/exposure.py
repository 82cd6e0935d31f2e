"""Exposure: the rate and the annual harm of each fault in the FMEA table, under a profile.

The annual harm is rough arithmetic on the table's trials, and is used only to rank findings. The
annual figures that sengu prints are simulated.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from statistics import fmean
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fmea.changes import MANY_WRITES
from sengu.experiments.fmea.consequences import LONG_S
from sengu.experiments.fmea.failure_modes import REPAIRED_NS
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.sim.clock import YEAR_NS, to_seconds

if TYPE_CHECKING:
    from sengu.experiments.fmea.consequences import Consequences
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.experiments.simulation.trials.causes import HarmKind
    from sengu.experiments.spec.profile import FaultSpec, ProfileSpec
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.sim.distributions import Distribution

STRATA: Final = 64
"""Heuristic: the quantiles at which a distribution of durations is evaluated."""

RARE_PER_YEAR: Final = 0.01
"""Heuristic: a rarer fault leads the findings or the verdict only if its annual harm does."""

_IN_TABLE: Final = {"reboot": "down", "shutdown": "down", "disk-stall": "slow"}
"""The most similar kind in the table for each fault kind that only profiles have."""

_ALWAYS_COUNTED: Final = ("down", "kill", "restart")
"""Fault kinds that stop a process, however short they are."""


class Frequency(NamedTuple):
    """The annual rate of a fault. With ``excludes_blips``, faults under a minute are omitted."""

    per_year: float
    excludes_blips: bool


class _Source(NamedTuple):
    """A fault in the profile, with its rate per target and the quantiles of its duration."""

    kind: str
    per_year: float
    durations_s: list[float]


class FaultRates:
    """The rate and durations that a profile gives each fault of a design's table."""

    def __init__(self, design: DesignSpec, profile: ProfileSpec) -> None:
        self._design, self._people = design, profile.people
        self._sources = defaultdict[str, list[_Source]](list)
        for spec in profile.faults.values():
            if spec.every is not None:
                per_year = to_seconds(YEAR_NS) / spec.every.mean_s
                durations_s = _quantiles(self._duration(spec))
                for fault, share in self._faults_of(spec):
                    self._sources[fault].append(_Source(spec.fault, share * per_year, durations_s))

    def frequency(self, fault: str) -> Frequency:
        """Return the profile's rate of exactly this fault. No setting of a design affects it.

        The table describes long faults, so a pause or a partition counts from one minute on.
        """
        kind = fault.partition(" ")[0]
        sources = [source for source in self._sources.get(fault, ()) if source.kind == kind]
        total = sum(source.per_year for source in sources)
        if kind in _ALWAYS_COUNTED:
            return Frequency(total, excludes_blips=False)
        long = sum(
            source.per_year * fmean(duration_s >= LONG_S for duration_s in source.durations_s)
            for source in sources
        )
        return Frequency(long, excludes_blips=long < total)

    def covers(self, fault: str) -> bool:
        """Return whether the profile has this fault or a similar one, however short."""
        return fault in self._sources

    def is_rare(self, fault: str) -> bool:
        """Return whether a fault has a rate below `RARE_PER_YEAR`.

        A site is partitioned from all others at most as often as one link is cut.
        """
        cuts = [name for name in self._sources if name.startswith("cut ")]
        faults = cuts if fault.startswith("partition ") else [fault]
        return (
            0 < max((self.frequency(name).per_year for name in faults), default=0) < RARE_PER_YEAR
        )

    def annual_harm_s(self, outcome: FaultOutcome, harm: HarmKind) -> float:
        """Estimate a fault's annual harm, in seconds of a full outage; 0 if it has no rate."""
        return sum(
            source.per_year
            * fmean(
                self._cost_s(trial, harm, duration_s)
                for trial in outcome.trials
                for duration_s in source.durations_s
            )
            for source in self._sources.get(outcome.fault, ())
        )

    def _cost_s(self, trial: Consequences, harm: HarmKind, duration_s: float) -> float:
        """Scale a trial's harm to another fault duration, in seconds of a full outage."""
        amount, failover_s = trial.amount_of(harm), trial.failover_s or 0.0
        if trial.failover_s is None and (harm != "outage" or trial.serving == "by a person"):
            # No replica became writable, so the time at which the harm began to last is unknown.
            failover_s = min(trial.unserved_s, LONG_S)
        if not amount:
            return 0.0
        if harm == "outage" and duration_s < LONG_S and trial.serving == "by itself":
            return 0.0  # A blip ends before any mechanism of the finding matters.
        if duration_s < failover_s:
            return min(duration_s, amount) * trial.unserved.share if harm == "outage" else 0.0
        if harm == "lost writes":
            return amount * LONG_S / MANY_WRITES
        ends = trial.serving if harm == "outage" else trial.one_master
        if ends == "after repair":
            amount = duration_s - failover_s * (harm != "outage") + trial.after_repair_s
        elif ends == "by a person" and not trial.mended:
            amount = max(duration_s, self._response_s(trial, harm))
        elif harm == "outage":
            amount = min(duration_s, amount)
        return amount * (trial.unserved.share if harm == "outage" else 1.0)

    def _response_s(self, trial: Consequences, harm: HarmKind) -> float:
        """Return the mean time that an operator needs to restart, promote or reconcile."""
        if (people := self._people) is None:
            return to_seconds(REPAIRED_NS)
        work = people.fix
        if harm == "outage":
            is_masterless = trial.masterless_s > trial.unserved_s / 2
            work = people.manual_failover if is_masterless else people.restart
        return people.acknowledge.mean_s + work.mean_s

    def _duration(self, spec: FaultSpec) -> Distribution | None:
        if spec.repaired_by and self._people:
            return spec.fix or self._people.fix
        return spec.lasts

    def _faults_of(self, spec: FaultSpec) -> Iterator[tuple[str, float]]:
        """Yield each table row that a fault of the profile can cause, with its probability."""
        kind, share = _IN_TABLE.get(spec.fault, spec.fault), spec.options.share or 1.0
        for target in resolve_targets(spec, self._design):
            hosts = [name for name, host in self._design.hosts.items() if host.site == target]
            if len(hosts) > 1 and kind in ("down", "isolate"):
                # The row of a site also stands for the loss of several of its hosts.
                alone = share * (1 - share) ** (len(hosts) - 1)
                yield from ((f"{kind} {host}", alone) for host in hosts if alone)
                yield f"down {target}", 1 - (1 - share) ** len(hosts) - len(hosts) * alone
            else:
                yield f"{kind} {hosts[0] if len(hosts) == 1 else target}", share


def _quantiles(duration: Distribution | None) -> list[float]:
    """Return the quantiles of a duration in seconds, or the table's MTTR if it is None."""
    if duration is None:
        return [to_seconds(REPAIRED_NS)]
    return [duration.quantile((stratum + 0.5) / STRATA) for stratum in range(STRATA)]

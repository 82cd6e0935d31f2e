"""Estimate how many outages each fault causes, since not every fault affects users.

Users may or may not notice a partition between two of three zones. Each fault is injected at each
of its targets, for several durations. Masters are on their initial hosts; `yearly_counts.py`
corrects for failovers that move them.
"""

import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from math import log
from statistics import fmean, median
from typing import Final, NamedTuple

from sengu.experiments.outcomes.consequences import Consequences
from sengu.experiments.outcomes.failure_modes import BEGINS_NS, FailureMode
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.survey import survey_faults
from sengu.experiments.simulation.trials.fault_script import FaultCommand
from sengu.experiments.simulation.trials.trial import list_targets
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.spec.profile import FaultSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.faults.kinds import FAULT_KINDS
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Distribution

LENGTHS_S: Final = (10.0, 30.0, 60.0, 300.0, 1800.0)
"""The fault durations that are tried; they span most timeouts. Longer faults are assumed to behave
like the longest.
"""

SHORT_LENGTHS_S: Final = (0.1, 3.0)
"""Further durations for a fault that is usually shorter than all of `LENGTHS_S`."""

TRIALS: Final = 4
TRIALS_WITH_SHARE: Final = 24
"""The number of trials per injection; faults that hit a random share of hosts need more."""

_BINS: Final = 200
"""The number of equal-probability bins of a duration; each is represented by its median."""


@dataclass(frozen=True)
class InjectionResult:
    """The outcomes of injecting one fault at each of its targets.

    Attributes:
        rate_factor: the sum over all targets of their share of the fault's rate, usually 1 each.
        by_duration: the trials, by the duration of the fault in seconds.
        by_place: trials of the longest fault on a whole site, by lower-case host and site name.
        data_places: those of the names that have a data server, which may become the master.
        weights: that share for each trial of a duration; None if all have the whole rate.
    """

    rate_factor: float
    by_duration: Mapping[float, Sequence[Consequences]]
    by_place: Mapping[str, Sequence[Consequences]] = field(default_factory=dict)
    data_places: frozenset[str] = frozenset()
    weights: Sequence[float] | None = None

    def expected_outages(self, lasts: Distribution | None, min_outage_s: float) -> float:
        """Return the expected number of outages if the fault occurs once on each target.

        Only outages of at least ``min_outage_s`` count. Downtime during a split brain is included,
        as it is in an operator's records.
        """
        shares = {
            length_s: fmean(
                [trial.total_downtime_s >= min_outage_s for trial in trials], self.weights
            )
            for length_s, trials in self.by_duration.items()
        }
        if lasts is None:
            return self.rate_factor * next(iter(shares.values()))
        lengths = (lasts.quantile((part + 0.5) / _BINS) for part in range(_BINS))
        return (
            self.rate_factor
            * sum(shares[self._find_nearest_duration_s(length_s)] for length_s in lengths)
            / _BINS
        )

    def find_typical_outage_s(self, record: str) -> float | None:
        """Return the median outage of the longest fault, or None if it causes none.

        If ``record`` mentions a host or site where the fault causes outages, only those count.
        """
        at_places = [*self.by_place[place] for place in self._list_places(record)]
        anywhere = self.by_duration[max(self.by_duration)]
        for trials in (at_places, anywhere):
            if outages_s := [trial.total_downtime_s for trial in trials if trial.total_downtime_s]:
                return median(outages_s)
        return None

    def find_failover_time_s(self, record: str) -> float | None:
        """Return the longest failover time, or None if users must wait for the repair.

        If ``record`` mentions a host or site, every simulated outage there must end in a failover.
        Otherwise, it is enough that most simulated outages do.
        """
        places = self._list_places(record)
        groups = [self.by_place[place] for place in places] or self.by_duration.values()
        outages = [trial for trials in groups for trial in trials if trial.total_downtime_s > 0]
        recovered_s = [trial.total_downtime_s for trial in outages if trial.serving == "by itself"]
        tolerated = 0 if places else (len(outages) - 1) // 2
        fails_over = recovered_s and len(outages) - len(recovered_s) <= tolerated
        return max(recovered_s) if fails_over else None

    def is_harmless_at(self, record: str) -> bool:
        """Return whether ``record`` names only places where this fault never affects users."""
        places = self._list_places(record)
        if self.data_places.intersection(places):
            return False
        trials = [*self.by_place[place] for place in places]
        return bool(trials) and not any(trial.total_downtime_s for trial in trials)

    def lasts_until_repair(self, length_s: float) -> bool:
        """Return whether most outages last as long as the fault."""
        down = [
            trial
            for trial in self.by_duration[self._find_nearest_duration_s(length_s)]
            if trial.total_downtime_s > 0
        ]
        waiting = sum(trial.serving == "after repair" for trial in down)
        return waiting > len(down) / 2

    def _list_places(self, record: str) -> list[str]:
        return [place for place in self.by_place if _mentions(record.lower(), place)]

    def _find_nearest_duration_s(self, length_s: float) -> float:
        return min(
            self.by_duration, key=lambda tried_s: abs(log(max(tried_s, 1e-9) / max(length_s, 1e-9)))
        )


class TrialSettings(NamedTuple):
    """The design in which faults are injected, and the settings of the trials.

    ``make_counter`` is called with the number of trials or years, and returns a progress callback.
    """

    design: DesignSpec
    seed: int
    workers: int
    make_counter: Callable[[int], Callable[[int], object]]


def measure_effects(
    settings: TrialSettings, faults: Mapping[str, FaultSpec]
) -> dict[str, InjectionResult]:
    """Inject each recurring fault of a profile that has a target in the design."""
    design = settings.design
    by_duration: dict[str, dict[float, dict[FailureMode, float]]] = {}
    worst: dict[str, list[FailureMode]] = {}
    for cause, fault in faults.items():
        if fault.every is not None and fault.fault != "latent":
            by_duration[cause] = {
                length: dict(_list_injections(fault, design, length))
                for length in _choose_durations_s(fault)
            }
            # A recorded power failure may have hit the whole site, not just a share of its hosts.
            site_wide = fault.model_copy(update={"share": None})
            worst[cause] = list(dict(_list_injections(site_wide, design, max(by_duration[cause]))))
    modes = dict.fromkeys(
        injection
        for cause, lengths in by_duration.items()
        for injections in (*lengths.values(), worst[cause])
        for injection in injections
    )
    groups = (
        (TRIALS, [mode for mode in modes if mode.script[0].options.share is None]),
        (TRIALS_WITH_SHARE, [mode for mode in modes if mode.script[0].options.share is not None]),
    )
    on_finished = settings.make_counter(sum(trials * len(batch) for trials, batch in groups))
    outcomes: dict[FailureMode, tuple[Consequences, ...]] = {}
    for trials, batch in groups:
        results = survey_faults(
            design,
            batch,
            trials=trials,
            seed=settings.seed,
            workers=settings.workers,
            on_progress=on_finished,
        )
        outcomes |= {result.mode: result.trials for result in results}

    effects = {}
    for cause, lengths in by_duration.items():
        shares = next(iter(lengths.values()))
        if shares:
            effects[cause] = InjectionResult(
                rate_factor=sum(shares.values()),
                by_duration={
                    length: [*outcomes[injection] for injection in injections]
                    for length, injections in lengths.items()
                },
                by_place=_group_by_place(design, worst[cause], outcomes),
                data_places=frozenset(_list_data_places(design)),
                weights=[share for mode, share in shares.items() for _ in outcomes[mode]],
            )
    return effects


def split_rate(fault: FaultSpec, sites: Collection[str]) -> Iterator[tuple[FaultSpec, float]]:
    """Yield the parts of a fault, such as cut links and sites, each with its share of the rate."""
    for part in fault.split(sites):
        yield part, fault.every.mean_s / part.every.mean_s if fault.every and part.every else 1.0


def _list_data_places(design: DesignSpec) -> Iterator[str]:
    """Yield the lower-case names, aliases and sites of the hosts that have a data server."""
    for program in design.programs():
        if program.system.stores_data:
            host = design.hosts[program.host]
            yield from (place.lower() for place in (program.host, *host.also, host.site))


def _group_by_place(
    design: DesignSpec,
    faults: Sequence[FailureMode],
    trials: Mapping[FailureMode, Sequence[Consequences]],
) -> dict[str, list[Consequences]]:
    """Group trials by the names, aliases and sites of the affected hosts."""
    groups: dict[str, list[Consequences]] = {}
    for fault in faults:
        targets = " ".join(command.target for command in fault.script)
        places = {site for site in design.sites if _mentions(targets, site)}
        for name, host in design.hosts.items():
            if _mentions(targets, name) or targets == host.site:
                places |= {name, *host.also, host.site}
        for place in places:
            groups.setdefault(place.lower(), []).extend(trials[fault])
    return groups


def _mentions(text: str, name: str) -> bool:
    return re.search(rf"(?<!\w){re.escape(name)}(?!\w)", text) is not None


def _choose_durations_s(fault: FaultSpec) -> tuple[float, ...]:
    if FAULT_KINDS[fault.fault].duration == "at once":
        return (0.0,)
    if fault.share is not None:
        return LENGTHS_S[-1:]
    if fault.lasts is not None and fault.lasts.median_s < LENGTHS_S[0]:
        return SHORT_LENGTHS_S + LENGTHS_S
    return LENGTHS_S


def _list_injections(
    fault: FaultSpec, design: DesignSpec, length_s: float
) -> Iterator[tuple[FailureMode, float]]:
    """Yield each way in which a fault occurs, with its share of the rate."""
    for part, share in split_rate(fault, design.sites):
        for mode in _list_modes(part, design, length_s):
            yield mode, share


def _list_modes(fault: FaultSpec, design: DesignSpec, length_s: float) -> Iterator[FailureMode]:
    """Yield the fault on each target, or on all at once for a common-cause failure."""
    targets = resolve_targets(fault, design)
    for affected in [targets] if fault.together and targets else [(target,) for target in targets]:
        lasts_ns = from_seconds(length_s)
        script = tuple(
            FaultCommand(fault.fault, target, BEGINS_NS, lasts_ns, fault.options)
            for target in affected
        )
        faults = (Fault.resolve(fault.fault, target, list_targets(design)) for target in affected)
        yield FailureMode(tuple(faults), (), script, passes=not lasts_ns)

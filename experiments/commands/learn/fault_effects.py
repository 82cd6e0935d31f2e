"""Estimate how many outages each fault causes: a fault is not an outage.

Users may or may not notice a partition between two of three zones. Each fault is injected at each
of its targets, for several durations. Masters are at their initial hosts; `yearly_counts.py`
corrects for failovers that move them.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from math import log
from typing import Final, NamedTuple

from sengu.experiments.fmea.consequences import Consequences
from sengu.experiments.fmea.failure_modes import BEGINS_NS, FailureMode
from sengu.experiments.fmea.survey import survey_faults
from sengu.experiments.simulation.trials.fault_script import FaultCommand
from sengu.experiments.simulation.world.faults import targets_of
from sengu.experiments.spec.profile import FaultSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.faults.kinds import FAULT_KINDS
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Distribution

LENGTHS_S: Final = (10.0, 30.0, 60.0, 300.0, 1800.0)
"""Chosen: how long faults are tried; time-outs are mostly between these. Longer ones do the same as
the longest."""

MOMENTS: Final = 4
MOMENTS_OF_SHARES: Final = 24
"""Chosen: at how many moments each is tried; more where chance decides which hosts are struck."""

_PARTS: Final = 200
"""Equal-probability bins of a duration's distribution, each represented by its median."""


@dataclass(frozen=True)
class FaultEffect:
    """The outcomes of injecting one fault at each of its targets.

    ``targets``: their number. ``tried``: the trials by the duration of the fault, s. ``by_place``:
    trials of the longest fault, on a whole site, by the lower-case names of its hosts and sites.
    """

    targets: int
    tried: Mapping[float, Sequence[Consequences]]
    by_place: Mapping[str, Sequence[Consequences]] = field(default_factory=dict)

    def outages(self, lasts: Distribution | None, least_s: float) -> float:
        """Return the expected outages of at least ``least_s`` if each target is hit once."""
        shares = {
            length_s: sum(trial.down_s >= least_s for trial in some) / len(some)
            for length_s, some in self.tried.items()
        }
        if lasts is None:
            return self.targets * next(iter(shares.values()))
        lengths = (lasts.quantile((part + 0.5) / _PARTS) for part in range(_PARTS))
        return self.targets * sum(shares[self._nearest(length_s)] for length_s in lengths) / _PARTS

    def failover_time_s(self, record: str) -> float | None:
        """Return the longest outage that a failover ends; None if users wait for the repair.

        If the text of the record names a host or site, every trial there must fail over. Otherwise
        most trials must.
        """
        places = [place for place in self.by_place if _mentions(record.lower(), place)]
        groups = [self.by_place[place] for place in places] or self.tried.values()
        outages = [trial for trials in groups for trial in trials if trial.down_s > 0]
        recovered_s = [trial.down_s for trial in outages if trial.serving == "by itself"]
        tolerated = 0 if places else (len(outages) - 1) // 2
        fails_over = recovered_s and len(outages) - len(recovered_s) <= tolerated
        return max(recovered_s) if fails_over else None

    def ends_with_it(self, length_s: float) -> bool:
        """Whether outages mostly last as long as the fault."""
        down = [trial for trial in self.tried[self._nearest(length_s)] if trial.down_s > 0]
        waiting = sum(trial.serving == "after repair" for trial in down)
        return waiting > len(down) / 2

    def _nearest(self, length_s: float) -> float:
        return min(
            self.tried, key=lambda tried_s: abs(log(max(tried_s, 1e-9) / max(length_s, 1e-9)))
        )


class TrialSettings(NamedTuple):
    """The design in which faults are injected, and the settings of the trials.

    ``expected`` is called with the number of trials or years, and returns the progress callback.
    """

    design: DesignSpec
    seed: int
    workers: int
    expected: Callable[[int], Callable[[int], object]]


def measure_effects(
    trying: TrialSettings, faults: Mapping[str, FaultSpec]
) -> dict[str, FaultEffect]:
    """Inject each recurring fault of a profile; those without a target are left out."""
    design = trying.design
    tried: dict[str, dict[float, list[FailureMode]]] = {}
    worst: dict[str, list[FailureMode]] = {}
    for cause, fault in faults.items():
        if fault.every is not None and fault.fault != "latent":
            tried[cause] = {
                length: list(_list_injections(fault, design, length))
                for length in _choose_durations_s(fault)
            }
            # A recorded power failure may have taken the whole site, not the profile's share of it.
            whole = fault.model_copy(update={"share": None})
            worst[cause] = list(_list_injections(whole, design, max(tried[cause])))
    alone = {
        injection.name: injection
        for cause, lengths in tried.items()
        for some in (*lengths.values(), worst[cause])
        for injection in some
    }
    by_chance = {
        name for name, injection in alone.items() if injection.script[0].options.share is not None
    }
    groups = ((MOMENTS, alone.keys() - by_chance), (MOMENTS_OF_SHARES, by_chance))
    finished = trying.expected(sum(moments * len(names) for moments, names in groups))
    found: dict[str, tuple[Consequences, ...]] = {}
    for moments, names in groups:
        some = [alone[name] for name in sorted(names)]
        results = survey_faults(
            design,
            some,
            trials=moments,
            seed=trying.seed,
            workers=trying.workers,
            on_progress=finished,
        )
        found |= {result.fault: result.trials for result in results}
    return {
        cause: FaultEffect(
            len(next(iter(lengths.values()))),
            {
                length: [x for injection in some for x in found[injection.name]]
                for length, some in lengths.items()
            },
            _group_by_place(design, worst[cause], found),
        )
        for cause, lengths in tried.items()
        if all(lengths.values())
    }


def _group_by_place(
    design: DesignSpec,
    faults: Sequence[FailureMode],
    trials: Mapping[str, Sequence[Consequences]],
) -> dict[str, list[Consequences]]:
    """Group trials by each name of the hosts that were struck, and by their sites."""
    groups: dict[str, list[Consequences]] = {}
    for fault in faults:
        targets = " ".join(command.target for command in fault.script)
        places = {site for site in design.sites if _mentions(targets, site)}
        for name, host in design.hosts.items():
            if _mentions(targets, name) or targets == host.site:
                places |= {name, *host.also, host.site}
        for place in places:
            groups.setdefault(place.lower(), []).extend(trials[fault.name])
    return groups


def _mentions(text: str, name: str) -> bool:
    return re.search(rf"(?<!\w){re.escape(name)}(?!\w)", text) is not None


def _choose_durations_s(fault: FaultSpec) -> tuple[float, ...]:
    if FAULT_KINDS[fault.fault].duration == "at once":
        return (0.0,)
    return LENGTHS_S[-1:] if fault.share is not None else LENGTHS_S


def _list_injections(
    fault: FaultSpec, design: DesignSpec, length_s: float
) -> Iterator[FailureMode]:
    """Yield the fault on each target, or on all at once for a common-cause failure."""
    targets = targets_of(fault, design)
    for struck in [targets] if fault.together and targets else [(target,) for target in targets]:
        lasts_ns = from_seconds(length_s)
        script = tuple(
            FaultCommand(fault.fault, target, BEGINS_NS, lasts_ns, fault.options)
            for target in struck
        )
        name = f"{fault.fault} {'+'.join(struck)} {length_s:g} {fault.options}"
        yield FailureMode(name, (), script, passes=not lasts_ns)

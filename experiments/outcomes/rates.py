"""The rate that a profile gives each row of the FMEA table. Annual harm is not estimated here."""

from collections import defaultdict
from collections.abc import Iterator
from typing import Final, NamedTuple

from sengu.experiments.outcomes.consequences import LONG_S
from sengu.experiments.outcomes.failure_modes import resolve_faults
from sengu.experiments.outcomes.fault import Fault, lose_site, simplify_partition
from sengu.experiments.spec.profile import FaultSpec, ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_S

STRATA: Final = 64
"""The quantiles at which a distribution of durations is evaluated."""

RARE_PER_YEAR: Final = 0.01
"""Heuristic: a sound design need not handle a rarer fault as well as a frequent one."""

_ALWAYS_COUNTED: Final = ("down", "kill", "restart", "reboot", "shutdown")
"""Fault kinds that stop a process, however short they are."""


class _Origin(NamedTuple):
    """The rate that one fault of the profile gives a row."""

    name: str
    per_year: float


class FaultRates:
    """The rates of the faults of a design under a profile."""

    def __init__(self, design: DesignSpec, profile: ProfileSpec) -> None:
        self._per_year: dict[Fault, float] = defaultdict(float)
        self._origins: dict[Fault, list[_Origin]] = defaultdict(list)

        for name, spec in profile.list_faults(design.sites):
            if spec.every is None:
                continue

            p_long = _share_of_long_faults(spec, profile)
            long_per_year = YEAR_S / spec.every.mean_s * p_long

            for fault, probability in _list_rows(spec, design):
                per_year = probability * long_per_year
                self._per_year[fault] += per_year

                # A site's other faults add to the rate of its loss, but are not its sources.
                is_site = fault.sort == "site"
                if not per_year or (is_site and fault.kind != spec.fault):
                    continue

                self._origins[fault].append(_Origin(name=name, per_year=per_year))

    def name_source(self, fault: Fault) -> str:
        """Return the profile's fault that contributes most to a rate; empty if none does."""
        origins = self._origins.get(fault)
        if not origins:
            return ""

        largest = max(origins, key=lambda origin: origin.per_year)
        return largest.name

    def list_sources(self, fault: Fault) -> list[str]:
        """Return the profile's faults that contribute to a rate."""
        return [origin.name for origin in self._origins.get(fault, ())]

    def per_year(self, fault: Fault) -> float:
        """Return the rate of a fault; a pause or a partition counts from one minute on."""
        return self._per_year.get(fault, 0.0)

    def covers(self, fault: Fault) -> bool:
        """Return whether the profile has this fault, however short."""
        return fault in self._per_year

    def is_frequent(self, fault: Fault) -> bool:
        """Return whether a fault has a rate of at least `RARE_PER_YEAR`."""
        return self.per_year(fault) >= RARE_PER_YEAR

    def is_rare(self, fault: Fault) -> bool:
        """Return whether a fault has a rate, but one below `RARE_PER_YEAR`.

        Without a rate of its own, a site is partitioned at most as often as one link is cut.
        """
        if fault.kind == "partition" and not self.covers(fault):
            cut_rates = [rate for other, rate in self._per_year.items() if other.kind == "cut"]
            per_year = max(cut_rates, default=0.0)
        else:
            per_year = self.per_year(fault)
        return 0 < per_year < RARE_PER_YEAR


def _share_of_long_faults(spec: FaultSpec, profile: ProfileSpec) -> float:
    """Return the share of a fault's incidents that last at least `LONG_S`, or stop a process."""
    duration = spec.lasts
    if spec.repaired_by and profile.people:
        duration = spec.fix or profile.people.fix
    if duration is None or spec.fault in _ALWAYS_COUNTED:
        return 1.0

    durations_s = [duration.quantile((index + 0.5) / STRATA) for index in range(STRATA)]
    long_durations_s = [duration_s for duration_s in durations_s if duration_s >= LONG_S]
    return len(long_durations_s) / STRATA


def _list_rows(spec: FaultSpec, design: DesignSpec) -> Iterator[tuple[Fault, float]]:
    """Yield each table row that a fault of the profile can cause, with its probability."""
    p_hit = spec.options.share or 1.0
    p_spared = 1 - p_hit

    for fault in resolve_faults(spec, design):
        if fault.kind == "partition":
            equivalent = simplify_partition(fault, design)
            if equivalent != fault:
                yield equivalent, 1.0

        if fault.sort != "site":
            yield fault, 1.0
            continue

        # A fault of a site hits each of its hosts independently, so it may hit only one.
        hosts = sorted(fault.list_hosts(design))
        p_only_this_host = p_hit * p_spared ** (len(hosts) - 1)
        if p_only_this_host:
            for host in hosts:
                yield Fault(fault.kind, "host", (host,)), p_only_this_host

        # The row of a site also stands for the loss of several of its hosts.
        if len(hosts) > 1:
            p_no_host = p_spared ** len(hosts)
            p_one_host = len(hosts) * p_only_this_host
            yield lose_site(fault.target), 1 - p_no_host - p_one_host

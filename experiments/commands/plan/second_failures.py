"""Single points of failure during maintenance, while one host is already down."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

from sengu.experiments.simulation.trials.runner import TrialRunner
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import NS_PER_S

_TRIALS: Final = 4
"""Chosen: which replica takes over is often a matter of luck, and its loss is what hurts."""

_UNTIL_NS: Final = 900 * NS_PER_S
"""Ten minutes after the second host: who is not back by then waits for a repair."""


def find_second_failures(
    design: DesignSpec, away: Iterable[str]
) -> Iterator[tuple[str, tuple[str, ...]]]:
    """Yield each host that will be away, and the others whose loss would then end service.

    Those whose loss ends service on any day are left out.
    """
    rigs = [
        TrialRunner(TrialConfig(design, (), _UNTIL_NS, replication=number))
        for number in range(_TRIALS)
    ]

    def ends_service(*faults: str) -> bool:
        script = parse_script(design, faults)
        return any(rig.run(script, _UNTIL_NS).world.service.failing for rig in rigs)

    hosts = sorted(design.hosts)
    always = {host for host in hosts if ends_service(f"down {host} at 300s")}
    for host in away:
        first = f"shutdown {host} at 60s"
        if host in always or ends_service(first):
            continue
        others = [other for other in hosts if other != host and other not in always]
        found = [other for other in others if ends_service(first, f"down {other} at 300s")]
        if found:
            yield host, tuple(found)

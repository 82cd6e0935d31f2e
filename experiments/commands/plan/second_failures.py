"""Single points of failure during maintenance, while one host is already down."""

from collections.abc import Iterable, Iterator
from typing import Final

from sengu.experiments.simulation.trials.runner import TrialRunner
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import NS_PER_S

_TRIALS: Final = 4
"""Heuristic: the number of trials; the result depends on which replica is promoted."""

_UNTIL_NS: Final = 900 * NS_PER_S
"""The end of a trial, ten minutes after the second failure; a longer outage needs a repair."""


def find_second_failures(
    design: DesignSpec, maintained_hosts: Iterable[str]
) -> Iterator[tuple[str, tuple[str, ...]]]:
    """Yield each host under maintenance with the hosts whose failure would then cause an outage.

    Hosts that are single points of failure even without maintenance are omitted.
    """
    runners = [
        TrialRunner(TrialConfig(design, (), _UNTIL_NS, replication=number))
        for number in range(_TRIALS)
    ]

    def causes_outage(*faults: str) -> bool:
        script = parse_script(design, faults)
        return any(
            runner.run(script, _UNTIL_NS).world.service.failing_applications for runner in runners
        )

    hosts = sorted(design.hosts)
    single_points_of_failure = {host for host in hosts if causes_outage(f"down {host} at 300s")}
    for host in maintained_hosts:
        first = f"shutdown {host} at 60s"
        if host in single_points_of_failure or causes_outage(first):
            continue
        others = [
            other for other in hosts if other != host and other not in single_points_of_failure
        ]
        critical = [other for other in others if causes_outage(first, f"down {other} at 300s")]
        if critical:
            yield host, tuple(critical)

"""The stages of an outage, to which each second of downtime is attributed.

``experiments/simulation/world/outage_stage.py`` implements the attribution, and
``docs/reference/metrics.md`` describes it.
"""

from typing import Final, Literal

Stage = Literal[
    "detect",
    "agree",
    "elect",
    "promote",
    "publish",
    "reconnect",
    "repair",
    "no-spare",
    "false-alarm",
    "path",
    "backend",
    "planned-swap",
    "stuck",
]

STAGES: Final[dict[Stage, str]] = {
    "detect": "the master has failed, and the failover manager has not noticed yet",
    "agree": "the failure is suspected, and is being confirmed by other nodes or by retries",
    "elect": "the failure is confirmed, and no leader has been elected for the failover yet",
    "promote": "the failover is in progress, and the new master does not accept writes yet",
    "publish": "a master accepts writes, but the published name or address points elsewhere",
    "reconnect": "the name points to the master, but clients wait, retry or use old connections",
    "repair": "no server accepts writes, and automatic failover is currently impossible",
    "no-spare": "no server accepts writes, and no running replica can be promoted",
    "false-alarm": "a healthy master is being replaced by an unnecessary failover",
    "path": "a network partition separates clients from a service that they need",
    "backend": "requests still go to an instance or proxy that is dead, hung or overloaded",
    "planned-swap": "a planned switchover is in progress",
    "stuck": "the name points to the new master, but clients stay on the read-only old master",
}
"""The description of each stage, in the order used by figures and tables."""


class StageSeconds[S: str](dict[S, float]):
    """The seconds spent in each stage; 0 for a stage that did not occur."""

    def __missing__(self, stage: S) -> float:
        if stage not in STAGES:
            raise KeyError(stage)
        return 0.0

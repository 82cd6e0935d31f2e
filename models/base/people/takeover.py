"""Operators' remedy for a dead or hung master that its manager does not replace."""

from collections.abc import Callable
from typing import Final

from sengu.models.base.network.server import Server
from sengu.models.base.people.disaster_recovery import Remedy
from sengu.models.base.people.escalation import SETTLING_TIME_S
from sengu.models.base.people.operator import Operator
from sengu.models.base.stores.runbook import Runbook
from sengu.sim.distributions import Fixed
from sengu.sim.trace import Trace


class Takeover(Operator):
    """The operator who promotes a replica, as in a store without a manager.

    ``would_help`` returns whether a new master would let any more users be served.
    """

    runbook: Final[Runbook]
    would_help: Final[Callable[[], bool]]

    def __init__(self, runbook: Runbook, would_help: Callable[[], bool], trace: Trace) -> None:
        super().__init__(runbook.kernel, f"takeover/{runbook.store.name}", trace)
        self.runbook = runbook
        self.would_help = would_help

    @property
    def remedy(self) -> Remedy:
        """The promotion, as a job of disaster recovery."""
        return Remedy(f"take-over/{self.runbook.store.name}", self._find_candidates, self._begin)

    def _find_candidates(self) -> list[Server]:
        """Return the replicas that clients could use, if the store has no working master."""
        runbook = self.runbook
        if runbook.store.writable_masters or runbook.planned or runbook.list_working_masters():
            return []

        replicas = runbook.manager.select_present(runbook.ranked_replicas())
        candidates = runbook.manager.access.select(replicas)
        return candidates if candidates and self.would_help() else []

    def _begin(self, operator: Operator) -> None:
        """Promote a replica, but first give a failover in progress the time to end."""
        if self.runbook.manager.current_stage == "promote":
            self.do_after(Fixed(SETTLING_TIME_S), self._promote)
        else:
            self._promote()

    def _promote(self) -> bool:
        if candidates := self._find_candidates():
            self.runbook.promote_by_hand(self, self.runbook.store.select_newest(candidates))
        return False  # The crew has counted the job.

"""Orchestrator's choice of the replica to promote.

Source: ``InstancesSorterByExec`` in ``instance_utils.go``, ``chooseCandidateReplica`` in
``instance_topology.go``, ``SuggestReplacementForPromotedReplica`` in ``topology_recovery.go``.
"""

from collections.abc import Mapping, Sequence
from typing import NamedTuple, get_args

from sengu.models.mysql.server import MySqlServer
from sengu.models.orchestrator.spec import OrchestratorSpec, PromotionRule


class CandidateSelector(NamedTuple):
    """The candidate selection for a ``dead`` source. ``sites`` maps hosts to their sites."""

    spec: OrchestratorSpec
    sites: Mapping[str, str]
    dead: MySqlServer

    def rule(self, server: MySqlServer) -> PromotionRule:
        """Return the promotion rule of a server."""
        return self.spec.promotion_rules.get(server.process.host.name, "neutral")

    def _is_cross_site(self, first: MySqlServer, second: MySqlServer) -> bool:
        return self.sites[first.process.host.name] != self.sites[second.process.host.name]

    def allows(self, server: MySqlServer) -> bool:
        """Return whether the server may become the source."""
        same_site_only = self.spec.prevent_cross_data_center_master_failover
        return self.rule(server) != "must_not" and not (
            same_site_only and self._is_cross_site(server, self.dead)
        )

    def find_most_advanced(self, replicas: Sequence[MySqlServer]) -> MySqlServer | None:
        """Return the most up-to-date replica; ties go to the same site, then to the best rule."""

        def rank(replica: MySqlServer) -> tuple[int, bool, int]:
            ahead = sum(bool(replica.count_missing_sources(other)) for other in replicas)
            return (
                ahead,
                self._is_cross_site(replica, self.dead),
                get_args(PromotionRule).index(self.rule(replica)),
            )

        return min(
            (replica for replica in replicas if self.rule(replica) != "must_not"),
            key=rank,
            default=None,
        )

    def find_replacement(
        self, most_advanced: MySqlServer, others: Sequence[MySqlServer]
    ) -> MySqlServer:
        """Return the preferred replica, which must first catch up with ``most_advanced``.

        Return ``most_advanced`` itself if no other replica is preferred.
        """
        for rule in ("prefer", "neutral"):
            if (
                rule == "neutral"
                and self.allows(most_advanced)
                and self.rule(most_advanced) != "prefer_not"
            ):
                break
            eligible = [
                replica
                for replica in (most_advanced, *others)
                if self.rule(replica) == rule and self.allows(replica)
            ]
            if eligible:
                return min(
                    eligible,
                    key=lambda replica: (
                        self._is_cross_site(replica, self.dead),
                        self._is_cross_site(replica, most_advanced),
                    ),
                )
        return most_advanced

"""The case study's three Consul scripts: a Redis check, and two MySQL failover hooks.

Source: "How we failed at redundancy" (kenjiskywalker, YAPC::Asia Tokyo 2015), slides 47 to 50
(``redis-master-check.rb``), 69 (``deregister-master-db.sh``) and 70 (``register-master-db.sh``).
"""

from collections.abc import Callable
from typing import Final

from sengu.models.base.stores.store import Role
from sengu.models.consul.checks import Outcome
from sengu.models.consul.dns import DnsAnswer
from sengu.models.consul.http_api import Done, HttpApi, Status
from sengu.models.consul.spec import CheckSpec, HooksSpec
from sengu.models.consul.spec import Status as CheckStatus

RoleProbe = Callable[[], Role]
"""A function that returns the role in the local ``redis-cli info``, from observable state."""


class RedisMasterCheck:
    """``redis-master-check.rb`` on one host: passing while its Redis is the only listed master.

    The script has three conditions:

    1. If ``host -W 1 master.foo-redis.service...`` lists more than one address, the result is
       critical. If DNS or Consul is down, ``host`` lists none, and the script continues. ``host``
       queries the name server in resolv.conf, and does not read /etc/hosts.
    2. If ``netstat`` does not show port 6379, the result is critical. This is left out: it never
       triggers, because Ruby's backticks never return nil.
    3. If ``redis-cli info`` shows role:master, the result is passing; otherwise it is critical.

    The script does not check that the single address is its own. ``redis-cli`` has no timeout, so a
    hung Redis blocks the script until the agent's timeout.

    ``spec.script`` selects a variant: ``role-only`` omits condition 1, and ``yield`` fails if any
    other host is listed. ``ping`` passes on any Redis that answers, and ``replica-only`` on a
    replica. With ``spec.exit_code`` 1, each failure is a warning instead. ``resolve`` returns the
    answer of ``host`` for the tagged name.
    """

    def __init__(
        self, spec: CheckSpec, host: str, resolve: Callable[[], DnsAnswer], probe: RoleProbe
    ) -> None:
        self.script = spec.script
        self.failure = spec.failure_status
        self.results: dict[Role, CheckStatus] = {
            "master": self.failure if spec.script == "replica-only" else "passing",
            "slave": "passing" if spec.passes_on_replicas else self.failure,
            "down": spec.down_status,
            "hung": self.failure,
        }
        self.host = host
        self.resolve = resolve
        self.probe = probe

    def outcome(self) -> Outcome:
        """Return the outcome of a run that does its DNS lookup and role check now."""
        role = self.probe()
        # The script queries DNS first, but the answer is irrelevant for a replica or a dead Redis.
        if role != "hung" and self.results[role] != "passing":
            return self.results[role]
        if self._fails_dns_condition():
            return self.failure
        return "hung" if role == "hung" else "passing"

    def is_hanging(self) -> bool:
        """Return whether ``redis-cli`` blocks."""
        return self.probe() == "hung"

    def resumed_result(self) -> CheckStatus:
        """Return the result of the role check, for a run that was waiting for Redis."""
        return self.results[self.probe()]

    def _fails_dns_condition(self) -> bool:
        if self.script not in ("three-conditions", "yield"):
            return False

        addresses = self.resolve().addresses
        if self.script == "yield":
            return any(address != self.host for address in addresses)
        return len(addresses) > 1


# curl(1): "Failed to connect to host". A connection that breaks later gives 52 or 56, but callers
# only test for 0.
_CURL_COULD_NOT_CONNECT: Final = 7

Step = Callable[[Done], object]


def deregister_master_db(api: HttpApi, spec: HooksSpec, done: Callable[[int], object]) -> None:
    """Run ``deregister-master-db.sh``, which removes the master's name.

    ``done`` is called with the exit code.
    """
    steps: tuple[Step, ...] = (
        lambda callback: api.deregister_node(spec.master_name, callback),
        lambda callback: api.delete_kv(spec.master_name, callback),
    )
    _run(steps, done)


def register_master_db(
    api: HttpApi, spec: HooksSpec, address: str, done: Callable[[int], object]
) -> None:
    """Run ``register-master-db.sh``, which points the name at the new master on ``address``."""
    _run(list_register_calls(api, spec, address), done)


def list_register_calls(api: HttpApi, spec: HooksSpec, address: str) -> tuple[Step, ...]:
    """Return the ``curl`` calls of ``register-master-db.sh``, in order."""
    node = spec.master_name
    if spec.typo:
        node += "}"

    return (
        lambda callback: api.deregister_node(spec.slave_name, callback),
        lambda callback: api.register_node(node, address, callback),
        lambda callback: api.put_kv(spec.master_name, address, callback),
    )


def _run(steps: tuple[Step, ...], done: Callable[[int], object]) -> None:
    """Make the ``curl`` calls in sequence, each as a separate commit.

    Without ``-f``, ``curl`` exits with 0 for any HTTP status. The scripts have no ``set -e``, so
    they return the exit code of their last call.
    """

    def on_response(status: Status) -> None:
        if len(steps) > 1:
            _run(steps[1:], done)
        else:
            done(_CURL_COULD_NOT_CONNECT if status is None else 0)

    steps[0](on_response)

"""The plans that the lab proves. Each has a directory with its design and its last proof."""

from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Final, NamedTuple

from sengu.models.assembly.design.design import DesignSpec
from tests.validation.chains.hosts import Hosts
from tests.validation.chains.outcomes import Chain
from tests.validation.plans.consul_name_deployment import NEW_REPLICA_PRIORITY, ConsulNameDeployment
from tests.validation.plans.deployment import Deployment
from tests.validation.plans.mysql_deployment import MysqlDeployment
from tests.validation.plans.patroni_deployment import PatroniDeployment
from tests.validation.plans.redis_deployment import RedisDeployment

PROFILE: Final = "two-regions"
_FAULT_AT_S: Final = 5


class Plan(NamedTuple):
    """A design whose advice is tried.

    ``faults`` has the length of each trial in seconds. Faults that a comma separates begin
    together, and none is repaired.

    Attributes:
        declined: a text in the one instruction that the operator does not follow.
        overrides: where the lab's system differs from the saved design, for the prediction.
        consul_leader: the host of Consul's first leader, unless that is left to chance.
    """

    name: str
    deploy: Callable[[DesignSpec, str, Hosts], Deployment]
    programs: tuple[str, ...]
    faults: Mapping[str, int]
    declined: str = ""
    overrides: tuple[str, ...] = ()
    consul_leader: str = ""

    @property
    def directory(self) -> Path:
        """The directory with ``design.yaml``, ``improved.yaml`` and ``proof.json``."""
        return Path(__file__).with_name(self.name)

    def make_chain(self, improved: Path, faults: str) -> Chain:
        """Return the script of a trial of the saved design; any other fault gets a minute."""
        script = tuple(f"{fault} at {_FAULT_AT_S}s" for fault in faults.split(", "))
        design = " --set ".join((str(improved), *self.overrides))
        return Chain(design, script, self.faults.get(faults, 60))


_PLANS: Final = (
    Plan(
        name="readme",
        deploy=RedisDeployment,
        programs=("redis-server", "redis-cli"),
        faults={"down a": 35, "kill redis@a": 25, "cut east-west": 35, "cut a-b, cut a-c": 35},
    ),
    Plan(
        name="mysql-pair",
        deploy=MysqlDeployment,
        programs=("mysqld", "mysql", "mysqlfailover", "consul", "curl", "ping", "sysctl", "sshd"),
        consul_leader="web1",
        faults={"down db1": 135, "kill mysql@db1": 85, "cut east-west": 35, "cut east-third": 165},
    ),
    Plan(
        name="patroni",
        deploy=PatroniDeployment,
        programs=("patroni", "patronictl", "etcd"),
        faults={"down a": 70, "cut east-west": 110},
    ),
    Plan(
        name="consul-name",
        deploy=ConsulNameDeployment,
        programs=("redis-server", "redis-cli", "consul", "curl", "dnsmasq", "host"),
        faults={"down web01": 75, "kill redis@web01": 75, "cut east-west": 50},
        declined="use their Sentinel mode",
        overrides=(
            "applications.web.stores.cache.resolver=system",
            f"redis.cache.replica-priorities={{admin01: {NEW_REPLICA_PRIORITY}}}",
        ),
    ),
)
PLANS: Final = {plan.name: plan for plan in _PLANS}

"""The route by which each client of a design finds a master or a called application, in words."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final, NamedTuple, get_args

from sengu.models.application.spec import CallSpec, StoreUseSpec, VipProvider
from sengu.models.consul.dns import Question, parse

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

_MEANS: Final = {
    "sentinel": "by asking the Sentinels",
    "cluster": "by asking the nodes of the cluster",
    "router": "through MySQL Router",
    "proxysql": "through ProxySQL",
    "hosts": "by trying each server until one accepts writes",
    "first-host": "at the first server that responds",
    "endpoint": "through the managed endpoint",
    "fixed": "at the fixed address of the first master",
}


class Route(NamedTuple):
    """One dependency of an application. ``key`` is ``stores`` or ``calls``."""

    design: DesignSpec
    application: str
    key: str
    target: str
    use: StoreUseSpec | CallSpec

    @property
    def path(self) -> tuple[str, ...]:
        """The path of the client's block in the design."""
        return "applications", self.application, self.key, self.target

    @property
    def name(self) -> str:
        """The name that the client looks up, or that of its virtual IP; otherwise empty."""
        resolver = self.use.resolver
        if resolver in get_args(VipProvider):
            addresses = getattr(self.design, resolver.replace("-", "_"))
            return self.use.lookup or next(iter(addresses))
        if resolver in ("consul", "system"):
            return self.design.lookup_name(self.target, resolver, self.use.lookup)
        return ""

    @property
    def is_hand_written(self) -> bool:
        """Whether the name is a line of the hand-written hosts file."""
        return self.use.resolver == "system" and self.design.has_hosts_entry(self.name)

    @property
    def question(self) -> Question | None:
        """The service or node of Consul that the name refers to; None if Consul is not involved."""
        consul = self.design.consul
        resolver = self.use.resolver
        if consul is None or resolver not in ("consul", "system") or self.is_hand_written:
            return None

        if resolver == "system" and ".consul" not in self.name:
            return Question("node", self.name.lower())
        return parse(self.name, consul.datacenter)

    @property
    def means(self) -> str:
        """The lookup method, as a template; ``{}`` takes a plural "s" and `name`."""
        resolver = self.use.resolver
        question = self.question
        consul = self.design.consul

        if resolver in get_args(VipProvider):
            mover = "a script" if resolver == "address" else resolver
            proxy = "HAProxy at " if self.use.haproxy else ""
            return f"through {proxy}the virtual IP{{}}, which {mover} moves"
        if self.use.haproxy:
            return "through HAProxy, on its own host or else on the first"
        if self.is_hand_written:
            return "by the name{} in a hand-written /etc/hosts"

        if question is None or consul is None:
            if resolver == "hosts" and consul is not None:
                return f"{_MEANS[resolver]}, without Consul or /etc/hosts"
            return _MEANS[resolver]
        if resolver == "consul":
            return "by the name{} in Consul's DNS"

        full_name = f"{question.name}.{question.kind}.{consul.datacenter}.consul"
        is_in_hosts_file = self.name.lower() in (question.name.lower(), full_name.lower())
        if is_in_hosts_file:
            return "by the name{} in /etc/hosts, which consul-template writes"
        return "by the name{} in Consul's DNS, through dnsmasq"


def list_routes(design: DesignSpec) -> Iterator[Route]:
    """Yield the dependencies of all applications, in the order of the file."""
    for name, application in design.applications.items():
        for store, use in application.stores.items():
            yield Route(design, name, key="stores", target=store, use=use)
        for callee, call in application.calls.items():
            yield Route(design, name, key="calls", target=callee, use=call)

"""The resolver of programs that query the local Consul agent directly (``resolver: consul``)."""

from collections.abc import Callable
from ipaddress import IPv4Interface
from typing import Final

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.hosts_file import HostsFile
from sengu.models.consul.dns import Dns
from sengu.models.dnsmasq.server import Reply
from sengu.models.names.names import UDP_ANSWER_LIMIT
from sengu.models.resolver.spec import ResolverSpec
from sengu.models.resolver.system_resolver import SystemResolver

_DNS_ONLY: Final = ResolverSpec(hosts="dns")


class AgentResolver(SystemResolver):
    """A resolver that sorts the agent's answers like ``getaddrinfo``, and reads no files."""

    def __init__(
        self, host: Host, dns: Dns, address_of: Callable[[str], IPv4Interface | None]
    ) -> None:
        def query(name: str) -> Reply:
            answer = dns.answer(name, host.name)
            return Reply(answer.status, answer.addresses, order="shuffled", limit=UDP_ANSWER_LIMIT)

        unused = HostsFile(host.kernel, f"{host.name}/agent")
        super().__init__(host.kernel, host, _DNS_ONLY, unused, query, address_of)

    @property
    def resolv_conf_faults(self) -> int:
        """Zero, because the agent's address does not come from resolv.conf."""
        return 0

    @property
    def silence_ns(self) -> int:
        """Zero: the program's own retry interval is assumed to cover a lookup that times out."""
        return 0

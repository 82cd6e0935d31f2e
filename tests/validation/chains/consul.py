"""Real Consul, consul-template and dnsmasq, configured from a design.

Together with glibc (``resolver.py``) they form the path from a Redis master to its name. A design
without consul-template gets only dnsmasq, as the cache in front of each agent.
"""

import json
import subprocess
from pathlib import Path
from typing import Any, Final

from sengu.models.assembly.design.design import DesignSpec
from sengu.models.resolver.spec import ResolverSpec
from sengu.sim.clock import to_seconds
from tests.validation.chains.cluster import wait_until
from tests.validation.chains.hosts import WORK, Hosts, Program
from tests.validation.chains.resolver import (
    CONSUL_DNS_PORT,
    DNSMASQ_PORT,
    ask_consul,
    install_resolver_files,
    read_hosts_file,
)

PROGRAMS: Final = ("consul", "dnsmasq", "host", "redis-cli")
"""The programs that must be on the PATH; a ``names`` block also needs consul-template."""

# Agents start at random times within serf's reconnect interval, so their timers are out of phase.
_STAGGER_S: Final = 30.0

_TEMPLATE: Final = """127.0.0.1 localhost
{{range nodes}}{{.Address}} {{.Node}}
{{.Address}} {{.Node}}.node.DATACENTER.consul
{{end}}{{range services}}{{$name := .Name}}{{range service $name}}\
{{.Address}} {{$name}}.service.DATACENTER.consul
{{end}}{{end}}"""

_RESTART_DNSMASQ: Final = f"""if [ -s dnsmasq.pid ]; then
    pid=$(cat dnsmasq.pid)
    kill "$pid"
    while [ -e "/proc/$pid/fd/0" ]; do sleep 0.002; done
fi
exec dnsmasq --conf-file=/dev/null --no-resolv --server=/consul/127.0.0.1#{CONSUL_DNS_PORT} \\
    --no-hosts --addn-hosts="$PWD/hosts" --listen-address=127.0.0.1 --bind-interfaces \\
    --user=root --pid-file="$PWD/dnsmasq.pid" --log-facility="$PWD/dnsmasq.log"
"""

_DNS_CONDITIONS: Final = {
    "role-only": "true",
    "three-conditions": """[ "$(host -W 1 {name} | grep -c ' has ')" -le 1 ]""",
    "yield": "! host -W 1 {name} | grep ' has ' | grep -qv ' {address}$'",
}
_CHECK: Final = """exec 2>/dev/null
{dns_condition} && redis-cli info replication | grep -q '^role:master' || exit {code}
"""


class ConsulNames:
    """The Consul cluster and the name distribution of a design.

    Raises ValueError if the lab cannot run them.
    """

    def __init__(self, design: DesignSpec, store: str, hosts: Hosts) -> None:
        service = design.service_of(store)
        if design.consul is None or service is None:
            raise ValueError(f"the lab needs a Consul service for {store}")
        if len(design.consul.services) > 1 or design.consul.external_nodes:
            raise ValueError("the lab supports one Consul service, and no external nodes")
        if design.names and (design.names.dnsmasq.init != "bare" or design.names.resolver.nscd):
            raise ValueError("the lab runs dnsmasq without an init system (bare), and no nscd")
        if design.names and design.names.order not in ("by-name", None):
            raise ValueError("the lab's template supports only the order by-name")
        self.consul, self.service = design.consul, service
        self.names = design.names if design.generates_hosts_file else None
        self.hosts, self.addresses = hosts, hosts.network.addresses
        self.redis_hosts = (design.redis[store].master, *design.redis[store].replicas)
        self.template_hosts = tuple(self.names.hosts or design.hosts) if self.names else ()
        self.port = CONSUL_DNS_PORT if self.names else DNSMASQ_PORT
        self.service_name = self.consul.format_dns_name(service)
        self.untagged_name = f"{service}.service.{self.consul.datacenter}.consul"

    async def set_up(self) -> None:
        """Start all programs, and wait until DNS and all hosts files name the master."""
        master = [self.addresses[self.redis_hosts[0]]]

        async def dns_has_master() -> bool:
            network, name = self.hosts.network, self.service_name
            answers = [await ask_consul(network, host, name) for host in self.addresses]
            return all(master[0] in addresses for _, addresses in answers)

        async def files_have_master() -> bool:
            name = self.untagged_name
            return all(read_hosts_file(host, name) == master for host in self.template_hosts)

        install_resolver_files(self.names.resolver if self.names else ResolverSpec())
        for host in self.hosts.draws.shuffled([*self.addresses]):
            self._start_agent(host)
            await self.hosts.pause(2 * _STAGGER_S / len(self.addresses))
        for host in self.template_hosts:
            self._start_template(host)
        await wait_until("the master in DNS", dns_has_master)
        await wait_until("the master in the hosts files", files_have_master)
        # At a random point of the TTL, and only now: a cached miss would outlast the set-up.
        for host in () if self.names else self.addresses:
            await self.hosts.pause(to_seconds(self.consul.service_ttl_ns(self.service)) / 2)
            self._start_dnsmasq(host)

    def _start_agent(self, host: str) -> None:
        spec = self.consul
        peers = [self.addresses[server] for server in spec.servers if server != host]
        options: dict[str, Any] = {
            "node_name": host,
            "datacenter": spec.datacenter,
            "data_dir": str(WORK / host / "consul-data"),
            "bind_addr": self.addresses[host],
            "retry_join": self.hosts.draws.shuffled(peers),
            "retry_interval": "1s",
            "disable_update_check": True,
            "performance": {"raft_multiplier": spec.multiplier},
            "dns_config": {
                "allow_stale": spec.allows_stale,
                "max_stale": _format_duration(spec.max_stale_ns),
                "only_passing": spec.dns_config.only_passing,
                "service_ttl": {"*": _format_duration(spec.service_ttl_ns(self.service))},
                "soa": {"min_ttl": round(to_seconds(spec.dns_config.soa.min_ttl))},
            },
            "gossip_lan": {
                "probe_interval": _format_duration(spec.gossip.probe_interval),
                "suspicion_mult": spec.suspicion_multiplier,
            },
        }
        if host in spec.servers:
            options |= {"server": True, "bootstrap_expect": len(spec.servers)}
        if host in self.redis_hosts:
            options |= {"enable_local_script_checks": True, "service": self._make_service(host)}
        self.hosts.write(host, "hosts", "127.0.0.1 localhost\n")
        file = self.hosts.write(host, "consul.json", json.dumps(options, indent=2))
        command = f"GOMAXPROCS=1 consul agent -config-file {file}"
        self.hosts.start(Program("consul", host, command, spec.restart))

    def _make_service(self, host: str) -> dict[str, object]:
        service = self.consul.services[self.service]
        check = service.check
        assert check is not None
        condition = _DNS_CONDITIONS[check.script]
        condition = condition.format(name=self.service_name, address=self.addresses[host])
        text = _CHECK.format(dns_condition=condition, code=check.exit_code)
        script = self.hosts.write(host, "check.sh", text)
        definition = {
            "name": check.name,
            "args": ["sh", str(script)],
            "interval": _format_duration(check.interval_ns),
            "timeout": _format_duration(check.timeout_ns(self.consul.simulated_era)),
            "status": check.status,
            "failures_before_critical": check.failures_before_critical,
            "success_before_passing": check.success_before_passing,
            "deregister_critical_service_after": _format_duration(
                check.deregister_critical_service_after
            ),
        }
        return {"name": self.service, "tags": service.tags, "check": definition}

    def _start_dnsmasq(self, host: str) -> Path:
        """Start dnsmasq, and return the script that restarts it."""
        script = self.hosts.write(host, "restart-dnsmasq.sh", f"#!/bin/sh\n{_RESTART_DNSMASQ}")
        script.chmod(0o755)
        # The script exits once dnsmasq runs as a daemon. As a program, it also runs at each boot.
        self.hosts.start(Program("dnsmasq", host, str(script), None))
        return script

    def _start_template(self, host: str) -> None:
        assert self.names is not None and self.names.consul_template is not None
        spec = self.names.consul_template
        text = _TEMPLATE.replace("DATACENTER", self.consul.datacenter)
        template = self.hosts.write(host, "hosts.ctmpl", text)
        script = self._start_dnsmasq(host)
        command = "GOMAXPROCS=1 consul-template -consul-addr 127.0.0.1:8500"
        command += f" -template {template}:{WORK / host / 'hosts'}:{script}"
        if spec.wait is not None:
            command += (
                f" -wait {_format_duration(spec.wait.min)}:{_format_duration(spec.wait.max_ns)}"
            )
        self.hosts.start(Program("consul-template", host, command, spec.restart))

    def versions(self) -> dict[str, str]:
        """Return the version of each program."""
        word_of = {"consul": 1, "dnsmasq": 2} | ({"consul-template": 1} if self.names else {})
        versions = {}
        for program, word in word_of.items():
            output = subprocess.check_output([program, "-v"], text=True, stderr=subprocess.STDOUT)
            versions[program] = next(
                part.removeprefix("v")
                for part in output.split()[: word + 1]
                if part.removeprefix("v")[:1].isdigit()
            )
        return versions


def _format_duration(duration_ns: int) -> str:
    """Format a duration for Go's ``ParseDuration``."""
    return f"{to_seconds(duration_ns):.3f}s"

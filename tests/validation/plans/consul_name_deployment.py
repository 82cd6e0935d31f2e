"""Redis and Sentinel under a plan, with clients that find the master by its name in Consul."""

import json
from collections.abc import Iterator, Mapping
from contextlib import suppress
from functools import partial
from typing import Final

from sengu.models.application.spec import StoreUseSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.resolver.spec import ResolverSpec
from tests.validation.chains.cluster import Client, wait_until
from tests.validation.chains.consul import ConsulNames
from tests.validation.chains.hosts import WORK, Hosts, Program
from tests.validation.chains.redis_sentinel import ask
from tests.validation.chains.resolver import ask_consul, install_resolver_files, look_up
from tests.validation.plans.machines import list_voters, restart, run_on
from tests.validation.plans.printed import Instruction, InstructionError, Rules
from tests.validation.plans.redis_deployment import RedisDeployment

NEW_REPLICA_PRIORITY: Final = 1
"""It makes Sentinel promote a replica that the plan has added."""

_SCRIPT_CHECKS: Final = "enable_local_script_checks"


class Agents(ConsulNames):
    """An agent on each host of a design. Only those beside Redis have its service and scripts."""

    def __init__(self, design: DesignSpec, store: str, hosts: Hosts) -> None:
        super().__init__(design, store, hosts)
        self.agent_hosts = tuple(design.hosts)
        self.dnsmasq_hosts = tuple((design.names and design.names.hosts) or design.hosts)

    @property
    def rules(self) -> Rules:
        """The instructions for Consul."""
        return {
            r"^afterwards, Consul on the new \S+ is a server": self._replace_server,
            r"^afterwards, Consul's agent on \S+ registers the service": self._register_service,
        }

    async def set_up(self) -> None:
        """Start the agents and dnsmasq, and wait until the name resolves."""
        install_resolver_files(ResolverSpec())
        for host in self.hosts.draws.shuffled(self.agent_hosts):
            self._start_agent(host)
            await self.hosts.pause(2)
        for host in self.dnsmasq_hosts:
            self._start_dnsmasq(host)
        await self.wait_until_named()

    async def wait_until_named(self) -> None:
        """Wait until each agent answers with only the initial master."""

        async def has_master(host: str) -> bool:
            _, addresses = await ask_consul(self.hosts.network, host, self.service_name)
            return addresses == [self.addresses[self.redis_hosts[0]]]

        for host in self.agent_hosts:
            await wait_until(f"the master in the DNS of {host}", partial(has_master, host))

    async def restart_agents(self) -> None:
        """Restart one agent at a time."""
        for host in self.hosts.draws.shuffled(self.agent_hosts):
            await self._restart(host)

    async def _restart(self, host: str) -> None:
        await restart(self.hosts, f"consul@{host}")
        await wait_until("Consul's servers", partial(self._all_servers_vote, host))

    async def _all_servers_vote(self, host: str) -> bool:
        return list_voters(host) == {*self.consul.servers}

    async def _replace_server(self, instruction: Instruction) -> None:
        """Remove the server of a host that was replaced, and start one with a new identity."""
        host = instruction.find(r"on the new ([\w-]+)")
        peer = next(server for server in self.consul.servers if server != host)

        async def has_left() -> bool:
            # It fails once the member is gone, which can be before Raft has removed it.
            with suppress(InstructionError):
                run_on(peer, f"consul force-leave -prune {host}")
            voters = list_voters(peer)
            return bool(voters) and host not in voters

        await wait_until("the old server to leave", has_left)
        self._start_agent(host)
        process = f"consul@{host}"
        self.hosts.programs[process] = self.hosts.programs[process]._replace(restart=None)
        await wait_until("the new server", partial(self._all_servers_vote, peer))

    def check_retry_join(self, instruction: Instruction) -> None:
        """Check that no edit is needed, since a replacement has the address of the old host."""
        server = instruction.find(r"include the new ([\w-]+)")
        for host in {*self.agent_hosts} - {server}:
            options = json.loads((WORK / host / "consul.json").read_bytes())
            if self.addresses[server] not in options["retry_join"]:
                raise InstructionError(f"the agent on {host} does not join {server}")

    async def _register_service(self, instruction: Instruction) -> None:
        for host in instruction.list_hosts(self.addresses):
            options: dict[str, object] = {"service": self._make_service(host)}
            if _SCRIPT_CHECKS in instruction.text:
                options[_SCRIPT_CHECKS] = True
            await self._configure(host, options)

    async def _configure(self, host: str, options: Mapping[str, object]) -> None:
        """Add options to the file of a host's agent, and restart it."""
        if not self.hosts.pids(f"consul@{host}"):
            raise InstructionError(f"no Consul agent runs on {host}")

        file = WORK / host / "consul.json"
        content = {**json.loads(file.read_bytes()), **options}
        file.write_text(json.dumps(content, indent=2), encoding="utf-8")
        await self._restart(host)


class ConsulNameDeployment(RedisDeployment):
    """A Redis group whose clients use glibc, dnsmasq and their host's Consul agent."""

    def __init__(self, design: DesignSpec, name: str, hosts: Hosts) -> None:
        super().__init__(design, name, hosts)
        self.agents = Agents(design, name, hosts)

    @property
    def rules(self) -> Rules:
        """The instructions for Redis, Sentinel and Consul."""
        return {**super().rules, **self.agents.rules}

    async def set_up(self) -> None:
        """Start Redis and Sentinel, and then Consul."""
        await super().set_up()
        await self.agents.set_up()

    async def restart_servers(self) -> None:
        """Restart Consul, Sentinel and Redis, and force the next failover to a new replica."""
        await self.agents.restart_agents()
        await super().restart_servers()
        await self.agents.wait_until_named()

        for host in self.servers:
            if host not in self.agents.redis_hosts:
                await ask(host, "CONFIG", "SET", "replica-priority", NEW_REPLICA_PRIORITY)

    async def _update_clients(self, instruction: Instruction) -> None:
        await super()._update_clients(instruction)
        if "retry_join" in instruction.text:
            self.agents.check_retry_join(instruction)

    def _list_supervised(self, host: str) -> Iterator[tuple[str, Program]]:
        yield from super()._list_supervised(host)
        agent = self.hosts.programs[f"consul@{host}"]
        yield "Consul", agent._replace(restart=self.agents.consul.restart)

    async def connect(self, host: str, use: StoreUseSpec) -> Client:
        """Connect to the first address of the master's name."""
        return await self.connect_to(host, await look_up(host, self.agents.service_name))

    def versions(self) -> dict[str, str]:
        """Return the versions of Redis, Consul and dnsmasq."""
        return super().versions() | self.agents.versions()

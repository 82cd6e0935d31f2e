"""The Consul that publishes a MySQL master, and the hook scripts that update it."""

import json
from pathlib import Path
from typing import Final

from sengu.models.assembly.design.design import DesignSpec
from tests.validation.chains.cluster import wait_until
from tests.validation.chains.hosts import WORK, Hosts, Program
from tests.validation.chains.resolver import ask_consul
from tests.validation.plans import ssh
from tests.validation.plans.machines import (
    fill_in_addresses,
    list_voters,
    locate,
    run_on,
    write_script,
)
from tests.validation.plans.printed import Instruction, Rules

_REGISTER_HOOK: Final = "register-master-db.sh"
_KEY: Final = "hook-key"

# Hooks get the old host, the old port, the new host and the new port. The first two scripts make
# the calls of the case study's (models/consul/scripts.py).
_DEREGISTER: Final = """
curl -s -X PUT -d '{{"Node": "{master}"}}' 127.0.0.1:8500/v1/catalog/deregister
curl -s -X DELETE 127.0.0.1:8500/v1/kv/{master}
"""
_REGISTER: Final = """
api=127.0.0.1:8500/v1
{curl} -s -X PUT -d '{{"Node": "{slave}"}}' $api/catalog/deregister
{curl} -s -X PUT -d '{{"Node": "{master}", "Address": "'{address}'"}}' $api/catalog/register
{curl} -s -X PUT -d {address} $api/kv/{master}
"""
_READ_ADDRESS: Final = """set -e
read -r address
case $address in {servers}) ;; *) exit 1 ;; esac
"""


class ConsulHooks:
    """Consul's servers, whose API and DNS listen on loopback, and the hooks on ``host``."""

    def __init__(self, design: DesignSpec, store: str, host: str, hosts: Hosts) -> None:
        self.mysql = design.mysql[store]
        published = self.mysql.published
        if design.consul is None or published is None:
            raise ValueError(f"the lab needs a name in Consul for {store}")

        self.host = host
        self.hosts = hosts
        self.addresses = hosts.network.addresses
        self.names = {"master": published.master_name, "slave": published.slave_name}
        self.dns_name = f"{published.master_name}.node.{design.consul.datacenter}.consul"
        self.servers = design.consul.servers
        self._script = ""

    @property
    def rules(self) -> Rules:
        """The instructions for the repeated registration."""
        return {
            r"^afterwards, /\S+ on .* script that reads the new master": self._add_attempt,
            r"^afterwards, .* has a new SSH key": self._make_key,
            r"^in ~/\.ssh/authorized_keys": self._authorize_key,
            r"^in the script that registers the new master": self._replace_calls,
        }

    def start_servers(self) -> None:
        """Start Consul and sshd. The first server bootstraps the cluster, and so is its leader."""
        leader = self.servers[0]
        for host in self.servers:
            options = {
                "node_name": host,
                "server": True,
                "bootstrap": host == leader,
                "data_dir": str(WORK / host / "consul-data"),
                "bind_addr": self.addresses[host],
                "retry_join": [self.addresses[leader]],
                "retry_interval": "1s",
                "disable_update_check": True,
            }
            file = self.hosts.write(host, "consul.json", json.dumps(options, indent=2))
            command = f"GOMAXPROCS=1 consul agent -config-file {file}"
            self.hosts.start(Program("consul", host, command, None))
        ssh.start_servers(self.hosts, self.servers)

    async def set_up(self) -> dict[str, str]:
        """Write the case study's hooks, publish the master, and return the hooks' options."""

        async def all_servers_vote() -> bool:
            return list_voters(self.servers[0]) == {*self.servers}

        await wait_until("Consul's servers", all_servers_vote)

        text = _DEREGISTER.format(**self.names)
        deregister = write_script(self.hosts, self.host, "deregister-master-db.sh", text)
        text = _REGISTER.format(curl="curl", address="$3", **self.names)
        register = write_script(self.hosts, self.host, _REGISTER_HOOK, text)

        run_on(self.host, f"{register} - - {self.addresses[self.mysql.master]}")
        return {"--exec-before": str(deregister), "--exec-after": str(register)}

    async def look_up_master(self, host: str) -> str:
        """Return the master's address according to the agent of a host."""
        status, addresses = await ask_consul(self.hosts.network, host, self.dns_name)
        if not addresses:
            raise ConnectionRefusedError(f"{self.dns_name}: {status}")
        return addresses[0]

    async def _add_attempt(self, instruction: Instruction) -> None:
        self._script = instruction.find(r"(/\S+) on")
        servers = (self.addresses[host] for host in (self.mysql.master, *self.mysql.slaves))
        curl = instruction.find(r"with (curl [^.]+)\.")

        text = _READ_ADDRESS.format(servers="|".join(servers))
        text += _REGISTER.format(curl=curl, address="$address", **self.names)
        for host in instruction.list_hosts(self.addresses):
            write_script(self.hosts, host, Path(self._script).name, text)

    async def _make_key(self, instruction: Instruction) -> None:
        (host,) = instruction.list_hosts(self.addresses)
        ssh.make_key(host, _KEY)
        ssh.trust_servers(self.hosts, instruction.find(r"host keys of (.+) in its").split(", "))

    async def _authorize_key(self, instruction: Instruction) -> None:
        for host in instruction.list_hosts(self.addresses):
            self.hosts.write(host, "authorized_keys", self._fill_in(instruction, host))

    async def _replace_calls(self, instruction: Instruction) -> None:
        (host,) = instruction.list_hosts(self.addresses)
        write_script(self.hosts, host, _REGISTER_HOOK, self._fill_in(instruction, host))

    def _fill_in(self, instruction: Instruction, host: str) -> str:
        """Return the lines for a file of a host, with its paths and without placeholders."""
        key = WORK / self.host / _KEY
        values = {
            self._script: str(locate(host, self._script)),
            "KEY_FILE": str(key),
            "USER": ssh.USER,
            "PUBLIC_KEY": ssh.read_public_key(key),
        }
        text = fill_in_addresses(self.hosts, "\n".join([*instruction.lines, ""]))
        for placeholder, value in values.items():
            text = text.replace(placeholder, value)
        return text

"""The real mysqlfailover under a plan, with its hook scripts and the Consul that they update."""

from __future__ import annotations

import asyncio
import json
import shlex
import signal
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Final

from sengu.models.assembly.design.design import DesignSpec
from tests.validation.chains.cluster import wait_until
from tests.validation.chains.hosts import POLL_S, WORK, Hosts, Program
from tests.validation.chains.resolver import ask_consul
from tests.validation.plans.files import replace_options
from tests.validation.plans.machines import run_on, stopped
from tests.validation.plans.printed import Instruction, InstructionError, Rules

_POWER: Final = WORK / "power"
"""The power controller: a hook creates a file named after an address, which goes once it is off."""

# Hooks get the old host, the old port, the new host and the new port. The first two scripts make
# the calls of the case study's (models/consul/scripts.py).
_DEREGISTER: Final = """
curl -s -X PUT -d '{{"Node": "{master}"}}' 127.0.0.1:8500/v1/catalog/deregister
curl -s -X DELETE 127.0.0.1:8500/v1/kv/{master}
"""
_REGISTER: Final = """
api=${{AGENT:-127.0.0.1}}:8500/v1
curl -s $FAIL -X PUT -d '{{"Node": "{slave}"}}' $api/catalog/deregister
curl -s $FAIL -X PUT -d '{{"Node": "{master}", "Address": "'$3'"}}' $api/catalog/register
curl -s $FAIL -X PUT -d $3 $api/kv/{master}
"""
_REPEAT: Final = """
while true; do
    for agent in {agents}; do
        AGENT=$agent FAIL=--fail timeout {seconds} sh -e {script} "$@" && exit
    done
    sleep {seconds}
done
"""
_DUTIES: Final = {
    "power the old master's host off": (
        f"touch {_POWER}/$1; while [ -e {_POWER}/$1 ]; do sleep 0.1; done"
    ),
    "turn read_only off on the new master": "mysql -h $3 -u tool -e 'SET GLOBAL read_only = OFF'",
}


class Monitor:
    """The design's mysqlfailover, which publishes the master through Consul's servers."""

    def __init__(self, design: DesignSpec, store: str, hosts: Hosts) -> None:
        ((self.name, self.spec),) = design.mysqlfailover.items()
        published = design.mysql[store].published
        if design.consul is None or published is None:
            raise ValueError(f"the lab needs a name in Consul for {store}")

        self.hosts = hosts
        self.addresses = hosts.network.addresses
        self.process = f"{self.name}@{self.spec.host}"
        self.log = WORK / self.spec.host / "failover.log"
        self.names = {"master": published.master_name, "slave": published.slave_name}
        self.dns_name = f"{published.master_name}.node.{design.consul.datacenter}.consul"
        self.consul_servers = design.consul.servers
        self.options: dict[str, str] = {}
        self._new_scripts: dict[Path, str] = {}
        self._tasks: list[asyncio.Task[None]] = []

    @property
    def rules(self) -> Rules:
        """The instructions for the tool, its scripts and its host."""
        return {
            r"^in /etc/sysctl": self._edit_sysctls,
            r"^sysctl -p ": self._load_sysctls,
            r"^in the command of mysqlfailover": self._set_options,
            r"^afterwards, /\S+ on \S+ is an executable script": self._add_script,
            r"^afterwards, the fencing script reaches the power": self._connect_power_control,
            r"^afterwards, the script that registers the new master": self._repeat_registration,
        }

    def start_consul(self) -> None:
        """Start Consul's servers. The first one bootstraps the cluster, and so is its leader."""
        leader = self.consul_servers[0]
        for host in self.consul_servers:
            options = {
                "node_name": host,
                "server": True,
                "bootstrap": host == leader,
                "data_dir": str(WORK / host / "consul-data"),
                "bind_addr": self.addresses[host],
                "client_addr": "0.0.0.0",
                "retry_join": [self.addresses[leader]],
                "retry_interval": "1s",
                "disable_update_check": True,
            }
            file = self.hosts.write(host, "consul.json", json.dumps(options, indent=2))
            command = f"GOMAXPROCS=1 consul agent -config-file {file}"
            self.hosts.start(Program("consul", host, command, None))

    async def set_up(self) -> None:
        """Publish the master, and start the tool with the case study's hooks."""

        async def all_servers_vote() -> bool:
            url = "127.0.0.1:8500/v1/operator/raft/configuration?stale"
            reply = run_on(self.consul_servers[0], f"curl -s {url}")
            return reply.count('"Voter":true') == len(self.consul_servers)

        await wait_until("Consul's servers", all_servers_vote)

        master, *slaves = (self.addresses[host] for host in (self.spec.master, *self.spec.slaves))
        register = self._write_script("register-master-db.sh", _REGISTER.format(**self.names))
        deregister = self._write_script("deregister-master-db.sh", _DEREGISTER.format(**self.names))
        run_on(self.spec.host, f"{register} - - {master}")

        self.options = {
            "--master": f"tool@{master}:3306",
            "--slaves": ",".join(f"tool@{slave}:3306" for slave in slaves),
            "--exec-before": str(deregister),
            "--exec-after": str(register),
            "--daemon": "nodetach",
            "--log": str(self.log),
            "--pidfile": str(self.log.with_suffix(".pid")),
        }
        await self._start(force=False)

    async def look_up_master(self, host: str) -> str:
        """Return the master's address according to the agent of a host."""
        status, addresses = await ask_consul(self.hosts.network, host, self.dns_name)
        if not addresses:
            raise ConnectionRefusedError(f"{self.dns_name}: {status}")
        return addresses[0]

    @asynccontextmanager
    async def paused(self, number: int = signal.SIGKILL, *, force: bool) -> AsyncIterator[None]:
        """End the tool with a signal, and start it again afterwards."""
        async with stopped(self.hosts, self.process, number):
            yield
            await self._start(force=force)

    async def _start(self, *, force: bool) -> None:
        """Start the tool and wait for its first report; raises if it would not fail over."""

        async def has_reported() -> bool:
            text = self.log.read_text(encoding="utf-8")[offset:]
            if "Multiple instances" in text:
                raise InstructionError("after its restart, mysqlfailover is in mode fail")
            return "Health Status" in text

        self.log.touch()
        offset = len(self.log.read_text(encoding="utf-8"))
        words = ["mysqlfailover", *(f"{name}={value}" for name, value in self.options.items())]
        program = Program(self.name, self.spec.host, " ".join(words), self.spec.restart)

        forced = program._replace(command=f"{program.command} --force")
        self.hosts.start(forced if force else program)
        self.hosts.programs[self.process] = program
        await wait_until("mysqlfailover", has_reported)

    def _locate(self, path: str) -> Path:
        """Return the file that stands in for an absolute path on the tool's host."""
        return WORK / self.spec.host / Path(path).name

    def _write_script(self, name: str, text: str) -> Path:
        script = self.hosts.write(self.spec.host, name, f"#!/bin/sh\n{text}")
        script.chmod(0o755)
        return script

    async def _edit_sysctls(self, instruction: Instruction) -> None:
        file = self._locate(instruction.find(r"in (/\S+)"))
        replace_options(file, instruction.lines, lambda line: line.partition("=")[0].strip())

    async def _load_sysctls(self, instruction: Instruction) -> None:
        for host in instruction.list_hosts(self.addresses):
            for line in instruction.lines:
                *words, path = shlex.split(line)
                run_on(host, shlex.join([*words, str(self._locate(path))]))

    async def _add_script(self, instruction: Instruction) -> None:
        """Draft a script. It is written once an option says which hook it must call at its end."""
        timeout = instruction.find(r"gives up after (\d+) s")
        duty = _DUTIES[instruction.find(f"must ({'|'.join(_DUTIES)})")]
        file = self._locate(instruction.find(r"(/\S+) on"))
        self._new_scripts[file] = f'timeout {timeout} sh -c {shlex.quote(duty)} - "$@"\n'

    async def _set_options(self, instruction: Instruction) -> None:
        for word in shlex.split(" ".join(instruction.lines)):
            name, _, value = word.partition("=")
            if name.startswith("--exec-"):
                file = self._locate(value)
                text = f'{self._new_scripts.pop(file)}exec {self.options[name]} "$@"\n'
                value = str(self._write_script(file.name, text))
            self.options[name] = value

        number = signal.SIGKILL if "SIGKILL" in instruction.text else signal.SIGTERM
        async with self.paused(number, force="--force" in instruction.text):
            pass

    async def _repeat_registration(self, instruction: Instruction) -> None:
        """Wrap the script. It calls a server's API, where a real one may log in to that server."""
        once = self._write_script("register-once.sh", _REGISTER.format(**self.names))
        agents = dict.fromkeys((self.spec.host, *self.consul_servers))
        text = _REPEAT.format(
            agents=" ".join(self.addresses[host] for host in agents),
            seconds=instruction.find(r"gives up after (\d+) s"),
            script=once,
        )
        self._write_script("register-master-db.sh", text)

    async def _connect_power_control(self, instruction: Instruction) -> None:
        _POWER.mkdir()
        hosts = (self.spec.master, *self.spec.slaves)
        self._tasks += [asyncio.create_task(self._control_power(host)) for host in hosts]

    async def _control_power(self, host: str) -> None:
        """Power a host off for good when a hook asks for it."""
        request = _POWER / self.addresses[host]
        while not request.exists():
            await asyncio.sleep(10 * POLL_S)

        await asyncio.sleep(self.spec.fencing.power_off_time.median_s)
        with self.hosts.powered_off(host, 0.0):
            request.unlink()
            await asyncio.Event().wait()

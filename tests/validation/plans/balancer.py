"""The load balancer that sengu assumes in front of an application, and the users behind it.

It is an HAProxy on a host of its own, at none of the design's sites. Unchanged, it checks only that
an instance is alive, and retries a failed connection on another one. Its backend and servers have
names of their own, and any remainder of the old check breaks or delays the new one.
"""

import asyncio
import itertools
import time
from contextlib import closing, suppress
from typing import Final, NamedTuple

from sengu.models.assembly.design.design import DesignSpec
from tests.validation.chains.cluster import NO_ANSWER, Client, Cluster, wait_until
from tests.validation.chains.hosts import WORK, Hosts, Program
from tests.validation.plans.files import HaproxyFile
from tests.validation.plans.machines import fill_in_addresses, locate, restart, run_on
from tests.validation.plans.printed import Instruction, Rules
from tests.validation.plans.web import LIVENESS_PAGE, LIVENESS_REPLY, PORT, Instance

HOST: Final = "balancer"
REQUESTS_PER_S: Final = 20
PATIENCE_S: Final = 2.5

_BACKEND: Final = "app_servers"
_FILE: Final = f"""global
    maxconn 500
    nbthread 1
defaults
    mode http
    timeout connect 1s
    timeout client 30s
    timeout server 30s
    retries 1
    option redispatch
frontend users
    bind 127.0.0.1:80
    default_backend {_BACKEND}
backend {_BACKEND}
    balance roundrobin
    option httpchk
    http-check send meth GET uri {LIVENESS_PAGE}
    http-check expect string {LIVENESS_REPLY}
    timeout check 20s
    default-server inter 20s fastinter 20s downinter 1m
"""


class Request(NamedTuple):
    """A user's request to store a number; ``sent_s`` is a Unix time."""

    number: int
    sent_s: float
    is_served: bool


class Balancer:
    """The design's only application, behind its load balancer."""

    def __init__(self, design: DesignSpec, hosts: Hosts, cluster: Cluster) -> None:
        ((self.name, self.application),) = design.applications.items()
        (use,) = self.application.stores.values()
        self.hosts = hosts
        self.instances = [Instance(on, use, cluster) for on in self.application.instances.values()]
        self.requests: list[Request] = []
        self._numbers = itertools.count(1)
        self._kept_lines: list[str] = []

    @property
    def rules(self) -> Rules:
        """The instructions for the application and its load balancer."""
        return {
            rf"^afterwards, {self.name} serves /": self._add_readiness_page,
            r"in place of its backend": self._replace_backend,
            r"^if the old check sent a Host header": self._send_host,
            r"^at the end of haproxy\.cfg, with the lines .* kept": self._write_backend,
            r"^in the frontend": self._extend_frontend,
            r"^haproxy -c ": self._check_file,
        }

    def start(self) -> None:
        """Start HAProxy with the unchanged file."""
        text = _FILE
        for number, host in enumerate(self.application.instances.values(), start=1):
            address = f"{self.hosts.network.addresses[host]}:{PORT}"
            text += f"    server node{number} {address} check fall 9 weight 10\n"
        file = self.hosts.write(HOST, "haproxy.cfg", text)
        self.hosts.start(Program("haproxy", HOST, f"haproxy -db -f {file}", None))

    def versions(self) -> dict[str, str]:
        """Return the version of HAProxy."""
        return {"haproxy": run_on(HOST, "haproxy -v").split()[2]}

    async def restart(self) -> None:
        """Restart HAProxy."""
        await restart(self.hosts, f"haproxy@{HOST}")

    async def wait_until_served(self) -> None:
        """Wait until enough consecutive requests succeed to have reached every instance."""

        async def all_are_served() -> bool:
            return all([await self._request() for _ in 2 * self.instances])

        await wait_until("users to be served", all_are_served)

    async def send_requests(self, until_s: float) -> None:
        """Send requests at a constant rate until a Unix time, and wait for their replies."""
        due_s = time.time()
        async with asyncio.TaskGroup() as group:
            while due_s < until_s:
                group.create_task(self._request())
                due_s += 1 / REQUESTS_PER_S
                await asyncio.sleep(due_s - time.time())

    async def _request(self) -> bool:
        number = next(self._numbers)
        sent_s = time.time()
        is_served = False
        with suppress(*NO_ANSWER):
            async with asyncio.timeout(PATIENCE_S):
                streams = await self.hosts.network.connect(HOST, "127.0.0.1", 80)
                with closing(Client(streams)) as client:
                    client.writer.write(f"GET /{number} HTTP/1.0\r\n\r\n".encode())
                    is_served = b" 200 " in await client.reader.readline()

        self.requests.append(Request(number, sent_s, is_served))
        return is_served

    async def _add_readiness_page(self, instruction: Instruction) -> None:
        for instance in self.instances:
            instance.readiness_page = instruction.find(r"serves (/\w+)")

    async def _replace_backend(self, instruction: Instruction) -> None:
        file = self._open_file()
        section = f"backend {_BACKEND}"
        file.remove_check(section, instruction.find(r"Remove its old check: (.+?)\. "))

        self._kept_lines = file.sections[section]
        await self._write_backend(instruction)

    async def _send_host(self, instruction: Instruction) -> None:
        lines = (line.replace("HOST_NAME", self.name) for line in instruction.lines)
        self._open_file().append(f"backend {_BACKEND}", lines)

    async def _write_backend(self, instruction: Instruction) -> None:
        self._open_file().write_backend(map(self._fill_in, instruction.lines), self._kept_lines)

    async def _extend_frontend(self, instruction: Instruction) -> None:
        self._open_file().append("frontend users", map(self._fill_in, instruction.lines))

    async def _check_file(self, instruction: Instruction) -> None:
        for line in instruction.lines:
            command, _, path = line.rpartition(" ")
            run_on(HOST, f"{command} {locate(HOST, path)}")
        if "needs a restart" in instruction.text:
            await self.restart()

    def _fill_in(self, line: str) -> str:
        line = line.replace("BACKEND", _BACKEND).replace("PORT", str(PORT))
        return fill_in_addresses(self.hosts, line)

    def _open_file(self) -> HaproxyFile:
        return HaproxyFile(WORK / HOST / "haproxy.cfg")

"""A real PostgreSQL cluster with Patroni, etcd and HAProxy, configured from a design."""

import asyncio
import json
import socket
import struct
import subprocess
from contextlib import closing, suppress
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Any, Final

from sengu.models.application.spec import StoreUseSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.haproxy.spec import HaproxySpec, ListenSpec
from sengu.sim.clock import NS_PER_S
from tests.validation.chains.cluster import NO_ANSWER, Client, ServerError, wait_until
from tests.validation.chains.hosts import WORK, Hosts, Program
from tests.validation.chains.network import SUBNET, Streams

_USER: Final = "postgres"
_NS_PER_MS: Final = 1_000_000
_ANSWER_S: Final = 2.0
_PORT, _API_PORT, _FIRST_PROXY_PORT = 5432, 8008, 5000
_PROTOCOL_3: Final = 3 << 16
_STREAMING: Final = (
    "SELECT sync_state FROM pg_stat_replication WHERE state = 'streaming' AND application_name = "
)


class PostgresClient(Client):
    """A connection that speaks PostgreSQL's simple query protocol."""

    @classmethod
    async def log_in(cls, is_streaming: Streams) -> PostgresClient:
        """Return a connection that is ready for queries."""
        client = cls(is_streaming)
        body = struct.pack("!i", _PROTOCOL_3) + f"user\0{_USER}\0\0".encode()
        client.writer.write(struct.pack("!i", len(body) + 4) + body)
        try:
            await client._read_rows()
        except BaseException:
            client.close()
            raise
        return client

    async def query(self, sql: str) -> list[str]:
        """Return the first column of the result; raises ServerError."""
        text = f"{sql}\0".encode()
        self.writer.write(b"Q" + struct.pack("!i", len(text) + 4) + text)
        return await self._read_rows()

    async def write(self, number: int) -> str:
        sql = f"INSERT INTO written VALUES ({number}) RETURNING host(inet_server_addr())"
        return (await self.query(sql))[0]

    async def _read_rows(self) -> list[str]:
        rows, error = [], None
        while True:
            kind, size = struct.unpack("!ci", await self.reader.readexactly(5))
            body = await self.reader.readexactly(size - 4)
            if kind == b"D":
                rows.append(body[6 : 6 + struct.unpack("!i", body[2:6])[0]].decode())
            elif kind == b"E":
                fields = {part[:1]: part[1:].decode() for part in body.split(b"\0") if part}
                message = f"{fields[b'S']}:  {fields[b'M']}"
                if fields[b"S"] != "ERROR":
                    raise ConnectionResetError(message)
                error = ServerError(message, read_only=fields[b"C"] == "25006")
            elif kind == b"Z":
                if error is not None:
                    raise error
                return rows


class Syslog(asyncio.DatagramProtocol):
    """Writes HAProxy's messages to its log, as rsyslog does."""

    def __init__(self, host: str) -> None:
        self.host = host

    def datagram_received(self, data: bytes, addr: object) -> None:
        """Append one message, with a timestamp and the host."""
        message = data[data.index(b"haproxy[") :].decode().strip()
        with (WORK / self.host / "haproxy.log").open("a", encoding="utf-8") as log:
            print(datetime.now(UTC).isoformat(), self.host, message, file=log)


class Patroni:
    """The design's cluster; raises ValueError unless it has Patroni, etcd and one HAProxy block."""

    def __init__(self, design: DesignSpec, name: str, hosts: Hosts) -> None:
        if name not in design.patroni or design.etcd is None or len(design.haproxy) != 1:
            raise ValueError(f"the lab needs Patroni, etcd and one block of HAProxy for {name}")
        self.name, self.hosts, self.addresses = name, hosts, hosts.network.addresses
        self.postgresql, self.patroni = design.postgresql[name], design.patroni[name]
        self.etcd = design.etcd
        (self.haproxy,) = design.haproxy.values()
        self.ports = {key: port for port, key in enumerate(self.haproxy.listen, _FIRST_PROXY_PORT)}
        self.servers: tuple[str, ...] = (self.postgresql.primary, *self.postgresql.replicas)
        self._probes: dict[str, PostgresClient] = {}
        if self.patroni.watchdog.is_usable or self.patroni.pause:
            raise ValueError("the lab supports neither a watchdog nor maintenance mode")

    async def set_up(self) -> None:
        """Start replicas in turn, so that the first one is the synchronous one."""
        primary, *replicas = self.servers

        async def has_roles() -> bool:
            return bool(await _query(primary, "SELECT 1 FROM pg_roles WHERE rolname = 'replica'"))

        async def is_streaming(replica: str) -> bool:
            states = await _query(primary, f"{_STREAMING}'{replica}'")
            waits = self.patroni.synchronous_mode and replica == replicas[0]
            return bool(states) and not (waits and states == ["async"])

        for host in self.hosts.draws.shuffled(self.etcd.members):
            self._start_etcd(host)
        await asyncio.sleep(1.5)
        self._start_patroni(primary)
        await wait_until("the primary", has_roles)
        tables = "CREATE TABLE written (n bigint); CREATE TABLE probed (n int)"
        await _query(primary, f"SET synchronous_commit = local; {tables}")
        for replica in replicas:
            await self.hosts.pause(3)
            self._start_patroni(replica)
            await wait_until(replica, partial(is_streaming, replica))
        for host in self.haproxy.hosts:
            await self._start_haproxy(host, self.haproxy)
        await wait_until("the members' keys", self.members_are_streaming)

    async def members_are_streaming(self) -> bool:
        """Return whether Patroni lists all members but one as streaming."""
        members = json.loads(await self._http(self.servers[0], "GET /cluster"))["members"]
        return [member["state"] for member in members].count("streaming") == len(self.servers) - 1

    async def count_replicas(self, server: str) -> int:
        """Return the number of replicas that stream from a server."""
        states = await _query(server, "SELECT state FROM pg_stat_replication")
        return states.count("streaming")

    def _start_etcd(self, host: str) -> None:
        def url(member: str, port: int) -> str:
            return f"http://{self.addresses[member]}:{port}"

        options = {
            "name": host,
            "initial-cluster": ",".join(f"{name}={url(name, 2380)}" for name in self.etcd.members),
            "listen-client-urls": url(host, 2379),
            "advertise-client-urls": url(host, 2379),
            "listen-peer-urls": url(host, 2380),
            "initial-advertise-peer-urls": url(host, 2380),
            "heartbeat-interval": self.etcd.heartbeat_interval // _NS_PER_MS,
            "election-timeout": self.etcd.election_timeout // _NS_PER_MS,
            "pre-vote": self.etcd.pre_vote,
            "enable-grpc-gateway": True,
        }
        file = self.hosts.write(host, "etcd.yml", json.dumps(options, indent=2))
        command = f"etcd --config-file {file}"
        self.hosts.start(Program("etcd", host, command, self.etcd.restart, _USER))

    def _start_patroni(self, host: str) -> None:
        address, directory = self.addresses[host], str(WORK / host)
        tags = self.patroni.tags.get(host)
        rules = [
            "local all all",
            *(f"host {db} all {SUBNET}.0/24" for db in ("all", "replication")),
        ]
        options = {
            "scope": self.name,
            "name": host,
            "restapi": dict.fromkeys(("listen", "connect_address"), f"{address}:{_API_PORT}"),
            "etcd3": {"hosts": [f"{self.addresses[name]}:2379" for name in self.etcd.members]},
            "bootstrap": {
                "dcs": self._make_dynamic_config(),
                "initdb": [{"locale": "C"}, "data-checksums"],
            },
            "tags": tags.model_dump(exclude_defaults=True) if tags else {},
            "postgresql": {
                **dict.fromkeys(("listen", "connect_address"), f"{address}:{_PORT}"),
                "pg_hba": [f"{rule} trust" for rule in rules],
                "data_dir": f"{directory}/data",
                "bin_dir": _find_bin_dir(),
                "pgpass": f"{directory}/pgpass",
                "basebackup": {"checkpoint": "fast"},
                "authentication": {
                    "superuser": {"username": _USER, "password": "lab"},
                    "replication": {"username": "replica", "password": "lab"},
                },
                "parameters": {"unix_socket_directories": directory, "log_directory": directory},
            },
        }
        file = self.hosts.write(host, "patroni.yml", json.dumps(options, indent=2))
        self.hosts.start(Program("patroni", host, f"patroni {file}", self.patroni.restart, _USER))

    def _make_dynamic_config(self) -> dict[str, object]:
        """Return Patroni's dynamic configuration."""
        patroni, postgresql = self.patroni, self.postgresql
        seconds = ("ttl", "loop_wait", "retry_timeout", "primary_start_timeout")
        unitless = ("maximum_lag_on_failover", "failsafe_mode", "synchronous_node_count")
        modes = ("synchronous_mode", "synchronous_mode_strict")
        times = ("sender_timeout", "receiver_timeout", "receiver_status_interval")
        parameters = {
            f"wal_{name}": f"{getattr(postgresql, f'wal_{name}') // _NS_PER_MS}ms"
            for name in (*times, "retrieve_retry_interval")
        } | {
            "synchronous_commit": postgresql.synchronous_commit,
            "shared_buffers": "16MB",
            "dynamic_shared_memory_type": "sysv",
            "logging_collector": "on",
            "log_filename": "postgresql.log",
            "log_min_error_statement": "panic",
        }
        return {
            **{name: getattr(patroni, name) // NS_PER_S for name in seconds},
            **{name: getattr(patroni, name) for name in (*unitless, *modes)},
            "postgresql": {**patroni.postgresql.model_dump(), "parameters": parameters},
        }

    async def _start_haproxy(self, host: str, spec: HaproxySpec) -> None:
        syslog = str(WORK / host / "syslog")
        timeouts = {"connect": spec.timeout_connect, "check": spec.timeout_check}
        timeouts |= dict.fromkeys(("client", "server"), spec.timeout_server)
        lines = ["global", "  maxconn 100", "  nbthread 1", f"  log {syslog} local0 notice"]
        lines += ["defaults", "  log global", "  mode tcp", f"  retries {spec.retries}"]
        lines += [f"  timeout {key} {ns // _NS_PER_MS}ms" for key, ns in timeouts.items() if ns]
        for name, listen in spec.listen.items():
            lines += [
                f"listen {name}",
                f"  bind :{self.ports[name]}",
                *self._format_backend(listen),
            ]
        file = self.hosts.write(host, "haproxy.cfg", "\n".join([*lines, ""]))
        await asyncio.get_running_loop().create_datagram_endpoint(
            partial(Syslog, host), local_addr=syslog, family=socket.AF_UNIX
        )
        self.hosts.start(Program("haproxy", host, f"haproxy -q -db -f {file}", spec.restart))

    def _format_backend(self, listen: ListenSpec) -> list[str]:
        intervals = {key: getattr(listen, key) for key in ("inter", "fastinter", "downinter")}
        words = [f"{key} {ns // _NS_PER_MS}ms" for key, ns in intervals.items() if ns]
        words += [f"fall {listen.fall} rise {listen.rise}"]
        words += [f"on-marked-down {listen.on_marked_down}"] if listen.on_marked_down else []
        lines = [f"  default-server {' '.join(words)}"]
        if listen.check == "httpchk":
            lines += [f"  option httpchk OPTIONS {listen.uri or '/'}"]
            lines += ["  http-check expect status 200"]
        check = f"check port {_API_PORT}" if listen.check == "httpchk" else "check"
        return lines + [
            f"  server {host} {self.addresses[host]}:{_PORT} {check}"
            + " backup" * (host in listen.backup)
            for host in self.servers
        ]

    async def connect(self, host: str, use: StoreUseSpec) -> Client:
        """Connect through the HAProxy on the application's own host."""
        port = self.ports[str(use.haproxy)]
        return await PostgresClient.log_in(
            await self.hosts.network.connect(host, "127.0.0.1", port)
        )

    async def probe(self, server: str) -> bool:
        """Commit a row. The connection stays open, since a new one costs a process."""
        client = self._probes.pop(server, None) or await _connect_locally(server)
        try:
            is_primary = await client.query("SELECT pg_is_in_recovery()") == ["f"]
            if is_primary:
                await client.query("INSERT INTO probed VALUES (1)")
        except BaseException:
            client.close()
            raise
        self._probes[server] = client
        return is_primary

    async def numbers(self, server: str) -> set[int]:
        """Return the numbers in the server's table."""
        return set(map(int, await _query(server, "SELECT n FROM written")))

    async def masters(self) -> list[str]:
        """Return the running servers that are not in recovery."""
        primaries = []
        for server in self.servers:
            with suppress(*NO_ANSWER):
                if await _query(server, "SELECT pg_is_in_recovery()") == ["f"]:
                    primaries.append(server)
        return primaries

    async def switch_over(self) -> None:
        """Ask the primary's REST API, as ``patronictl switchover`` does."""
        for leader in (await self.masters())[:1]:
            await self._http(leader, "POST /switchover", {"leader": leader})

    def versions(self) -> dict[str, str]:
        """Return the versions of the four programs."""
        commands = {"postgresql": (f"{_find_bin_dir()}/postgres", 2), "patroni": ("patroni", 1)}
        commands |= {"etcd": ("etcd", 2), "haproxy": ("haproxy", 2)}
        return {
            name: subprocess.check_output(
                [program, "-v" if name == "haproxy" else "--version"], text=True
            ).split()[word]
            for name, (program, word) in commands.items()
        }

    async def _http(self, host: str, request: str, data: Any = None) -> bytes:
        body = "" if data is None else json.dumps(data)
        is_streaming = await self.hosts.network.connect(host, self.addresses[host], _API_PORT)
        with closing(Client(is_streaming)) as client:
            head = f"{request} HTTP/1.0\r\nContent-Length: {len(body)}"
            client.writer.write(f"{head}\r\n\r\n{body}".encode())
            return (await client.reader.read()).partition(b"\r\n\r\n")[2]


def _find_bin_dir() -> str:
    """Return Debian's directory for the programs of its newest PostgreSQL."""
    return str(max(Path("/usr/lib/postgresql").glob("*/bin")))


async def _connect_locally(server: str) -> PostgresClient:
    is_streaming = await asyncio.open_unix_connection(WORK / server / f".s.PGSQL.{_PORT}")
    return await PostgresClient.log_in(is_streaming)


async def _query(server: str, sql: str) -> list[str]:
    async with asyncio.timeout(_ANSWER_S):
        with closing(await _connect_locally(server)) as client:
            return await client.query(sql)

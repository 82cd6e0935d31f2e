"""The application: each request writes to the data store, over one connection per instance.

That is sengu's generic client. The instances run in the lab's process, with sockets in their hosts'
namespaces, so one falls silent when its host loses power.
"""

import asyncio
import socket
from contextlib import closing, suppress
from typing import Final

from sengu.models.application.spec import StoreUseSpec
from sengu.sim.clock import to_seconds
from tests.validation.chains.cluster import NO_ANSWER, Client, Cluster, ServerError
from tests.validation.chains.network import enter_host

PORT: Final = 8080
LIVENESS_PAGE: Final = "/health"
LIVENESS_REPLY: Final = "alive"
_READINESS_WRITE: Final = 0


class Instance:
    """An instance that serves ``/NUMBER``, a liveness page, and ``readiness_page`` once set."""

    def __init__(self, host: str, use: StoreUseSpec, cluster: Cluster) -> None:
        self.host = host
        self.use = use
        self.cluster = cluster
        self.readiness_page = ""
        self._client: Client | None = None
        self._disconnected = asyncio.Event()
        self._lock = asyncio.Lock()

    async def run(self) -> None:
        """Serve requests, and reconnect to the master whenever the connection is lost."""
        with enter_host(self.host):
            listener = socket.create_server(("", PORT))

        async with await asyncio.start_server(self._respond, sock=listener):
            while True:
                with suppress(ServerError, *NO_ANSWER):
                    await self._stay_connected()
                await asyncio.sleep(to_seconds(self.use.retry_interval))

    async def _stay_connected(self) -> None:
        async with asyncio.timeout(to_seconds(self.use.connect_timeout)):
            self._client = await self.cluster.connect(self.host, self.use)

        self._disconnected.clear()
        with closing(self._client):
            await self._disconnected.wait()

    async def _respond(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with closing(writer), suppress(*NO_ANSWER):
            path = (await reader.readuntil(b"\r\n\r\n")).decode().split()[1]
            body = ""
            if path == LIVENESS_PAGE:
                status = 200
                body = LIVENESS_REPLY
            elif path == self.readiness_page:
                status = await self._write(_READINESS_WRITE)
            elif path[1:].isdecimal():
                status = await self._write(int(path[1:]))
            else:
                status = 404

            head = f"HTTP/1.0 {status} -\r\nContent-Length: {len(body)}"
            writer.write(f"{head}\r\n\r\n{body}".encode())

    async def _write(self, number: int) -> int:
        """Store a number, and return the HTTP status."""
        timeout_s = to_seconds(self.use.read_timeout) if self.use.read_timeout else None
        async with self._lock:
            if self._client is None:
                return 503

            try:
                await asyncio.wait_for(self._client.write(number), timeout_s)
            except ServerError as error:
                if error.read_only and self.use.leaves_on_read_only:
                    self._disconnect()
                return 503
            except NO_ANSWER:
                self._disconnect()
                return 503
            return 200

    def _disconnect(self) -> None:
        self._client = None
        self._disconnected.set()

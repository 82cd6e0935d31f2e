"""The interface between a trial and the real system under test."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Final, Protocol

from sengu.models.application.spec import StoreUseSpec
from tests.validation.chains.network import Streams

_SET_UP_S: Final = 120.0


class ServerError(Exception):
    """An error reply; ``read_only`` is true if the server is a replica."""

    def __init__(self, message: str, *, read_only: bool = False) -> None:
        super().__init__(message)
        self.read_only = read_only


NO_ANSWER: Final = (OSError, EOFError)
"""The errors of a connection that is refused, reset, closed or timed out."""


class Client:
    """A raw connection; a driver would add its own timeouts and retries."""

    def __init__(self, streams: Streams) -> None:
        self.reader, self.writer = streams

    def close(self) -> None:
        """Abort the connection."""
        self.writer.transport.abort()

    async def write(self, number: int) -> str:
        """Store a number, and return the address of the server that has acknowledged it."""
        raise NotImplementedError


class Cluster(Protocol):
    """A data store with its failover manager. ``servers`` are hosts, the initial master first.

    Probes use a server's Unix socket, which no partition affects.
    """

    servers: tuple[str, ...]

    async def set_up(self) -> None:
        """Start all programs, and wait for the steady state."""

    async def connect(self, host: str, use: StoreUseSpec) -> Client:
        """Connect from a host to the master, as its application does."""

    async def probe(self, server: str) -> bool:
        """Return whether a server accepts a write; raises if it does not answer."""

    async def numbers(self, server: str) -> set[int]:
        """Return the numbers that a server stores; raises if it does not answer."""

    async def masters(self) -> list[str]:
        """Return the servers that the failover manager has made master."""

    async def switch_over(self) -> None:
        """Request a switchover from the failover manager."""

    def versions(self) -> dict[str, str]:
        """Return the versions of the programs."""


async def wait_until(description: str, condition: Callable[[], Awaitable[bool]]) -> None:
    """Poll a setup condition; raises TimeoutError if it never becomes true."""
    with suppress(TimeoutError):
        async with asyncio.timeout(_SET_UP_S):
            while True:
                with suppress(ServerError, *NO_ANSWER):
                    if await condition():
                        return
                await asyncio.sleep(0.3)
    raise TimeoutError(f"timed out after {_SET_UP_S:g} s waiting for {description}")

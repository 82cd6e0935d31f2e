"""A minimal client of MySQL's text protocol, for accounts without a password.

Source: "Connection Phase" and "COM_QUERY" in the client/server protocol of MySQL's source manual.
"""

import struct
from typing import Final

from tests.validation.chains.cluster import Client, ServerError
from tests.validation.chains.network import Streams

_PROTOCOL_41: Final = 0x0200
_SECURE_CONNECTION: Final = 0x8000
_UTF8: Final = 33
_COM_QUERY: Final = b"\x03"
_OK, _NULL, _EOF, _ERROR = 0x00, 0xFB, 0xFE, 0xFF
_OPTION_PREVENTS_STATEMENT: Final = 1290


class MysqlClient(Client):
    """A connection to a MySQL 5.7 server."""

    @classmethod
    async def log_in(cls, streams: Streams, user: str) -> MysqlClient:
        """Return a connection that is ready for queries."""
        client = cls(streams)
        try:
            await client._receive()
            options = struct.pack("<IIB23x", _PROTOCOL_41 | _SECURE_CONNECTION, 1 << 24, _UTF8)
            client._send(1, options + f"{user}\0\0".encode())
            await client._receive()
        except BaseException:
            client.close()
            raise
        return client

    async def query(self, sql: str) -> list[str]:
        """Return the first column of the result, which must be short; raises ServerError."""
        self._send(0, _COM_QUERY + sql.encode())
        if (await self._receive())[0] == _OK:
            return []

        await self._receive_until_eof()
        rows = await self._receive_until_eof()
        return ["" if row[0] == _NULL else row[1 : 1 + row[0]].decode() for row in rows]

    async def write(self, number: int) -> str:
        await self.query(f"INSERT INTO shop.written VALUES ({number})")
        return str(self.writer.get_extra_info("peername")[0])

    def _send(self, sequence: int, body: bytes) -> None:
        self.writer.write(struct.pack("<I", len(body) | sequence << 24) + body)

    async def _receive(self) -> bytes:
        header = await self.reader.readexactly(4)
        body = await self.reader.readexactly(int.from_bytes(header[:3], "little"))
        if body[0] == _ERROR:
            code = int.from_bytes(body[1:3], "little")
            raise ServerError(body[3:].decode(), read_only=code == _OPTION_PREVENTS_STATEMENT)
        return body

    async def _receive_until_eof(self) -> list[bytes]:
        packets = []
        while (packet := await self._receive())[0] != _EOF:
            packets.append(packet)
        return packets

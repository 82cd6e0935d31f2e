"""A seal: a checksum inside a PNG or HTML file, which shows that sengu wrote it as it is.

A file that the user did not name, such as ``review.html``, is replaced only if its seal is intact.
"""

import struct
import zlib
from hashlib import sha256
from typing import Final

_PNG_END: Final = b"\0\0\0\0IEND\xaeB`\x82"
"""The last chunk of every PNG file (PNG specification, "IEND Image trailer")."""


def add_seal(content: bytes) -> bytes:
    """Add the checksum to a PNG file as a text chunk, or to a page as a comment."""
    body, end = _split_end(content)
    return body + _format_seal(content) + end


def has_intact_seal(content: bytes) -> bool:
    """Return whether a file is exactly what `add_seal` returned."""
    body, end = _split_end(content)
    seal_length = len(_format_seal(end))
    return add_seal(body[:-seal_length] + end) == content


def _split_end(content: bytes) -> tuple[bytes, bytes]:
    """Split a file where its seal goes."""
    end = _PNG_END if content.endswith(_PNG_END) else b""
    return content.removesuffix(end), end


def _format_seal(content: bytes) -> bytes:
    digest = sha256(content).hexdigest().encode()
    if not content.endswith(_PNG_END):
        return b"<!-- sengu sha256 " + digest + b" -->\n"

    text = b"sengu sha256\0" + digest
    chunk = b"tEXt" + text
    return struct.pack(">I", len(text)) + chunk + struct.pack(">I", zlib.crc32(chunk))

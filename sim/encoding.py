"""Decode text files in the encodings that editors commonly use."""

import codecs


def decode_text(data: bytes) -> str:
    """Decode UTF-8, or UTF-16 with a byte order mark."""
    has_bom = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    return data.decode("utf-16" if has_bom else "utf-8-sig")

"""Text files as editors save them."""

import codecs


def decode_text(data: bytes) -> str:
    """Return the text of a file: UTF-8, or UTF-16 that says so by its first two bytes."""
    marked = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    return data.decode("utf-16" if marked else "utf-8-sig")

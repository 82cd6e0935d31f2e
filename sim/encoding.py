"""Decode users' text files: by the byte order mark, and otherwise as UTF-8. Nothing is guessed."""

from typing import Final, Literal

import webencodings

NUL_CAUSE: Final = "the file has a NUL byte, so it is binary, or UTF-16 without a byte order mark"


class DecodeError(ValueError):
    """A file is not text in a known encoding.

    Attributes:
        cause: what is wrong, without the cure, which depends on the kind of file.
        line: the line of the first invalid byte, counted from 1.
        column: its column, counted from 1.
    """

    def __init__(self, cause: str, valid_text: str) -> None:
        super().__init__(cause, valid_text)
        self.cause = cause
        self.line = valid_text.count("\n") + 1
        self.column = len(valid_text) - valid_text.rfind("\n")

    def __str__(self) -> str:
        return f"{self.cause}; save the file as UTF-8"


def decode_text(data: bytes, errors: Literal["strict", "replace"] = "strict") -> str:
    """Return the text of a file, without its byte order mark.

    Raises DecodeError at an invalid byte or a NUL. ``errors="replace"`` never fails, and is for
    files in which only ASCII matters.
    """
    text: str
    try:
        text, _ = webencodings.decode(data, "utf-8", errors)
    except UnicodeDecodeError as error:
        cause = f"byte 0x{error.object[error.start]:02x} is not {error.encoding.upper()}"
        raise DecodeError(cause, error.object[: error.start].decode(error.encoding)) from None

    if errors == "strict" and "\0" in text:
        raise DecodeError(NUL_CAUSE, text[: text.index("\0")])
    return text

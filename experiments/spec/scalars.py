"""Parse unquoted YAML scalars with a stricter form of the YAML 1.2 core schema.

YAML 1.1 turns `no` into false, `12:30` into 750 and `010` into 8. Here a word is a number, boolean
or null only if it is unambiguous, and a string otherwise.
"""

import math
import re

type Scalar = str | int | float | bool | None

_WORDS: dict[str, bool | None] = {
    "": None,
    "~": None,
    "null": None,
    "Null": None,
    "NULL": None,
    "true": True,
    "True": True,
    "TRUE": True,
    "false": False,
    "False": False,
    "FALSE": False,
}
_INTEGER = re.compile(r"[-+]?[0-9]+")
_BASED = re.compile(r"0o[0-7]+|0x[0-9a-fA-F]+")
_FLOAT = re.compile(r"[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?")
_NOT_FINITE = re.compile(r"[-+]?\.(inf|Inf|INF)|\.(nan|NaN|NAN)")
_FORBIDDEN = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\x7f\ud800-\udfff\ufffe\uffff]")
_PAIR = re.compile("[\ud800-\udbff][\udc00-\udfff]")

# The largest number that tables (64-bit columns) can hold.
_LARGEST = 2**63 - 1


def parse_plain_scalar(text: str) -> Scalar:
    """Return the value of an unquoted scalar.

    Raises `ValueError` for a number that is not finite, does not fit in 64 bits, or has a leading
    zero (octal to some parsers, decimal to others).
    """
    if text in _WORDS:
        return _WORDS[text]
    if _NOT_FINITE.fullmatch(text):
        raise ValueError(f"{text} is not a finite number")

    if _INTEGER.fullmatch(text):
        return _parse_integer(text)
    if _BASED.fullmatch(text):
        if len(text) > 24:
            raise _too_large_error(len(text))
        return _check_size(int(text, 0))
    if _FLOAT.fullmatch(text):
        return _parse_float(text)
    return text


def join_surrogates(text: str) -> str:
    """Combine UTF-16 surrogate pairs into single characters.

    JSON escapes a character beyond U+FFFF as a surrogate pair (RFC 8259, section 7).
    """
    return _PAIR.sub(lambda pair: pair[0].encode("utf-16", "surrogatepass").decode("utf-16"), text)


def check_characters(text: str) -> None:
    """Raise `ValueError` if the text contains a control character or a lone surrogate."""
    if bad := _FORBIDDEN.search(text):
        raise ValueError(f"character U+{ord(bad.group()):04X} is not allowed in text")


def _parse_integer(text: str) -> int:
    digits = text.lstrip("+-")
    if len(digits) > 1 and digits.startswith("0"):
        hint = digits.lstrip("0")[:20] or "0"
        raise ValueError(
            f"number {text[:20]} has a leading zero; write {hint}, or quote it if it is text"
        )

    # Checked before int(), which takes quadratic time and refuses above 4,300 digits.
    if len(digits) > 19:
        raise _too_large_error(len(digits))
    return _check_size(int(text))


def _check_size(number: int) -> int:
    if abs(number) > _LARGEST:
        raise _too_large_error(len(str(abs(number))))
    return number


def _too_large_error(digits: int) -> ValueError:
    return ValueError(f"a whole number of {digits:,} digits is too large (limit 2^63 - 1)")


def _parse_float(text: str) -> float:
    number = float(text)
    if not math.isfinite(number):
        raise ValueError(f"{text[:20]} is too large for a number")
    return number

"""Line wrapping that never separates a number from its unit, and knows Japanese line breaks."""

import re
import textwrap
from collections.abc import Iterator, Sequence
from typing import Any, Final

lazy from rich.cells import cell_len

_UNIT: Final = r"(?:(?:ms|s|min|h|d|days?|years?|million|billion|writes?)\b|[%秒分時日年回件])"
_BEFORE_UNIT: Final = re.compile(
    rf"(?<=\d) (?={_UNIT})|(?<=\d h) (?=\d+ min)|(?<=\d min) (?=\d+ s\b)|(?<=,) (?={_UNIT}$)"
)
"""Matches a space inside a quantity (``84 %``, ``3 min 50 s``) or before the unit of a label."""

_NO_BREAK: Final = "\N{NO-BREAK SPACE}"

_FILLER: Final = "\0"
"""Precedes each wide character during wrapping, so that `textwrap` counts two columns."""

_HIRAGANA: Final = "\u3041-\u309f"
_KATAKANA: Final = "\u30a1-\u30fa\u30fc"
_CJK: Final = "\u3000-\u30ff\u3400-\u9fff\uff00-\uffef"
_OPENING: Final = "(\\[{“「『【〈《\u3014\uff08\uff3b\uff5b"
_CLOSING: Final = (
    ")\\]}”」』】〉》、。・\u3015\uff01\uff09\uff0c\uff0e\uff1a\uff1b\uff1f\uff3d\uff5d"
)
_NON_STARTERS: Final = ",.:;!?%\uff05…〜ー々ゝゞヽヾぁぃぅぇぉっゃゅょゎァィゥェォッャュョヮヵヶ"

_LEGAL_BREAK: Final = (
    rf"(?:(?<=[{_CJK}])|(?=[{_CJK}]))"
    rf"(?<=[^{_OPENING}{_NO_BREAK}\d])(?=[^{_CLOSING}{_NON_STARTERS}{_NO_BREAK}])"
)
"""Kinsoku shori: no line ends in an opening bracket, or starts with punctuation or a small kana."""

_BREAKS: Final = (
    re.compile(
        rf"{_LEGAL_BREAK}(?:(?<=[{_HIRAGANA}{_CLOSING}])(?![{_HIRAGANA}])|(?=[{_OPENING}]))"
    ),
    re.compile(
        rf"{_LEGAL_BREAK}(?:(?<=[{_KATAKANA}])(?![{_KATAKANA}])"
        rf"|(?<![{_KATAKANA}])(?=[{_KATAKANA}]))"
    ),
    re.compile(_LEGAL_BREAK),
)
"""Heuristic: break between phrases, else around katakana words, else wherever it is legal."""


class _Wrapper(textwrap.TextWrapper):
    """A wrapper that also breaks text without spaces, and counts columns."""

    def _split(self, text: str) -> list[str]:
        pieces = _split_to_fit(super()._split(text), self.width, _BREAKS)
        return ["".join(map(_pad, piece)) for piece in pieces]


def _split_to_fit(
    words: Sequence[str], width: int, breaks: Sequence[re.Pattern[str]]
) -> Iterator[str]:
    """Split words at the first kind of break, and pieces that are too wide at the next."""
    preferred, *fallbacks = breaks
    for word in words:
        for piece in preferred.split(word):
            if _count_columns(piece) > width and fallbacks:
                yield from _split_to_fit([piece], width, fallbacks)
            else:
                yield piece


def _pad(character: str) -> str:
    return _FILLER + character if is_wide(character) else character


def is_wide(character: str) -> bool:
    """Return whether a character takes two columns, as in Japanese."""
    return not character.isascii() and _count_columns(character) == 2


def _count_columns(text: str) -> int:
    return cell_len(text)


def keep_units_attached(text: str) -> str:
    """Join each number to its unit with a no-break space."""
    return _BEFORE_UNIT.sub(_NO_BREAK, text)


def wrap(text: str, width: int, **options: Any) -> list[str]:
    """Like `textwrap.wrap`, but with the width in columns, and each number beside its unit."""
    wrapper = _Wrapper if any(map(is_wide, text)) else textwrap.TextWrapper
    lines = wrapper(width, **options).wrap(keep_units_attached(text))
    return [line.replace(_NO_BREAK, " ").replace(_FILLER, "") for line in lines]


def fill(text: str, width: int, **options: Any) -> str:
    """Like `wrap`, but return a single string."""
    return "\n".join(wrap(text, width, **options))

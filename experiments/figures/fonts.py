"""Fall back to system fonts for characters that the default font lacks, such as Japanese.

matplotlib warns about each missing glyph on every draw. This module warns once instead.
"""

from __future__ import annotations

import logging
import warnings
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import cache
from itertools import chain
from typing import TYPE_CHECKING
from unicodedata import category

from sengu.experiments.figures.style import FONT

if TYPE_CHECKING:
    from matplotlib.figure import Figure
    from matplotlib.text import Text


def use_system_fonts(figure: Figure) -> None:
    """Assign a system font to each text that has characters missing from `FONT`.

    Warns once about characters that no installed font has.
    """
    missing_by_text = {text: _missing_characters(text.get_text()) for text in _all_texts(figure)}
    letters = frozenset("".join(missing_by_text.values()))
    if not letters:
        return

    fonts, uncovered = _find_covering_fonts(letters)
    for text, missing in missing_by_text.items():
        if missing:
            text.set_fontfamily([FONT, *fonts])

    if uncovered:
        warnings.warn(
            f"no installed font has {''.join(sorted(uncovered))}; install one that does, such as "
            "Noto Sans CJK, to see these characters in the figure",
            stacklevel=3,
        )


def choose_fonts(text: str) -> list[str]:
    """Return the font families in which a text is drawn: `FONT`, then its fallbacks."""
    letters = frozenset(_missing_characters(text))
    if not letters:
        return [FONT]

    fallbacks, _ = _find_covering_fonts(letters)
    return [FONT, *fallbacks]


def _all_texts(figure: Figure) -> Iterable[Text]:
    from matplotlib.text import Text

    for ax in figure.axes:
        # Tick labels get their text only when they are requested.
        ax.get_xticklabels()
        ax.get_yticklabels()
    return figure.findobj(Text)


def _missing_characters(text: str) -> str:
    if text.isascii():
        return ""
    return "".join(letter for letter in text if _is_missing(letter))


@cache
def _is_missing(letter: str) -> bool:
    from matplotlib.font_manager import findfont, get_font

    # Control characters and spaces are not drawn.
    if category(letter).startswith(("Z", "Cc", "Cf")):
        return False
    return not get_font(findfont(FONT)).get_char_index(ord(letter))


def _find_covering_fonts(letters: frozenset[str]) -> tuple[list[str], set[str]]:
    """Return a set of fonts that covers the characters, and any characters left uncovered."""
    # Many of these fonts have no bold face, and matplotlib would log a warning for each.
    logging.getLogger("matplotlib.font_manager").setLevel(logging.ERROR)

    names = []
    missing = set(letters)
    for name, path in chain(_upright_fonts(), _rescan_fonts()):
        code_points = _read_code_points(path)
        covered = {letter for letter in missing if ord(letter) in code_points}
        if covered:
            names.append(name)
            missing -= covered
        if not missing:
            break
    return names, missing


@cache
def _read_code_points(path: str) -> frozenset[int]:
    from matplotlib.font_manager import get_font

    return frozenset(get_font(path).get_charmap())


def _rescan_fonts() -> Iterator[tuple[str, str]]:
    """Rescan the system and yield all fonts; matplotlib's cache misses newly installed ones."""
    from matplotlib.font_manager import findSystemFonts, fontManager

    installed = set(findSystemFonts())
    known = {font.fname for font in fontManager.ttflist}
    for path in installed - known:
        # Skip bitmap fonts and damaged files, as matplotlib's own scan does.
        with suppress(OSError, RuntimeError, ValueError):
            fontManager.addfont(path)
    yield from _upright_fonts()


def _upright_fonts() -> Iterator[tuple[str, str]]:
    """Yield the name and file of each upright system font, sans-serif fonts first."""
    from matplotlib.font_manager import fontManager

    fonts = {
        font.name: font.fname
        for font in fontManager.ttflist
        if font.style == "normal" and font.name != FONT and not font.name.startswith("Last Resort")
    }
    for name in sorted(fonts, key=lambda name: ("Sans" not in name, name)):
        yield name, fonts[name]

"""Fall back to system fonts for characters that the default font lacks, such as Japanese.

matplotlib warns about each missing glyph on every draw. This module warns once instead.
"""

import logging
import warnings
from collections import defaultdict
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import cache
from itertools import chain
from pathlib import Path
from unicodedata import category

lazy from matplotlib.figure import Figure
lazy from matplotlib.font_manager import FontEntry, findfont, findSystemFonts, fontManager, get_font
lazy from matplotlib.text import Text

from sengu.experiments.figures.style import FONT, list_font_families

Weight = str | int
"""A font weight, such as "bold" or 700."""


def use_system_fonts(figure: Figure) -> None:
    """Assign a system font to each text that has characters missing from `FONT`.

    Warns once about characters that no installed font has.
    """
    texts_by_weight: dict[Weight, list[Text]] = defaultdict(list)
    for text in _all_texts(figure):
        if _missing_characters(text.get_text()):
            texts_by_weight[text.get_fontweight()].append(text)

    uncovered: set[str] = set()
    for weight, texts in texts_by_weight.items():
        letters = _missing_characters("".join(text.get_text() for text in texts))
        fallbacks, left = _find_covering_fonts(frozenset(letters), weight)
        uncovered |= left
        for text in texts:
            text.set_fontfamily(list(dict.fromkeys([*text.get_fontfamily(), FONT, *fallbacks])))

    if uncovered:
        warnings.warn(
            f"no installed font has {''.join(sorted(uncovered))}; install one that does, such as "
            "Noto Sans CJK, to see these characters in the figure",
            stacklevel=3,
        )


def choose_fonts(text: str, weight: Weight = "normal") -> list[str]:
    """Return the font families in which a text is drawn: the usual ones, then fallbacks."""
    letters = frozenset(_missing_characters(text))
    if not letters:
        return list_font_families()

    fallbacks, _ = _find_covering_fonts(letters, weight)
    return list(dict.fromkeys([*list_font_families(), *fallbacks]))


def has_cff_font(figure: Figure) -> bool:
    """Return whether a text may use an OpenType font with PostScript outlines.

    matplotlib would embed those in a PDF as TrueType, which is invalid.
    """
    paths = set()
    for text in _all_texts(figure):
        for family in text.get_fontfamily():
            properties = text.get_fontproperties().copy()
            properties.set_family(family)
            with suppress(ValueError):  # matplotlib skips a family that is not installed.
                paths.add(findfont(properties, fallback_to_default=False))

    return any(map(_has_cff_outlines, paths))


def _has_cff_outlines(path: str) -> bool:
    """Read the tag of a font, or of the first in a collection. Source: OpenType, "Font file"."""
    with Path(path).open("rb") as file:
        header = file.read(16)
        if header.startswith(b"ttcf"):
            file.seek(int.from_bytes(header[12:]))
            header = file.read(4)
    return header.startswith(b"OTTO")


def _all_texts(figure: Figure) -> Iterable[Text]:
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
    # Control characters and spaces are not drawn.
    if category(letter).startswith(("Z", "Cc", "Cf")):
        return False
    return not get_font(findfont(FONT)).get_char_index(ord(letter))


def _find_covering_fonts(letters: frozenset[str], weight: Weight) -> tuple[list[str], set[str]]:
    """Return a set of fonts that covers the characters, and any characters left uncovered."""
    # Many of these fonts have no bold face, and matplotlib would log a warning for each.
    logging.getLogger("matplotlib.font_manager").setLevel(logging.ERROR)

    names = []
    missing = set(letters)
    for name, path in chain(_upright_fonts(weight), _rescan_fonts(weight)):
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
    return frozenset(get_font(path).get_charmap())


def _rescan_fonts(weight: Weight) -> Iterator[tuple[str, str]]:
    """Rescan the system and yield all fonts; matplotlib's cache misses newly installed ones."""
    installed = set(findSystemFonts())
    known = {font.fname for font in fontManager.ttflist}
    for path in installed - known:
        # Skip bitmap fonts and damaged files, as matplotlib's own scan does.
        with suppress(OSError, RuntimeError, ValueError):
            fontManager.addfont(path)
    yield from _upright_fonts(weight)


def _upright_fonts(weight: Weight) -> Iterator[tuple[str, str]]:
    """Yield each family's name and the file of its upright face, sans-serif families first.

    The faces of a family can have different characters, and that of the nearest weight is drawn.
    """

    def rank(face: FontEntry) -> tuple[float, str]:
        # matplotlib lists the faces in an order that differs between machines.
        return fontManager.score_weight(weight, face.weight), face.fname

    files: dict[str, str] = {}
    for face in sorted(fontManager.ttflist, key=rank):
        is_fallback = face.name != FONT and not face.name.startswith("Last Resort")
        if is_fallback and face.style == "normal":
            files.setdefault(face.name, face.fname)

    for name in sorted(files, key=lambda name: ("Sans" not in name, name)):
        yield name, files[name]

"""Read the texts of a figure, and check that all of them are legible."""

import re
from collections import Counter
from collections.abc import Iterable
from itertools import combinations

from matplotlib.text import Text
lazy from matplotlib.axes import Axes
lazy from matplotlib.figure import Figure

from sengu.experiments.figures.fonts import use_system_fonts

LEAST_POINTS = {"slide": 12.0, "document": 7.0}
"""The minimum font size for each figure size."""

MAX_WORDS = 65
"""The limit on the prose of a figure: its title, subtitle and footnote."""


def list_texts(figure: Figure) -> list[Text]:
    """Return every visible text of all panels: titles, headings, ticks, notes and legends."""
    figure.draw_without_rendering()
    texts = [*_list_texts_of(ax) for ax in figure.axes]
    return [text for text in texts if text.get_text().strip() and text.get_visible()]


def _list_texts_of(ax: Axes) -> list[Text]:
    texts = [child for child in ax.get_children() if isinstance(child, Text)]
    if legend := ax.get_legend():
        texts += legend.get_texts()
    if not ax.axison:
        return texts
    for axis in (ax.xaxis, ax.yaxis):
        low, high = sorted(axis.get_view_interval())
        ticks = [tick for tick in axis.get_major_ticks() if low <= tick.get_loc() <= high]
        texts += [axis.label, *(label for tick in ticks for label in (tick.label1, tick.label2))]
    return texts


def read_texts(figure: Figure) -> list[str]:
    """Return the wording of every visible text, each on one line."""
    return [" ".join(text.get_text().split()) for text in list_texts(figure)]


def read_title(figure: Figure) -> str:
    """Return the title on one line."""
    return " ".join(figure.axes[0].get_title("left").split())


def read_headings(figure: Figure) -> list[str]:
    """Return the heading of each panel on one line."""
    return [" ".join(ax.get_ylabel().split()) for ax in figure.axes]


def require_readable(figure: Figure, size: str = "slide") -> None:
    """Assert that no text overlaps another, leaves the figure, is slanted or is too small."""
    if not all(text.isascii() for text in read_texts(figure)):
        use_system_fonts(figure)
    texts = list_texts(figure)
    # The extent of an annotation would include its leader line.
    boxes = [(text.get_text(), Text.get_window_extent(text)) for text in texts]

    page = figure.bbox
    for words, box in boxes:
        assert page.contains(*box.min) and page.contains(*box.max), f"beyond the edge: {words!r}"

    for (first, first_box), (other, other_box) in combinations(boxes, 2):
        shared_width_px = min(first_box.x1, other_box.x1) - max(first_box.x0, other_box.x0)
        shared_height_px = min(first_box.y1, other_box.y1) - max(first_box.y0, other_box.y0)
        assert shared_width_px <= 1 or shared_height_px <= 2, f"{first!r} lies on {other!r}"

    for text in texts:
        assert text.get_rotation() in (0, 90), f"slanted: {text.get_text()!r}"
        assert float(text.get_fontsize()) >= LEAST_POINTS[size], f"too small: {text.get_text()!r}"


def read_footnote(figure: Figure) -> str:
    """Return the footnote on one line."""
    return " ".join(_read_part(list_texts(figure), "notes").split())


def _read_part(texts: Iterable[Text], gid: str) -> str:
    return "\n".join(text.get_text() for text in texts if text.get_gid() == gid)


def require_slide(figure: Figure, size: str = "slide", values: Iterable[str] = ()) -> None:
    """Assert that a figure is readable, has little prose, and shows each of the ``values``.

    A value that is listed twice must stand twice outside the prose, as whole words of a text.
    """
    require_readable(figure, size)
    texts = list_texts(figure)
    title, subtitle, footnote = (_read_part(texts, gid) for gid in ("title", "sample", "notes"))

    assert len(title.splitlines()) == 1 and not title.endswith("…"), f"title: {title!r}"
    assert not subtitle, f"subtitle: {subtitle!r}"
    assert len(footnote.splitlines()) <= 2, f"footnote: {footnote!r}"
    assert len(f"{title} {footnote}".split()) <= MAX_WORDS, f"too long: {title!r} {footnote!r}"

    labels = [text.get_text() for text in texts if text.get_gid() not in ("title", "notes")]
    shown = " | ".join(" ".join(label.split()) for label in labels)
    for value, count in Counter(values).items():
        whole = rf"(?<!\w)(?<!\d[.,]){re.escape(value)}(?!\w|[.,]\d)"
        assert len(re.findall(whole, shown)) >= count, f"{value!r} is missing from {shown!r}"

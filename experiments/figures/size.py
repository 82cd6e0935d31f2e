"""Figure and font sizes for slides and documents."""

import re
from typing import Final, NamedTuple, cast

import numpy as np
lazy from matplotlib.axes import Axes
lazy from matplotlib.figure import Figure
lazy from matplotlib.transforms import Bbox

from sengu.experiments.figures.errors import NotDrawable

MM: Final = 1 / 25.4
"""One millimetre in inches, the unit that matplotlib uses."""


class Size(NamedTuple):
    """The size of a figure. `labels.ensure_height` enlarges it if its rows need more space."""

    width_inches: float
    height_inches: float


SLIDE: Final = Size(40 / 3, 7.5)
"""The standard 16:9 slide, so that font sizes match those of a presentation."""

DOCUMENT: Final = Size(160 * MM, 105 * MM)
"""The text width of an A4 page."""

SIZES: Final = {"slide": SLIDE, "document": DOCUMENT}

SLIDE_POINTS: Final = 14.5
DOCUMENT_POINTS: Final = 9.0
"""The font size of labels. Titles are up to 50 % larger, and notes are 17 % smaller."""

SLIDE_DPI: Final = 120.0
DOCUMENT_DPI: Final = 300.0
"""The resolutions, chosen so that a slide is 1,600 pixels wide and a document can be printed."""

SMALL: Final = 0.833
"""The scale factor of matplotlib's font size "small"."""

NARROW_EMS: Final = 41.0
"""The width below which axes count as narrow, as on a phone or in a multi-panel figure."""

MIN_MM: Final = 60.0
MAX_MM: Final = 2000.0

_MILLIMETRES: Final = re.compile(r"([\d.]+) ?[x×] ?([\d.]+) ?mm")


def parse_size(size: str | tuple[float, float]) -> Size:
    """Parse a size: a name, a text such as "160x90mm", or (width, height) in inches.

    Raises ValueError for anything else, and for a size that is out of range.
    """
    if isinstance(size, str) and size in SIZES:
        return SIZES[size]

    match = _MILLIMETRES.fullmatch(size.strip()) if isinstance(size, str) else None
    sides = [float(side) * MM for side in match.groups()] if match else size
    try:
        width, height = map(float, sides)
    except TypeError, ValueError:
        known = ", ".join(SIZES)
        raise NotDrawable(
            f"expected {known}, WIDTHxHEIGHTmm such as 160x90mm, or (width, height) in inches; "
            f"got {str(size)[:60]!r}"
        ) from None

    if not all(MIN_MM * MM <= side <= MAX_MM * MM for side in (width, height)):
        raise NotDrawable(
            f"width and height must be between {MIN_MM:g} and {MAX_MM:g} mm; "
            f"got {width / MM:.0f} x {height / MM:.0f} mm"
        )
    return Size(width, height)


def choose_font_size(width_inches: float) -> float:
    """Return the font size for a figure of this width, interpolated between document and slide."""
    return _interpolate(width_inches, DOCUMENT_POINTS, SLIDE_POINTS)


def choose_dpi(width_inches: float) -> float:
    """Return the raster resolution for a figure of this width, in dots per inch."""
    return _interpolate(width_inches, DOCUMENT_DPI, SLIDE_DPI)


def _interpolate(width_inches: float, document: float, slide: float) -> float:
    widths = (DOCUMENT.width_inches, SLIDE.width_inches)
    return float(np.interp(width_inches, widths, (document, slide)))


def cell_bbox(ax: Axes) -> Bbox:
    """Return the pixel bounding box of the figure column that contains the axes."""
    # Inside a subfigure, this is the subfigure's bounding box.
    bounds = ax.figure.bbox
    spec = ax.get_subplotspec()
    if spec is None:
        return Bbox(bounds.get_points())

    spec = spec.get_topmost_subplotspec()
    ratios = np.asarray(spec.get_gridspec().get_width_ratios())
    edges_px = bounds.width * np.cumsum([0, *ratios]) / np.sum(ratios)
    left = edges_px[spec.colspan.start]
    right = edges_px[spec.colspan.stop]
    return Bbox([[bounds.x0 + left, bounds.y0], [bounds.x0 + right, bounds.y1]])


def em(ax: Axes) -> float:
    """Return the font size of labels on these axes, in points."""
    return choose_font_size(float(cell_bbox(ax).width) / figure_dpi(ax))


def em_px(ax: Axes) -> float:
    """Return the font size of labels on these axes, in pixels."""
    return em(ax) * figure_dpi(ax) / 72


def _get_root_figure(ax: Axes) -> Figure:
    figure = ax.get_figure(root=True)
    return cast("Figure", figure)


def figure_dpi(ax: Axes) -> float:
    """Return the resolution of the axes' figure, in dots per inch."""
    return float(_get_root_figure(ax).dpi)


def is_print(ax: Axes) -> bool:
    """Return whether the figure is sized for a document, which may be printed in greyscale."""
    width = _get_root_figure(ax).get_figwidth()
    return abs(width - DOCUMENT.width_inches) < 1e-6


def is_slide(ax: Axes) -> bool:
    """Return whether the figure is 16:9 and at least as wide as `SLIDE`."""
    width, height = _get_root_figure(ax).get_size_inches()
    return bool(width >= SLIDE.width_inches and abs(width / height - 16 / 9) < 0.01)


def is_narrow(ax: Axes) -> bool:
    """Return whether the axes are narrower than `NARROW_EMS`."""
    width_points = float(cell_bbox(ax).width) * 72 / figure_dpi(ax)
    return width_points < NARROW_EMS * em(ax)

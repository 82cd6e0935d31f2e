"""Create figures, save them, and display them in Jupyter.

Figures are created outside `pyplot`, which would hold a reference to each of them forever. They
therefore need their own display hook.
"""

import warnings
from contextlib import AbstractContextManager
from dataclasses import dataclass
from io import BytesIO
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, cast

lazy from matplotlib import rcParams
lazy from matplotlib.backends.backend_agg import FigureCanvasAgg
lazy from matplotlib.figure import Figure
lazy from PIL import Image

from sengu.experiments.figures.captions import GENERATED, Captions, attach_captions
from sengu.experiments.figures.errors import NotDrawable as NotDrawable  # noqa: PLC0414
from sengu.experiments.figures.fonts import has_cff_font, use_system_fonts
from sengu.experiments.figures.panels import join_panels
from sengu.experiments.figures.size import (
    SLIDE,
    SMALL,
    Size,
    choose_dpi,
    choose_font_size,
    em,
    parse_size,
)
from sengu.experiments.figures.style import figure_style
from sengu.models.base.attribute_hints import hint_attributes
from sengu.models.base.spec.remarks import user_stacklevel
from sengu.sim.process_lock import Exclusive
lazy from sengu.experiments.figures.layout_engine import SpanningTitleLayout
lazy from sengu.experiments.results.atomic_write import atomic_write
lazy from sengu.experiments.results.seal import add_seal

if TYPE_CHECKING:
    from matplotlib.axes import Axes

MARGIN: Final = 1.1
"""The margin around a figure, in ems."""

NOTEBOOK_DOTS_PER_EM: Final = 16.0
"""The resolution in Jupyter: a slide is then 1,060 pixels wide, which fits a notebook."""

PNG_COLOURS: Final = 64
"""The size of the PNG palette: ten colours plus antialiasing. This cuts file size to a third."""


def new_figure(size: Size = SLIDE) -> tuple[Figure, Axes]:
    """Create an empty figure and its axes on the Agg backend, outside pyplot."""
    points = choose_font_size(size.width_inches)
    margin = MARGIN * points / 72
    with figure_style(points):
        layout = SpanningTitleLayout(w_pad=margin, h_pad=margin)
        figure = Figure(figsize=size, dpi=choose_dpi(size.width_inches), layout=layout)
        FigureCanvasAgg(figure)
        ax = figure.add_subplot()
        _set_ticks(ax)
        return figure, ax


def _set_ticks(ax: Axes) -> None:
    """Fix the tick label size now; ticks are created lazily and would get the caller's style."""
    ax.tick_params(labelsize=SMALL * em(ax))


@dataclass(frozen=True)
class PlotTarget:
    """The target of a plot: a new figure, or the caller's axes."""

    size: Size = SLIDE
    ax: Axes | None = None
    captions: Captions = GENERATED

    @property
    def is_resizable(self) -> bool:
        """Whether the figure may be resized; a figure supplied by the caller never is."""
        return self.ax is None

    def axes(self) -> Axes:
        """Return empty axes to draw on.

        The caller's axes are cleared. If their figure has no layout engine, it gets constrained
        layout, which reserves space for titles and notes.
        """
        if self.ax is None:
            _, ax = new_figure(self.size)
            return attach_captions(ax, self.captions)

        join_panels(self.ax)
        figure = self.ax.get_figure(root=True)
        if figure is not None:
            if figure.get_layout_engine() is None:
                figure.set_layout_engine(SpanningTitleLayout())
            for other in figure.axes:
                # Create the first ticks in the caller's style.
                other.xaxis.get_major_ticks(1)
                other.yaxis.get_major_ticks(1)

        with figure_style(em(self.ax)):
            self.ax.clear()
            _set_ticks(self.ax)
            self.ax.set_axisbelow(True)
            self.ax.spines[["top", "right"]].set_visible(False)
        return attach_captions(self.ax, self.captions)


def save(fig: Figure, path: Path | str, **options: Any) -> Path:
    """Save the figure as PNG, SVG or PDF, depending on the suffix of ``path``.

    The write is atomic, and equal figures produce identical files. ``options`` go to ``savefig``.

    Raises:
        ValueError: for any other suffix, or a ``format`` that differs from it.
    """
    target = Path(path)
    suffix = target.suffix.lower().lstrip(".")

    # Omit dates and versions, so that files are reproducible.
    metadata: dict[str, dict[str, None]] = {
        "png": {"Software": None},
        "svg": {"Date": None},
        "pdf": dict.fromkeys(("CreationDate", "Creator", "Producer")),
    }
    if suffix not in metadata:
        raise NotDrawable(f"{target}: figures are saved as .png, .svg or .pdf")
    if options.setdefault("format", suffix) != suffix:
        raise NotDrawable(f"{target}: the suffix decides the format, so omit format=")
    options["metadata"] = metadata[suffix] | (options.get("metadata") or {})

    target.parent.mkdir(parents=True, exist_ok=True)
    use_system_fonts(fig)
    picture = BytesIO()
    with _style_context(fig):
        if suffix == "pdf" and has_cff_font(fig):
            rcParams["pdf.fonttype"] = 3  # The style's context restores it.
        fig.savefig(picture, **options)

    content = picture.getvalue()
    with atomic_write(target) as temporary:
        temporary.write_bytes(add_seal(content) if suffix == "png" else content)
    return target


def _style_context(figure: Figure) -> AbstractContextManager[None]:
    return figure_style(choose_font_size(figure.get_figwidth()))


def make_target(
    ax: Axes | None,
    size: str | tuple[float, float],
    subtitle: str | None = None,
    footnote: str | None = None,
    title: str = "",
) -> PlotTarget:
    """Return the target of a plot: the caller's axes, or a new figure of the given size."""
    parsed_size = parse_size(size)
    if ax is not None and parsed_size != SLIDE:
        warnings.warn(
            "size is ignored: the figure of ax keeps its size", stacklevel=user_stacklevel()
        )
    captions = Captions(title=title, subtitle=subtitle, footnote=footnote)
    return PlotTarget(parsed_size, ax, captions)


@hint_attributes(
    "pictures",
    {
        "savefig write_image": "save('slide.png') saves it, and takes savefig's options, like dpi",
        "ax axes gca get_axes": "figure.axes has the matplotlib axes",
        "fig get_figure tight_layout": "figure is the matplotlib figure",
        "title set_title suptitle": "pass title= to the call that draws it",
        "show plot": "Jupyter displays it as a cell's last line; save('slide.png') writes a file",
    },
)
class Picture(Exclusive):
    """A figure that can be displayed, saved or modified.

    Attributes:
        figure: the underlying matplotlib figure.
        about: a short description, used as alternative text.
    """

    def __init__(self, figure: Figure, about: str) -> None:
        self.figure = figure
        self.about = about

    def save(self, path: Path | str, **options: Any) -> Path:
        """Save the figure as .png, .svg or .pdf; raise ValueError for any other suffix.

        ``options``, such as ``dpi=300`` or ``transparent=True``, go to matplotlib's ``savefig``.
        """
        return save(self.figure, path, **options)

    def png(self, dpi: float = 80) -> bytes:
        """Return the figure as a reproducible PNG with a reduced palette."""
        png = BytesIO()
        use_system_fonts(self.figure)
        with _style_context(self.figure):
            self.figure.savefig(png, format="png", dpi=dpi, metadata={"Software": None})
        return _reduce_palette(png)

    def _repr_png_(self) -> tuple[bytes, dict[str, str]] | None:
        """Return the PNG and its alternative text for Jupyter.

        Return None for a `pyplot` figure, which displays itself.
        """
        if self.figure.canvas.manager is not None:
            return None
        dpi = NOTEBOOK_DOTS_PER_EM * 72 / choose_font_size(self.figure.get_figwidth())
        return self.png(dpi), {"alt": f"Picture of {self.about}"}

    def __repr__(self) -> str:
        return f"<picture of {self.about}>"


def _reduce_palette(png: BytesIO) -> bytes:
    """Return the same PNG with at most `PNG_COLOURS` colours."""
    with Image.open(png) as image:
        original = image.convert("RGB")

    # Median cut would merge a colour that covers few pixels into its neighbour.
    indexed = original.quantize(PNG_COLOURS, Image.Quantize.FASTOCTREE)

    # The octree averages each colour, which would tint the white background. Restore that entry
    # of the palette, three bytes, from the corner pixel.
    palette = indexed.getpalette() or []
    start = 3 * cast("int", indexed.getpixel((0, 0)))
    palette[start : start + 3] = original.crop((0, 0, 1, 1)).tobytes()
    indexed.putpalette(palette)

    reduced = BytesIO()
    indexed.save(reduced, format="png", optimize=True)
    return reduced.getvalue()


def to_picture(ax: Axes, about: str) -> Picture:
    """Wrap the figure of these axes in a `Picture`."""
    return Picture(cast("Figure", ax.get_figure(root=True)), about)

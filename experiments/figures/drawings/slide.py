"""Draw the shapes of a design with matplotlib, so that they can be saved for a slide."""

from typing import TYPE_CHECKING, Any, Final, Literal, NamedTuple

lazy from matplotlib.lines import Line2D
lazy from matplotlib.patches import FancyArrowPatch, FancyBboxPatch
lazy from matplotlib.path import Path

from sengu.experiments.figures.drawings import layout
from sengu.experiments.figures.drawings.drawing import (
    Arrow,
    Drawing,
    DrawnHost,
    DrawnProgram,
    build_arrows,
    build_host_shapes,
    build_initial_scene,
)
from sengu.experiments.figures.drawings.layout import Box, fit_text
from sengu.experiments.figures.labels import (
    SECONDARY_TEXT,
    add_legend_below,
    apply_layout,
    choose_title,
    set_footnote,
    set_heading,
)
from sengu.experiments.figures.palette import BASELINE, GREEN, INK, MUTED, PALE, WHITE
from sengu.experiments.figures.size import em, figure_dpi
from sengu.experiments.figures.style import PALETTE, figure_style
from sengu.experiments.phrases import abbreviate

if TYPE_CHECKING:
    from matplotlib.axes import Axes

_STROKES: Final[dict[str, tuple[str, float, Literal["-", "--"]]]] = {
    "requests": (GREEN, 1.6, "-"),
    "replication": (INK, 2.4, "-"),
    "monitoring": (MUTED, 1.2, "--"),
}
"""The colour, width and line style of each kind of arrow."""

_MAX_ZOOM: Final = 0.12
"""The largest size of a pixel of the layout, in ems; a small design is not enlarged further."""


class _Canvas(NamedTuple):
    """Axes whose coordinates are the pixels of a layout, each ``zoom`` points wide."""

    ax: Axes
    zoom: float

    def add_box(self, box: Box, fill: str, **style: Any) -> None:
        style.setdefault("boxstyle", "round,pad=0,rounding_size=4")
        style.setdefault("edgecolor", "none")
        corner = (box.x, box.y)
        patch = FancyBboxPatch(corner, box.width, box.height, facecolor=fill, **style)
        self.ax.add_patch(patch)

    def add_text(self, x: float, y: float, text: str, size: float = 12, **style: Any) -> None:
        defaults: dict[str, Any] = {
            "color": INK,
            "va": "center_baseline",
            "in_layout": False,
            "zorder": 4,
        }
        self.ax.text(x, y, text, fontsize=size * self.zoom, **defaults | style)


def plot_drawing(drawing: Drawing, ax: Axes, *, title: str, name: str) -> Axes:
    """Draw the sites, hosts, programs and arrows of a design before any fault; return ``ax``."""
    scene = build_initial_scene(drawing)
    arrows = list(build_arrows(drawing, scene))
    handles = [
        Line2D([], [], color=colour, linewidth=width, linestyle=dashes, label=kind)
        for kind, (colour, width, dashes) in _STROKES.items()
        if any(arrow.kind == kind for arrow in arrows)
    ]
    with figure_style(em(ax)):
        ax.set_axis_off()
        heading = choose_title(title, abbreviate(name))
        set_heading(ax, heading)
        if handles:
            add_legend_below(ax, handles)
        note = "Dashed hosts are assumed." if drawing.assumed else ""
        other_name = abbreviate(title if heading != title else name, 100)
        set_footnote(ax, note, source="" if title == name else other_name)

        canvas = _fit_canvas(ax, drawing)
        _draw_sites(canvas, drawing)
        for arrow in arrows:
            _draw_arrow(canvas, arrow)
        for host in build_host_shapes(drawing, scene):
            _draw_host(canvas, drawing, host)
    return ax


def _fit_canvas(ax: Axes, drawing: Drawing) -> _Canvas:
    """Centre the drawing in the axes, with the same scale in both directions."""
    apply_layout(ax)
    width_points = ax.bbox.width * 72 / figure_dpi(ax)
    height_points = ax.bbox.height * 72 / figure_dpi(ax)
    width = drawing.layout.width
    height = drawing.layout.height - layout.STATUS
    zoom = min(width_points / width, height_points / height, _MAX_ZOOM * em(ax))

    ax.set_xlim((width - width_points / zoom) / 2, (width + width_points / zoom) / 2)
    ax.set_ylim((height + height_points / zoom) / 2, (height - height_points / zoom) / 2)
    return _Canvas(ax, zoom)


def _draw_sites(canvas: _Canvas, drawing: Drawing) -> None:
    for box in drawing.layout.links.values():
        canvas.add_box(box, PALE, boxstyle="square,pad=0")
        if box.width > 100 and drawing.topology.delay:
            delay = f"{drawing.topology.delay} each way"
            canvas.add_text(box.x + box.width / 2, box.y + box.height / 2, delay, 11, ha="center")
    for site, box in drawing.layout.sites.items():
        canvas.add_box(box, PALE, edgecolor=BASELINE, clip_on=False)
        name = fit_text(site, box.width - 14, layout.BOLD_CHAR_WIDTH, among=drawing.layout.sites)
        canvas.add_text(box.x + 14, box.y + 14, name, 14, color=SECONDARY_TEXT)


def _draw_arrow(canvas: _Canvas, arrow: Arrow) -> None:
    colour, width, dashes = _STROKES[arrow.kind]
    path = Path(arrow.curve, [Path.MOVETO, Path.CURVE4, Path.CURVE4, Path.CURVE4])
    patch = FancyArrowPatch(path=path, arrowstyle="-|>", mutation_scale=14 * canvas.zoom,
                            color=colour, linewidth=0.8 * width * canvas.zoom, linestyle=dashes,
                            gid=arrow.title)  # fmt: skip
    canvas.ax.add_patch(patch)


def _draw_host(canvas: _Canvas, drawing: Drawing, host: DrawnHost) -> None:
    box = host.box
    line_style = "--" if host.name in drawing.assumed else "-"
    canvas.add_box(box, WHITE, edgecolor=SECONDARY_TEXT, linestyle=line_style)
    name = fit_text(host.name, box.width - 12, layout.SMALL_CHAR_WIDTH, among=drawing.layout.hosts)
    if name == fit_text(name, box.width - 12, layout.BOLD_CHAR_WIDTH):
        canvas.add_text(box.x + 7, box.y + 13, name, 13, weight="bold")
    else:
        canvas.add_text(box.x + 7, box.y + 13, name, 9)
    for program in host.programs:
        _draw_program(canvas, drawing, program)


def _draw_program(canvas: _Canvas, drawing: Drawing, program: DrawnProgram) -> None:
    slot = program.box
    middle = slot.y + layout.CHIP / 2
    badge_width = layout.BADGE if program.badge else 0
    name = fit_text(program.name, slot.width - 4 - badge_width, among=drawing.program_names)
    canvas.add_text(slot.x + 2, middle, name)
    if program.badge:
        style = PALETTE[program.look]
        badge = Box(slot.x + slot.width - badge_width, slot.y, badge_width, layout.CHIP)
        canvas.add_box(badge, style.face)
        canvas.add_text(badge.x + badge_width / 2, middle, program.badge, 11, ha="center",
                        color=style.text)  # fmt: skip

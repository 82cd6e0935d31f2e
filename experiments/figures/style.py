"""The matplotlib style of all figures, and the colour and hatch of each state.

Colours come from `palette`. Several have the same lightness, so bars carry the name of their state,
and figures for print add a hatch.
"""

import warnings
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from typing import Final

lazy import matplotlib
lazy from matplotlib.font_manager import FontProperties, findfont, get_font

from sengu.experiments.figures import palette
from sengu.experiments.figures.size import SLIDE_POINTS
from sengu.experiments.simulation.timeline.states import STATES
from sengu.models.base.system import Look

FONT: Final = "DejaVu Sans"
"""This font ships with matplotlib, so by default figures look the same on every machine."""

RC: dict[str, object] = {
    # All other sizes are relative to "font.size", which `figure_style` sets.
    # Do not treat dollar signs in a name as TeX.
    "text.parse_math": False,
    "axes.titlesize": "large",
    "axes.titleweight": "bold",
    "axes.titlelocation": "left",
    "axes.labelsize": "medium",
    "axes.spines.top": False,
    "axes.spines.right": False,
    "axes.axisbelow": True,
    "xtick.labelsize": "small",
    "ytick.labelsize": "small",
    "legend.fontsize": "small",
    "legend.frameon": False,
    "grid.color": "#DDE1E4",
    "grid.linewidth": 0.6,
    "hatch.linewidth": 1.1,
    # Embed TrueType fonts; publishers refuse those of Type 3. But see `has_cff_font`.
    "pdf.fonttype": 42,
    "svg.fonttype": "none",
    # A fixed salt makes the element ids in an SVG reproducible.
    "svg.hashsalt": "sengu",
}


@dataclass(frozen=True)
class Style:
    """The style of a state: its fill colour, and its hatch in print ("" for none)."""

    face: str
    hatch: str = ""

    @property
    def text(self) -> str:
        """The colour of text on the fill."""
        return palette.text_colour(self.face)

    @property
    def hatch_colour(self) -> str:
        """The colour of the hatch on the fill."""
        return palette.WHITE if self.text == palette.WHITE else palette.MUTED


NOMINAL = Style(palette.HEALTHY)
UNKNOWN = Style(palette.WHITE, "--")
"""The style of a state that has no entry below."""

PALETTE: dict[Look, Style] = {
    "nominal": NOMINAL,
    "leading": Style(palette.MASTER),
    "following": Style(palette.REPLICA),
    "idle": Style(palette.PALE, "o"),
    **dict.fromkeys(("acting", "suspicious"), Style(palette.FAILING_OVER, "\\\\")),
    **dict.fromkeys(("starting", "recovering"), Style(palette.AT_RISK, "..")),
    **dict.fromkeys(
        ("alarmed", "impaired", "wrong", "absent", "confused"), Style(palette.DEGRADED, "||")
    ),
    **dict.fromkeys(("isolated", "cut"), Style(palette.PARTITIONED, "--")),
    "doubled": Style(palette.SPLIT_BRAIN, "xx"),
    "frozen": Style(palette.FROZEN, "++"),
    "failed": Style(palette.DOWN, "//"),
}

STATE_STYLES: dict[str, dict[str, Style]] = {
    kind: {state: PALETTE[name] for state, name in states.items()}
    for kind, states in STATES.items()
}
"""The style of each timeline state, by lane kind."""

LineStyle = str | tuple[int, tuple[int, ...]]

_LINES: Final[tuple[LineStyle, ...]] = (
    "-",
    "--",
    "-.",
    ":",
    (0, (8, 2, 1, 2, 1, 2)),
    (0, (12, 3)),
    (0, (1, 3)),
    (0, (5, 1, 1, 1)),
)


def series_style(number: int) -> tuple[str, LineStyle]:
    """Return the colour and line style for the design with this index; they repeat after 64."""
    cycle, index = divmod(number, len(palette.DESIGNS))
    return palette.DESIGNS[index], _LINES[(index + cycle) % len(_LINES)]


def harm_colour(metric: str) -> str:
    """Return a metric's colour, which is neutral unless the metric measures user impact."""
    for word, colour in palette.HARM_COLOURS.items():
        if word in metric:
            return colour
    return palette.INK


def state_style(kind: str, state: str) -> Style:
    """Return the style of a state in a lane of this kind, or `UNKNOWN`."""
    return STATE_STYLES.get(kind, {}).get(state, UNKNOWN)


def list_font_families() -> list[str]:
    """Return the installed fonts that the user's ``rcParams`` name, followed by `FONT`."""
    names = []
    for family in matplotlib.rcParams["font.family"]:
        with suppress(ValueError):
            path = findfont(FontProperties(family=[family]), fallback_to_default=False)
            names.append(get_font(path).family_name)
    return list(dict.fromkeys([*names, FONT]))


@contextmanager
def figure_style(points: float = SLIDE_POINTS) -> Iterator[None]:
    """Apply sengu's matplotlib style inside the ``with`` block, then restore the caller's style.

    ``points`` is the font size, as returned by `size.em`.
    """
    fonts = {"font.family": list_font_families(), "font.size": points}
    with matplotlib.rc_context(RC | fonts), warnings.catch_warnings():  # type: ignore[arg-type]
        # `fonts.use_system_fonts` warns once, when the figure is saved.
        warnings.filterwarnings("ignore", r"Glyph .* missing from")
        yield

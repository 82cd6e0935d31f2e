"""The palette shared by figures, the review page and the board. Each colour has one meaning.

Blue, vermillion, orange, yellow and green are from M. Okabe and K. Ito, Color Universal Design,
2008. This module imports no plotting library.
"""

from typing import Final

MASTER: Final = "#0072B2"
REPLICA: Final = "#BFE0F5"
HEALTHY: Final = "#E9F5ED"
"""Users are served; a host or a program is up."""
AT_RISK: Final = "#FBF1C7"
"""Users are served, but without redundancy: the replica is missing or is catching up."""
FAILING_OVER: Final = "#F0E442"
"""A failure is suspected, or a replica is being promoted."""
DEGRADED: Final = "#E69F00"
DOWN: Final = "#D55E00"
SPLIT_BRAIN: Final = "#A4128C"
LOST_WRITES: Final = "#6B3F1D"
PARTITIONED: Final = "#4B5563"
FROZEN: Final = "#B4BDC4"

HARM_COLOURS: Final = {
    "split_brain": SPLIT_BRAIN,
    "writes_lost": LOST_WRITES,
    **dict.fromkeys(("unserved", "downtime", "outage"), DOWN),
}
"""The colour of each harm in every figure, by a word in the keys of its metrics."""

INK: Final = "#1B2227"
MUTED: Final = "#8C8C8C"
"""The colour of background information, as opposed to the main result."""
BASELINE: Final = "#A9B1BA"
"""A bar that is there for comparison: the current design, or the sum of the small causes."""
PALE: Final = "#EDF1F3"
WHITE: Final = "#FFFFFF"

GREEN: Final = "#009E73"
"""The best choice, and requests that are served."""

DESIGNS: Final = ("#7A6FD6", INK, "#CC79A7", "#B08D6E", "#17A2B8", "#332288", "#882255", MUTED)
"""The colours of the designs in a comparison. None is a state colour, and none is green."""

STATE_COLOURS: Final = {
    "master": MASTER,
    "replica": REPLICA,
    "healthy": HEALTHY,
    "at-risk": AT_RISK,
    "failing-over": FAILING_OVER,
    "degraded": DEGRADED,
    "down": DOWN,
    "split-brain": SPLIT_BRAIN,
    "lost-writes": LOST_WRITES,
    "partitioned": PARTITIONED,
    "frozen": FROZEN,
}


def text_colour(fill: str) -> str:
    """Return `WHITE` or `INK`, whichever is legible on a fill such as ``#0072B2``."""
    red, green, blue = bytes.fromhex(fill.removeprefix("#"))
    brightness = 0.3 * red + 0.59 * green + 0.11 * blue
    return WHITE if brightness < 128 else INK


def tint(colour: str, strength: float) -> str:
    """Mix a colour with white; a ``strength`` of 1 leaves it unchanged."""
    channels = bytes.fromhex(colour.removeprefix("#"))
    mixed = bytes(round(255 - strength * (255 - value)) for value in channels)
    return f"#{mixed.hex().upper()}"


def css_variables() -> str:
    """Return a ``:root`` rule with fills (``--master``) and text colours (``--on-master``)."""
    pairs = (
        f"--{state}: {fill}; --on-{state}: {text_colour(fill)};"
        for state, fill in STATE_COLOURS.items()
    )
    return f":root {{ {' '.join(pairs)} }}"

"""A panel's y label serves as its heading, until the caller sets a label of their own."""

from collections.abc import Mapping
from functools import partial
from typing import Any, Final

lazy from matplotlib.artist import getp
lazy from matplotlib.axes import Axes
lazy from matplotlib.text import Text
lazy from matplotlib.transforms import offset_copy

_PROPERTIES: Final = ("transform", "position", "rotation", "ha", "va", "weight")
"""The properties in which a heading differs from an axis label."""


def move_y_label_above(ax: Axes, up_points: float) -> None:
    """Turn the y label into a heading above the axes; the next ``ax.set_ylabel`` undoes that."""
    # matplotlib's own method would centre the heading, and so write it across the plot.
    original = {name: getp(ax.yaxis.label, name) for name in _PROPERTIES}
    vars(ax).setdefault("set_ylabel", partial(_set_axis_label, ax, original))

    above = offset_copy(ax.transAxes, ax.get_figure(root=True), 0, up_points, "points")
    ax.yaxis.set_label_coords(0, 1, above)
    ax.yaxis.label.set(rotation=0, ha="left", va="bottom", weight="bold")


def _set_axis_label(ax: Axes, original: Mapping[str, Any], /, *args: Any, **kwargs: Any) -> Text:
    """Move the y label back beside its axis, and call `Axes.set_ylabel`."""
    vars(ax).pop("set_ylabel", None)
    ax.yaxis.label.set(**original)
    vars(ax.yaxis)["_autolabelpos"] = True  # No public method undoes `set_label_coords`.
    return ax.set_ylabel(*args, **kwargs)

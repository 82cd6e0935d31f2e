"""Split axes into several panels, in a new figure or in a cell of the caller's own figure."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.figures.size import SMALL, em

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.gridspec import SubplotSpec
    from matplotlib.transforms import Bbox

_ATTRIBUTE: Final = "_sengu_split"
"""The attribute of the first panel that holds its `_Split`, which then lives as long as it does."""

_GAP_SHARE: Final = 0.12
"""The gap between panels that no layout engine places, as a share of a panel."""


class _Split(NamedTuple):
    """The added panels, and the place that the first one had to itself."""

    added: list[Axes]
    slot: SubplotSpec | None
    position: Bbox


def split_into_panels(
    ax: Axes, count: int, *, share_y: bool = False, widths: Sequence[float] = ()
) -> list[Axes]:
    """Return ``count`` panels side by side, with these relative ``widths``; the first is ``ax``.

    With ``share_y``, only the first panel labels the y-axis.
    """
    if count == 1:
        return [ax]
    figure = ax.get_figure(root=False)
    assert figure is not None
    split = _Split(added=[], slot=ax.get_subplotspec(), position=ax.get_position(original=True))
    shared = ax if share_y else None

    if split.slot is None:
        first, *others = _divide(split.position, count)
        ax.set_position(first)
        split.added.extend(figure.add_axes(box, sharey=shared) for box in others)
    else:
        grid = split.slot.subgridspec(1, count, wspace=0, width_ratios=widths or None)
        ax.set_subplotspec(grid[0])
        split.added.extend(figure.add_subplot(grid[n], sharey=shared) for n in range(1, count))
    setattr(ax, _ATTRIBUTE, split)

    for panel in split.added:
        panel.tick_params(labelsize=SMALL * em(ax), labelleft=not share_y)
    return [ax, *split.added]


def _divide(box: Bbox, count: int) -> list[tuple[float, float, float, float]]:
    """Return the left, bottom, width and height of each panel."""
    share = 1 / (count + (count - 1) * _GAP_SHARE)
    steps = [number * share * (1 + _GAP_SHARE) for number in range(count)]
    return [(box.x0 + step * box.width, box.y0, share * box.width, box.height) for step in steps]


def list_panels(ax: Axes) -> list[Axes]:
    """Return the axes, followed by the panels that were split off them."""
    split: _Split | None = getattr(ax, _ATTRIBUTE, None)
    return [ax] if split is None else [ax, *split.added]


def join_panels(ax: Axes) -> None:
    """Undo `split_into_panels`, so that the axes can be drawn on again."""
    split: _Split | None = vars(ax).pop(_ATTRIBUTE, None)
    if split is None:
        return
    for panel in split.added:
        if panel.get_figure(root=False) is not None:
            panel.remove()
    if split.slot is None:
        ax.set_position(split.position)
    else:
        ax.set_subplotspec(split.slot)

"""Split axes into several panels, in a new figure or in a cell of the caller's own figure."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, Final, NamedTuple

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
    ax: Axes,
    count: int,
    *,
    stacked: bool = False,
    share_y: bool = False,
    widths: Sequence[float] = (),
) -> list[Axes]:
    """Return ``count`` panels side by side, or ``stacked`` on one x-axis; the first is ``ax``.

    With ``share_y``, only the first panel labels the y-axis.
    """
    if count == 1:
        return [ax]
    figure = ax.get_figure(root=False)
    assert figure is not None
    split = _Split(added=[], slot=ax.get_subplotspec(), position=ax.get_position(original=True))
    shared: dict[str, Any] = {"sharex": ax if stacked else None, "sharey": ax if share_y else None}

    if split.slot is None:
        first, *others = _divide(split.position, count, stacked=stacked)
        ax.set_position(first)
        split.added.extend(figure.add_axes(box, **shared) for box in others)
    else:
        rows, columns = (count, 1) if stacked else (1, count)
        grid = split.slot.subgridspec(
            rows, columns, hspace=0, wspace=0, width_ratios=widths or None
        )
        ax.set_subplotspec(grid[0])
        split.added.extend(figure.add_subplot(grid[n], **shared) for n in range(1, count))
    setattr(ax, _ATTRIBUTE, split)

    panels = [ax, *split.added]
    for panel in split.added:
        panel.tick_params(labelsize=SMALL * em(ax), labelleft=not share_y)
    if stacked:
        for panel in panels[:-1]:
            panel.tick_params(labelbottom=False)
    return panels


def _divide(box: Bbox, count: int, *, stacked: bool) -> list[tuple[float, float, float, float]]:
    """Return the left, bottom, width and height of each panel, in reading order."""
    share = 1 / (count + (count - 1) * _GAP_SHARE)
    steps = [number * share * (1 + _GAP_SHARE) for number in range(count)]
    if stacked:
        height = share * box.height
        return [(box.x0, box.y1 - step * box.height - height, box.width, height) for step in steps]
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
    ax.tick_params(labelbottom=True)
    if split.slot is None:
        ax.set_position(split.position)
    else:
        ax.set_subplotspec(split.slot)

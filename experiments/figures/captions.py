"""A user's own title, labels and notes, which replace the generated ones of any figure.

They are attached to the axes before anything is drawn, since the layout depends on them.
"""

from typing import Final, NamedTuple
from weakref import WeakKeyDictionary

lazy from matplotlib.axes import Axes


class Captions(NamedTuple):
    """The replacements.

    Attributes:
        title, x_label: "" keeps the generated text.
        headings: the heading of each panel; "" keeps the generated one.
        subtitle: a line below the title; no figure has one of its own.
        footnote: None keeps the generated text, and "" removes it.
    """

    title: str = ""
    subtitle: str | None = None
    footnote: str | None = None
    x_label: str = ""
    headings: tuple[str, ...] = ()


GENERATED: Final = Captions()

_BY_AXES: Final[WeakKeyDictionary[Axes, Captions]] = WeakKeyDictionary()


def attach_captions(ax: Axes, captions: Captions) -> Axes:
    """Set the captions of the next plot on these axes, and return them."""
    _BY_AXES[ax] = captions
    return ax


def get_captions(ax: Axes) -> Captions:
    """Return the captions of the plot on these axes."""
    return _BY_AXES.get(ax, GENERATED)

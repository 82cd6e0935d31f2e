"""matplotlib's constrained layout, for figures whose title spans several panels."""

from typing import Any

from matplotlib.layout_engine import ConstrainedLayoutEngine
lazy from matplotlib.figure import Figure


class SpanningTitleLayout(ConstrainedLayoutEngine):
    """A constrained layout that ignores sengu's titles; `labels.set_heading` reserves their height.

    The original counts the middle of a title as part of its panel, and moves the next one aside.
    """

    def execute(self, fig: Figure) -> Any:
        """Lay out the figure while its titles are hidden."""
        titles = []
        for ax in fig.axes:
            for artist in ax.get_children():
                if artist.get_gid() == "title" and artist.get_visible():
                    titles.append(artist)

        for title in titles:
            title.set_visible(False)
        try:
            return super().execute(fig)
        finally:
            for title in titles:
                title.set_visible(True)

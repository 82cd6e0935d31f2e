"""The means of a study's finished points, which a terminal shows below the progress bar."""

from collections.abc import Sequence

from rich.text import Text

from sengu.experiments.estimate.annual.amounts import write_mean
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.results.metrics import HARM
lazy from sengu.experiments.display.progress import Progress
lazy from sengu.experiments.study.plan import StudyPoint


class InterimMeans:
    """A line for each finished point, if the study has several."""

    def __init__(self, points: Sequence[StudyPoint], progress: Progress) -> None:
        self._has_several_points = len(points) > 1
        self._has_several_profiles = len({point.profile_name for point in points}) > 1
        self._progress = progress
        self._lines: list[str] = []

    def add(self, point: StudyPoint, year: YearlyTotal) -> None:
        """Show the final means of a point."""
        if not self._has_several_points:
            return

        name = point.design_name
        if self._has_several_profiles:
            name += f" under {point.profile_name}"
        means = [f"{metric.name} {write_mean(year, metric).estimate}" for metric in HARM]
        self._lines.append(f"{name}: {', '.join(means)}")

        text = Text("\n".join(self._lines))
        self._progress.show(lambda: text)

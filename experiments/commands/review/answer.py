"""Write the review page, and format the terminal output of `sengu review`."""

from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final

lazy from rich.table import Table

from sengu.experiments.api.answer import Answer
from sengu.experiments.commands.base.default_outputs import choose_output
from sengu.experiments.commands.base.studies import derive_exit_status
from sengu.experiments.commands.review.appendix import render_images
from sengu.experiments.commands.review.included import IncludedStudy
from sengu.experiments.commands.review.page import render_page
from sengu.experiments.commands.review.review import Review, add_changes
from sengu.experiments.display.progress import print_status_once, warn_caller
from sengu.experiments.display.rendering import Verbatim, format_paragraph
from sengu.experiments.phrases import pluralise
from sengu.experiments.results.atomic_write import atomic_write, is_special_file
from sengu.experiments.results.seal import add_seal
from sengu.experiments.study.execution import Execution
from sengu.experiments.text.estimates.assumed_rates import (
    describe_profile_guess,
    describe_profile_mismatch,
)

DEFAULT_PAGE: Final = "review.html"


class Page(Answer):
    """A review page that has been written.

    Attributes:
        path: the path of the HTML file.
        results: the results of its main study.
    """

    def __init__(self, path: Path, review: Review) -> None:
        self.path = path
        self.results = review.results
        self._review = review

        # The exit status is that of the first study of --sensitivity that failed, if any did.
        self.ending = self.results.ending
        for variation in review.variations.values():
            status = derive_exit_status(variation)
            if status.exit_code:
                self.ending = status
                break

    def parts(self) -> Iterable[Table | str]:
        """Yield the SLO and ``--decide`` verdicts, notes on the inputs, and the file name."""
        review = self._review
        slo_verdicts = [slo.text for slo in self.results.slo_results]
        yield from format_paragraph([*slo_verdicts, *self.results.decisions])

        if review.plan.is_profile_guessed:
            yield from describe_profile_guess(review.specs.values())
        else:
            design = review.specs[review.subject]
            for name, profile in review.profiles.items():
                yield from describe_profile_mismatch(design, name, profile)

        for study in review.plan.included:
            yield from _describe_outdated(study)

        years = f", {review.years} years each" if review.stored.has_years else ""
        yield f"{self.path}: {pluralise(len(review.designs), 'design')}{years}"

    def json(self) -> object:
        """Return the file name and the results."""
        return {"page": str(self.path), "results": self.results.json()}


def _describe_outdated(study: IncludedStudy) -> Iterator[str]:
    """Yield a warning and the command that repeats a study; nothing unless it is outdated."""
    if not study.differences:
        return

    first, *others = study.differences
    changes = f"{first}; and {len(others)} more" if others else first
    warning = f"The study {study.directory} is outdated ({changes})."
    if study.command:
        yield f"{warning} To repeat it:"
        yield Verbatim(f"  {study.command}")
    else:
        yield f"{warning} `sengu show` prints the designs that it simulated."


def write_page(review: Review, named: Path | str | None, execution: Execution) -> Page:
    """Save a review at once, and again with its changes. A pipe gets only the final page."""
    images = render_images(review)
    out = Path(named or DEFAULT_PAGE)

    def save(current: Review) -> None:
        page = render_page(current, images)

        # The default file is checked again, because the user may have edited it in the meantime.
        with atomic_write(choose_output(named, DEFAULT_PAGE)) as temporary:
            temporary.write_bytes(add_seal(page.encode()))

    if not review.plan.no_fixes:
        if not is_special_file(out):
            save(review)
            print_status_once(f"{out} is ready; simulating changes to add to it (Ctrl-C keeps it)")
        review = add_changes(review, execution)
    save(review)

    for study in review.plan.included:
        if study.differences:
            warn_caller("\n".join(_describe_outdated(study)))
    return Page(out, review)

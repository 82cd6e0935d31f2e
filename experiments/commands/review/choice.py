"""The title of a page on several designs: the headline of their scorecard, and its remarks."""

from typing import NamedTuple

from sengu.experiments.commands.review.avoided_findings import list_avoided_findings
from sengu.experiments.commands.review.review import Review
from sengu.experiments.phrases import join_words


class PageVerdict(NamedTuple):
    """The title of the page, and the lines below its scorecard, each with a label."""

    title: str
    lines: list[tuple[str, str]]


def choose_design(review: Review) -> PageVerdict:
    """Return the headline, the cautions, the main cause, and the flaws that no figure includes."""
    scorecard = review.scorecard
    assert review.conclusion is not None

    lines = [("Caution", caution) for caution in scorecard.cautions]
    if scorecard.cause:
        lines.append(("Cause", scorecard.cause))

    avoided = list_avoided_findings(review) if review.conclusion.best else []
    for finding, _, rivals in avoided:
        lines.append(
            (
                "Not in these figures",
                f"{finding.title} This does not apply to {join_words(rivals)}.",
            )
        )
    return PageVerdict(scorecard.headline, lines)

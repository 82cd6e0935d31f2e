"""The title of a page on several designs: the conclusion of `compare`, and its reasons."""

from typing import NamedTuple

from sengu.experiments.commands.review.avoided_findings import list_avoided_findings
from sengu.experiments.estimate.conclusion.difference_sources import explain_differences
from sengu.experiments.phrases import QUOTED, join_words
from sengu.experiments.text.conclusion.headline import state_conclusion
from sengu.experiments.text.conclusion.names import Names
from sengu.experiments.text.conclusion.text import word_choice
lazy from sengu.experiments.commands.review.review import Review


class PageVerdict(NamedTuple):
    """The title of the page, and the lines below it, each with a label such as "Why"."""

    title: str
    lines: list[tuple[str, str]]


def choose_design(review: Review) -> PageVerdict:
    """Return the headline of the conclusion as the title, and its fields below it."""
    conclusion = review.conclusion
    assert conclusion is not None
    names = Names(conclusion)
    headline = state_conclusion(conclusion, names)
    title = headline.join() or "The simulation does not show that one design is better"
    if len(conclusion.choices) > 1:
        by_profile = {choice.profile: word_choice(choice, names) for choice in conclusion.choices}
        lines = [(f"Under {name}", statement.join()) for name, statement in by_profile.items()]
        return PageVerdict(title, lines)

    choice = conclusion.main
    statement = word_choice(choice, names)
    years = {design: year for (design, _), year in review.annual.items()}

    lines = [("Compared", statement.comparison)] if statement.fields else []
    lines += [(label, "; ".join(facts)) for label, facts in statement.fields.items()]
    lines += [("Cause", source) for source in explain_differences(choice, years)]
    if choice.leader and (losses := _list_losses_survived_alone(review, choice.leader.name)):
        leader = QUOTED.format(choice.leader.name)
        lines.append((f"Only {leader}", f"survives the loss of any {' or '.join(losses)}"))
    if statement.remarks:
        lines.append(("Notes", " ".join(statement.remarks)))

    avoided = list_avoided_findings(review) if conclusion.best else []
    for finding, _, rivals in avoided:
        lines.append(("Not in these figures", f"{finding.title} Not so in {join_words(rivals)}."))
    if avoided:
        title = f"{headline.verdict} by the annual figures, which omit one of its flaws"
    return PageVerdict(title, lines)


def _list_losses_survived_alone(review: Review, leader: str) -> list[str]:
    """Return the kinds of loss that only the leader survives, since a mean hides that."""
    survived = {name: design.survived_losses for name, design in review.designs.items()}
    own = survived.pop(leader)
    return [loss for loss in own if not any(loss in losses for losses in survived.values())]

"""Summary of the outcome table of several designs, as sentences."""

from collections.abc import Iterator
from typing import Final

from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.result_words import name_worst_share
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.phrases import QUOTED, join_words
lazy from sengu.experiments.text.outcomes.outcome_table import OutcomeTable

SMALL_SHARE: Final = 0.2
"""Heuristic: a share of users that is too small to distinguish designs."""


def list_differing_lines(table: OutcomeTable) -> Iterator[str]:
    """Yield each printed line of a fault in which the designs clearly differ, with its cells."""
    names = [QUOTED.format(name) for name in table.names]
    for line in table.lines:
        if len(set(line.texts)) > 1 and any(row.differs for row in line.rows):
            cells = [f"with {name}, {text}" for name, text in zip(names, line.texts, strict=True)]
            yield f"{line.label}: {'; '.join(cells)}."


def warn_of_threshold(table: OutcomeTable) -> Iterator[str]:
    """Warn if the loss of one application server is downtime in only some of the designs."""
    for row in table.rows:
        outcomes = {
            QUOTED.format(name): cell.initial.outcome
            for name, cell in zip(table.names, row.cells, strict=True)
            if cell
        }
        if not all(map(_is_minor, outcomes.values())):
            continue

        counted = []
        not_counted = []
        for name, outcome in outcomes.items():
            summary = summarise(outcome)
            if summary.is_lasting:
                counted.append(f"{name_worst_share(summary)} with {name}")
            else:
                not_counted.append(name)

        if counted and not_counted:
            yield (
                f"A fault affects only the users of some servers: {join_words(counted)}, which "
                f"counts as downtime. With {join_words(not_counted)}, their share is too small to "
                "count (down-below). Less downtime for this reason does not mean a better service."
            )
            return


def _is_minor(outcome: FaultOutcome) -> bool:
    """Return whether a fault affects at most the users of one of many application servers."""
    if outcome.harmless:
        return True

    users = outcome.unserved
    affects_few_users = users.hosts == (outcome.mode.fault.host,) and users.share <= SMALL_SHARE
    harms_data = outcome.split_brain_s > 0 or outcome.writes_lost >= 1
    return affects_few_users and not harms_data

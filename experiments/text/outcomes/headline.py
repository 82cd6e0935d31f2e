"""The headline of a figure or of pairs. It counts the rows, so it cannot contradict them."""

from collections.abc import Sequence

from sengu.experiments.outcomes.durations import NO_TIME
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.fault_result import FaultResult
from sengu.experiments.outcomes.result_words import UNTIL_AN_OPERATOR_ACTS, write_duration
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.phrases import pluralise


def headline(outcomes: Sequence[FaultOutcome], design: str) -> str:
    """Summarise the harmful faults in one sentence, without a final full stop."""
    if not outcomes:
        return f"{design}: no single fault does harm"

    rows = [summarise(outcome) for outcome in outcomes]
    are_pairs = len(outcomes[0].parts) > 1
    if are_pairs:
        return f"{design}: {_describe_pairs(rows)}"
    if not any(row.is_lasting for row in rows):
        return f"{design} {_describe_recovery(rows)}"

    clauses: list[str] = []
    for ending, count in _count_lasting(rows).items():
        if clauses:
            clauses.append(f"{count} {ending}")
        else:
            verb = "lasts" if count == 1 else "last"
            clauses.append(f"{pluralise(count, 'single fault')} {verb} {ending}")
    return f"{design}: {', '.join(clauses)}"


def _count_lasting(rows: Sequence[FaultResult]) -> dict[str, int]:
    """Count the faults with a lasting harm by how it ends, in words; the worse ending is first."""
    lasting = [row for row in rows if row.is_lasting]
    manual = sum(map(_ends_with_operator, lasting))
    counts = {UNTIL_AN_OPERATOR_ACTS: manual, "until repaired": len(lasting) - manual}
    return {ending: count for ending, count in counts.items() if count}


def _ends_with_operator(row: FaultResult) -> bool:
    """Return whether an operator ends a lasting harm, or no harm waits for the repair."""
    is_worked_around = bool(row.yields_to_operator) and row.worst_split_brain.is_brief
    return row.recovery == "by a person" or is_worked_around


def _describe_pairs(rows: Sequence[FaultResult]) -> str:
    """Return the headline of a table of pairs of faults."""
    verb = "does" if len(rows) == 1 else "do"
    text = f"{pluralise(len(rows), 'pair')} of faults {verb} more harm than each alone"

    lasting = [f"{count} {ending}" for ending, count in _count_lasting(rows).items()]
    if lasting:
        text += f": {'; '.join(lasting)}"
    return text


def _describe_recovery(rows: Sequence[FaultResult]) -> str:
    """Return the headline of a design that always recovers by itself."""
    longest = max(row.longest_harm for row in rows)
    if longest.ends == NO_TIME:
        text = "keeps serving users after every single fault"
    else:
        text = f"recovers from every single fault by itself, within {write_duration(longest)}"

    unprotected = sum(row.is_unprotected for row in rows)
    if unprotected:
        text += f"; {unprotected} leave it unprotected"
    return text

"""The order of the findings, and the choice of those that are printed by default."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from operator import attrgetter, itemgetter

from sengu.experiments.fmea.findings import SHOWN, Finding
from sengu.experiments.fmea.harm_groups import ANNUAL_HARMS, is_negligible
from sengu.experiments.study.analysis.materiality import (
    ANNUAL_SHARE,
    MANY_WRITES,
    NOTEWORTHY,
    WEIGHTS_S,
)


def rank_findings(
    weaknesses: Sequence[Finding], rated: Sequence[Finding] = (), worst_loss: Finding | None = None
) -> list[Finding]:
    """Return one finding for each root cause: the costliest first, then those without a rate.

    A finding's cost is that of all its faults.

    As far as there is room, the first `SHOWN` include the ``worst_loss`` of a host or site, a flaw,
    and the largest source of each harm that matters. A limit with a small part of the annual harm
    gives its place among them to any flaw. A few dozen lost writes a year come last, and only if
    they are a flaw.
    """
    least_s = ANNUAL_SHARE * sum(finding.weighted_s for finding in rated)

    def is_minor(finding: Finding) -> bool:
        return not (finding.is_flaw or (finding.annual and finding.weighted_s >= least_s))

    ranked = [finding for finding in rated if finding.is_flaw or not _is_trivial(finding)]
    ranked.sort(key=attrgetter("weighted_s"), reverse=True)
    _add_weaknesses(ranked, weaknesses)
    required = [_add_loss(ranked, worst_loss)] if worst_loss else []
    ranked.sort(key=lambda finding: (finding.assumed, _is_trivial(finding), is_minor(finding)))
    main = sorted(_list_main_sources(ranked, least_s), key=itemgetter(0), reverse=True)
    required += (finding for _, finding in main)
    first_flaw = [finding for finding in ranked if finding.is_flaw][:1]
    if not any(finding.is_flaw for finding in required):
        required[:0] = first_flaw
    numbers = [*dict.fromkeys(map(ranked.index, (*required, *first_flaw, *ranked)))]
    shown = sorted(
        numbers[:SHOWN],
        key=lambda number: (ranked[number].assumed, not ranked[number].annual, number),
    )
    return [ranked[number] for number in (*shown, *sorted(numbers[SHOWN:]))]


def covers(known: Finding, weakness: Finding) -> bool:
    """Return whether a weakness would only repeat a finding."""
    if weakness.inherent and not known.annual:
        return weakness.inherent == known.inherent
    is_lossier = known.outcome.writes_lost < MANY_WRITES <= weakness.outcome.writes_lost
    if is_lossier and weakness.annual and weakness.annual.group.harm == "lost writes":
        return False
    if known.incident and weakness.is_flaw and weakness.reason:
        return is_example_for(known, weakness)  # Otherwise no fix could be tried for the weakness.
    is_as_bad = known.is_flaw >= weakness.is_flaw
    return bool(known.known_cause) and weakness.root_cause in known.root_causes and is_as_bad


def explains(known: Finding, loss: Finding) -> bool:
    """Return whether a finding states every cause of a fatal loss, for one of its data stores."""
    has_causes = loss.reason.mechanisms <= known.known_cause.mechanisms
    has_store = not loss.stores or not loss.stores.isdisjoint(known.stores)
    return covers(known, loss) and has_causes and has_store


def _add_weaknesses(ranked: list[Finding], weaknesses: Sequence[Finding]) -> None:
    """Append each weakness, or add its faults to the finding that covers it."""
    for weakness in sorted(weaknesses, key=lambda each: (not each.is_flaw, each.is_rare)):
        index = next((n for n, known in enumerate(ranked) if covers(known, weakness)), None)
        if index is None:
            ranked.append(weakness)
        elif ranked[index].incident and is_example_for(ranked[index], weakness):
            known = ranked[index]
            ranked[index] = weakness._replace(annual=known.annual, repeats=known.repeats)
        elif ranked[index].annual:
            ranked[index] = _add_faults(ranked[index], weakness)


def is_example_for(known: Finding, flaw: Finding) -> bool:
    """Return whether a flaw's trials show a finding's very cause, and so can serve to try fixes."""
    is_same_cause = flaw.reason.mechanisms == known.known_cause.mechanisms
    return (
        flaw.is_flaw and flaw.harm == known.harm and is_same_cause and flaw.stores == known.stores
    )


def _add_loss(ranked: list[Finding], loss: Finding) -> Finding:
    """Add a fatal loss to the finding that explains it, or else as a finding; return that one."""
    for is_same in (Finding.has_example_of, explains):
        for index, known in enumerate(ranked):
            if known.annual and is_same(known, loss):
                ranked[index] = known._replace(fatal_loss=loss)
                return ranked[index]

    for index, known in enumerate(ranked):
        if not known.annual and covers(known, loss):
            ranked[index] = _add_faults(loss, known) if known.placement == loss.placement else loss
            return ranked[index]

    ranked.append(loss)
    return loss


def _add_faults(finding: Finding, other: Finding) -> Finding:
    members = {each.mode: each for each in (*finding.outcomes, *other.outcomes)}
    return finding._replace(others=tuple(members.values())[1:])


def _list_main_sources(
    findings: Sequence[Finding], least_s: float
) -> Iterator[tuple[float, Finding]]:
    """Yield the largest finding of each harm that matters, after that harm's weighted amount."""
    for harm, name in ANNUAL_HARMS.items():
        amounts = [
            (WEIGHTS_S[name] * finding.amounts[harm], finding)
            for finding in findings
            if (annual := finding.annual) and harm in finding.amounts
            if harm == "outage" or not is_negligible(harm, annual.totals)
        ]
        if not amounts:
            continue
        amount_s, largest = max(amounts, key=itemgetter(0))
        is_costly = largest.is_flaw or largest.weighted_s >= least_s
        if harm != "lost writes" or (is_costly and not _is_trivial(largest)):
            yield amount_s, largest


def _is_trivial(finding: Finding) -> bool:
    """Return whether a finding is about a few dozen lost writes a year."""
    if finding.loses_all_data or [*finding.amounts] != ["lost writes"]:
        return False
    return finding.amounts["lost writes"] < NOTEWORTHY["writes_lost"]

"""The order of the findings, and the choice of those that are printed by default."""

from collections.abc import Sequence
from typing import NamedTuple

from sengu.experiments.assessment.findings.finding import SHOWN, Finding
from sengu.experiments.assessment.incidents.harm_groups import METRIC_OF_HARM, is_negligible
from sengu.experiments.estimate.decisions.materiality import ANNUAL_SHARE
from sengu.experiments.results.margins import MANY_WRITES, NOTEWORTHY
from sengu.experiments.results.metrics import WRITES_LOST
from sengu.experiments.simulation.trials.causes import HarmKind


class _HarmSource(NamedTuple):
    """A finding, and its annual amount of one harm as seconds of downtime."""

    finding: Finding
    weighted_s: float


def rank_findings(
    weaknesses: Sequence[Finding], rated: Sequence[Finding] = (), worst_loss: Finding | None = None
) -> list[Finding]:
    """Return one finding for each root cause: the costliest first, then those without a rate.

    A finding's cost is that of all its faults.

    As far as there is room, the first `SHOWN` include the ``worst_loss`` of a host or site, a flaw,
    and the largest source of each harm that matters. A limit with a small part of the annual harm
    gives its place among them to any flaw. A few dozen lost writes a year come last, and only if
    they are a flaw, or could be mistaken for the losses of a split brain.
    """
    least_s = ANNUAL_SHARE * sum(finding.weighted_s for finding in rated)

    ranked = [finding for finding in rated if _is_worth_listing(finding)]
    ranked.sort(key=lambda finding: finding.weighted_s, reverse=True)
    _add_weaknesses(ranked, weaknesses)

    required = []
    if worst_loss:
        required.append(_add_loss(ranked, worst_loss))

    # False sorts first, and the sort is stable: these move back, and the rest keep their order.
    ranked.sort(
        key=lambda finding: (finding.assumed, _is_trivial(finding), _is_minor(finding, least_s))
    )
    required += _list_main_sources(ranked, least_s)

    # One flaw is always shown, even if the required findings would take all places.
    first_flaw = next((finding for finding in ranked if finding.is_flaw), None)
    if first_flaw and any(finding.is_flaw for finding in required):
        required.append(first_flaw)
    elif first_flaw:
        required.insert(0, first_flaw)

    return _move_into_view(ranked, required)


def _move_into_view(ranked: Sequence[Finding], required: Sequence[Finding]) -> list[Finding]:
    """Reorder the findings so that the first `SHOWN` include as many ``required`` ones as fit."""
    ranks_by_priority: list[int] = []
    for finding in (*required, *ranked):
        rank = ranked.index(finding)
        if rank not in ranks_by_priority:
            ranks_by_priority.append(rank)

    def display_order(rank: int) -> tuple[bool, bool, int]:
        finding = ranked[rank]
        return finding.assumed, finding.annual is None, rank

    shown = sorted(ranks_by_priority[:SHOWN], key=display_order)
    hidden = sorted(ranks_by_priority[SHOWN:])
    return [ranked[rank] for rank in shown + hidden]


def covers(known: Finding, weakness: Finding) -> bool:
    """Return whether a weakness would only repeat a finding."""
    if weakness.inherent and not known.annual:
        return weakness.inherent == known.inherent

    # An example that loses few writes cannot stand for annual incidents that lose many.
    loses_many_more = known.outcome.writes_lost < MANY_WRITES <= weakness.outcome.writes_lost
    is_annual_loss = weakness.annual is not None and weakness.annual.group.harm == "lost writes"
    if loses_many_more and is_annual_loss:
        return False

    if known.incident and weakness.is_flaw and weakness.reason:
        return is_example_for(known, weakness)  # Otherwise no fix could be tried for the weakness.

    if weakness.is_flaw and not known.is_flaw:
        return False
    return bool(known.known_cause) and weakness.root_cause in known.root_causes


def explains(known: Finding, loss: Finding) -> bool:
    """Return whether a finding states every cause of a fatal loss, for one of its data stores."""
    has_causes = loss.reason.mechanisms <= known.known_cause.mechanisms
    has_store = not loss.stores or not loss.stores.isdisjoint(known.stores)
    return covers(known, loss) and has_causes and has_store


def is_example_for(known: Finding, flaw: Finding) -> bool:
    """Return whether a flaw's trials show a finding's very cause, and so can serve to try fixes."""
    if not flaw.is_flaw or flaw.harm != known.harm:
        return False

    has_same_cause = flaw.reason.mechanisms == known.known_cause.mechanisms
    return has_same_cause and flaw.stores == known.stores


def _add_weaknesses(ranked: list[Finding], weaknesses: Sequence[Finding]) -> None:
    """Append each weakness, or add its faults to the finding that covers it."""
    flaws_first = sorted(weaknesses, key=lambda weakness: (not weakness.is_flaw, weakness.is_rare))
    for weakness in flaws_first:
        index = _find_covering(ranked, weakness)
        if index is None:
            ranked.append(weakness)
            continue

        known = ranked[index]
        if known.incident and is_example_for(known, weakness):
            # The finding has no trial, so the weakness takes over its annual incidents.
            ranked[index] = weakness._replace(annual=known.annual, repeats=known.repeats)
        elif known.annual:
            ranked[index] = _add_faults(known, weakness)


def _find_covering(ranked: Sequence[Finding], weakness: Finding) -> int | None:
    """Return the index of the first finding that covers a weakness, if there is one."""
    for index, known in enumerate(ranked):
        if covers(known, weakness):
            return index
    return None


def _add_loss(ranked: list[Finding], loss: Finding) -> Finding:
    """Add a fatal loss to the finding that explains it, or else as a finding; return that one."""
    # Among the findings with a rate, prefer one whose example is this very loss.
    for matches in (Finding.has_example_of, explains):
        for index, known in enumerate(ranked):
            if known.annual and matches(known, loss):
                ranked[index] = known._replace(fatal_loss=loss)
                return ranked[index]

    # A finding without a rate gives its place to the loss.
    for index, known in enumerate(ranked):
        if not known.annual and covers(known, loss):
            if known.placement == loss.placement:
                loss = _add_faults(loss, known)
            ranked[index] = loss
            return loss

    ranked.append(loss)
    return loss


def _add_faults(finding: Finding, other: Finding) -> Finding:
    """Return a finding with the trials of another's faults added, each fault once."""
    by_mode = {outcome.mode: outcome for outcome in (*finding.outcomes, *other.outcomes)}
    _own, *others = by_mode.values()
    return finding._replace(others=tuple(others))


def _list_main_sources(findings: Sequence[Finding], least_s: float) -> list[Finding]:
    """Return the largest finding of each harm that matters, the costliest harm first."""
    sources = []
    for harm in METRIC_OF_HARM:
        source = _find_main_source(findings, harm)
        if source is None:
            continue

        is_costly = source.finding.is_flaw or source.finding.weighted_s >= least_s
        if harm == "lost writes" and (not is_costly or _is_trivial(source.finding)):
            continue
        sources.append(source)

    sources.sort(key=lambda source: source.weighted_s, reverse=True)
    return [source.finding for source in sources]


def _find_main_source(findings: Sequence[Finding], harm: HarmKind) -> _HarmSource | None:
    """Return the largest finding of a harm; None if it has none, or does not matter."""
    sources = []
    for finding in findings:
        if finding.annual is None or harm not in finding.amounts:
            continue
        if harm != "outage" and is_negligible(harm, finding.annual.totals):
            continue

        weight_s = finding.annual.priorities.get_weight_s(METRIC_OF_HARM[harm])
        weighted_s = weight_s * finding.amounts[harm]
        sources.append(_HarmSource(finding=finding, weighted_s=weighted_s))
    return max(sources, key=lambda source: source.finding.amounts[harm], default=None)


def _is_worth_listing(finding: Finding) -> bool:
    return finding.is_flaw or finding.outcome.split_brain_s > 0 or not _is_trivial(finding)


def _is_minor(finding: Finding, least_s: float) -> bool:
    """Return whether a finding is no flaw, and has no rate or costs less than ``least_s``."""
    if finding.is_flaw:
        return False
    return finding.annual is None or finding.weighted_s < least_s


def _is_trivial(finding: Finding) -> bool:
    """Return whether a finding is about a few dozen lost writes a year."""
    if finding.loses_all_data or list(finding.amounts) != ["lost writes"]:
        return False
    return finding.amounts["lost writes"] < NOTEWORTHY[WRITES_LOST]

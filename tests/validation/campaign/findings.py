"""The findings must explain the annual figures, and all commands must choose alike."""

import re
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

import numpy as np

import sengu
from sengu.experiments.assessment.findings.finding import SHOWN
from sengu.experiments.assessment.incidents.harm_groups import METRIC_OF_HARM, SEVERE, HarmGroup
from sengu.experiments.commands.board.year import describe_yearly_change
from sengu.experiments.estimate.annual.distribution import DrawnYears
from sengu.experiments.estimate.annual.harm import MEASURED, WEIGHTS_S
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.outcomes.fault_result import FATAL
from sengu.experiments.outcomes.trial_summary import TrialSummary, summarise
from sengu.experiments.results.margins import NEGLIGIBLE, NOTEWORTHY
from sengu.experiments.results.wording import cause_label
from sengu.experiments.text.outcomes.replay_commands import finding_command
from sengu.experiments.text.outcomes.source_table import OTHERS, list_share_rows, split_by_source
from tests.support.claim_audit import replay_command
from tests.support.generated_designs import to_yaml
from tests.support.generated_profiles import generate_profile
from tests.support.single_faults import analyse_under
from tests.support.store_causes import list_false_causes
from tests.validation.campaign.cases import Case, Disagreement, Figures
from tests.validation.campaign.negations import check_negations, count_unidentified
from tests.validation.campaign.paired import choose_alternative
lazy from sengu.experiments.assessment.analysis import Analysis
lazy from sengu.experiments.assessment.findings.finding import Finding
lazy from sengu.experiments.estimate.annual.estimate import YearlyTotal
lazy from sengu.experiments.outcomes.fault_outcome import FaultOutcome
lazy from sengu.experiments.simulation.trials.causes import HarmKind

_MAJOR: Final = 0.4
"""A finding with this share of the downtime must have a counterpart in a renamed design."""


def check_findings(case: Case) -> Figures:
    """Check the findings under a shipped profile or, for odd seeds, a generated one."""
    design, profile = case.load(), case.short_profile()
    if case.seed % 2:
        profile = sengu.profile(generate_profile(case.seed, case.document))
    analysis, year = analyse_under(design, profile.spec)
    unidentified = count_unidentified(analysis, year)
    negations = check_negations(analysis, design)
    _check_main_sources(analysis, year)
    _check_shares(analysis, year)
    check_screen(analysis, year)
    rated = [finding for finding in analysis.findings if finding.annual]
    for finding in rated:
        _check_frequency(finding, year)
    for finding in analysis.findings:
        check_causes(finding, design)
    with TemporaryDirectory() as directory:
        path = Path(directory, "design.yaml")
        path.write_text(to_yaml(case.document))
        for finding in (
            each for each in analysis.findings[:SHOWN] if each.reason and each.harm in SEVERE
        ):
            harms = replay_command(command := finding_command(finding, [str(path)]))
            if harms is None or harms[finding.harm] < 0.9 * finding.amount:
                raise Disagreement("an example does not replay", f"{command}: {harms}")
            if re.search("lost|loses its writes", finding.effect) and not harms["lost writes"]:
                raise Disagreement("an example loses no writes", f"{command}: {finding.effect}")
    _check_renamed(case, profile, analysis)
    several = sum(bool(finding.reason.factors) for finding in analysis.findings)
    return {
        "findings": len(rated),
        "unexplained": unidentified,
        "negations": negations,
        "several causes": several,
        "pairs": sum(finding.is_pair for finding in rated),
    }


def check_screen(analysis: Analysis, year: YearlyTotal) -> None:
    """Check that the verdict, the table of sources and the printed findings agree."""
    shown = analysis.findings[:SHOWN]
    fatal = [
        loss.outcome.fault for loss in analysis.verdict.survival.losses if _is_usual(loss.outcome)
    ]
    if fatal and not any(map(_states_fatal_loss, shown)):
        raise Disagreement("no fatal loss is a finding", str(fatal))
    labels, amounts = split_by_source([year], findings=shown)
    for finding in shown:
        for name in re.findall(r"\((?:part of )?([\w-]+)\)[:,.]", finding.heading):
            if (finding.annual or name == finding.part_of) and cause_label(name) not in labels:
                raise Disagreement("a finding has no source", f"{finding.heading} {labels}")
    for harm, (column,) in amounts.items():
        if sum(column) >= NOTEWORTHY[harm] and labels[np.argmax(column)] == OTHERS:
            raise Disagreement("the other faults are the largest source", harm.name)


def _states_fatal_loss(finding: Finding) -> bool:
    loss = finding.fatal_loss or finding
    return bool(loss.reason) and _is_fatal_loss(loss.outcome)


def _is_usual(outcome: FaultOutcome) -> bool:
    """Return whether a loss is fatal so often that the trials behind the findings must show it."""
    return any(map(TrialSummary(outcome).is_usual, FATAL)) and _is_fatal_loss(outcome)


def _is_fatal_loss(outcome: FaultOutcome) -> bool:
    is_loss = len(outcome.mode.faults) == 1 and outcome.mode.fault.is_loss
    return is_loss and not summarise(outcome).longest_harm.is_brief


def check_causes(finding: Finding, design: sengu.Design) -> None:
    """Check that each store that fails has its own cause, and that no other store has one."""
    if problems := [*list_false_causes(finding, design)]:
        raise Disagreement(
            "a store's cause is wrong", f"{finding.title} {finding.details} {problems}"
        )


def _check_main_sources(analysis: Analysis, year: YearlyTotal) -> None:
    """For each harm, a printed finding must name faults that cost as much as the costliest.

    If all three harms matter, a fatal loss may take the place of one.
    """
    total_s = sum(weight * year.mean_of(name) for name, weight in WEIGHTS_S.items())
    explained = []
    missing = []
    for harm, name in METRIC_OF_HARM.items():
        if year.mean_of(name) < NEGLIGIBLE[name]:
            continue
        means = {fault.name: fault.mean_of(name) for fault in year.faults}
        largest = max(means, key=means.__getitem__)
        is_small = WEIGHTS_S[name] * means[largest] < 0.1 * total_s
        if harm == "lost writes" and (is_small or means[largest] < NOTEWORTHY[name]):
            continue
        named = (
            sum(means[source] for source in _list_sources(finding, harm))
            for finding in analysis.findings[:SHOWN]
        )
        # The share of overlaps can decide a close race.
        if max(named, default=0.0) < 0.8 * means[largest]:
            missing.append((name, largest))
        else:
            explained.append(name)
    has_loss = any(map(_states_fatal_loss, analysis.findings[:SHOWN]))
    if missing and not (has_loss and len(explained) == SHOWN - 1):
        name, largest = missing[0]
        raise Disagreement(f"the largest source of {name} is not shown", largest)


def _list_sources(finding: Finding, harm: HarmKind) -> set[str]:
    """Return the names of a finding's faults that do a harm, each with its target."""
    return {
        f"{share.group.source.cause} {target}"
        for share in finding.shares
        if share.share_of(harm)
        for target in share.targets
    }


def _check_shares(analysis: Analysis, year: YearlyTotal) -> None:
    """Add up the printed columns, and compare each finding with the fault that it names."""
    for heading, *cells in [*zip(*list_share_rows(year), strict=True)][1:]:
        total = sum(int(cell.split()[0]) for cell in cells if cell[0].isdigit())
        if abs(total - 100) > 0.5 * len(cells):  # Each share is rounded by itself.
            raise Disagreement("the shares do not add up", f"{heading}: {cells}")
    counted: set[int] = set()
    for finding in analysis.findings:
        for group in finding.groups:
            _check_group(group, year, finding.heading)
            if id(group) in counted:
                raise Disagreement("some incidents are counted twice", finding.heading)
            counted.add(id(group))


def _check_group(group: HarmGroup, year: YearlyTotal, heading: str) -> None:
    names = {f"{group.source.cause} {target}" for target in group.targets}
    if group.pairs:  # They are booked under any interchangeable target.
        names = {fault.name for fault in year.faults if fault.source.cause == group.source.cause}
    faults = [fault for fault in year.faults if fault.name in names]
    if group.amount > 1.001 * sum(fault.mean_of(METRIC_OF_HARM[group.harm]) for fault in faults):
        raise Disagreement("a share exceeds that of its fault", heading)
    if group.pairs:  # One long fault can meet several others.
        faults = [fault for fault in year.faults if fault.source.cause == group.causes[1]]
    rate = sum(fault.source.per_year for fault in faults)
    tolerance = 0.001 * rate
    if not isinstance(year.distribution, DrawnYears):  # four standard errors of a Poisson count
        tolerance = 4 * np.sqrt(rate * group.rows[0].per_year)
    # `HarmGroup.per_year` is capped at the rate, so the incidents are added up again.
    if (counted := sum(row.per_year for row in group.rows)) > rate + tolerance:
        raise Disagreement("a frequency exceeds the rate", f"{heading} {counted} > {rate}")


def _check_frequency(finding: Finding, year: YearlyTotal) -> None:
    """Count the finding's incidents again, in the arrays of the annual model."""
    if not isinstance(year.distribution, DrawnYears) or finding.annual is None:
        return
    model, first = year.distribution.model, finding.annual.group
    singles = sum(cell.size for cell in model.table.cells)
    amounts = model.harms[:, MEASURED.index(METRIC_OF_HARM[first.harm].harm)]
    is_own = (amounts >= 0.5) & ((amounts >= SEVERE[first.harm]) == first.is_severe)
    if finding.is_pair:
        causes = np.array([source.cause for source in model.sources])
        is_own[:singles] = False
        is_own[singles:] &= (causes[model.table.overlaps.sources] == first.causes).all(axis=1)
    else:
        names = {f"{first.source.cause} {target}" for target in finding.annual.targets}
        is_own &= [model.sources[origin].name in names for origin in model.origins]
        is_own[singles:] = False
    expected = model.frequencies[is_own].sum()
    if not np.isclose(finding.per_year or 0.0, expected):
        raise Disagreement("a frequency differs", f"{finding.title} {finding.per_year}, {expected}")


def _check_renamed(case: Case, profile: sengu.Profile, analysis: Analysis) -> None:
    """Rename the hosts, which changes their random numbers and, unless it matters, their order.

    consul-template sorts a hosts file by name, and its callers use the first line.
    """
    spec = case.load().spec
    hosts = sorted(spec.hosts, reverse=spec.names is None)
    names = {host: f"node{number:02}" for number, host in enumerate(hosts)}

    def rename(text: str) -> str:
        return re.sub(r"[\w.-]+", lambda word: names.get(word[0], word[0]), text)

    faults = dict(profile.spec.faults)
    for cause, fault in faults.items():
        if not isinstance(fault.on, str):
            faults[cause] = fault.model_copy(update={"on": tuple(map(rename, fault.on))})
    design = sengu.parse_design(rename(to_yaml(case.document)))
    renamed, _ = analyse_under(design, profile.spec.model_copy(update={"faults": faults}))
    for own, other in ((analysis, renamed), (renamed, analysis)):
        causes = {*finding.root_causes for finding in other.findings}
        for finding in _list_major(own):
            if finding.root_cause not in causes:
                raise Disagreement("a finding depends on names", f"{finding.title} {finding.cause}")


def _list_major(analysis: Analysis) -> Iterator[Finding]:
    for finding in analysis.findings:
        if finding.reason and finding.annual and finding.annual.share_of("outage") >= _MAJOR:
            yield finding


def check_agreement(case: Case) -> Figures:
    """Compare the recommendations of `compare`, `review` and the board for a pair of designs."""
    designs, profile = [case.load(), choose_alternative(case)], case.short_profile()
    comparison = sengu.run(designs, profile, workers=1).compare()
    decision = comparison._builder.conclusion
    advice = decision.main.advice
    assert advice is not None
    with TemporaryDirectory() as directory:
        page = sengu.review(designs, profile, out=Path(directory, "page.html"), workers=1)
        (title,) = re.findall("<h1>(.*)</h1>", page.read_text("utf-8"))
    board = describe_yearly_change(*(estimate_year(each.spec, profile.spec) for each in designs))

    expected = "Unclear" if advice.outcome == "trade-off" else "No meaningful"
    if advice.design:
        expected = "Better" if advice.design == "design" else "Worse"
    elif advice.lead.is_trade_off:
        expected = "Trade-off"

    # The page tries more faults, so it may pass over a design that loses a failover.
    opening = f"{'Keep' if advice.lead.leader == 'design' else 'Choose'} “{advice.lead.leader}”"
    has_title = title.startswith(opening) or re.search("failover|survive|point of failure", title)
    if not (has_title and board.startswith(expected)):
        raise Disagreement("the commands disagree", f"{comparison.conclusion} / {title} / {board}")
    return {"outcome": advice.outcome}

"""The top of the review page: a one-line title, and the sentences that support it."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.api.annual_table import format_mean
from sengu.experiments.commands.review.annual_figures import (
    find_unrated_split_brain,
    format_risk,
    list_effects,
    measure,
)
from sengu.experiments.commands.review.best_fix import (
    FIXED,
    BestFix,
    estimate_fixed_designs,
    find_best_fix,
    find_best_with_fix,
    find_compared_fix,
    find_downtime_fix,
    list_fixed_designs,
)
from sengu.experiments.commands.review.fault_table import list_avoided_findings
from sengu.experiments.fmea.contrast import QUOTED
from sengu.experiments.fmea.findings import FEW_WRITES
from sengu.experiments.fmea.verdict import MAX_NAMED
from sengu.experiments.fmea.wording import fault_row
from sengu.experiments.results.formatting import (
    format_elapsed,
    format_odds,
    format_range,
    format_seconds,
)
from sengu.experiments.results.metrics import (
    DOWNTIME,
    HARM,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.wording import cause_label
from sengu.experiments.spec.phrases import capitalise_first, join_words
from sengu.experiments.study.analysis.promise import error_budget_s, format_exact_percent
from sengu.experiments.study.analysis.recommendation import HEADLINE, recommend_by_year

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.commands.review.review import DesignReview, Review
    from sengu.experiments.study.analysis.promise import Promise
    from sengu.experiments.study.analysis.recommendation import Recommendation

_NOTABLE_RISK, _HIGH_RISK = 0.01, 0.05
"""Heuristic: the split-brain risks from which the title names them, without and with an SLO."""

_BY_WEIGHT: Final = (DOWNTIME, SPLIT_BRAIN_RISK, WRITES_LOST, WORST_YEAR, SPLIT_BRAIN)
"""The headline metrics, in the order in which a title prefers them."""

_CLOSE: Final = 3
"""Heuristic: a design is a close rival with less than this multiple of downtime and split brain."""

_MINOR: Final = {DOWNTIME: 0.5, WORST_YEAR: 0.5, WRITES_LOST: FEW_WRITES}
"""Heuristic: a fix that costs no more than this a year, in minutes or writes, is no trade-off."""


class Verdict(NamedTuple):
    """The title of the page, and the lines below it, each with a label such as "Why"."""

    title: str
    lines: list[tuple[str, str]]


def build_verdict(review: Review) -> Verdict:
    """Return the verdict on a single design or, for several designs, the recommendation."""
    if len(review.designs) == 1:
        return _judge_design(review)
    title, lines = _decide_with_fix(review) or _compare_designs(review)
    if fix := find_compared_fix(review):
        change = f"{fix.remedy.change.text} (finding\xa0{fix.number})."
        lines = [*lines, ("The fix", change), *_describe_other_fix(review)]
    return Verdict(title, lines)


def _decide_with_fix(review: Review) -> Verdict | None:
    """Return the verdict on all rows of the table, unless the fix settles nothing."""
    if (best := find_best_with_fix(review)) is None:
        return None
    years, long_s = _name_years(review), review.plan.long_split_brain_s
    recommend = partial(recommend_by_year, long_split_brain_s=long_s, headline=HEADLINE)
    wins = (advice := recommend(years)).decisive
    rivals = [QUOTED.format(other) for other in review.designs if other != best]
    for row, suffix in ((best, ""), (best + FIXED, " with one fix")):
        name = QUOTED.format(row)
        is_costly = any(
            measure(review, years[name], m) - measure(review, year, m) > _MINOR.get(m, 0)
            for other, year in years.items()
            for m in wins.get((other, name), ())
        )
        if not is_costly and all(wins[name, other] for other in rivals):
            leads = {other: min(wins[name, other], key=_BY_WEIGHT.index) for other in rivals}
            lines = [
                ("Why", f"It has {m.less} than {other} ({_contrast(review, name, other, m)}).")
                for other, m in leads.items()
            ]
            return Verdict(f"Take “{best}”{suffix}: {_describe_year(review, years[name])}", lines)
    # Compare like with like if possible: each design with the fix, where that applies.
    unfixed = {*map(QUOTED.format, list_fixed_designs(review))}
    like = recommend({row: year for row, year in years.items() if row not in unfixed})
    offs = [each for each in (like, advice) if each.outcome == "trade-off"]
    return Verdict(f"A trade-off: {_describe_sides(review, offs[0])}", []) if offs else None


def _describe_year(review: Review, year: YearlyTotal) -> str:
    """Return the downtime and, unless it omits a finding, the split-brain risk."""
    downtime = f"{format_mean(year, 'down_s')} of downtime a year"
    if find_unrated_split_brain(review):
        return downtime
    if risk := year.risk(long_s := review.plan.long_split_brain_s).estimate:
        return f"{downtime}, and a split-brain risk of {format_risk(risk)}"
    return f"{downtime}, and no split brain over {format_seconds(long_s)}"


def describe_slo(slo: Promise) -> str:
    """Describe how often an SLO is missed, and whether that is acceptable."""
    budget = format_elapsed(error_budget_s("month", slo.share))
    target = f"monthly SLO of {format_exact_percent(slo.share)} ({budget} of downtime)"
    limit = format_odds(slo.at_most, "month")
    rate = f"The {target} is missed in {slo.rate}; the tolerance is {limit}."
    if status := {"yes": "Met", "no": "Not met"}.get(slo.answer):
        return f"{status}. {rate}"
    doubt = "the sample is too small to be sure"
    if slo.to_count:
        doubt = f"the answer depends on the uncertain rate of {cause_label(slo.to_count)}"
    if not slo.months.seen:
        return f"Undecided. No simulated month misses the {target}, but {doubt}."
    return f"Undecided. {rate} But {doubt}."


def _judge_design(review: Review) -> Verdict:
    design, years = review.designs[review.subject], [*review.annual.values()]
    if len(years) > 1:
        means_s = [year.mean_of("down_s") for year in years]
        amount = format_range(min(means_s), max(means_s), format_seconds)
        title = f"On average {amount} of downtime a year, depending on the profile"
    else:
        (year,) = years
        title = f"On average {format_mean(year, 'down_s')} of downtime a year"
        risk = year.risk(review.plan.long_split_brain_s).estimate
        slo = "".join(map(_name_slo_verdict, review.results.slo_results))
        if risk >= (_HIGH_RISK if slo else _NOTABLE_RISK):
            title += f", and a split brain {format_odds(risk, 'year')}"
        elif not year.mean_of("down_s"):
            title = "No simulated fault of this profile causes downtime"
        elif not _list_single_points(design):
            title += slo
    if hosts := _list_single_points(design):
        named = join_words(hosts) if len(hosts) <= MAX_NAMED else f"{len(hosts)} hosts"
        verb = "are single points" if len(hosts) > 1 else "is a single point"
        title = f"{named} {verb} of failure. {title}"
    lines = [("SLO", describe_slo(slo)) for slo in review.results.slo_results if len(years) == 1]
    lines.append(("Redundancy", design.verdict.survives))
    if fix := find_best_fix(review):
        lines.append(("Best fix", _describe_fix(review, fix)))
    elif not design.verdict.is_sound:
        lines.append(("Weakness", design.verdict.worst))
    return Verdict(title, lines + _describe_other_fix(review))


def _name_slo_verdict(slo: Promise) -> str:
    verb = {"yes": "met", "no": "not met"}.get(slo.answer)
    return f"; the SLO of {format_exact_percent(slo.share)} is {verb}" if verb else ""


def _list_single_points(design: DesignReview) -> list[str]:
    """Return the hosts whose loss keeps users down until a repair, or until an operator acts."""
    lasting = {each.fault for each in design.outcomes if not fault_row(each).worst.is_brief}
    return [host for host in design.spec.hosts if f"down {host}" in lasting]


def _describe_fix(review: Review, fix: BestFix) -> str:
    effects = list_effects(fix.effect, review.plan.long_split_brain_s)
    figures = "; ".join(f"{label} {old}\xa0→\xa0{new}" for label, old, new, _ in effects)
    return f"{fix.remedy.change.text} (finding\xa0{fix.number}). Per year: {figures}."


def _describe_other_fix(review: Review) -> list[tuple[str, str]]:
    fix = find_downtime_fix(review)
    return [("For downtime", _describe_fix(review, fix))] if fix else []


def _list_beaten(review: Review) -> list[str]:
    """Return the designs that another one beats under every profile."""
    return [
        name
        for name in map(QUOTED.format, review.designs)
        if all(advice.list_dominating(name) for advice in review.recommendations.values())
    ]


def _compare_designs(review: Review) -> Verdict:
    recommendations = review.recommendations
    recommended = {advice.design for advice in recommendations.values()}
    names = [QUOTED.format(name) for name in review.designs]
    beaten = _list_beaten(review)
    is_trade_off = any(advice.outcome == "trade-off" for advice in recommendations.values())
    if len(recommended) > 1:
        title = "The better design depends on the failure profile"
    elif any(recommended):
        if verdict := _recommend_design(review, name := recommended.pop()):
            return verdict
        title = f"Take {name}"
    elif is_trade_off and len(recommendations) == 1:
        defeats = [("Ruled out", _describe_defeat(review, name)) for name in beaten]
        return Verdict(
            f"A trade-off: {_describe_sides(review, *recommendations.values())}", defeats
        )
    elif 0 < len(beaten) < len(names):
        title = f"Rule out {join_words(beaten)}; no other design is clearly best"
    elif is_trade_off:
        title = "A trade-off: no design is best in every respect"
    else:
        title = "The simulation does not show that one design is better"
    lines = [
        (f"Under {profile}", advice.text)
        if len(recommendations) > 1
        else ("Why", capitalise_first(advice.reason))
        for profile, advice in recommendations.items()
    ]
    return Verdict(title, lines)


def _describe_sides(review: Review, advice: Recommendation) -> str:
    """Name the two sides of a trade-off, each with its figure and that of the other side."""
    years = _name_years(review)
    beaten = [name for name in years if advice.list_dominating(name)]

    def rank(side: tuple[str, str, Metric]) -> tuple[bool, int, float, float]:
        name, other, metric = side
        own, others = (measure(review, years[each], metric) for each in (name, other))
        return metric not in advice.decisive[name, other], _BY_WEIGHT.index(metric), own, -others

    def describe(name: str, other: str, metric: Metric) -> str:
        verb = "has" if metric in advice.decisive[name, other] else "may have"
        return f"{name} {verb} {metric.less} ({_contrast(review, name, other, metric)})"

    sides = [
        (*pair, metric)
        for pair, wins in advice.decisive.items()
        for metric in (*wins, *advice.possible.get(pair, ()))
        if pair[0] not in beaten and pair[1] not in beaten
    ] or [(*pair, metric) for pair, wins in advice.decisive.items() for metric in wins]
    leader, _, metric = first = min(sides, key=rank)
    second = min((side for side in sides if side[1] == leader), key=rank, default=None)
    if second and (leader, second[0], metric) in sides:
        first = leader, second[0], metric
    return "; ".join(describe(*side) for side in (first, second) if side)


def _describe_defeat(review: Review, name: str) -> str:
    """Say which design beats another, and by how much."""
    (advice,) = review.recommendations.values()
    winner = advice.list_dominating(name)[0]
    leads = [
        f"{metric.less} ({_contrast(review, winner, name, metric)})"
        for metric in sorted(advice.decisive[winner, name], key=_BY_WEIGHT.index)[:2]
    ]
    return f"{name}, because {winner} has {join_words(leads)}."


def _recommend_design(review: Review, name: str) -> Verdict | None:
    """Recommend a design by its lead, with the harms that the figures omit and a rival avoids.

    If that rival is close, the title names both sides. Returns None if no one metric leads.
    """
    if not (lead := _describe_lead(review, name)):
        return None
    avoided, years = list_avoided_findings(review), _name_years(review)
    avoided.sort(key=lambda each: each.finding.harm != "lost writes")
    lines = [
        ("Not counted", f"{each.finding.title} Not so in {join_words(each.rivals)}.")
        for each in avoided
    ]
    for finding, _, rivals in avoided:
        for rival in rivals:
            if years[rival].in_trouble_s < _CLOSE * years[name].in_trouble_s:
                harm = "a split brain" if finding.harm == "split brain" else "a loss of writes"
                cost = f"{rival} avoids {harm} of unknown frequency"
                return Verdict(f"A trade-off: {name} has {lead}; {cost}", lines)
    return Verdict(f"Take {name}: it has {lead}", lines)


def _describe_lead(review: Review, name: str) -> str:
    """Quantify the recommended design's lead over the next best, if it has one in one profile."""
    advice, *other_profiles = review.recommendations.values()
    years = _name_years(review)
    others = {other: years[other] for other in map(QUOTED.format, review.designs) if other != name}
    for metric in () if other_profiles else _BY_WEIGHT:
        if all(metric in advice.decisive.get((name, other), ()) for other in others):
            _, rival = min((measure(review, year, metric), each) for each, year in others.items())
            return f"{metric.less} ({_contrast(review, name, rival, metric)})"
    return ""


def _name_years(review: Review) -> dict[str, YearlyTotal]:
    """Return the estimate of each row of the table, by its quoted name."""
    years = {design: year for (design, _), year in review.annual.items()}
    years |= estimate_fixed_designs(review)
    return {QUOTED.format(name): year for name, year in years.items()}


def _contrast(review: Review, name: str, other: str, metric: Metric) -> str:
    """Format a metric of two designs: ``27 s against 44 s a year``."""
    years = _name_years(review)
    number = format_risk if metric == SPLIT_BRAIN_RISK else metric.format
    own, others = (number(measure(review, years[each], metric)) for each in (name, other))
    return f"{own} against {others}" + " a year" * (metric in HARM)

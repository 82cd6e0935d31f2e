"""The words of a title: a step from the reference to an alternative, or a tie.

Every "from" is the reference's value. A title that names a design which stays down after the
death of a host says so. `choice_title.py` fills these records from a conclusion.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from itertools import product
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from sengu.experiments.decisions.recommendation_reasons import CAN_LEAVE_DOWN
from sengu.experiments.figures.labels import choose_title
from sengu.experiments.phrases import capitalise_first, join_first, join_words
from sengu.experiments.results.metrics import SPLIT_BRAIN_RISK, Metric
from sengu.experiments.study.analysis.sweep.metrics import FAILOVER_OUTAGE, name_briefly

if TYPE_CHECKING:
    from sengu.experiments.study.analysis.design_choice import Change

_MAX_NAMES: Final = 3

_MAX_TIED_LENGTH: Final = 16
"""Heuristic: a longer name, such as one with a warning, is left to the subtitle."""

Standing = Literal["leads", "trails", "neither"]
"""Whether the alternative is a choice; or the reference is, and it is not; or neither is."""


class Panels(NamedTuple):
    """The metrics of a figure. If the user chose them, its title speaks of no other metric."""

    metrics: Sequence[Metric]
    are_chosen: bool = True


class Title(NamedTuple):
    """A title, its subtitle, and the names of the points that it compares."""

    text: str
    subtitle: str = ""
    points: frozenset[str] = frozenset()


class Claim(NamedTuple):
    """A step from the reference to an alternative.

    Attributes:
        subjects: ever shorter names of the step, to open a title.
        name: the alternative's shortest name, for a sentence that has named the setting.
        references: ever shorter names of the reference.
        changes: the clear effects, the largest first.
        doubts: the costs that are large, but not significant.
        comparison: a sentence on the reference.
        remarks: sentences on the other alternatives.
        identifier: the alternative's name in the table, in case no subject is short enough.
        refusal: the format of the words which say that the reference leads.
        tie: the ending of `word_tied_lead`, if the alternative leads only in a tie.
        is_fatal, is_reference_fatal: whether each leaves users down when some host dies.
        scopes: ever shorter words for all profiles or rates, if a choice holds in each.
        lasting: ever shorter names of that choice, with any warning.
        general: the metrics that change alike in each.
    """

    subjects: Sequence[str]
    name: str
    references: Sequence[str]
    standing: Standing
    changes: Sequence[Change]
    doubts: Sequence[Change]
    comparison: str
    remarks: Sequence[str] = ()
    identifier: str = ""
    refusal: str = "{} leads"
    tie: str = ""
    is_fatal: bool = False
    is_reference_fatal: bool = False
    scopes: Sequence[str] = ()
    lasting: Sequence[str] = ()
    general: Collection[Metric] = ()


class Tie(NamedTuple):
    """The alternatives between which a conclusion does not choose.

    Attributes:
        groups: ever shorter names of them all.
        fatal: the names of those that leave users down.
        endings: ever shorter words on the other profiles or rates.
    """

    groups: Sequence[str]
    fatal: Sequence[str] = ()
    endings: Sequence[str] = ()


def word_claim(claim: Claim, panels: Panels) -> Title | None:
    """Return the title of a claim; None if the figure shows none of its changes."""
    changes = _rank_changes(claim, panels)
    candidates = changes
    if panels.are_chosen:
        candidates = [change for change in changes if change.metric in panels.metrics]
    if not candidates:
        return None

    # A leader's gain is a fall. The reference's is a rise that it avoids, or else its failover.
    needs_rise = claim.standing == "trails" and not claim.is_fatal
    reasons = [change for change in candidates if change.is_rise == needs_rise]
    if claim.standing == "neither":
        reasons = []
    main = (reasons or candidates)[0]

    is_refusal = claim.standing == "trails" and bool(reasons or claim.is_fatal)
    is_gain = claim.standing == "leads" and bool(reasons)
    text = choose_title(*(_list_refusals if is_refusal else _list_steps)(claim, main))

    sentences = []
    is_subject = claim.standing == "leads" or not (is_refusal or claim.scopes)
    if _quantify(main).removesuffix(" a year") not in text:
        clause = _state_change(main)
        sentences.append(_as_sentence(clause) if is_subject else f"With {claim.name}, {clause}.")

    opposite = [change for change in changes if change.is_rise != main.is_rise]
    if is_refusal and claim.is_fatal:
        opposite = opposite[:1]  # The title has the warning on the outage per failover.
    if opposite:
        sentences.append(f"{'Cost:' if is_gain else 'But'} {_state_largest(opposite)}.")
    if not is_refusal:
        sentences += _state_doubt(claim)
    if is_gain and not (opposite or claim.doubts or claim.is_fatal):
        sentences.append("It has no clear cost.")
    if claim.standing == "trails" and not is_refusal:
        sentences.append(f"Overall, {claim.references[0]} leads.")
    return Title(text, " ".join([*sentences, claim.comparison, *claim.remarks]))


def word_tie(tie: Tie, claim: Claim | None, panels: Panels) -> Title:
    """Return the title of a tie; the subtitle has the changes of one alternative, if any."""
    text = choose_title(*_list_ties(tie))
    if claim is None:
        return Title(text)

    changes = _rank_changes(claim, panels)
    if panels.are_chosen and changes and changes[0].metric in panels.metrics and not tie.endings:
        # The user asked for this metric, so the title has its change too.
        steps = _list_steps(claim._replace(tie="", scopes=()), changes[0])
        text = choose_title(*(f"A tie overall. {step}" for step in steps), text)

    sentences = []
    if changes:
        first, *others = changes
        sentences.append(f"With {claim.name}, {_state_change(first)}.")
        if opposite := [change for change in others if change.is_rise != first.is_rise]:
            sentences.append(f"But {_state_largest(opposite)}.")
    sentences += _state_doubt(claim, f" of {claim.name}")
    if sentences:
        sentences.append(claim.comparison)
    return Title(text, " ".join([*sentences, *claim.remarks]))


def _rank_changes(claim: Claim, panels: Panels) -> list[Change]:
    """Return the changes, those that the figure shows first."""
    return sorted(claim.changes, key=lambda change: change.metric not in panels.metrics)


# Titles -------------------------------------------------------------------------------------------


def _list_steps(claim: Claim, main: Change) -> Iterator[str]:
    """Yield ever shorter titles whose subject is the alternative."""
    effects = [_state_effect(main), _state_effect(main, brief=True)]
    warning = _warn_after(main) if claim.is_fatal else ""
    tie = claim.tie

    if claim.scopes:
        if claim.standing == "leads" and main.metric in claim.general and not main.is_rise:
            for scope, subject in product(claim.scopes, claim.subjects):
                yield f"{subject} {effects[0]} {scope}{tie}{warning}"
        for name, scope in product(claim.lasting, claim.scopes):
            yield f"The choice holds {scope}: {name}{tie}"
        yield f"The choice holds: {claim.lasting[-1]}{tie}"
        return

    quantified = f"{effects[0]} {_quantify(main)}".rstrip()
    predicates = [quantified, quantified.removesuffix(" a year"), *effects]
    if claim.is_fatal:
        predicates = [*(effect + tie + warning for effect in effects), CAN_LEAVE_DOWN + tie]
    else:
        predicates = [predicate + tie for predicate in predicates]
    yield from (f"{subject} {each}" for each, subject in product(predicates, claim.subjects))
    yield from (f"{claim.identifier} {each}" for each in predicates if claim.identifier)


def _list_refusals(claim: Claim, main: Change) -> Iterator[str]:
    """Yield ever shorter titles which say that the reference leads."""
    scopes = [f" {scope}" for scope in claim.scopes] or [""]
    if claim.is_reference_fatal:
        for name, scope in product(claim.references, scopes):
            yield f"{name} leads{scope}, but {CAN_LEAVE_DOWN}"
        return

    leads = [claim.refusal.format(name) for name in claim.references]
    openings = [lead + scope for lead, scope in product(leads, scopes)]

    clause = _state_change(main)
    clauses = [clause, clause.removesuffix(" a year"), _state_change(main._replace(levels=""))]
    endings = [f": with {claim.name}, {each}" for each in clauses]
    if claim.scopes:
        endings = [""]  # The levels differ from rate to rate.
    if claim.is_fatal:
        endings = [f": {claim.name} {CAN_LEAVE_DOWN}"]
    if claim.is_fatal and not claim.scopes and main.metric != FAILOVER_OUTAGE:
        endings.insert(0, f": {claim.name} {_state_effect(main)}{_warn_after(main)}")

    yield from (opening + ending for opening, ending in product(openings, endings))
    yield from openings


def _list_ties(tie: Tie) -> Iterator[str]:
    """Yield ever shorter titles of a tie."""
    warning = f", but {join_words(tie.fatal)} {CAN_LEAVE_DOWN}" if tie.fatal else ""
    endings = tie.endings or [""]
    for group, ending in product(tie.groups, endings):
        yield f"A tie between {group}{ending}{warning}"
    yield f"A tie{endings[-1]}{warning}"
    yield f"A tie{endings[-1]}"


# Clauses and sentences ----------------------------------------------------------------------------


def _warn_after(change: Change) -> str:
    return f" and {CAN_LEAVE_DOWN}" if change.is_rise else f", but {CAN_LEAVE_DOWN}"


def _state_effect(change: Change, *, brief: bool = False) -> str:
    return f"{'raises' if change.is_rise else 'cuts'} {_name(change.metric, brief=brief)}"


def _state_change(change: Change) -> str:
    """Word a change as a clause: ``downtime rises from 12 to 21 min a year``."""
    verb = "rise" if change.is_rise else "fall"
    if not change.metric.is_count:
        verb += "s"
    return f"{_name(change.metric)} {verb} {_quantify(change)}".rstrip()


def _state_largest(changes: Sequence[Change]) -> str:
    """Word the first of some changes, and that of the outage per failover."""
    first, *others = changes
    outages = [change for change in others if change.metric == FAILOVER_OUTAGE]
    return ", and ".join(map(_state_change, (first, *outages)))


def _state_doubt(claim: Claim, owner: str = "") -> list[str]:
    """Name the largest cost that is not significant, in at most one sentence."""
    return [
        f"Possible cost{owner}: {_state_change(doubt)} (not significant)."
        for doubt in claim.doubts[:1]
    ]


def _as_sentence(clause: str) -> str:
    return f"{capitalise_first(clause)}."


def _quantify(change: Change) -> str:
    """Return the two levels of a change; nothing if the sample is too small to quote them."""
    if not change.levels.startswith("from"):
        return ""
    is_annual = change.metric.is_per_year and not change.levels.endswith("seen")
    return f"{change.levels} a year" if is_annual else change.levels


def _name(metric: Metric, *, brief: bool = False) -> str:
    """Name a metric within a sentence."""
    if brief and metric.store and metric.total == SPLIT_BRAIN_RISK:
        return f"the risk in {metric.store}"  # The heading of its panel has the full name.
    article = "the " if metric.name.startswith("the ") else ""
    return article + name_briefly(metric)


def word_tied_lead(equals: Sequence[str]) -> str:
    """Return the ending of a title whose subject is tied with others; it names a single one."""
    if len(equals) == 1 and len(equals[0]) <= _MAX_TIED_LENGTH:
        return f", in a tie with {equals[0]}"
    return ", in a tie for the lead"


def list_remarks(
    *, equals: Sequence[str] = (), unsafe: Sequence[str] = (), ruled_out: Sequence[str] = ()
) -> list[str]:
    """Return the sentences on the alternatives that a title does not describe.

    They are as good as the described one, lose a failover, or are ruled out.
    """
    remarks = []
    if equals:
        remarks.append(f"Overall, it is tied with {_join_some(equals)}.")
    if unsafe:
        remarks.append(f"Not chosen: {_join_some(unsafe)}, which {CAN_LEAVE_DOWN}.")
    if ruled_out:
        remarks.append(f"Ruled out: {_join_some(ruled_out)}.")
    return remarks


def _join_some(names: Sequence[str]) -> str:
    return join_words(names) if len(names) <= _MAX_NAMES else join_first(names, _MAX_NAMES)


def add_warning(title: str, named: Sequence[str], fatal: Collection[str]) -> str:
    """Return a title with the warning on those of its ``named`` designs that leave users down."""
    warned = [name for name in named if name in fatal]
    if not warned:
        return title
    if len(named) == 1:
        return f"{title}; it {CAN_LEAVE_DOWN}"
    return f"{title}; {join_words(warned)} {CAN_LEAVE_DOWN}"

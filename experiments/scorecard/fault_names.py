"""The faults of a scorecard in words: an incident by its target's role, an item by its entry."""

from collections import Counter
from typing import Final

from sengu.experiments.assessment.verdict.outcome_wording import describe_placement
from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.fault_trials import ComparedFault
from sengu.experiments.outcomes.clauses import build_label, list_stores_by_master, template_of
from sengu.experiments.outcomes.failure_modes import resolve_faults
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.phrases import join_words
from sengu.experiments.results.formatting import format_rate, format_seconds
from sengu.experiments.results.wording import cause_label
from sengu.experiments.spec.profile import FaultSpec
from sengu.experiments.text.estimates.assumed_rates import TARGET_LABELS
from sengu.models.assembly.design.design import DesignSpec
lazy from sengu.experiments.study.plan import StudyPoint

_TARGETS: Final = {"site-paths": "a link between sites", "stores": "a data server"}

_MAX_NAMED_TARGETS: Final = 2

_TEMPLATES: Final = {
    "hang": "{} pauses",
    "isolate": "{} loses its network",
    "cut": "{} is cut",
    "drain": "{} is drained",
    "evict": "{} is deleted",
}
"""The clauses that differ from those of a single fault, which lasts long and has a named target."""

_LENGTHS_S: Final = {
    1: "under a second",
    45: "seconds",
    90: "a minute",
    2700: "minutes",
    5400: "an hour",
    64_800: "hours",
    129_600: "a day",
}
"""The words for a median duration below each limit."""

_BRIEF_S: Final = 45
"""Heuristic: a death or a cut suggests a longer fault than this, and needs no length if it is."""


def name_incident(row: ComparedFault, points: SweptPoints) -> str:
    """Name a single fault as a clause: ``the Redis master's host dies``, ``site east is lost``."""
    designs = [points.inputs[name].design for name in row.results if name in points.inputs]
    if not designs:
        return f"{row.fault.name} {row.clause}".rstrip()

    fault = row.fault
    design = max(designs, key=lambda each: len(each.sites))
    template, target = build_label(fault, design)
    role = name_master(row, points)
    if fault.sort == "host":
        noun = "pod" if target in design.hosts and design.hosts[target].pod else "host"
        plain = f"host {target}" if template.startswith("{}") else target
        target = f"{role}'s {noun}" if role else plain
    elif fault.sort == "process":
        target = role or (target if fault.names[0] == fault.host else f"process {target}")
    elif fault.kind == "cut":
        template = "link {} is cut"

    placement = describe_placement([fault], row.placement, design)
    return f"{template.format(target)} {row.clause}".rstrip() + placement


def name_master(row: ComparedFault, points: SweptPoints) -> str:
    """Name the master that a fault hits in every design: ``the Redis master``; may be empty."""
    if row.placement != INITIAL or not row.results.keys() <= points.inputs.keys():
        return ""

    roles = {_name_role(row.name_in(name), points.inputs[name].design) for name in row.results}
    if "" in roles:
        return ""
    return f"the {roles.pop()}" if len(roles) == 1 else "the master"


def _name_role(fault: Fault, design: DesignSpec) -> str:
    """Name the masters that a fault of a host or process hits: ``Redis master``; may be empty."""
    servers = [program for program in design.programs() if program.system.stores_data]
    stores = list_stores_by_master(design).get(fault.host, ())
    hit = [server for server in servers if server.host == fault.host and server.group in stores]
    if fault.sort == "process":
        hit = [server for server in hit if server.process == fault.names[0]]
    if not hit:
        return ""

    # Only the name of a store distinguishes two of one kind.
    counts = Counter({server.group: server.system.singular for server in servers}.values())
    names = [
        each.system.singular if counts[each.system.singular] == 1 else each.group for each in hit
    ]
    owners = join_words(names) if len(names) <= 2 else f"{names[0]} and another"
    return f"{owners} {hit[0].system.leader}"


def name_item(cause: str, target: str, inputs: StudyPoint | None, per_year: float = 0.0) -> str:
    """Name an entry of the profile, or one of its targets: ``a host pauses for seconds``.

    If its rate ``per_year`` is not that of the single fault, the name says what it counts.
    """
    if inputs and cause in inputs.profile.planned:
        return f"planned work on {target.replace('@', ' on ')}" if target else "planned work"
    if inputs is None or cause not in inputs.profile.faults:
        return f"{cause_label(cause)} ({target})" if target else cause_label(cause)

    # A length is as exact as it must be to distinguish the profile's entries.
    faults = inputs.profile.faults
    is_part = bool(per_year) and _is_part(faults[cause], target, inputs, per_year)
    for detail in range(is_part, 3):
        names = [_describe_entry(each, "", inputs.design, detail) for each in faults.values()]
        if names.count(_describe_entry(faults[cause], "", inputs.design, detail)) == 1:
            break

    name = _describe_entry(faults[cause], target, inputs.design, detail)
    return f"{name} ({cause})" if is_part and faults[cause].lasts is None else name


def _is_part(entry: FaultSpec, target: str, inputs: StudyPoint, per_year: float) -> bool:
    """Return whether the one target of an item has another frequency as a single fault."""
    faults = [each for each in resolve_faults(entry, inputs.design) if target in ("", each.target)]
    if len(faults) != 1:
        return False

    whole = FaultRates(inputs.design, inputs.profile).per_year(faults[0])
    return bool(whole) and format_rate(whole) != format_rate(per_year)


def _describe_entry(fault: FaultSpec, target: str, design: DesignSpec, detail: int) -> str:
    template = _TEMPLATES.get(fault.fault) or template_of(fault.fault)
    subject = _name_subject(target, fault, design)

    median_s = fault.lasts.quantile(0.5) if fault.lasts else None
    is_plain = fault.fault in ("down", "cut") and (median_s or _BRIEF_S) >= _BRIEF_S and not detail
    is_site = fault.on == "sites" or (target or next(iter(fault.on), "")) in design.sites
    if fault.fault == "down" and is_site:
        template = "{} is lost"
    elif fault.fault == "down" and median_s and not is_plain:
        template = "{} goes down"
    elif fault.fault == "cut" and target in design.sites:
        template = "{} is cut off"
    elif not target and len(design.sites) > 2 and fault.whole_site and not fault.together:
        subject = "a site" if fault.whole_site == 1 else "a link or a whole site"
        template = "{} is cut off"

    if median_s is None or is_plain:
        return template.format(subject)

    length = next((words for limit_s, words in _LENGTHS_S.items() if median_s < limit_s), "days")
    return f"{template.format(subject)} for {format_seconds(median_s) if detail > 1 else length}"


def _name_subject(target: str, fault: FaultSpec, design: DesignSpec) -> str:
    """Name the subject of an item. A noun comes first, since its first letter is capitalised."""
    if target:
        return _name_one(target, fault, design)
    if isinstance(fault.on, str) or len(fault.on) > _MAX_NAMED_TARGETS:
        return name_target(fault)

    names = [_name_one(each, fault, design) for each in fault.on]
    return (
        f"each of {join_words(names)}" if fault.together and names[1:] else join_words(names, "or")
    )


def _name_one(target: str, fault: FaultSpec, design: DesignSpec) -> str:
    """Name one target of an entry: ``host a``, ``the link east-west``."""
    if "," in target:
        return f"each of {join_words(target.replace('@', ' on ').split(','))}"
    if "@" in target:
        return f"process {target.replace('@', ' on ')}"
    if target in design.hosts:
        return f"host {target}"
    if target in design.sites:
        is_shared = sum(host.site == target for host in design.hosts.values()) > 1
        return f"part of site {target}" if is_shared and _is_partial(fault) else f"site {target}"

    links = {f"{one}-{other}": (one, other) for one in design.sites for other in design.sites}
    if target not in links:
        return target
    return f"the link {' to '.join(links[target]) if target.count('-') > 1 else target}"


def name_target(fault: FaultSpec) -> str:
    """Name what one occurrence of a fault affects: ``a host``, ``part of a site``, ``a or b``."""
    if isinstance(fault.on, str):
        each = TARGET_LABELS[fault.on]
        noun = each.removeprefix("each ")
        article = "an" if noun.lower().startswith(("a", "e", "haproxy")) else "a"
        target = f"every {noun}" if fault.together else _TARGETS.get(fault.on, f"{article} {noun}")
    elif len(fault.on) <= _MAX_NAMED_TARGETS:
        target = join_words(fault.on, "and" if fault.together else "or")
    else:
        target = f"{len(fault.on)} targets" if fault.together else f"one of {len(fault.on)} targets"
    return f"part of {target}" if _is_partial(fault) else target


def _is_partial(fault: FaultSpec) -> bool:
    return fault.share is not None and fault.share < 1

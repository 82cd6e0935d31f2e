"""The view of a design, as JSON for the page: its drawing, editable parts and problems."""

from collections.abc import Iterator, Sequence
from typing import Any

from sengu.experiments.api.configs import check_design
from sengu.experiments.api.designs import Design, get_display_title
from sengu.experiments.api.scenes import draw_design
from sengu.experiments.commands.board.edits import NEW_STORES, is_movable
from sengu.experiments.commands.tune.timeouts import TunableOption, list_timeouts
from sengu.experiments.figures.drawings.html import svg
from sengu.experiments.spec.positions import locate
from sengu.models.assembly.design.design import DesignSpec

Json = dict[str, Any]


def describe_design(design: Design, warnings: Sequence[str] = ()) -> Json:
    """Return the page's view of a design, including any ``warnings`` from parsing it."""
    spec, timeouts = design.spec, list_timeouts(design.spec)
    full, small = (draw_design(spec, small=flag) for flag in (False, True))
    topology, provenance = full.topology, spec.provenance
    return {
        "title": get_display_title(design),
        "drawing": svg(full),
        "small": svg(small),
        "legend": [f"{letter} {system.singular}" for letter, system in small.legend.items()],
        "sites": [*spec.sites],
        "hosts": [*spec.hosts],
        "pods": [name for name, host in spec.hosts.items() if host.pod],
        "delay": topology.delay,
        "boxes": {
            box: {
                "site": site,
                "hosts": topology.members[box],
                "programs": [
                    {"place": program.place, "text": program.text, "process": program.process}
                    for program in topology.programs[box]
                ],
            }
            for site, boxes in topology.sites.items()
            for box in boxes
        },
        "groups": _list_extensible_groups(spec),
        "stores": [*NEW_STORES],
        "settings": [
            {"name": f"{timeout.system} {timeout.key}", "value": timeout.today}
            | {"values": timeout.tried, "paths": [*map(".".join, timeout.paths)]}
            for timeout in timeouts
        ],
        "problems": [*_list_problems(design, timeouts, warnings)],
        "provenance": provenance and provenance.as_json(),
    }


def _list_problems(
    design: Design, timeouts: Sequence[TunableOption], warnings: Sequence[str]
) -> Iterator[Json]:
    """Yield the findings of `sengu check` and the warnings, each with the affected setting."""
    document = design.whole()
    # Skip values that the file does not set: they share their block's position with many findings.
    setting_at = {
        place.mark: number
        for number, timeout in enumerate(timeouts)
        for path in timeout.paths
        if (place := locate(document, path)).key == path[-1]
    }
    for finding in check_design(design):
        rule, breach = finding.rule, finding.breach
        detail = f"{breach.values}. Use {breach.advice}."
        location = {"line": breach.mark.line, "setting": setting_at.get(breach.mark)}
        yield {"level": rule.level, "title": f"{rule.title}:", "detail": detail, **location}
    for text in warnings:
        matching_settings = (
            n for n, timeout in enumerate(timeouts) if f"{timeout.key} {timeout.today}" in text
        )
        yield {
            "level": "warning",
            "title": "",
            "detail": f"{text}.",
            "setting": next(matching_settings, None),
        }


def _list_extensible_groups(design: DesignSpec) -> list[Json]:
    """Return the groups to which a program can be added, each with its name, place and hosts."""
    groups: dict[str, Json] = {}
    for program in (program for program in design.programs() if program.text):
        system, (*place, last) = program.system, program.place
        is_listed = isinstance(last, int) or len(program.place) > 3
        if system.stores_data and not is_listed:
            # A master may have no replica yet, so take the name of the replica list from its block.
            place.append(getattr(design, str(place[0]))[place[1]].short_form[-1])
        if (is_listed or system.stores_data) and is_movable(program, design):
            name = f"{system.singular} of {program.group}" if program.group else system.singular
            hosts = [*groups.get(name, {}).get("hosts", ()), program.host]
            groups[name] = {"name": name, "place": place, "hosts": hosts}
    return [*groups.values()]

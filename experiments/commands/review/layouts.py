"""The layout of a design's hosts and programs, in words and as drawings."""

from collections.abc import Mapping, Sequence
from typing import Final

from sengu.experiments.api.scenes import draw_design
from sengu.experiments.figures.drawings.drawing import Drawing
from sengu.experiments.figures.drawings.html import svg
from sengu.experiments.phrases import join_words
from sengu.experiments.text.design_differences import group_hosts_by_system
from sengu.models.assembly.design.design import DesignSpec

_MAX_NAMED: Final = 4


def describe_layout(design: DesignSpec) -> str:
    """Describe where a design's hosts and programs are; long lists are only counted."""
    systems_by_hosts: dict[tuple[str, ...], list[str]] = {}
    for system, hosts in group_hosts_by_system(design).items():
        is_phrase = " " in system.singular
        noun = system.plural if len(hosts) > 1 and is_phrase else system.singular
        distinct_hosts = tuple(sorted(set(hosts)))
        systems_by_hosts.setdefault(distinct_hosts, []).append(noun)

    programs = [
        f"{join_words(systems)} on {_name_hosts(hosts)}"
        for hosts, systems in systems_by_hosts.items()
    ]

    sites = []
    for site in design.sites:
        site_hosts = [name for name, host in design.hosts.items() if host.site == site]
        sites.append(f"{_name_hosts(site_hosts)} at {site}")
    return f"{'; '.join(programs)}. Sites: {'; '.join(sites)}."


def _name_hosts(hosts: Sequence[str]) -> str:
    return join_words(list(hosts)) if len(hosts) <= _MAX_NAMED else f"{len(hosts)} hosts"


def group_by_drawing(designs: Mapping[str, DesignSpec]) -> list[tuple[Drawing, list[str]]]:
    """Return each distinct small drawing, with the names of the designs that have it."""
    groups: dict[str, tuple[Drawing, list[str]]] = {}
    for name, design in designs.items():
        drawing = draw_design(design, small=True)
        _, names = groups.setdefault(svg(drawing), (drawing, []))
        names.append(name)
    return list(groups.values())

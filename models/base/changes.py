"""Design changes that `sengu improve` proposes for several systems; each record lists its own.

Nobody knows beforehand whether a change helps. ``experiments/commands/improve`` tries it where
there is something to gain, and says what it brings and what it costs.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from itertools import count, cycle
from typing import TYPE_CHECKING, Any, Final

from sengu.models.base.system import PlacedProgram, ProposedChange, System

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

_FREE: Final = {1: "second-site", 2: "third-site"}
_ANOTHER: Final = "another-site"
_ZONE: Final = "topology.kubernetes.io/zone"


def free_site(design: DesignSpec) -> str:
    """The name of a site that the design does not have."""
    return _FREE.get(len(design.sites), _ANOTHER)


def at_site(design: DesignSpec, site: str) -> str:
    """Return a placement in words: ``at east``, ``at a third site``."""
    if site in design.sites:
        return f"at {site}"
    return f"at {'' if site == _ANOTHER else 'a '}{site.replace('-', ' ')}"


def new_host(site: str) -> tuple[str, str]:
    """The name of a new host at a site, and the setting that makes it.

    Two changes that need a host there share it.
    """
    name = f"new-{site}"
    return name, f"hosts.{name}={{site: {site}}}"


def round_trip_ns(design: DesignSpec, one: str, other: str) -> int:
    """How long a packet takes from one host to another and back."""
    network = design.network
    together = design.hosts[one].site == design.hosts[other].site
    return 2 * (network.within_site if together else network.between_sites or 0)


def programs_of(design: DesignSpec, system: System) -> Iterator[PlacedProgram]:
    """The programs of a system that the design names one by one."""
    return (one for one in design.programs() if one.system is system and one.text)


def groups_of(design: DesignSpec, system: System) -> Iterator[tuple[str, str, Any]]:
    """For each block of a system its path in the file, its name if it has one, and the block.

    The servers of a cluster are another system's: they are listed shard by shard there.
    """
    programs = (one for one in programs_of(design, system) if one.place[0] == system.name)
    places = {one.place[: 1 + bool(one.group)] for one in programs}
    for place, name, block in design.blocks():
        if place in places:
            yield ".".join(map(str, place)), name, block


def decides(system: System) -> bool:
    """Whether the majority of its programs decides something."""
    return propose_voter_move in system.changes


def propose_voter_move(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Let one of those that decide together stand at another site.

    That is where the loss of one site takes the majority. A host that does nothing but vote can
    move; else a new one takes the vote of one that stays.
    """
    groups: dict[tuple[str | int, ...], list[PlacedProgram]] = {}
    for one in programs_of(design, system):
        groups.setdefault(one.place[:-1], []).append(one)
    working = {one.host for one in design.programs() if one.text and not decides(one.system)}
    for place, group in groups.items():
        number_at = Counter(design.hosts[one.host].site for one in group)
        site, most = number_at.most_common(1)[0]
        if 2 * (len(group) - most) > len(group) or len(group) < 3:
            continue
        there = [one for one in group if design.hosts[one.host].site == site]
        free = [one for one in design.sites if one not in number_at] or [free_site(design)]
        idle = [one for one in there if one.host not in working]
        for one in idle[:1]:
            for other in (*free[:1], *(used for used in number_at if used != site)):
                text = f"Put {one.host} {at_site(design, other)}"
                yield ProposedChange(text, (f"hosts.{one.host}.site={other}",), "down_s", (site,))
        if not idle:
            host, setting = new_host(free[0])
            moved = there[-1]
            text = f"Put the {system.singular} of {moved.host} on a new host"
            settings = (setting, _moved(place, group, moved, host))
            where = at_site(design, free[0])
            yield ProposedChange(
                f"{text} {where}", settings, "down_s", (site,), price=system.leaving
            )


def _moved(
    place: tuple[str | int, ...], group: list[PlacedProgram], moved: PlacedProgram, host: str
) -> str:
    """The setting that puts a voter on another host."""
    path = ".".join(map(str, place))
    if isinstance(moved.place[-1], str):
        return f"{path}.{moved.place[-1]}={host}"
    return _listed(path, (host if one is moved else one.host for one in group))


def propose_more_voters(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Let three decide where it is one or two: only then may one of them fail."""
    for path, _, block in groups_of(design, system):
        key = block.short_form[0]
        members = getattr(block, key.replace("-", "_"))
        hosts = [*(members.values() if isinstance(members, dict) else members)]
        missing, used = 3 - len(hosts), {design.hosts[one].site for one in hosts}
        others = [one for one in sorted(design.hosts) if one not in hosts]
        others.sort(key=lambda one: design.hosts[one].site in used)
        added, made, where = others[:missing], list[str](), " and ".join(others[:missing])
        if missing == 1 and not added:
            site = free_site(design) if len(used) == 2 else design.hosts[hosts[0]].site
            host, setting = new_host(site)
            added, made, where = [host], [setting], f"a new host {at_site(design, site)}"
        if added and len(added) == missing:
            name = system.singular if missing == 1 else system.plural
            if isinstance(members, dict):
                free = (f"s{number}" for number in count(1) if f"s{number}" not in members)
                joined = [f"{path}.{key}.{next(free)}={one}" for one in added]
            else:
                joined = [_listed(f"{path}.{key}", (*hosts, *added))]
            article = "" if missing > 1 else "an " if name[0] in "aeiou" else "a "
            yield ProposedChange(f"Add {article}{name} on {where}", (*made, *joined))


def servers(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """One more replica, at a site where there is none yet."""
    for path, name, block in groups_of(design, system):
        first, others = block.short_form[:2]
        master, copies = getattr(block, first), getattr(block, others)
        used = {design.hosts[one].site for one in block.hosts}
        kind = _stand_by(block)
        if design.hosts[master].pod:
            yield from _more_pods(design, name, f"{path}.{others}", master, copies)
            continue
        for site in [one for one in design.sites if one not in used] or [free_site(design)]:
            host, where, made = _room_at(design, site)
            text = f"Add a {kind} of {name} {where}"
            added = _listed(f"{path}.{others}", (*copies, host))
            yield ProposedChange(text, (*made, added), "down_s", (*used, *block.hosts))
        if not copies:
            site = design.hosts[master].site
            host, setting = new_host(site)
            text = f"Add a {kind} of {name} on a new host {at_site(design, site)}"
            yield ProposedChange(text, (setting, f"{path}.{others}=[{host}]"), "down_s", (master,))


def _stand_by(block: Any) -> str:
    """The system's own word for a replica, in the version that runs."""
    return str(getattr(block, "roles", block.short_form)[1].removesuffix("s"))


def _more_pods(
    design: DesignSpec, name: str, path: str, master: str, copies: Sequence[str]
) -> Iterator[ProposedChange]:
    """The changes that a manifest can express: more pods, and spreading them over zones."""
    pods, first = (master, *copies), design.hosts[master]
    number_at = Counter(design.hosts[one].site for one in pods)
    site = min(design.sites, key=lambda one: number_at[one]) if len(number_at) > 1 else first.site
    new = f"{name}-new"
    hands_over = f", hands-over: {first.hands_over}" if first.hands_over else ""
    made = f"hosts.{new}={{site: {site}, pod: yes{hands_over}}}"
    key = "instances" if name in design.cloudnative_pg else "the number of pods"
    text = f"Set {key} of {name} to {len(pods) + 1}"
    yield ProposedChange(text, (made, _listed(path, (*copies, new))), "down_s", (*number_at, *pods))
    if copies and len(number_at) == 1:
        zones = (first.site, *(one for one in design.sites if one != first.site), *_FREE.values())
        groups: dict[object, list[str]] = {}
        for one in (one for one in design.programs() if one.text):
            groups.setdefault((one.system, one.group), []).append(one.host)
        # All that runs there is spread in the same way; the first group that has a host decides.
        moved = {
            host: zone
            for hosts in reversed([pods, *groups.values()])
            for host, zone in zip(hosts, cycle(zones[:3]), strict=False)
            if design.hosts[host].site == first.site
        }
        yield ProposedChange(
            f"Spread the pods of {name} over three zones (topologyKey: {_ZONE})",
            tuple(
                f"hosts.{host}.site={zone}" for host, zone in moved.items() if zone != first.site
            ),
            struck=(first.site,),
            price="control plane and applications must be spread, too; a disk stays in its zone, "
            "so each replica is made anew",
        )


def propose_host_move(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Another site for a host that has neither data nor a vote.

    The sites that share the work of an application go on to do so: who has spread it would not
    want to lose more of it with one of them.
    """
    kept = {one.host for one in design.programs() if one.system.stores_data or decides(one.system)}
    for application in design.applications.values():
        hosts = [*application.instances.values()]
        number_at = Counter(design.hosts[one].site for one in hosts)
        if len(number_at) > 1:
            kept |= {one for one in hosts if number_at[design.hosts[one].site] == 1}
    for host in dict.fromkeys(one.host for one in programs_of(design, system)):
        here = design.hosts[host].site
        for site in design.sites:
            if site != here and host not in kept:
                text = f"Put {host} {at_site(design, site)}"
                yield ProposedChange(text, (f"hosts.{host}.site={site}",), "down_s", (here, site))


def propose_fewer_replicas(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Leave out a replica where others are left, and its host if nothing else is there."""
    for path, name, block in groups_of(design, system):
        others = block.short_form[1]
        copies = getattr(block, others)
        needed = {
            one.host
            for one in design.programs()
            if one.text and (one.group != name or decides(one.system))
        }
        spare = [one for one in copies if one not in needed]
        if len(copies) > 1 and spare:
            left = [one for one in copies if one != spare[-1]]
            text = f"Leave out the {_stand_by(block)} of {name} on {spare[-1]}"
            if design.hosts[spare[-1]].pod:
                text = f"Set the number of pods of {name} to {len(copies)}"
            yield ProposedChange(text, (_listed(f"{path}.{others}", left),), "hosts")


def _room_at(design: DesignSpec, site: str) -> tuple[str, str, tuple[str, ...]]:
    """A host at a site that only votes, or else a new one; where that is, and what makes it."""
    working = {one.host for one in design.programs() if one.text and not decides(one.system)}
    for host, spec in design.hosts.items():
        if spec.site == site and host not in working:
            return host, f"on {host}", ()
    host, setting = new_host(site)
    return host, f"on a new host {at_site(design, site)}", (setting,)


def propose_supervisor(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Let a supervisor start again what has crashed, but for stores that their provider runs.

    The time is that of systemd: ``DefaultRestartSec`` in systemd-system.conf(5).
    """
    provided = design.endpoint if system.stores_data else ()
    for path, name, block in groups_of(design, system):
        if getattr(block, "restart", "") is None and name not in provided:
            programs = (one for one in programs_of(design, system) if one.group == name)
            struck = tuple(f"{one.process}@{one.host}" for one in programs)
            text = f"Let a supervisor start {system.plural} again after a crash"
            yield ProposedChange(text, (f"{path}.restart=100ms",), "down_s", struck)


def propose_local_proxies(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """A proxy on the host of each instance that uses it, where its loss harms no other."""
    for path, name, block in groups_of(design, system):
        sections = getattr(block, "listen", None)
        stores = {section.of for section in sections.values()} if sections else {name}
        users = (one for one in design.applications.values() if stores & one.stores.keys())
        hosts = {host for one in users for host in one.instances.values()}
        is_redundant = len(block.hosts) > 1 and bool(design.keepalived or design.vip_manager)
        if not hosts <= {*block.hosts} and not is_redundant:
            text = f"Run {system.singular} on each host of the application"
            yield ProposedChange(text, (_listed(f"{path}.hosts", sorted(hosts)),))


def _listed(path: str, hosts: Iterable[str]) -> str:
    return f"{path}=[{', '.join(hosts)}]"

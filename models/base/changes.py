"""Candidate design changes that several systems share.

Each ``System`` lists the ones that apply to it in ``changes``.

A candidate is only a guess. Commands simulate it before they recommend it.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from itertools import count, cycle
from typing import TYPE_CHECKING, Any, Final

from sengu.models.base.override import format_names, parse_override, quote_name
from sengu.models.base.system import ChangeKind, PlacedProgram, ProposedChange, System

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

_NEW_SITES: Final = {1: "second-site", 2: "third-site"}
_ANOTHER_SITE: Final = "another-site"
_ZONE_LABEL: Final = "topology.kubernetes.io/zone"

_SLOW_RESTART_S: Final = 60.0
"""Heuristic: a faster restart is proposed from this delay on."""


def merge_settings(
    *settings: str, identify: Callable[[str], str] = lambda text: parse_override(text).path
) -> tuple[str, ...]:
    """Keep the last value of each path, since ``--set`` refuses a path that is given twice.

    ``identify`` returns the path of a setting; by default as it is spelled.
    """
    return tuple({identify(setting): setting for setting in settings}.values())


def combine(first: ProposedChange, second: ProposedChange) -> ProposedChange:
    """Merge two changes into one. An action that both have is listed once."""
    combined = first
    for action in second.actions:
        if action not in combined.actions:
            combined = _append_action(combined, action)

    # A combination may have a label of its own, instead of those of its actions.
    return combined._replace(
        settings=merge_settings(*first.settings, *second.settings),
        labels=(*first.edits, *second.edits),
    )


def _append_action(first: ProposedChange, second: ProposedChange) -> ProposedChange:
    listed = first.text.replace(", and ", ", ")
    link = ", " if ", and " in second.text else ", and "
    return first._replace(
        text=f"{listed}{link}{second.text[:1].lower()}{second.text[1:]}",
        parts=(*first.actions, second),
        slower_ns=first.slower_ns + second.slower_ns,
        price="; ".join(filter(None, dict.fromkeys((first.price, second.price)))),
        note="; ".join(filter(None, dict.fromkeys((first.note, second.note)))),
        requires="; ".join(filter(None, dict.fromkeys((first.requires, second.requires)))),
        changes_topology=first.changes_topology or second.changes_topology,
        new_hosts=tuple(dict.fromkeys((*first.new_hosts, *second.new_hosts))),
        adds_site=first.adds_site or second.adds_site,
        needs_power_control=first.needs_power_control or second.needs_power_control,
        kind=max(first.kind, second.kind),
    )


def unused_site_name(design: DesignSpec) -> str:
    """Return a site name that the design does not use."""
    return _NEW_SITES.get(len(design.sites), _ANOTHER_SITE)


def describe_location(design: DesignSpec, site: str) -> str:
    """Describe a location, such as ``at east`` or ``at a third site``."""
    if site in design.sites:
        return f"at {site}" if len(design.sites) > 1 else "at the same site"
    return f"at {'' if site == _ANOTHER_SITE else 'a '}{site.replace('-', ' ')}"


def new_host(site: str) -> tuple[str, str]:
    """Return the name of a new host at a site, and the setting that adds it.

    Two changes that need a new host at the same site get the same host.
    """
    name = make_name("new", site)
    return name, _format_new_host(name, site)


def make_name(*words: str) -> str:
    """Join words into a new name. It has no dot, which would split the path of its override."""
    return "-".join(words).replace(".", "-")


def _format_new_host(name: str, site: str) -> str:
    return f"hosts.{name}={{site: {quote_name(site)}}}"


def move_host(host: str, site: str) -> str:
    """Return the setting that puts a host at a site."""
    return f"hosts.{host}.site={quote_name(site)}"


def list_new_hosts(design: DesignSpec, hosts: Iterable[str]) -> tuple[str, ...]:
    """Return those of some hosts that a design does not have."""
    return tuple(host for host in hosts if host not in design.hosts)


def list_spare_hosts(design: DesignSpec, taken: Collection[str]) -> list[str]:
    """Return the hosts other than ``taken``: those at other sites first, then the least busy."""
    sites = {design.hosts[host].site for host in taken}
    load = Counter(program.host for program in design.programs() if program.text)
    spare = (host for host in sorted(design.hosts) if host not in taken)
    return sorted(spare, key=lambda host: (design.hosts[host].site in sites, load[host]))


def choose_manager_host(design: DesignSpec, current: str, succession: Sequence[str]) -> str | None:
    """Return a host for a failover manager, at the site that is least likely to hold the master.

    ``succession`` lists the store's servers in the order in which they become master. None of them
    is chosen. The result is None if the ``current`` host is as good as any.
    """
    server_sites = [design.hosts[server].site for server in succession]

    def rank_site(host: str) -> int:
        site = design.hosts[host].site
        return server_sites.index(site) if site in server_sites else len(server_sites)

    best = max(list_spare_hosts(design, succession), key=rank_site, default=None)
    if best and (current in succession or rank_site(best) > rank_site(current)):
        return best
    return None


def choose_voters(
    design: DesignSpec, avoid: Collection[str] = (), kept: Sequence[str] = ()
) -> tuple[list[str], list[str]]:
    """Return three hosts for a quorum, spread over the sites, and the settings for new ones."""
    hosts = [*kept]
    for _ in range(3 - len(kept)):
        hosts += [host for host in list_spare_hosts(design, hosts) if host not in avoid][:1]
    sites, settings = [design.hosts[host].site for host in hosts], list[str]()
    while len(hosts) < 3:
        sites.append(min(design.sites, key=sites.count))
        hosts.append(f"new-host{len(settings) + 1}")
        settings.append(_format_new_host(hosts[-1], sites[-1]))
    return hosts, settings


def require_consul(design: DesignSpec, change: ProposedChange) -> Iterator[ProposedChange]:
    """Yield a change that needs Consul, with three new servers if the design has none."""
    if design.consul is not None:
        yield change
    else:
        # A hook cannot register the new master if Consul's leader has died with the old one.
        stores = {program.host for program in design.programs() if program.system.stores_data}
        servers, added = choose_voters(design, avoid=stores)
        hosts = ", ".join(servers)
        yield change._replace(
            kind=max(change.kind, ChangeKind.MOVE),
            text=f"{change.text} (new Consul servers: {hosts})",
            settings=(
                *added,
                f"consul={{servers: {format_names(servers)}, restart: 100ms}}",
                *change.settings,
            ),
            price="Consul is one more system to operate",
            further_options=(*change.further_options, "restart"),
            changes_topology=True,
            new_hosts=(*change.new_hosts, *list_new_hosts(design, servers)),
        )


def remove_static_name(design: DesignSpec, name: str) -> tuple[str, ...]:
    """Return the settings that remove a name from the hand-written hosts file, if it is there."""
    entries = dict(design.hosts_file.entries) if design.hosts_file else {}
    if entries.pop(name, None) is None:
        return ()
    others = ", ".join(
        f"{quote_name(other)}: {format_names(hosts)}" for other, hosts in entries.items()
    )
    return (f"hosts-file.entries={{{others}}}" if others else "hosts-file=null",)


def reroute_clients(
    design: DesignSpec, store: str, resolver: str, lookup: str = "null"
) -> Iterator[str]:
    """Yield the settings that give all direct clients of a store another resolver."""
    for name, application in design.applications.items():
        if (use := application.stores.get(store)) and use.haproxy is None:
            path = f"applications.{name}.stores.{store}"
            yield f"{path}.resolver={resolver}"
            if lookup != (use.lookup or "null"):
                yield f"{path}.lookup={lookup}"


def round_trip_ns(design: DesignSpec, source: str, target: str) -> int:
    """Return the round-trip time between two hosts."""
    network = design.network
    is_local = design.hosts[source].site == design.hosts[target].site
    return 2 * (network.within_site if is_local else network.between_sites or 0)


def programs_of(design: DesignSpec, system: System) -> Iterator[PlacedProgram]:
    """Yield the programs of a system that the design places explicitly."""
    return (program for program in design.programs() if program.system is system and program.text)


def groups_of(design: DesignSpec, system: System) -> Iterator[tuple[str, str, Any]]:
    """Yield the path, the name (if any) and the spec of each of a system's design blocks.

    Servers that are declared in another system's block, such as a cluster's shards, are skipped.
    """
    programs = (
        program
        for program in programs_of(design, system)
        if program.place[0] in (system.name, system.selector)
    )
    places = {program.place[: 1 + bool(program.group)] for program in programs}
    for place, name, block in design.blocks():
        if place in places:
            yield ".".join(map(str, place)), name, block


def is_voter(system: System) -> bool:
    """Return whether the programs of a system decide by majority."""
    return propose_voter_move in system.changes


def is_replica(program: PlacedProgram) -> bool:
    """Return whether a program is a data server that the design does not make the master."""
    return program.system.stores_data and program.copies not in ("", program.host)


def _find_busy_hosts(design: DesignSpec) -> set[str]:
    """Return the hosts that run more than voters and the agents of every host."""
    programs = (program for program in design.programs() if program.text)
    return {program.host for program in programs if not is_voter(program.system)}


def propose_voter_move(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose moving a voter to another site, if the loss of one site would break the quorum.

    A host that runs only voters is moved whole. Any voter can move to an existing host. One on a
    busy host can also move to a new host, or with its host if only replicas keep that busy.
    """
    groups: dict[tuple[str | int, ...], list[PlacedProgram]] = {}
    for program in programs_of(design, system):
        groups.setdefault(program.place[:-1], []).append(program)
    busy_hosts = _find_busy_hosts(design)
    pinned_hosts = {
        program.host
        for program in design.programs()
        if program.text and not (is_voter(program.system) or is_replica(program))
    }

    for group in groups.values():
        hosts = [voter.host for voter in group]
        count_by_site = Counter(design.hosts[host].site for host in hosts)
        site = _find_fatal_site(design, hosts)
        # After a move, one of two equal sites would still have half of the votes.
        is_tied = [*count_by_site.values()] == [len(group) / 2] * 2
        if site is None or len(group) < 3 or is_tied:
            continue

        at_site = [voter for voter in group if design.hosts[voter.host].site == site]
        idle = [voter for voter in at_site if voter.host not in busy_hosts]
        free_sites = (name for name in design.sites if name not in count_by_site)
        free_site = next(free_sites, unused_site_name(design))
        other_sites = [name for name in count_by_site if name != site]

        if idle:
            for target in (free_site, *other_sites):
                yield _move_voter_host(design, idle[0], target)
        if targets := _choose_voter_targets(design, group):
            yield _move_voters(design, group, targets)
        if not idle:
            # These come last, and so lose a tie: a moved replica takes the next master with it.
            if movable := [voter for voter in at_site if voter.host not in pinned_hosts]:
                yield _move_voter_host(design, movable[-1], free_site)
            yield _move_voter_to_new_host(design, group, at_site[-1], free_site)


def _find_fatal_site(design: DesignSpec, voter_hosts: Sequence[str]) -> str | None:
    """Return the site without which some voters have no majority, if there is one."""
    count_by_site = Counter(design.hosts[host].site for host in voter_hosts)
    site, voters = count_by_site.most_common(1)[0]
    return site if 2 * voters >= len(voter_hosts) else None


def _choose_voter_targets(
    design: DesignSpec, group: Sequence[PlacedProgram]
) -> dict[PlacedProgram, str]:
    """Return an existing host for each voter that must move, so that no site's loss is fatal.

    If the sites are too few for that, none moves: another site would become fatal. Voters in pods
    stay, since a scheduler places them.
    """
    targets: dict[PlacedProgram, str] = {}
    hosts = [voter.host for voter in group]
    if any(design.hosts[host].pod for host in hosts):
        return targets

    while site := _find_fatal_site(design, hosts):
        staying = [voter for voter in group if voter not in targets]
        movable = [voter for voter in staying if design.hosts[voter.host].site == site]
        host = _choose_voter_host(design, group[0].system, hosts, site)
        if host is None or not movable:
            return {}

        voter = max(reversed(movable), key=lambda voter: hosts.count(voter.host))
        targets[voter] = host
        hosts[group.index(voter)] = host
    return targets


def _choose_voter_host(
    design: DesignSpec, system: System, voter_hosts: Sequence[str], avoided_site: str
) -> str | None:
    """Return a host without a voter of a group, at the site with the fewest; the least busy first.

    A voter that stores data gets only a host that runs no other data store and no application.
    """
    programs = [program for program in design.programs() if program.text]
    load = Counter(program.host for program in programs)
    votes = Counter(design.hosts[host].site for host in voter_hosts)
    busy_hosts = _find_busy_hosts(design)
    application_hosts = {
        *application.instances.values() for application in design.applications.values()
    }

    excluded = {*voter_hosts, *design.assumed_hosts}
    if system.stores_data:
        excluded |= busy_hosts
        excluded |= {program.host for program in programs if program.system.stores_data}
    spare = [
        name
        for name, host in design.hosts.items()
        if name not in excluded and host.site != avoided_site and not host.pod
    ]

    def rank(host: str) -> tuple[object, ...]:
        spec = design.hosts[host]
        is_busy = host in busy_hosts
        return votes[spec.site], is_busy, spec.busy, host in application_hosts, load[host], host

    return min(spare, key=rank, default=None)


def _move_voter_host(design: DesignSpec, voter: PlacedProgram, site: str) -> ProposedChange:
    return ProposedChange(
        f"Put {voter.host} {describe_location(design, site)}",
        (move_host(voter.host, site),),
        struck=(design.hosts[voter.host].site,),
        labels=(f"a moved {voter.system.singular}",),
        changes_topology=True,
        adds_site=site not in design.sites,
        kind=ChangeKind.MOVE,
    )


def _move_voters(
    design: DesignSpec, group: Sequence[PlacedProgram], targets: Mapping[PlacedProgram, str]
) -> ProposedChange:
    """Return the change that moves some voters of a group to existing hosts."""
    first = next(iter(targets))
    name = first.system.singular
    moves = [f"the {name} of {voter.host} on {host}" for voter, host in targets.items()]
    return ProposedChange(
        f"Put {', and '.join(moves)}",
        _format_move_settings(group, targets),
        struck=(design.hosts[first.host].site,),
        labels=(f"a moved {name}" if len(targets) == 1 else f"moved {first.system.plural}",),
        changes_topology=True,
        kind=ChangeKind.MOVE,
    )


def _move_voter_to_new_host(
    design: DesignSpec, group: Sequence[PlacedProgram], voter: PlacedProgram, site: str
) -> ProposedChange:
    host, host_setting = new_host(site)
    name = voter.system.singular
    return ProposedChange(
        f"Put the {name} of {voter.host} on a new host {describe_location(design, site)}",
        (host_setting, *_format_move_settings(group, {voter: host})),
        struck=(design.hosts[voter.host].site,),
        labels=(f"a moved {name}",),
        changes_topology=True,
        new_hosts=(host,),
        adds_site=site not in design.sites,
        kind=ChangeKind.MOVE,
    )


def _format_move_settings(
    group: Sequence[PlacedProgram], targets: Mapping[PlacedProgram, str]
) -> tuple[str, ...]:
    """Return the settings that move some voters of a group to other hosts."""
    *parent, key = group[0].place
    path = ".".join(map(str, parent))
    if isinstance(key, str):
        return tuple(
            f"{path}.{voter.place[-1]}={quote_name(host)}" for voter, host in targets.items()
        )
    return (_format_list_setting(path, (targets.get(voter, voter.host) for voter in group)),)


def propose_more_voters(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose three voters instead of one or two, or a tiebreaker for two equal sites."""
    for path, group, block in groups_of(design, system):
        key = block.short_form[0]
        members = getattr(block, key.replace("-", "_"))
        hosts = [*(members.values() if isinstance(members, dict) else members)]
        used = Counter(design.hosts[host].site for host in hosts)
        is_tied = len(hosts) > 2 and [*used.values()] == [len(hosts) / 2] * 2
        missing = 1 if is_tied else 3 - len(hosts)
        added, host_settings = list[str](), list[str]()
        for _ in range(missing):
            spare = list_spare_hosts(design, (*hosts, *added))
            added += [host for host in spare if not (is_tied and design.hosts[host].site in used)][
                :1
            ]
        location = " and ".join(added)
        if missing == 1 and not added:
            site = unused_site_name(design) if len(used) == 2 else design.hosts[hosts[0]].site
            host, setting = new_host(site)
            added, host_settings = [host], [setting]
            location = f"a new host {describe_location(design, site)}"
        if added and len(added) == missing:
            name = system.singular if missing == 1 else system.plural
            if system.stores_data:
                name = f"{'member' if missing == 1 else 'members'} of {group}"
            if isinstance(members, dict):
                free = (f"s{number}" for number in count(1) if f"s{number}" not in members)
                joined = [f"{path}.{key}.{next(free)}={quote_name(member)}" for member in added]
            else:
                joined = [_format_list_setting(f"{path}.{key}", (*hosts, *added))]
            article = "" if missing > 1 else "an " if name[0] in "aeiou" else "a "
            backups = _add_as_backups(design, group, added) if system.stores_data else ()
            settings = (*host_settings, *joined, *backups)
            yield ProposedChange(
                f"Add {article}{name} on {location}",
                settings,
                labels=(f"more {system.plural}",),
                changes_topology=True,
                new_hosts=list_new_hosts(design, added),
                adds_site=bool(host_settings) and len(used) == 2,
                kind=ChangeKind.MOVE,
            )


def reset_hosts(
    path: str, hosts: Sequence[str], option: str, default: object
) -> Iterator[ProposedChange]:
    """Yield the change that gives some hosts the default of an option that is set by host."""
    if hosts:
        settings = tuple(f"{path}.{host}={default}" for host in hosts)
        yield ProposedChange(
            f"Set {option} to {default} on {' and '.join(hosts)}",
            settings,
            labels=(f"{option}",),
            kind=ChangeKind.MOVE,
        )


def _add_as_backups(design: DesignSpec, store: str, hosts: Sequence[str]) -> Iterator[str]:
    """Yield the settings that keep new servers passive where HAProxy has backup servers."""
    for name, proxy in design.haproxy.items():
        for listen, section in proxy.listen.items():
            if section.of == store and section.backup:
                path = f"haproxy.{name}.listen.{listen}.backup"
                yield _format_list_setting(path, (*section.backup, *hosts))


def propose_replica(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose an extra replica at a site without a server.

    A second replica may also be beside the first, or on a witness beside the master.
    """
    for path, name, block in groups_of(design, system):
        master_key, replicas_key = block.short_form[:2]
        master, replicas = getattr(block, master_key), getattr(block, replicas_key)
        used = {design.hosts[host].site for host in block.hosts}
        kind = _replica_term(block)
        if design.hosts[master].pod:
            yield from _propose_pod_changes(
                design, name, f"{path}.{replicas_key}", master, replicas
            )
            continue
        sites = [site for site in design.sites if site not in used] or [unused_site_name(design)]
        if len(replicas) == 1:
            sites.append(design.hosts[replicas[0]].site)
            master_site = design.hosts[master].site
            if master_site not in sites and _list_witnesses(design, name, master_site):
                sites.append(master_site)

        choices = [
            (site, each) for site in sites for each in _list_replica_hosts(design, name, site)
        ]
        for site, (host, location, host_settings) in choices:
            text = f"Add a {kind} of {name} {location}"
            added = _format_list_setting(f"{path}.{replicas_key}", (*replicas, host))
            yield ProposedChange(
                text,
                (*host_settings, added),
                "outage",
                (*used, *block.hosts),
                labels=(f"a new {kind}",),
                changes_topology=True,
                new_hosts=list_new_hosts(design, [host]),
                adds_site=site not in design.sites,
                kind=ChangeKind.MOVE,
            )
        if not replicas:
            site = design.hosts[master].site
            host, setting = new_host(site)
            text = f"Add a {kind} of {name} on a new host {describe_location(design, site)}"
            yield ProposedChange(
                text,
                (setting, f"{path}.{replicas_key}=[{host}]"),
                "outage",
                (master,),
                labels=(f"a new {kind}",),
                changes_topology=True,
                new_hosts=(host,),
                kind=ChangeKind.MOVE,
            )


def _replica_term(block: Any) -> str:
    """Return the term for a replica in this version of the system."""
    return str(getattr(block, "roles", block.short_form)[1].removesuffix("s"))


def _propose_pod_changes(
    design: DesignSpec, name: str, path: str, master: str, replicas: Sequence[str]
) -> Iterator[ProposedChange]:
    """Propose changes for a Kubernetes manifest: adding a pod, or spreading pods over zones."""
    pods, first = (master, *replicas), design.hosts[master]
    count_by_site = Counter(design.hosts[pod].site for pod in pods)
    site = (
        min(design.sites, key=lambda name: count_by_site[name])
        if len(count_by_site) > 1
        else first.site
    )
    new = make_name(name, "new")
    hands_over = f", hands-over: {first.hands_over}" if first.hands_over else ""
    host_setting = f"hosts.{new}={{site: {quote_name(site)}, pod: yes{hands_over}}}"
    key = "instances" if name in design.cloudnative_pg else "the number of pods"
    text = f"Set {key} of {name} to {len(pods) + 1}"
    yield ProposedChange(
        text,
        (host_setting, _format_list_setting(path, (*replicas, new))),
        "outage",
        (*count_by_site, *pods),
        labels=("a new pod",),
        changes_topology=True,
        new_hosts=(new,),
        kind=ChangeKind.MOVE,
    )
    if replicas and len(count_by_site) == 1:
        zones = (
            first.site,
            *(name for name in design.sites if name != first.site),
            *_NEW_SITES.values(),
        )
        groups: dict[object, list[str]] = {}
        for program in (program for program in design.programs() if program.text):
            groups.setdefault((program.system, program.group), []).append(program.host)
        # Spread everything at that site; for a shared host, the first group decides.
        moved = {
            host: zone
            for hosts in reversed([pods, *groups.values()])
            for host, zone in zip(hosts, cycle(zones[:3]), strict=False)
            if design.hosts[host].site == first.site
        }
        yield ProposedChange(
            f"Spread the pods of {name} over three zones (topologyKey: {_ZONE_LABEL})",
            tuple(move_host(host, zone) for host, zone in moved.items() if zone != first.site),
            struck=(first.site,),
            note="the control plane and the applications must be spread too. Volumes cannot "
            "change zones, so each replica must be recreated",
            labels=("pods in three zones",),
            changes_topology=True,
            adds_site=not {*moved.values()} <= {*design.sites},
            kind=ChangeKind.MOVE,
        )


def propose_host_move(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose moving each host that runs neither a data store nor a voter to another site.

    An application that is spread over several sites keeps an instance at each of them.
    """
    pinned = {
        program.host
        for program in design.programs()
        if program.system.stores_data or is_voter(program.system)
    }
    for application in design.applications.values():
        hosts = [*application.instances.values()]
        count_by_site = Counter(design.hosts[host].site for host in hosts)
        if len(count_by_site) > 1:
            pinned |= {host for host in hosts if count_by_site[design.hosts[host].site] == 1}
    for host in dict.fromkeys(program.host for program in programs_of(design, system)):
        current = design.hosts[host].site
        for site in design.sites:
            if site != current and host not in pinned:
                text = f"Put {host} {describe_location(design, site)}"
                yield ProposedChange(
                    text,
                    (move_host(host, site),),
                    "outage",
                    (current, site),
                    labels=(f"{host} at {site}",),
                    changes_topology=True,
                    kind=ChangeKind.MOVE,
                )


def _list_witnesses(design: DesignSpec, store: str, site: str) -> list[str]:
    """Return the hosts of a site that a replica of a store may join, the most suitable first.

    Those that run only voters, or failover managers of other stores, come before those that have
    one of the store's own managers or voters beside another program.
    """
    occupied = set()
    deciding = set()
    servers = set()
    for program in design.programs():
        is_voting = is_voter(program.system)
        if program.text and not is_voting and program.watches in ("", store):
            occupied.add(program.host)
        if program.text and (program.watches == store or (is_voting and not program.watches)):
            deciding.add(program.host)
        if program.system.stores_data and program.group == store:
            servers.add(program.host)

    busy = _find_busy_hosts(design)
    at_site = (host for host, spec in design.hosts.items() if spec.site == site)
    suitable = [host for host in at_site if host not in occupied or host in deciding - servers]
    return sorted(suitable, key=lambda host: (host in occupied, host in busy))


def _list_replica_hosts(
    design: DesignSpec, store: str, site: str
) -> Iterator[tuple[str, str, tuple[str, ...]]]:
    """Yield the hosts for a new replica of a store at a site: a witness, or else a new one.

    Each has its name, a description of its location, and the settings that add it. A sole monitor
    would die with a master on its host, so a new host is then a choice too.
    """
    if witnesses := _list_witnesses(design, store, site):
        yield witnesses[0], f"on {witnesses[0]}", ()

        neighbours = (program for program in design.programs() if program.host == witnesses[0])
        if not any(each.watches == store and not is_voter(each.system) for each in neighbours):
            return

    host, setting = new_host(site)
    if host in _find_busy_hosts(design):  # An earlier change has added it.
        host, setting = f"{host}-2", setting.replace(host, f"{host}-2", 1)
    yield host, f"on a new host {describe_location(design, site)}", (setting,)


def propose_supervisor(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose a supervisor that starts programs after a crash or boot, except in managed stores.

    The delay is systemd's: ``DefaultRestartSec`` in systemd-system.conf(5).
    """
    managed_stores = design.endpoint if system.stores_data else ()
    groups = list(groups_of(design, system))
    for path, name, block in groups:
        delay = getattr(block, "restart", "")
        is_slow = getattr(delay, "mean_s", 0.0) >= _SLOW_RESTART_S
        needs_restart = delay is None or is_slow
        needs_boot = getattr(block, "start_at_boot", "always") != "always"
        if not (needs_restart or needs_boot) or name in managed_stores:
            continue

        subject = f"{system.plural} ({name})" if len(groups) > 1 else system.plural
        duties = []
        settings = []
        if needs_restart:
            when = "at once after a crash" if is_slow else "after a crash"
            duties.append(f"restart {subject} {when}")
            settings.append(f"{path}.restart=100ms")
        if needs_boot:
            duties.append("at boot" if needs_restart else f"start {subject} at boot")
            settings.append(f"{path}.start-at-boot=always")

        programs = (program for program in programs_of(design, system) if program.group == name)
        yield ProposedChange(
            f"Let a supervisor {' and '.join(duties)}",
            tuple(settings),
            "outage",
            tuple(f"{program.process}@{program.host}" for program in programs),
            labels=("a supervisor",),
            kind=ChangeKind.PROTECTION,
        )


def propose_local_proxies(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose a proxy on each application host, so that a proxy failure affects only its host."""
    has_virtual_ip = any(program.system.moves_address for program in design.programs())
    for path, name, block in groups_of(design, system):
        sections = getattr(block, "listen", None)
        stores = {section.of for section in sections.values()} if sections else {name}
        users = (
            application
            for application in design.applications.values()
            if stores & application.stores.keys()
        )
        hosts = {*application.instances.values() for application in users}
        is_redundant = len(block.hosts) > 1 and has_virtual_ip
        if not hosts <= {*block.hosts} and not is_redundant:
            text = f"Run {system.singular} on each host of the application"
            yield ProposedChange(
                text,
                (_format_list_setting(f"{path}.hosts", sorted(hosts)),),
                labels=("local proxies",),
                changes_topology=True,
                kind=ChangeKind.MOVE,
            )


def _format_list_setting(path: str, hosts: Iterable[str]) -> str:
    return f"{path}={format_names(hosts)}"

"""Assign hosts to sites: by ``--site``, else by the directories of their files, else by subnet.

``room-a/patroni.yml`` belongs to a host in room a. A host without a file of its own gets the site
of its subnet: 10.40.1.21 is at the same site as 10.40.1.11.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from fnmatch import filter as filter_names
from itertools import pairwise
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.draft import Draft
from sengu.experiments.config_files.base.hosts import host_in_path, is_site_name, own_aliases
from sengu.experiments.config_files.base.servers import ROLE
from sengu.experiments.phrases import join_words
from sengu.experiments.spec.errors import SpecError
from sengu.models.base.spec.host_ranges import natural_key
from sengu.models.base.spec.sourced import ASSUMED, ASSUMED_HOSTS, as_name

_SPREAD_HOSTS: Final = re.compile(r"(?:proxy|control-plane-)[0-9]+")
"""Names of assumed hosts that are spread over the sites."""


def assign_sites(draft: Draft) -> dict[str, str]:
    """Return the site of each host. The application is spread over the known hosts' sites.

    Other assumed hosts go to the first site, because an additional site would change the design.
    """
    host_aliases = {host: tuple(draft.aliases(host)) for host in draft.hosts}
    sites = draft.deployment.sites
    _require_match(draft, [*aliases for aliases in host_aliases.values()])

    explicit = dict(draft.zones)
    for host in draft.hosts:
        if site := draft.site_of(host):
            explicit[host] = site

    files = _find_host_files(draft)
    by_file = _infer_file_sites(draft.deployment, files.values())
    directories = {host: by_file[file] for host, file in files.items() if file in by_file}
    directory_sites = set(directories.values())

    # With --site a and --site b, the directories room-a and room-b are not two more sites.
    if len(directory_sites) > 1 and directory_sites.issuperset(sites.values()):
        explicit = _extend_by_subnet(
            draft, directories | explicit, host_aliases, "directories of your files"
        )
    elif not sites and (networks := _store_subnets(draft, host_aliases)):
        explicit = _extend_by_subnet(draft, networks, host_aliases, "networks of your servers")

    by_directory = _sites_by_directory(files, explicit)
    placed = {}
    for host, origin in draft.hosts.items():
        if host in explicit:
            placed[host] = explicit[host]
        elif host in by_directory:
            placed[host] = by_directory[host]
        elif origin != ASSUMED:
            placed[host] = "site1"

    known_sites = list(dict.fromkeys(placed.values())) or ["site1"]
    return _default_sites(draft, known_sites) | placed


def _default_sites(draft: Draft, sites: list[str]) -> dict[str, str]:
    """Spread the application's hosts over the sites, and put the others at the first."""
    # Redundant load balancers are spread, too: they exist to survive the loss of a site.
    hosts = sorted(draft.hosts, key=natural_key)
    redundant = [host for host in hosts if _SPREAD_HOSTS.fullmatch(host)]

    site_of = dict.fromkeys(draft.hosts, sites[0])
    for group in (ASSUMED_HOSTS, redundant):
        for index, host in enumerate(group):
            site_of[host] = sites[index % len(sites)]
    return site_of


def infer_sites_from_directories(deployment: Deployment) -> dict[str, str]:
    """Return the site of each name and address, if the directories imply several sites."""
    by_file = _infer_file_sites(deployment, (config.name for config in deployment.configs))

    sites = {}
    for config in deployment.configs:
        site = by_file.get(config.name)
        if not site:
            continue

        names = list(host_in_path(config.name))
        for aliases in own_aliases(config):
            names += aliases.addresses
        for name in names:
            for alias in deployment.machines.words(name):
                sites[alias] = site

    return sites if len(set(sites.values())) > 1 else {}


def _require_match(draft: Draft, names: list[str]) -> None:
    """Warn about unmatched ``--site`` patterns; raise SpecError if no pattern matches a host."""
    sites = draft.deployment.sites
    unmatched = [
        f"--site {sites[pattern]}={pattern}"
        for pattern in sites
        if not filter_names(names, pattern)
    ]

    if unmatched and len(unmatched) == len(sites):
        raise SpecError(unmatched[0], 0, 0, "the pattern matches no host in these files")
    draft.doubts += (f"{pattern} matches no host in these files" for pattern in unmatched)


def _find_host_files(draft: Draft) -> dict[str, str]:
    """Return each host's own configuration file, if it has one."""
    files = dict(draft.files)

    # A file shared by all hosts may mention one of them, so a server's own file takes priority.
    for config in sorted(draft.deployment.configs, key=lambda config: not config.program.store):
        machines = [draft.machine(aliases) for aliases in own_aliases(config)]
        for machine in (*machines, *host_in_path(config.name)):
            if machine:
                files.setdefault(as_name(machine), config.name)

    return {host: file for host, file in files.items() if host in draft.hosts}


def _sites_by_directory(files: Mapping[str, str], explicit: Mapping[str, str]) -> dict[str, str]:
    """Assign each host to the site of the other hosts whose files are in the same directory."""
    by_directory: dict[Path, set[str]] = {}
    for host in files.keys() & explicit.keys():
        by_directory.setdefault(Path(files[host]).parent, set()).add(explicit[host])

    site_of = {}
    for host, file in files.items():
        sites = by_directory.get(Path(file).parent, set())
        if len(sites) == 1:
            site_of[host] = next(iter(sites))
    return site_of


def _store_subnets(draft: Draft, host_aliases: Mapping[str, tuple[str, ...]]) -> dict[str, str]:
    """Return each host's subnet, if the servers of a store or of Consul span several subnets.

    A tier such as the databases may have its own subnet, but a subnet that splits a tier indicates
    a room or zone.
    """
    subnets = {}
    for host, aliases in host_aliases.items():
        for network in _networks(aliases):
            subnets[host] = f"{network}.x"

    tiers = [draft.servers_of(name) for name in draft.stores]
    if not tiers:
        tiers = [group.hosts for group in draft.groups_of("consul")]

    for tier in tiers:
        tier_subnets = {subnets.get(host) for host in tier}
        if len(tier_subnets) > 1 and None not in tier_subnets:
            return subnets
    return {}


def _extend_by_subnet(
    draft: Draft,
    known_sites: Mapping[str, str],
    host_aliases: Mapping[str, tuple[str, ...]],
    source: str,
) -> dict[str, str]:
    """Extend the known sites to the other hosts in the files, by subnet."""
    networks: dict[str, set[str]] = {}
    for host, site in known_sites.items():
        for network in _networks(host_aliases[host]):
            networks.setdefault(network, set()).add(site)

    site_of = dict(known_sites)
    unknown = []
    for host, origin in draft.hosts.items():
        if origin == ASSUMED or host in site_of:
            continue

        candidates: set[str] = set()
        for network in _networks(host_aliases[host]):
            candidates.update(networks.get(network, ()))
        if len(candidates) != 1:
            unknown.append(host)
        # Assume the worse case: a witness whose site is unknown is not at a third site.
        site_of[host] = min(candidates or known_sites.values())

    sites = sorted(set(site_of.values()))
    draft.sites_note = f"sites were inferred from the {source}: {', '.join(sites)}"
    if unknown:
        draft.sites_note += (
            f". No file gives the site of {join_words(unknown)}; "
            f"{site_of[unknown[-1]]} is assumed. To change it: --site {sites[-1]}={unknown[-1]}"
        )
    draft.doubts.append(draft.sites_note)
    return site_of


def _infer_file_sites(deployment: Deployment, files: Iterable[str]) -> dict[str, str]:
    """Return the site of each file whose path implies one.

    In ``fra/db1/my.cnf``, the directory above the host's is the site, whatever its name. This
    applies only if one store's servers are in several such directories, and those directories are
    not named after roles.
    """
    parents = {config.name: _host_parent(config) for config in deployment.configs}
    of_store: dict[str, set[str]] = {}
    for config in deployment.configs:
        if config.program.store and any(aliases.addresses for aliases in own_aliases(config)):
            of_store.setdefault(config.program.name, set()).add(parents[config.name])
    parents_are_sites = any(len(names) > 1 and "" not in names for names in of_store.values())

    sites = {}
    for file in files:
        site = _find_site_directory(file)
        if not site and parents_are_sites:
            site = parents.get(file, "")
        if site:
            sites[file] = site
    return sites


def _host_parent(config: Config) -> str:
    """Return the parent of the host's directory, which contains ``etc`` or has the host's name."""
    host_names = set(host_in_path(config.name))
    for aliases in own_aliases(config):
        for alias in (*aliases.addresses, *aliases.names):
            host_names.add(alias.partition(".")[0])

    for parent, directory in pairwise(Path(config.name).parts[:-1]):
        if directory in host_names:
            may_be_site = parent.strip("./") and not ROLE.search(parent)
            return as_name(parent) if may_be_site else ""
    return ""


def _find_site_directory(file: str) -> str:
    """Return the innermost directory that is named like a site; empty if there is none."""
    for directory in reversed(Path(file).parts[:-1]):
        if is_site_name(directory):
            return as_name(directory)
    return ""


def _networks(host_aliases: tuple[str, ...]) -> Iterator[str]:
    """Yield the first three octets of each IPv4 address."""
    for alias in host_aliases:
        if re.fullmatch(r"\d+(\.\d+){3}", alias):
            yield alias.rpartition(".")[0]

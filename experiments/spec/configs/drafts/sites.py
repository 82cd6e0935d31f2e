"""Assign hosts to sites: by ``--site``, else by the directories of their files, else by subnet.

``room-a/patroni.yml`` belongs to a host in room a. A host without a file of its own gets the site
of its subnet: 10.40.1.21 is at the same site as 10.40.1.11.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from fnmatch import filter as filter_names
from itertools import pairwise
from pathlib import Path
from typing import Final

from sengu.experiments.spec.phrases import join_words
from sengu.models.assembly.configs.config import Config
from sengu.models.assembly.configs.deployment import Deployment
from sengu.models.assembly.configs.draft import Draft
from sengu.models.base.files.errors import SpecError
from sengu.models.base.files.hosts import host_in_path, is_site_name, own_aliases
from sengu.models.base.files.servers import ROLE
from sengu.models.base.files.sourced import ASSUMED, ASSUMED_HOSTS, as_name
from sengu.models.base.spec.host_ranges import natural_key

_SPREAD_HOSTS: Final = re.compile(r"(?:proxy|control-plane-)[0-9]+")
"""Names of assumed hosts that are spread over the sites."""


def assign_sites(draft: Draft) -> dict[str, str]:
    """Return the site of each host. The application is spread over the known hosts' sites.

    Other assumed hosts go to the first site, because an additional site would change the design.
    """
    host_aliases = {host: tuple(draft.aliases(host)) for host in draft.hosts}
    sites = draft.deployment.sites
    _require_match(draft, [alias for aliases in host_aliases.values() for alias in aliases])
    explicit = draft.zones | {host: site for host in draft.hosts if (site := draft.site_of(host))}
    files = _find_host_files(draft)
    by_file = _infer_file_sites(draft.deployment, files.values())
    directories = {host: by_file[file] for host, file in files.items() if file in by_file}
    # With --site a and --site b, the directories room-a and room-b are not two more sites.
    if len({*directories.values()}) > 1 and {*sites.values()} <= {*directories.values()}:
        explicit = _extend_by_subnet(
            draft, directories | explicit, host_aliases, "directories of your files"
        )
    elif not sites and (networks := _store_subnets(draft, host_aliases)):
        explicit = _extend_by_subnet(draft, networks, host_aliases, "networks of your servers")
    by_directory = _sites_by_directory(files, explicit)
    named = {
        host: explicit.get(host, by_directory.get(host, "site1"))
        for host, origin in draft.hosts.items()
        if host in explicit or host in by_directory or origin != ASSUMED
    }
    known = [*dict.fromkeys(named.values())] or ["site1"]
    # Redundant load balancers are spread, too: they exist to survive the loss of a site.
    spread_hosts = [
        host for host in sorted(draft.hosts, key=natural_key) if _SPREAD_HOSTS.fullmatch(host)
    ]
    spread = {
        host: known[index % len(known)]
        for group in (ASSUMED_HOSTS, spread_hosts)
        for index, host in enumerate(group)
    }
    return {host: known[0] for host in draft.hosts} | spread | named


def infer_sites_from_directories(deployment: Deployment) -> dict[str, str]:
    """Return the site of each name and address, if the directories imply several sites."""
    by_file = _infer_file_sites(deployment, (config.name for config in deployment.configs))
    sites = {
        alias: site
        for config in deployment.configs
        if (site := by_file.get(config.name))
        for name in (
            *host_in_path(config.name),
            *(w for aliases in own_aliases(config) for w in aliases.addresses),
        )
        for alias in deployment.machines.words(name)
    }
    return sites if len({*sites.values()}) > 1 else {}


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
        for machine in filter(
            None, (*map(draft.machine, own_aliases(config)), *host_in_path(config.name))
        ):
            files.setdefault(as_name(machine), config.name)
    return {host: file for host, file in files.items() if host in draft.hosts}


def _sites_by_directory(files: Mapping[str, str], explicit: Mapping[str, str]) -> dict[str, str]:
    """Assign each host to the site of the other hosts whose files are in the same directory."""
    by_directory: dict[Path, set[str]] = {}
    for host in files.keys() & explicit.keys():
        by_directory.setdefault(Path(files[host]).parent, set()).add(explicit[host])
    return {
        host: next(iter(sites))
        for host, file in files.items()
        if len(sites := by_directory.get(Path(file).parent, set())) == 1
    }


def _store_subnets(draft: Draft, host_aliases: Mapping[str, tuple[str, ...]]) -> dict[str, str]:
    """Return each host's subnet, if the servers of a store or of Consul span several subnets.

    A tier such as the databases may have its own subnet, but a subnet that splits a tier indicates
    a room or zone.
    """
    subnets = {
        host: f"{networks}.x"
        for host, aliases in host_aliases.items()
        for networks in _networks(aliases)
    }
    groups = [draft.servers_of(name) for name in draft.stores]
    groups = groups or [group.hosts for group in draft.groups_of("consul")]
    stores = [{subnets.get(host) for host in group} for group in groups]
    return subnets if any(len(networks) > 1 and None not in networks for networks in stores) else {}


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
    site_of, unknown = dict(known_sites), []
    for host in (host for host, origin in draft.hosts.items() if origin != ASSUMED):
        if host not in site_of:
            candidates = {
                site
                for subnet in _networks(host_aliases[host])
                for site in networks.get(subnet, ())
            }
            unknown += [host] * (len(candidates) != 1)
            # Assume the worse case: a witness whose site is unknown is not at a third site.
            site_of[host] = min(candidates or {*known_sites.values()})
    sites = sorted({*site_of.values()})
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
    spread = any(len(entry) > 1 and "" not in entry for entry in of_store.values())
    sites = {file: _find_site_directory(file) or parents.get(file, "") * spread for file in files}
    return {file: site for file, site in sites.items() if site}


def _host_parent(config: Config) -> str:
    """Return the parent of the host's directory, which contains ``etc`` or has the host's name."""
    host_aliases = (
        alias for aliases in own_aliases(config) for alias in (*aliases.addresses, *aliases.names)
    )
    host_names = {*host_in_path(config.name), *(alias.partition(".")[0] for alias in host_aliases)}
    directories = Path(config.name).parts[:-1]
    site = next((parent for parent, entry in pairwise(directories) if entry in host_names), "")
    return as_name(site) if site.strip("./") and not ROLE.search(site) else ""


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

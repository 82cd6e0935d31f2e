"""Assign hosts to sites: by ``--site``, else by the folders of their files or their subnets.

``room-a/patroni.yml`` is the file of a host in room a. A host without a file of its own gets the
site of the others in its subnet: 10.40.1.21 that of 10.40.1.11.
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
from sengu.models.base.files.hosts import calls, host_in_path, names_site
from sengu.models.base.files.servers import ROLE
from sengu.models.base.files.sourced import ASSUMED, ASSUMED_HOSTS, as_name
from sengu.models.base.spec.host_ranges import natural_key

_ASSUMED_APART: Final = re.compile(r"(?:proxy|control-plane-)[0-9]+")
"""Names of assumed hosts that are spread over the sites."""


def sites_of(draft: Draft) -> dict[str, str]:
    """The site of each host. The application is spread over those of the hosts in the files.

    Other assumed hosts go to the first site, because a further site would change the design.
    """
    words = {host: tuple(draft.aliases(host)) for host in draft.hosts}
    sites = draft.deployment.sites
    _require_use(draft, [word for of in words.values() for word in of])
    said = draft.zones | {host: site for host in draft.hosts if (site := draft.site_of(host))}
    files = _own_files(draft)
    by_file = _sites_of_files(draft.deployment, files.values())
    folders = {host: by_file[file] for host, file in files.items() if file in by_file}
    # With --site a and --site b, the folders room-a and room-b are not two more sites.
    if len({*folders.values()}) > 1 and {*sites.values()} <= {*folders.values()}:
        said = _with_those_near(draft, folders | said, words, "folders of your files")
    elif not sites and (networks := _of_stores(draft, words)):
        said = _with_those_near(draft, networks, words, "networks of your servers")
    beside = _beside(files, said)
    named = {
        host: said.get(host, beside.get(host, "site1"))
        for host, origin in draft.hosts.items()
        if host in said or host in beside or origin != ASSUMED
    }
    known = [*dict.fromkeys(named.values())] or ["site1"]
    # Redundant load balancers are spread, too: they exist to survive the loss of a site.
    apart = [
        host for host in sorted(draft.hosts, key=natural_key) if _ASSUMED_APART.fullmatch(host)
    ]
    spread = {
        host: known[place % len(known)]
        for group in (ASSUMED_HOSTS, apart)
        for place, host in enumerate(group)
    }
    return {host: known[0] for host in draft.hosts} | spread | named


def sites_of_folders(deployment: Deployment) -> dict[str, str]:
    """For rules: the site of each name and address, if the folders imply several sites."""
    by_file = _sites_of_files(deployment, (config.name for config in deployment.configs))
    found = {
        word: site
        for config in deployment.configs
        if (site := by_file.get(config.name))
        for own in (
            *host_in_path(config.name),
            *(w for aliases in calls(config) for w in aliases.addresses),
        )
        for word in deployment.machines.words(own)
    }
    return found if len({*found.values()}) > 1 else {}


def _require_use(draft: Draft, names: list[str]) -> None:
    """Raise SpecError if no pattern of the user's fits a host, and note those that do not."""
    sites = draft.deployment.sites
    idle = [
        f"--site {sites[pattern]}={pattern}"
        for pattern in sites
        if not filter_names(names, pattern)
    ]
    if idle and len(idle) == len(sites):
        raise SpecError(idle[0], 0, 0, "no host in these files is called so")
    draft.doubts += (f"{pattern}: no host in these files is called so" for pattern in idle)


def _own_files(draft: Draft) -> dict[str, str]:
    """The file of each host that has one."""
    found = dict(draft.files)
    # A file that all hosts share may name one of them; a server's own file comes first.
    for config in sorted(draft.deployment.configs, key=lambda config: not config.program.store):
        for machine in filter(
            None, (*map(draft.machine, calls(config)), *host_in_path(config.name))
        ):
            found.setdefault(as_name(machine), config.name)
    return {host: file for host, file in found.items() if host in draft.hosts}


def _beside(files: Mapping[str, str], said: Mapping[str, str]) -> dict[str, str]:
    """Give a host the site of the other hosts whose files are in the same folder."""
    there: dict[Path, set[str]] = {}
    for host in files.keys() & said.keys():
        there.setdefault(Path(files[host]).parent, set()).add(said[host])
    return {
        host: next(iter(sites))
        for host, file in files.items()
        if len(sites := there.get(Path(file).parent, set())) == 1
    }


def _of_stores(draft: Draft, words: Mapping[str, tuple[str, ...]]) -> dict[str, str]:
    """The network of each host, if the servers of a store or of Consul are in several.

    A room or a zone has its own. So has a layer such as the databases, but not half of one.
    """
    found = {host: f"{networks}.x" for host, of in words.items() for networks in _networks(of)}
    groups = [draft.servers_of(name) for name in draft.stores]
    groups = groups or [group.hosts for group in draft.groups_of("consul")]
    stores = [{found.get(host) for host in group} for group in groups]
    return found if any(len(networks) > 1 and None not in networks for networks in stores) else {}


def _with_those_near(
    draft: Draft, known: Mapping[str, str], words: Mapping[str, tuple[str, ...]], source: str
) -> dict[str, str]:
    """The site of each host in the files: of some it is known, and others are near them."""
    networks: dict[str, set[str]] = {}
    for host, site in known.items():
        for network in _networks(words[host]):
            networks.setdefault(network, set()).add(site)
    found, unknown = dict(known), []
    for host in (host for host, origin in draft.hosts.items() if origin != ASSUMED):
        if host not in found:
            near = {site for one in _networks(words[host]) for site in networks.get(one, ())}
            unknown += [host] * (len(near) != 1)
            # Assume the worse case: a witness of unknown site is not at a third one.
            found[host] = min(near or {*known.values()})
    sites = sorted({*found.values()})
    draft.sited = f"sites are the {source}: {', '.join(sites)}"
    if unknown:
        draft.sited += (
            f". No file says where {join_words(unknown)} stand{'s' * (len(unknown) == 1)}: "
            f"{found[unknown[-1]]} is assumed. If not: --site {sites[-1]}={unknown[-1]}"
        )
    draft.doubts.append(draft.sited)
    return found


def _sites_of_files(deployment: Deployment, files: Iterable[str]) -> dict[str, str]:
    """Return the site of each file whose folders imply one.

    Of ``fra/db1/my.cnf`` that is the folder above the host's, whatever it is called, if the
    servers of one data store are in several of these, and not by their roles.
    """
    above = {config.name: _above_host(config) for config in deployment.configs}
    of_store: dict[str, set[str]] = {}
    for config in deployment.configs:
        if config.program.store and any(aliases.addresses for aliases in calls(config)):
            of_store.setdefault(config.program.name, set()).add(above[config.name])
    spread = any(len(entry) > 1 and "" not in entry for entry in of_store.values())
    found = {file: _site_in(file) or above.get(file, "") * spread for file in files}
    return {file: site for file, site in found.items() if site}


def _above_host(config: Config) -> str:
    """The folder above that which has an ``etc``, or is called as the file calls its host."""
    words = (word for aliases in calls(config) for word in (*aliases.addresses, *aliases.names))
    own = {*host_in_path(config.name), *(word.partition(".")[0] for word in words)}
    folders = Path(config.name).parts[:-1]
    found = next((above for above, entry in pairwise(folders) if entry in own), "")
    return as_name(found) if found.strip("./") and not ROLE.search(found) else ""


def _site_in(file: str) -> str:
    """The innermost folder of a path that is called like a site; empty if none is."""
    for folder in reversed(Path(file).parts[:-1]):
        if names_site(folder):
            return as_name(folder)
    return ""


def _networks(words: tuple[str, ...]) -> Iterator[str]:
    """The first three numbers of each IPv4 address."""
    for word in words:
        if re.fullmatch(r"\d+(\.\d+){3}", word):
            yield word.rpartition(".")[0]

"""The inventory of a deployment: which program runs on which hosts, and which hosts are guessed.

The inventory is built first, so that the lint rules and the design draft count the same servers.
Each system's ``locate`` adds its groups: first the instances that Compose, Ansible or Kubernetes
declare, then the servers' own files, then member lists, and last the server lists of proxies.
"""

import re
import warnings
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import count, islice
from pathlib import Path
from typing import TYPE_CHECKING, Final, Self

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.host_assignment import (
    find_host_for_file,
    place_group,
    placed_hosts,
)
from sengu.experiments.config_files.assembly.machines import Machines, hosts_by_path
from sengu.experiments.config_files.assembly.pod_sets import select_first_clusters
from sengu.experiments.config_files.assembly.programs import (
    PROGRAMS,
    PROGRAMS_IN_DESIGN_ORDER,
    STORE_PROGRAMS,
)
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.groups import Group, Member
from sengu.experiments.config_files.base.hosts import HostAliases, is_generic_host, own_aliases
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.servers import Server
from sengu.experiments.config_files.programs.application.reader import (
    Connection,
    connections,
    list_writers,
)
from sengu.experiments.config_files.programs.haproxy.reader import HAPROXY_FILES
from sengu.experiments.config_files.programs.kubernetes.pods import PodSet
from sengu.experiments.config_files.programs.kubernetes.reader import pod_sets, running_pods
from sengu.experiments.spec.errors import Mark, SpecError
from sengu.experiments.spec.gap import Gap
from sengu.models.base.spec.sourced import ASSUMED, ASSUMED_HOSTS, MAX_HOSTS, PLACED, as_name

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

_LOCATORS: Final = tuple(program.locate for program in PROGRAMS_IN_DESIGN_ORDER)


class Inventory:
    """The hosts and programs of a deployment.

    Attributes:
        deployment: the configurations, excluding any additional Kubernetes clusters.
        groups: the instances of each program, by block and name.
        hosts: each host, with the file and line where it is mentioned.
        machines: the names and addresses of each host.
        instances: the containers and hosts that Compose or Ansible declares, keyed by each of their
            names.
        pods: the hosts that are Kubernetes pods, each with its kind of pre-stop switchover.
        shared: for each Compose file that is deployed to several hosts, those hosts.
        files: the configuration file of each host, where the file itself does not mention the host.
        has_co_primaries: whether several real servers accept writes, although the design has only
            one primary. A proxy without a role check would then send writes to a simulated replica,
            so the simulated clients bypass the proxy.
        sidecar_hosts: the hosts of a proxy that binds to loopback, and therefore of its clients.
        unrelated: the settings of the servers that were left out of their store's group.
        unconfirmed: the settings of the MySQL servers that are only assumed to be in their group.
        used: the positions of the directives that were used.
        gaps: the parts of the input that were skipped or guessed, and affect the design.
        decisive: guesses that let clients write after the loss of a server. If one is wrong, the
            outage lasts. They make the reading inconclusive, and the verdict names them.
        uncertain: other guesses that make it inconclusive: a store's kind, size or options.
        guesses: those that do neither, such as a host's name or a pessimistic assumption.
        doubts: open questions about the files, and how to resolve them.
        omitted: parts of the deployment that are not simulated.
        other_stores: the hosts of each data store that is not simulated, by its name.
        placeable: the programs that ``--place`` can name in this deployment.
        errors: the reasons why systems rejected their files.
    """

    def __init__(self, deployment: Deployment) -> None:
        configs = [_include_conditional_servers(config) for config in deployment.configs]
        configs, other_clusters = select_first_clusters(configs)
        is_same = configs == deployment.configs
        self.deployment = deployment if is_same else replace(deployment, configs=configs)

        self.groups: dict[tuple[str, str], Group] = {}
        self.hosts: dict[str, str] = {}
        self.machines = Machines(self.deployment)
        self.shared: dict[str, Sequence[str]] = {}
        self.files: dict[str, str] = {}
        self.has_co_primaries = False
        self.sidecar_hosts: list[str] = []
        self.unrelated: list[Directive] = []
        self.unconfirmed: list[Directive] = []
        self._located: set[str] = set()

        self.used: set[Mark] = set()
        self.gaps: list[Gap] = [*self.deployment.relevant_gaps]
        self.errors: list[SpecError] = []
        self.placeable: set[str] = set()

        simulated_marks = {config.pod_set.mark for config in configs if config.pod_set}
        self.guesses = [
            f"that the first cluster is the one to simulate, not {pods.group} ({pods.mark.source})"
            for pods in other_clusters[:3]
            if pods.mark not in simulated_marks
        ]
        self.decisive: list[str] = []
        self.other_stores = defaultdict[str, set[str]](set)
        self.doubts = self.deployment.notes
        self.omitted = [*self._describe_clusters(other_clusters)]

        declared = [(config, config.instance) for config in configs if config.instance]
        self.instances = {name: instance for config, instance in declared for name in config.hosts}
        files = {config.name for config in configs}
        files |= {*instance.files for _, instance in declared}
        self._file_names = Counter(Path(file).name for file in files)

        sets = pod_sets(self.deployment)
        self.pods = {as_name(pod): pods.hands_over for pods in sets for pod in pods.pods}
        self.uncertain = [
            f"the number of pods of {pods.group} (a placeholder in {self.label(pods.mark.source)})"
            for pods in sets
            if pods.is_guess
        ]
        self._nodes = {
            pod.address: pod.name if pod.name in self.pods else pod.node
            for pod in running_pods(self.deployment)
        }
        self._addresses: dict[str, str] = {}

        self.run(_LOCATORS)

    def _describe_clusters(self, other_clusters: Iterable[PodSet]) -> Iterator[str]:
        """Describe the clusters that are not simulated. A repeated name usually means a patch."""
        first = {pods.group for pods in pod_sets(self.deployment)}
        marks = {pods.group: pods.mark for pods in other_clusters}
        for name, mark in marks.items():
            if name in first:
                reason = "is defined twice; if one is a patch, pass the output of kubectl kustomize"
            else:
                reason = "is a different cluster; pass it separately to simulate it"
            yield f"{mark.source}:{mark.line}: {name} {reason}"

    def run(self, steps: Iterable[Callable[[Self], None]]) -> None:
        """Run each step, collecting errors so that one system's failure does not stop the rest."""
        for step in steps:
            try:
                step(self)
            except SpecError as error:
                self.errors.append(error)

    def add(self, group: Group) -> Group:
        """Record the instances of a program; ``--place`` overrides their hosts."""
        self._located.update(group.hosts)
        group = place_group(self, group)
        self.groups[group.block, group.name] = group
        self._located.update(group.hosts)
        return group

    def groups_of(self, *blocks: str) -> list[Group]:
        """Return the groups of these blocks, such as ``"redis"``."""
        return [group for group in self.groups.values() if group.block in blocks]

    def quorums(self, *blocks: str) -> Iterator[tuple[Group, Mark]]:
        """Yield each voting group of known size, with the position at which to report findings."""
        groups = self.groups_of(*blocks) if blocks else self.groups.values()
        for group in groups:
            if group.voters and group.line:
                yield group, group.line.mark

    def origin(self, *directives: Directive) -> str:
        """Return the files and lines of these directives, and mark them as used."""
        self.used.update(directive.mark for directive in directives)

        lines_by_file: dict[str, list[str]] = {}
        for directive in directives:
            lines_by_file.setdefault(directive.mark.source, []).append(str(directive.mark.line))

        places = []
        for file, lines in lines_by_file.items():
            numbers = ",".join(dict.fromkeys(lines))
            places.append(f"{self.label(file)}:{numbers}")
        return "; ".join(places)

    def place(self, directive: Directive) -> str:
        """Return the file and line of a directive."""
        return f"{self.label(directive.mark.source)}:{directive.mark.line}"

    def label(self, file: str) -> str:
        """Return the base name of a file, or its whole path if two files have the same name."""
        name = Path(file).name
        return file if self._file_names[name] > 1 else name

    def host(self, address: str, origin: str = ASSUMED) -> str:
        """Register the host with this address, and return its name in the design."""
        address = self._nodes.get(address, address)
        name = "host1" if is_generic_host(address) else as_name(self.machines.name(address))

        self.limit_hosts(len(self.hosts))
        if self.hosts.get(name, ASSUMED) == ASSUMED:
            self.hosts[name] = origin
        self._addresses.setdefault(name, address)
        return name

    def limit_hosts(self, number: int) -> None:
        """Raise SpecError if a design cannot have so many hosts."""
        if number > MAX_HOSTS:
            message = (
                f"the deployment needs more than {MAX_HOSTS} hosts; check the counts in the files"
            )
            raise SpecError(self.deployment.configs[0].name, 0, 0, message)

    def leave_out_store(self, name: str, configs: Iterable[Config]) -> None:
        """Record a data store that the design lacks, on the hosts of its files."""
        for config in configs:
            machines = [self.machine(aliases) for aliases in own_aliases(config)]
            machines.append(self.find_host_for_file(config))
            self.other_stores[name].update(map(as_name, filter(None, machines)))

    def members(self, addresses: Iterable[str], origin: str = ASSUMED) -> list[Member]:
        """Register a member on each of these hosts, all with the same origin."""
        hosts = dict.fromkeys(self.host(address, origin) for address in addresses)
        return [Member(host, origin) for host in hosts]

    def further(
        self, prefix: str, known: Collection[str], wanted: int, first: int = 0
    ) -> list[str]:
        """Register ``wanted`` assumed hosts, numbered from ``first`` or after the known ones."""
        names = (f"{prefix}{number}" for number in count(first or len(known) + 1))
        # Skip host names that the files already use.
        free = (name for name in names if name not in known and self.machines.words(name) == [name])
        return [self.host(name) for name in islice(free, max(wanted, 0))]

    def name_members(self, names: Sequence[str], prefix: str, origin: str) -> list[Member]:
        """Register a member for each name. An empty name gets an assumed host."""
        free = iter(self.further(prefix, names, names.count(""), first=1))
        hosts = dict.fromkeys(self.host(name, origin) if name else next(free) for name in names)
        return [Member(host, origin) for host in hosts]

    def pad(self, members: Sequence[Member], prefix: str, size: int) -> list[Member]:
        """Return the members, padded to ``size`` with assumed ones."""
        hosts = [member.host for member in members]
        assumed_hosts = self.further(prefix, hosts, size - len(hosts))
        return list(members) + [Member(host) for host in assumed_hosts]

    def machine(self, aliases: HostAliases) -> str:
        """Return the host name for these aliases; empty if they are only placeholders."""
        name = self.machines.find(aliases)
        return "" if is_placeholder(name) else name

    def aliases(self, host: str) -> list[str]:
        """Return the name of a host in the design, and all its names and addresses in the files."""
        addresses = self.machines.words(self._addresses.get(host, host))
        return [*dict.fromkeys((host, *self.machines.words(host), *addresses))]

    def site_of(self, host: str) -> str:
        """Return the site that the user gave for any alias of a host; empty if none."""
        for alias in self.aliases(host):
            if site := self.deployment.site_of(alias):
                return site
        return ""

    hosts_by_path = hosts_by_path
    placed_hosts = placed_hosts
    find_host_for_file = find_host_for_file

    def locate_copies(
        self,
        program: ConfiguredProgram,
        name: str,
        assumed: Sequence[str] = (),
        files: Sequence[Config] = (),
        *,
        binds_loopback: bool = False,
    ) -> Group:
        """Add a program's instances, on hosts that are declared, inferred from paths, or assumed.

        By default, each copy of a file is assumed to be on a separate host. The exception is a
        single file in a deployment without scripts or declared hosts: that program is assumed to
        run beside each application instance. So does a proxy that ``binds_loopback``.
        """
        files = files or self.deployment.of(program)
        declared = [config for config in files if config.instance and config.hosts]
        files = declared or files

        members = self._locate_files(files)
        is_sidecar = binds_loopback and self._may_have_sidecar(files)
        if not members and is_sidecar:
            members = self._locate_clients(files)
        if not members:
            members = self.members(assumed or self._assume_proxy_hosts(files))

        group = self.add(Group(program.block, members, name, title=program.name))
        if is_sidecar:
            self.sidecar_hosts = group.hosts
        return group

    def _locate_files(self, files: Sequence[Config]) -> list[Member]:
        """Register a member on each host that a file's path implies, or that declares the file."""
        members: dict[str, Member] = {}
        for config, inferred_host in zip(files, self.hosts_by_path(files), strict=True):
            if config.instance:
                mark = config.instance.mark
                origin = self.origin(Directive((), mark))
                declared_hosts = self.shared.get(mark.source, config.hosts[:1])
            else:
                origin = self.origin(*config.root.inside[:1])
                declared_hosts = ()

            hosts = [inferred_host] if inferred_host else declared_hosts
            for member in self.members(hosts, origin):
                members[member.host] = member
        return list(members.values())

    def _assume_proxy_hosts(self, files: Sequence[Config]) -> Sequence[str]:
        """Return a separate host for each copy of a file, or else the application's hosts."""
        names = Counter(re.sub(r"\d", "", Path(config.name).name) for config in files)
        copies = max(names.values(), default=1)  # files with other names are variants

        configs = self.deployment.configs
        is_set_up = any(config.instance or config.name.endswith(".sh") for config in configs)
        if is_set_up or copies > 1:
            return [f"proxy{number}" for number in range(1, copies + 1)]
        return ASSUMED_HOSTS

    def _may_have_sidecar(self, files: Sequence[Config]) -> bool:
        """Return whether clients can use a proxy on loopback: not in containers, nor if remote."""
        is_container = any(file.instance and file.instance.is_container for file in files)
        clients = [*connections(self.deployment)]
        are_all_remote = bool(clients) and all(client.is_remote for client in clients)
        return not is_container and not are_all_remote

    def _locate_clients(self, files: Sequence[Config]) -> list[Member]:
        """Return the application's hosts: as placed, or the directories of its proxies."""
        if placed := self.placed_hosts("app"):
            return [Member(host, PLACED) for host in dict.fromkeys(placed)]

        clients = {Path(client.mark.source).parent for client in connections(self.deployment)}
        hosts = {Path(file.name).parent: self.label(file.name) for file in files}
        each_has_client = hosts.keys() <= clients
        have_distinct_names = len({directory.name for directory in hosts}) == len(hosts)
        if len(hosts) < 2 or not each_has_client or not have_distinct_names:
            return self.members(ASSUMED_HOSTS)
        return [Member(self.host(path.name, origin), origin) for path, origin in hosts.items()]

    def assumes(self, store: str) -> bool:
        """Return whether a data store must be assumed, because the files only connect to it."""
        remote = [link for link in self.connections(store) if link.is_remote]
        if not remote or any(map(self.deployment.of, STORE_PROGRAMS)):
            return False

        self.decisive.append(f"how {store} fails over (the files only connect to it)")
        self.doubts.append(
            f"{self.place(remote[0].directive)} connects to {store}, but no file configures it; "
            "its failover is assumed"
        )
        return True

    def connections(self, store: str) -> Iterator[Connection]:
        """Yield the connections of applications to a kind of data store."""
        return connections(self.deployment, store)

    def writers(self, store: str) -> list[Connection]:
        """Return the connections and host variables that may carry writes to a kind of store."""
        return list_writers(self.deployment, store)

    def before(self, store: str) -> Iterator[Iterable[Server]]:
        """Yield the server list of each proxy or monitor in front of a kind of data store."""
        for program in PROGRAMS:
            yield from program.before(self.deployment, store)


def _include_conditional_servers(config: Config) -> Config:
    """Use all lines of an HAProxy template, because it lists its servers inside conditions."""
    if config.program is HAPROXY_FILES and config.perhaps:
        return replace(config, root=config.perhaps)
    return config


def build_inventory(deployment: Deployment) -> Inventory:
    """Build the inventory for the rules, which issue their own warnings about invalid values."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        return Inventory(deployment)

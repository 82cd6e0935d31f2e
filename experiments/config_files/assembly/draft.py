"""Draft a design from an inventory, recording the origin of each value.

A value that is not set in any file gets a plausible default, and is marked as assumed. Every option
that is neither used nor known to be harmless is reported.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any, Final

from sengu.experiments.config_files.assembly.comparison import (
    choose,
    merge_options,
    server_settings,
)
from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.error_ledger import ErrorLedger
from sengu.experiments.config_files.assembly.host_assignment import require_known_programs
from sengu.experiments.config_files.assembly.inventory import Inventory
from sengu.experiments.config_files.assembly.programs import PROGRAMS_IN_DESIGN_ORDER
from sengu.experiments.config_files.assembly.start_failures import StartFailures
from sengu.experiments.config_files.assembly.supervision_options import (
    report_unsimulated_units,
    supervision_options,
)
from sengu.experiments.config_files.base.differences import Difference
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.gaps import is_within
from sengu.experiments.config_files.base.groups import Group
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.programs.application.destinations import STORE_BLOCKS
from sengu.experiments.config_files.programs.application.reader import APPLICATION_FILES
from sengu.experiments.spec.errors import Mark
from sengu.experiments.spec.gap import Gap
from sengu.models.assembly.design.client_paths import choose_path
from sengu.models.assembly.design.unchecked import BlockContext
from sengu.models.base.spec.sourced import ASSUMED, OtherStore, Sourced

_LAST_SERIES: Final = {
    ("redis", "2"): "2.8",
    ("redis", "3"): "3.2",
    ("redis", "4"): "4.0",
    ("redis", "5"): "5.0",
    ("redis", "6"): "6.2",
    ("redis", "7"): "7.4",
    ("valkey", "7"): "7.2",
}
"""The series of an image whose tag is a major version that gets no further series."""


class Draft(Inventory):
    """An inventory, extended with the blocks of a design.

    Attributes:
        outline: whether to skip converting options, so that no specs need to be loaded. ``sengu
            check`` sets this.
        blocks: the design's blocks, such as ``redis``, by their keys in the file.
        stores: each data store, and how an application finds its primary.
        services: the applications that the assumed application calls, with their hosts.
        client_hosts: the hosts of the assumed application; empty if they must be guessed.
        service_resolvers: how the assumed application resolves services that are not registered in
            Consul.
        left_out: the settings in each file that are not simulated, with the reason.
        unfilled: options whose values are placeholders, or are not understood.
        differences: the options that differ between the servers of a group.
        zones: the zone of each host that a manifest pins or spreads.
        sites_note: how the sites were inferred, if the user did not specify them.
        ledger: the lint errors, and which of them are not simulated.
        start_failures: the findings that keep a program from starting.
    """

    def __init__(self, deployment: Deployment, *, outline: bool = False) -> None:
        self._converts_values = False
        super().__init__(deployment)
        self._converts_values = True

        self.outline = outline
        self.blocks: dict[str, dict[str, Any]] = {}
        self.stores: dict[str, dict[str, Any]] = {}
        self.services: dict[str, list[str]] = {}
        self.client_hosts = self.placed_hosts("app") or self.sidecar_hosts
        self.service_resolvers: dict[str, dict[str, Any]] = {}

        self.left_out: dict[str, list[str]] = {}
        self._ignored: set[Mark] = set()
        self.unfilled: list[str] = []
        self.differences: list[Difference] = []
        self.zones: dict[str, str] = {}
        self.sites_note = ""

        self._report_version_conflicts()
        self.ledger = ErrorLedger(self)
        self.start_failures = StartFailures(self, self.ledger)

        if not self.errors:
            self.start_failures.leave_out_replicas()
            self.run(program.add for program in PROGRAMS_IN_DESIGN_ORDER)
        self.ledger.report_unsimulated()

        if not self.errors:
            self.run([require_known_programs])
            self._complete_paths()
            self._drop_unused_groups()
            self._report_guessed_paths()
            report_unsimulated_units(self)

    def _report_version_conflicts(self) -> None:
        """Report options that are newer than the version given with ``--version``."""
        for program, version in self.deployment.versions.items():
            minimum = self.deployment.needs.get(program)
            if minimum and self.deployment.older(program, minimum.release):
                option = minimum.line.words[0]
                conflict = f"needs {program} {minimum.release} or later, but --version is {version}"
                self.doubts.append(f"{self.place(minimum.line)}: '{option}' {conflict}")

    def origin(self, *directives: Directive) -> str:
        """Return the files and lines of these directives, or "assumed" if they depend on a gap."""
        places = super().origin(*directives)
        if not self._converts_values:
            return places

        gaps = [line.mark.gap for line in directives if line.mark.gap]
        self.gaps += gaps

        sources = {line.mark.source for line in directives}
        is_affected = any(is_within(file, gap.affects) for gap in self.gaps for file in sources)
        return f"{ASSUMED}, see provenance" if gaps or is_affected else places

    def is_generated(self, line: Directive) -> bool:
        """Return whether sengu wrote a line itself, for what a Kubernetes operator chooses."""
        pod_sets = (config.pod_set for config in self.deployment.configs if config.pod_set)
        return any(replace(pods.mark, column=line.mark.column) == line.mark for pods in pod_sets)

    def report_placeholder(self, line: Directive, name: str) -> None:
        """Record that an option of the design has a placeholder as its value."""
        if self.is_generated(line):
            return

        remedy = "pass the file as it is on the server"
        reason = f"a placeholder in {self.place(line)}"
        self.gaps.append(Gap(f"the value of {name}", reason, remedy))

    def ignore(self, config: Config, lines: Sequence[Directive], reason: str) -> None:
        """Report some lines of a file as not simulated, with the reason."""
        if not lines:
            return

        self._ignored.update(inner.mark for line in lines for inner in line.everywhere())
        names = dict.fromkeys(
            " ".join(line.words[:2]) if line.inside else line.words[0] for line in lines
        )
        self.left_out.setdefault(config.name, []).append(f"{' and '.join(names)} ({reason})")

    def _complete_paths(self) -> None:
        """Fill in what the files leave open about the clients' paths, as for a design file."""
        context = BlockContext(strip_origins(self.blocks), (), {}, frozenset())
        for uses in (self.stores, self.service_resolvers):
            for target, use in uses.items():
                uses[target] = choose_path(context, target, strip_origins(use)) | use

    def _report_guessed_paths(self) -> None:
        """Report the path to each replicated store whose clients have no file.

        Without any client file, the whole application is reported as a guess. Its path is then
        named only if the servers' files offer none either.
        """
        has_client = bool(self.deployment.of(APPLICATION_FILES))
        for kind, blocks in STORE_BLOCKS.items():
            if any(writer.hosts for writer in self.writers(kind)):
                continue
            for store in self.groups_of(*blocks):
                use = self.stores.get(store.name)
                if use is None or len(store.hosts) < 2:
                    continue

                resolver = strip_origins(use["resolver"])
                if resolver == "hosts" and "haproxy" not in use:
                    guess = f"that clients try each server of {store.name} until one is writable"
                    self.guesses.append(guess)
                    use["resolver"] = Sourced(resolver, f"{ASSUMED}, as no file routes the clients")
                elif has_client and resolver not in ("consul", "system"):  # a lookup has its guess
                    path = "HAProxy" if "haproxy" in use else f"the resolver {resolver}"
                    self.guesses.append(f"that clients reach {store.name} through {path}")

    def _drop_unused_groups(self) -> None:
        """Remove programs that have no design block, and the hosts that run only such programs.

        A stray etcd is an example. A proxy on known hosts stays in the summary, with the guess that
        clients bypass it.
        """
        simulated = {key: group for key, group in self.groups.items() if self._is_simulated(*key)}
        proxies = [
            group
            for group in self.groups_of("haproxy", "keepalived", "pgbouncer")
            if group.known_hosts
        ]
        self._report_bypassed(proxies)
        self.groups = {
            key: group for key, group in self.groups.items() if key in simulated or group in proxies
        }

        needed_hosts = set(self.client_hosts)
        for group in simulated.values():
            needed_hosts.update(group.hosts)
        for hosts in self.services.values():
            needed_hosts.update(hosts)

        for host in self._located - needed_hosts:
            del self.hosts[host]

    def _is_simulated(self, block: str, name: str) -> bool:
        if block in self.blocks and (not name or name in self.blocks[block]):
            return True
        if block == "sentinel":  # too few for their quorum
            return name in self.stores
        return block in ("zookeeper", "raft")  # simulated as etcd

    def _report_bypassed(self, proxies: Sequence[Group]) -> None:
        """Add a guess for each proxy that is on no client's path."""
        if not self.stores:
            return

        accounted_for = {"pgbouncer"}
        for use in strip_origins(self.stores).values():
            accounted_for.update(use)
            accounted_for.add(use["resolver"])
        if any("bypass HAProxy" in guess for guess in (*self.guesses, *self.decisive)):
            accounted_for.add("haproxy")

        for proxy in proxies:
            if proxy.block not in accounted_for:
                self.guesses.append(f"that clients bypass {proxy.title}")

    @property
    def assumed_hosts(self) -> frozenset[str]:
        """The hosts that are not mentioned in any file and have no file of their own."""
        assumed = (name for name, origin in self.hosts.items() if origin == ASSUMED)
        return frozenset(name for name in assumed if name not in self.files)

    def servers_of(self, store: str) -> list[str]:
        """Return the hosts of a data store, starting with the initial primary."""
        return next(group.hosts for group in self.groups.values() if group.name == store)

    def role_options(self, hosts: list[str], primary: str, replicas: str) -> dict[str, Any]:
        """Return the first host under the key ``primary``, and the others under ``replicas``."""
        first, *others = hosts
        origins = dict.fromkeys(self.hosts[host] for host in others)
        return {
            primary: Sourced(first, self.hosts[first]),
            replicas: Sourced(others, "; ".join(origins)),
        }

    server_settings = server_settings
    merge_options = merge_options
    choose = choose
    supervision_options = supervision_options

    def options(self, options: Options, directives: Iterable[Directive]) -> dict[str, Sourced]:
        """Convert directives to design options, unless this is an outline."""
        return {} if self.outline else self.convert(options, directives)

    def convert(self, options: Options, directives: Iterable[Directive]) -> dict[str, Sourced]:
        """Convert directives to design options. The last occurrence wins."""
        values = {}
        for line in directives:
            name = line.words[0]
            option = options.get(name)
            if not option:
                continue

            value = None if is_placeholder(line.value) else option.read(line)
            origin = self.origin(*line.inside, line)
            if value is not None:
                values[option.key] = Sourced(value, origin)
            elif line.value:
                self.unfilled.append(f"{name} ({super().origin(line)})")
                if is_placeholder(line.value):
                    self.report_placeholder(line, name)
        return values

    def version_option(self, program: str, default: str = "") -> dict[str, Sourced]:
        """Return the ``version`` option, from ``--version``, the files, or else ``default``."""
        prefix = ""
        if program == "redis" and self.deployment.runs_valkey:
            program, prefix = "valkey", "valkey-"
        if known := self.deployment.versions.get(program):
            return {"version": Sourced(prefix + known, "--version")}

        release = self.deployment.release(program)
        if release and release.line:
            # As in a design, `1.15` means the last release of that series.
            number = _LAST_SERIES.get((program, release.number), release.number)
            if "." in number or program in ("redis", "valkey"):
                return {"version": Sourced(prefix + number, self.origin(release.line))}
        return {"version": Sourced(default, ASSUMED)} if default else {}

    def add_operator(self, store: str, monitor: str) -> None:
        """Add an assumed operator, who restores redundancy.

        If the design has no ``monitor`` block, the operator also performs failovers.
        """
        operator = self.blocks.setdefault("operator", {"alert-after": Sourced("2min", ASSUMED)})
        if monitor not in self.blocks:
            origin = f"{ASSUMED}, as no file configures {monitor}"
            others = operator["promote-by-hand"].value if "promote-by-hand" in operator else []
            operator["promote-by-hand"] = Sourced([*others, store], origin)
        operator["restore-redundancy"] = Sourced({"after": "1h"}, ASSUMED)

    def list_unsimulated(self) -> list[str]:
        """List the skipped files and the settings that are not simulated, one line per file."""
        unfilled = [f"value not understood: {option}" for option in self.unfilled]
        lines = (*self.deployment.unread, *self.unused_options(), *unfilled, *self.omitted)
        return [*dict.fromkeys(lines), *self._list_other_stores()]

    def _list_other_stores(self) -> Iterator[str]:
        for name, hosts in sorted(self.other_stores.items()):
            if shared := sorted(hosts & self.hosts.keys()):
                yield OtherStore(name, tuple(shared)).entry

    def unused_options(self) -> list[str]:
        """List the options that are neither in the design nor harmless, by file."""
        used = self._find_used_marks() | self._ignored

        by_file: dict[str, dict[str, None]] = {}
        for config in self.deployment.configs:
            noted = dict.fromkeys(self.left_out.get(config.name, ()))
            by_file[config.name] = noted | by_file.get(config.name, {})
            known = config.program.known_options
            if known:
                for file, name in known.unaccounted(config.root, used):
                    by_file.setdefault(file, {})[name] = None

        by_options: dict[str, list[str]] = {}
        for file, names in by_file.items():
            by_options.setdefault(", ".join(names), []).append(self.label(file))
        return [f"{', '.join(files)}: {names}" for names, files in by_options.items() if names]

    def _find_used_marks(self) -> set[Mark]:
        """Return the positions of the lines that the design accounts for.

        A design has one value for all servers, so a used line covers identical lines elsewhere.
        """
        configs = self.deployment.configs
        lines = [(config.program, line) for config in configs for line in config.root.everywhere()]
        used_settings = {(program, line.words) for program, line in lines if line.mark in self.used}

        marks = set(self.used)
        for program, line in lines:
            if line.value and (program, line.words) in used_settings:
                marks.add(line.mark)
        return marks


def strip_origins(value: Any) -> Any:
    """Return a value of a draft as plain data."""
    if isinstance(value, Sourced):
        value = value.value
    if isinstance(value, dict):
        return {key: strip_origins(inner) for key, inner in value.items()}
    return value

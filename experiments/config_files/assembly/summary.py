"""Summarise a draft for the "Read as" line: its programs, their hosts, and the guesses."""

import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import combinations
from typing import Any, Final

from sengu.experiments.config_files.assembly.programs import MANAGERS, PROGRAMS
from sengu.experiments.config_files.base.groups import Group
from sengu.experiments.spec.gap import Gap
from sengu.models.base.spec.host_ranges import MIN_RANGE_HOSTS, compress_names, natural_key
from sengu.models.base.spec.sourced import ASSUMED, DECISIVE, describe_reading
lazy from sengu.experiments.config_files.assembly.draft import Draft

_MYSQL: Final = {"mariadb": "MariaDB", "mysql": "MySQL"}
_REDIS: Final = {"valkey": "Valkey", "redis": "Redis"}
_MANAGERS: Final = {"consul": "Consul", "patroni": "Patroni", "vip-manager": "vip-manager"}
_STORES: Final = {
    "galera": ("Galera", _MYSQL),
    "group-replication": ("Group Replication", _MYSQL),
    "mysql": ("MySQL replication", _MYSQL),
    "postgresql": ("PostgreSQL", {}),
    "redis": ("Redis", _REDIS),
    "redis-cluster": ("Redis Cluster", _REDIS),
}
"""For each block, the data store's display name and the ``--version`` keys that apply to it."""

_PROXIES: Final = (
    "HAProxy",
    "ProxySQL",
    "MySQL Router",
    "PgBouncer",
    "keepalived",
    "vip-manager",
    "etcd",
)
"""Programs that do not affect the kind of data store."""

_MAX_FILES: Final = 3
_MAX_GAPS: Final = 6
_MAX_TIMERS: Final = 3


class DeploymentSummary:
    """The programs that were read from a deployment, and the guesses that were made.

    Attributes:
        programs: each group with the name of its program; data stores first.
        uncertain: guesses that make the reading inconclusive: first the decisive ones, then the
            kind of data store, the number of its servers, and settings that differ or are unknown.
        guesses: all other guesses.
    """

    def __init__(self, draft: Draft) -> None:
        self._draft = draft
        groups = sorted(draft.groups.values(), key=lambda group: group.block not in _STORES)
        self.programs = [(_display_name(group), group) for group in groups]
        self._instances = [
            config.instance for config in draft.deployment.configs if config.instance
        ]
        self._has_containers = any(instance.is_container for instance in self._instances)

        major_gaps = describe_gaps(gap for gap in draft.gaps if not gap.is_minor)
        minor_gaps = describe_gaps(gap for gap in draft.gaps if gap.is_minor)
        decisive = [guess + DECISIVE for guess in draft.decisive]
        uncertain = decisive + major_gaps + draft.uncertain
        guesses = draft.guesses + minor_gaps

        self._add_host_guesses(uncertain, guesses)
        self._add_instance_guesses(uncertain, guesses)
        uncertain.extend(self._list_store_guesses())
        self._add_program_guesses(uncertain, guesses)
        guesses.extend(self._list_minor_guesses())

        self.uncertain = tuple(dict.fromkeys(uncertain))
        self.guesses = tuple(dict.fromkeys(guesses))

    def _add_host_guesses(self, uncertain: list[str], guesses: list[str]) -> None:
        """Add a guess for each program that has hosts which no file mentions."""
        for name, group in self.programs:
            guessed = _guessed_hosts(group)
            if not guessed:
                continue

            is_consul_alone = group.block == "consul" and not self._draft.stores
            if group.block in _STORES or is_consul_alone:
                counts = f"{len(group.known_hosts)} in the files, {len(group.hosts)} simulated"
                uncertain.append(f"the number of servers of {name} ({counts})")
            else:
                guesses.append(f"{name} on {_format_hosts(guessed)}")

    def _add_instance_guesses(self, uncertain: list[str], guesses: list[str]) -> None:
        """Add the guesses that were made while reading containers and Ansible hosts."""
        for instance in self._instances:
            for name in instance.unread:
                target_list = uncertain if MANAGERS.search(name) else guesses
                target_list.append(f"that the service {name} is irrelevant")

        for instance in self._instances:
            uncertain.extend(instance.uncertain)
            guesses.extend(instance.guesses)

    def _add_program_guesses(self, uncertain: list[str], guesses: list[str]) -> None:
        """Add a guess for each unsimulated program that no earlier guess mentions."""
        reported = " ".join(uncertain + guesses)
        for name, path in self._find_unsimulated_programs(reported):
            # If this manager were in use, the Compose file would have a service for it.
            is_absent = MANAGERS.search(name.lower()) and self._has_containers
            target_list = guesses if name in _PROXIES or is_absent else uncertain
            target_list.append(f"that {name} is irrelevant (see {path})")

    def _list_minor_guesses(self) -> Iterator[str]:
        """Yield the guesses about overlooked timers, versions, containers and the application."""
        draft = self._draft
        timers = [timer for timer in draft.deployment.overlooked if timer.block in draft.blocks]
        for timer in timers[:_MAX_TIMERS]:
            yield f"that {timer.setting} ({timer.place}) is not in effect"

        yield from self._list_version_guesses()
        if self._has_containers:
            yield "that each container has a host of its own"

        blocks = {config.program.block for config in draft.deployment.configs}
        if "applications" not in blocks:
            yield "the application"
        elif not draft.client_hosts:
            yield "the application's hosts"

    def _list_store_guesses(self) -> Iterator[str]:
        """Yield guesses for stores that come only from templates, or that share a name."""
        draft = self._draft
        templates = set()
        for config in draft.deployment.configs:
            is_template = config.perhaps or re.search("templ|tm?pl", config.name)
            if is_template and not config.instance:
                templates.add(draft.label(config.name))

        stores = [(name, group) for name, group in self.programs if group.block in _STORES]
        for name, group in stores:
            is_assumed = all(draft.hosts.get(host) == ASSUMED for host in group.hosts)
            has_only_templates = templates.issuperset(_source_files(group))
            if is_assumed and has_only_templates and not _guessed_hosts(group):
                yield f"the number of servers of {name} (the files are templates)"

        for (name, group), (other_name, other) in combinations(stores, 2):
            if group.name == other.name:
                yield (
                    f"that {name} and {other_name} are one deployment "
                    "(if not, pass each separately)"
                )

    def _find_unsimulated_programs(self, reported: str) -> Iterator[tuple[str, str]]:
        """Yield each program that has a file, or appears in a path, but is not simulated."""
        if not self.programs:
            return

        draft = self._draft
        paths = dict(draft.deployment.mentions)
        for config in reversed(draft.deployment.configs):  # a program's first file wins
            program = config.program
            if program.started_as and program.block not in ("", "applications", *draft.blocks):
                paths[program.name.removeprefix("Redis ")] = draft.label(config.name)

        simulated = [name for name, _ in self.programs]
        present = " ".join((reported, *simulated)).lower()
        for name, path in paths.items():
            if name == "Sentinel" and "redis" not in present:
                continue
            if name.lower() not in present:
                yield name, path

    def _format_version(self, group: Group) -> str:
        """Return the version that the files or the user state; empty if it is assumed."""
        if group.block not in _STORES:
            return ""

        _, versioned_programs = _STORES[group.block]
        for program, name in versioned_programs.items():
            if release := self._draft.deployment.release(program):
                return f"{name} {release.number}".strip()
        return ""

    def _list_version_guesses(self) -> Iterator[str]:
        """Yield guesses for mixed versions, and for a Redis tag without an exact release."""
        deployment = self._draft.deployment
        for program, name in (_MYSQL | _REDIS).items():
            release = deployment.release(program)
            if release is None or release.line is None:
                continue

            store = "mysql" if program in _MYSQL else "redis"
            tags = set()
            for config in deployment.configs:
                if config.program.store == store and config.instance:
                    own_release = config.instance.release
                    tags.add(own_release.number if own_release else None)

            if len(tags) > 1:
                place = self._draft.place(release.line)
                yield f"that all servers run {name} {release.number} ({place})"
            if "." not in release.number and store == "redis":
                yield f"the exact release of {name} {release.number} (set it with --version)"

        releases = [instance.release for instance in self._instances if instance.release]
        for program, name in _MANAGERS.items():
            numbers = {release.number for release in releases if release.program == program}
            release = deployment.release(program)
            if len(numbers) > 1 and release and release.line:
                place = self._draft.place(release.line)
                yield f"that all containers of {name} run {release.number} ({place})"

    @property
    def read(self) -> list[str]:
        """A description of each program: ``Galera on ga, gb (MariaDB 11.4, compose.yaml)``."""
        return [self._describe(name, group) for name, group in self.programs if group.known_hosts]

    def _describe(self, name: str, group: Group) -> str:
        hosts = group.known_hosts
        if name == "Redis Cluster":
            hosts = sorted(hosts, key=natural_key)
        line = f"{name} on {_format_hosts(hosts)}"

        files = _source_files(group)
        facts = [_describe_layout(group), self._format_version(group), *files[:_MAX_FILES]]
        if len(files) > _MAX_FILES:
            facts.append("...")
        details = ", ".join(fact for fact in facts if fact)
        return f"{line} ({details})" if details else line

    def json(self) -> dict[str, Any]:
        """Return the summary as JSON values."""
        programs = [
            {
                "program": name,
                "version": self._format_version(group) or None,
                "hosts": group.hosts,
                "guessed_hosts": _guessed_hosts(group),
                "sources": _source_files(group),
            }
            for name, group in self.programs
        ]
        guessed = [*self.uncertain, *self.guesses]
        return {
            "programs": programs,
            "guessed": guessed,
            "conclusive": not self.inconclusive_reason,
        }

    @property
    def inconclusive_reason(self) -> str:
        """The reason why the reading is inconclusive; empty if it is conclusive."""
        draft = self._draft
        if draft.errors:
            return f"sengu cannot simulate this deployment ({draft.errors[0]})"
        if self.uncertain:
            return f"sengu had to guess {self.uncertain[0].removesuffix(DECISIVE)}"
        if draft.stores or draft.groups_of("consul"):
            return ""

        for name, path in draft.deployment.mentions.items():
            if not name.startswith(_PROXIES):
                return f"sengu found no settings for {name} in {path}"
        return ""

    def __str__(self) -> str:
        """Return ``Read as: ... Guessed: ...``; empty if there is nothing to simulate."""
        if not self.programs and not self.uncertain:
            return ""
        return describe_reading(self.read, (*self.uncertain, *self.guesses))


def describe_gaps(gaps: Iterable[Gap]) -> list[str]:
    """Format gaps for the "Guessed" line; each remedy is given once."""
    by_subject = {(gap.guess, gap.place): gap for gap in gaps}
    distinct = list(by_subject.values())

    lines = []
    given_remedies: set[str] = set()
    for gap in distinct[:_MAX_GAPS]:
        remedy = ""
        if gap.remedy and gap.remedy not in given_remedies:
            given_remedies.add(gap.remedy)
            remedy = f"; for an exact reading: {gap.remedy}"
        lines.append(f"{gap.guess} ({gap.place}{remedy})")

    if rest := distinct[_MAX_GAPS:]:
        lines.append(f"{len(rest)} similar guesses, such as {rest[0].guess} ({rest[0].place})")
    return lines


def _display_name(group: Group) -> str:
    """Return a group's display name. PostgreSQL is named after its manager."""
    if group.block == "postgresql" and group.title:
        return group.title
    if group.block in _STORES:
        name, _ = _STORES[group.block]
        return name

    names = (program.name for program in PROGRAMS if program.block == group.block)
    return next(names, group.title).removeprefix("Redis ")


def _describe_layout(group: Group) -> str:
    """Describe a group's layout: its shards, arbitrators, or processes that share a host."""
    if group.block == "redis-cluster":
        return f"{len(group.voters)} masters, {len(group.hosts) - len(group.voters)} replicas"

    arbitrators = [voter for voter in group.voters if voter not in group.hosts]
    if group.block == "galera" and arbitrators:
        return f"garbd on {_format_hosts(arbitrators)}"

    shares_hosts = len(set(group.known_hosts)) < len(group.known_hosts)
    return f"{len(group.known_hosts)} processes" if shares_hosts else ""


def _guessed_hosts(group: Group) -> list[str]:
    return [host for host in group.hosts if host not in group.known_hosts]


def _source_files(group: Group) -> list[str]:
    """Return the files that mention a group's members, without line numbers."""
    places = []
    for member in group.members:
        if member.host in group.known_hosts:
            places += member.evidence.split("; ")

    files = (re.sub(r":[\d,]+$", "", place) for place in places if place)
    return list(dict.fromkeys(files))


def _format_hosts(hosts: Sequence[str]) -> str:
    return ", ".join(compress_names([*dict.fromkeys(hosts)], min_length=MIN_RANGE_HOSTS))

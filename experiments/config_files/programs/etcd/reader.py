"""Read etcd from its YAML or environment file, its systemd unit, or its command line."""

import re
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.containers import Container
from sengu.experiments.config_files.base.differences import ServerSettings
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.groups import Group
from sengu.experiments.config_files.base.hosts import host_aliases, host_of
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.shell.utilities import Command
from sengu.experiments.spec.errors import Mark
from sengu.models.base.spec.sourced import Sourced

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.inventory import Inventory

_SETTING: Final = re.compile(
    r"(?m)^[ \t]*(?:export )?([A-Za-z][\w-]*) *[:=] *(?:[>|]-?\s+)?((?:,[ \\]*\n(?=.*=http)|.)*)"
)
"""An option in YAML or an environment file; a member list may continue after a comma."""

_FLAG: Final = re.compile(r"(?:(?<!\S)--?|\bETCD_)(\w[\w-]*)[= ]+((?:,[ \\]*\n *|\S)+)")


def read_etcd(text: str, name: str) -> Directive:
    """Parse YAML, an environment file, or the flags and variables in a systemd unit."""
    is_unit = "[Service]" in text
    pattern = _FLAG if is_unit else _SETTING

    lines = []
    for match in pattern.finditer(text):
        key, value = match.groups()
        line_number = text.count("\n", 0, match.start()) + 1
        lines.append(_make_directive(key, value, Mark(name, line_number, 1)))
    return Directive((), Mark(name, 1, 1), tuple(lines))


def _make_directive(name: str, value: str, mark: Mark) -> Directive:
    """Build a directive, normalising ``ETCD_INITIAL_CLUSTER`` to ``initial-cluster``.

    Source: etcd's manual, "Configuration options".
    """
    uncommented, _, _ = value.partition(" #")
    words = [word.strip(" \t\r\n\\'\"") for word in uncommented.split(",")]
    key = name.removeprefix("ETCD_").lower().replace("_", "-")
    return Directive((key, *filter(None, words)), mark)


ETCD_MEMBER: Final = Options("etcd.EtcdSpec")


def merge_etcd_options(draft: Draft) -> dict[str, Sourced]:
    """Return the members' options. A unit that only names a file does not imply any default."""
    by_timeout: dict[str, list[ServerSettings]] = {}
    for config in draft.deployment.of(ETCD_FILES):
        root = config.root
        is_main = bool(root.last("name") or root.last("initial-cluster"))
        member = draft.server_settings(config, root.inside, is_main=is_main)
        by_timeout.setdefault(root.text("election-timeout"), []).append(member)

    # Both timers come from the same members, because etcd limits their ratio.
    groups = sorted(by_timeout.values(), key=lambda group: (-len(group), group[0].host))
    timers = ("heartbeat-interval", "election-timeout")
    commonest = groups[0] if groups else []
    members = [member._replace(decides=timers) for member in commonest]
    for group in groups[1:]:
        members += group

    return draft.merge_options(ETCD_MEMBER, members)


def locate_etcd(inventory: Inventory) -> None:
    """Add the members in ``initial-cluster``, or else the declared etcd containers or hosts."""
    configs = inventory.deployment.of(ETCD_FILES)
    lines = _member_lists(configs)
    declared = _list_declarations(configs, lines)
    names = _list_peer_hosts(inventory, lines)

    is_list_incomplete = len(declared) > len(names) or not all(names)
    if len(declared) > 1 and is_list_incomplete:
        lines = [Directive((), declared[0])]
        members = inventory.locate_copies(ETCD_FILES, "").members
    elif len(names) > 1 or (names and inventory.machine(host_aliases(lines[0].words[1:]))):
        members = inventory.name_members(names, "etcd", inventory.origin(*lines))
    else:
        return

    hosts = [member.host for member in members]
    inventory.add(Group("etcd", members, line=lines[0], voters=hosts, title="etcd"))


def _list_declarations(configs: Sequence[Config], member_lists: Sequence[Directive]) -> list[Mark]:
    """Return where each container or host of the cluster is declared."""
    peers = {word for line in member_lists for word in line.words[1:] if not is_placeholder(word)}

    marks_by_host = {}
    for config in configs:
        # A file that lists none of these members belongs to another cluster, such as a standby one.
        own_peers = set(config.root.values("initial-cluster"))
        is_foreign = peers and own_peers and peers.isdisjoint(own_peers)
        if config.hosts and config.instance and not is_foreign:
            marks_by_host[config.hosts[0]] = config.instance.mark
    return list(marks_by_host.values())


def _list_peer_hosts(inventory: Inventory, member_lists: Sequence[Directive]) -> list[str]:
    """Return the host of each distinct peer URL; empty where it is unknown."""
    hosts_by_url = {}
    for line in member_lists:
        for entry in line.words[1:]:
            name, _, url = entry.partition("=")
            hosts_by_url[url] = _parse_peer_host(inventory, name, url)
    return list(hosts_by_url.values())


def _member_lists(configs: Sequence[Config]) -> list[Directive]:
    """Return the ``initial-cluster`` lines of the largest cluster.

    If all the lines are templates, only the longest is returned.
    """
    all_lines = [line for config in configs if (line := config.root.last("initial-cluster"))]
    if not all_lines:
        return []

    lines = [line for line in all_lines if not is_placeholder("".join(line.words))]
    if not lines:
        lines = [max(all_lines, key=lambda line: len(line.words))]

    longest = max((line.words[1:] for line in lines), key=len)
    each_lists_only_itself = len(longest) == 1 and len({line.words for line in lines}) > 1
    if each_lists_only_itself:
        return []  # Patroni's files show which belong together
    return [line for line in lines if set(longest).intersection(line.words)]


def _parse_peer_host(inventory: Inventory, name: str, url: str) -> str:
    """Return the host of a member's peer URL, or its name if the host is a placeholder."""
    machine = inventory.machine(host_aliases([url]))
    if machine:
        return machine

    is_template = is_placeholder(host_of(url)) and not is_placeholder(name)
    return name if is_template else ""


def _read_container(container: Container) -> Iterator[Directive]:
    variables = (line for name, line in container.variables.items() if name.startswith("ETCD_"))
    settings = (*variables, *container.flags("etcd"))
    lines = tuple(_make_directive(line.words[0], line.value, line.mark) for line in settings)
    if lines:
        yield Directive((), container.mark, lines)


def _read_script(command: Command) -> Iterator[Directive]:
    if command.name == "etcd" and command.option("--initial-cluster"):
        for name, value in _FLAG.findall(" ".join(command.arguments)):
            yield _make_directive(name, value, command.mark)


ETCD_FILES: Final = ConfiguredProgram(
    "etcd",
    read_etcd,
    re.compile(
        r"^\s*(?:export\s+)?(?:ETCD_)?(initial[-_]cluster|initial[-_]advertise[-_]peer[-_]urls"
        r"|listen[-_]peer[-_]urls|advertise[-_]client[-_]urls)\s*[:=]",
        re.MULTILINE | re.IGNORECASE,
    ),
    in_yaml=True,
    images="etcd(?!.?(?:keeper|browser|manager|viewer))",
    in_script=_read_script,
    in_container=_read_container,
    started_as=("etcd",),
    log=r"etcd(?:\[|server/)|raft/\w+\.go|became leader at term",
    block="etcd",
    locate=locate_etcd,
    known_options=KnownOptions("programs/etcd"),
)

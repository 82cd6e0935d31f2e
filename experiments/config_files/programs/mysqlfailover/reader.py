"""Read the settings of mysqlfailover from the command line that starts it."""

import re
import warnings
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from sengu.experiments.config_files.base.addresses import Address, address_of
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.edits import (
    Edit,
    LineEdit,
    insert_after_word,
    replace_value,
)
from sengu.experiments.config_files.base.groups import Group
from sengu.experiments.config_files.base.hosts import host_aliases, host_of, is_address, is_local
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.servers import Server
from sengu.experiments.config_files.programs.mysql.drafting import read_only_lines, release_origin
from sengu.experiments.config_files.programs.mysql.reader import MYSQL_FILES, STORE, mysql_servers
from sengu.experiments.config_files.programs.mysqlfailover.command_line import (
    CommandOption,
    find_commands,
    spellings,
)
from sengu.experiments.spec.errors import Mark
from sengu.models.base.fencing.names import MAKE_WRITABLE, POWER_OFF
from sengu.models.base.spec.quantities import file_key
from sengu.models.base.spec.sourced import ASSUMED, Sourced
from sengu.sim.clock import to_seconds

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.from_design import DesignFileBuilder

_ON_SERVER: Final = "runs-on-server"
"""The line by which a design says that a monitor shares a host with one of its servers."""

WATCHES_MYSQL_8: Final = "watches-mysql-8"
"""The line by which a design says that the monitored servers have that version."""

MONITOR: Final = Options(
    "mysqlfailover.MysqlFailoverSpec",
    exclude=(
        "master",
        "ping_answered",
        "tcp_syn_retries",
        "tcp_retries2",
        "connector_timeout",
        "pings",
        "ping_wait",
    ),
    daemon=lambda line: "nodetach" if line.value == "nodetach" else "yes",
)


def _server_lists(deployment: Deployment, store: str) -> Iterator[list[Server]]:
    """Yield the monitored servers. An unresolved login path matches any server with a file."""
    monitors = deployment.of(MYSQLFAILOVER_FILES)
    if store != "mysql" or not monitors:
        return

    command = monitors[0].root
    unresolved = _unresolved_login_paths(deployment, command)

    servers = []
    for line in (*command.each("master"), *command.each("slaves")):
        is_master = line.words[0] == "master"
        for word in line.words[1:]:
            addresses = [] if word in unresolved else [word]
            servers.append(Server(host_aliases(addresses), [line], first=is_master))
    yield servers


def _unresolved_login_paths(deployment: Deployment, call: Directive) -> list[str]:
    """Return the login paths that are neither defined nor named after a host.

    Without a MySQL option file there are no hosts to compare with, so they are assumed to be host
    names.
    """
    if not deployment.of(MYSQL_FILES):
        return []

    paths = (path.value for line in call.inside for path in line.each("login-path"))
    return [path for path in paths if not _may_be_host(deployment, host_of(path))]


def _may_be_host(deployment: Deployment, name: str) -> bool:
    if is_address(name) or is_placeholder(name):
        return True
    return bool(deployment.machines.find(host_aliases((), [name])))


class SharedServer(NamedTuple):
    """A MySQL server on the host of its monitor, and the position that shows it."""

    host: str
    mark: Mark
    is_master: bool


def find_shared_server(deployment: Deployment, monitor: Config) -> SharedServer | None:
    """Return the MySQL server on whose host a monitor runs."""
    master = monitor.root.section("master")
    if deployment.is_design:
        line = monitor.root.last(_ON_SERVER)
        if line is None:
            return None
        return SharedServer(line.value, line.mark, is_master=master.value == f"{line.value}:3306")

    inventory = deployment.inventory
    hosts = deployment.places.get("mysqlfailover") or [inventory.find_host_for_file(monitor)]
    for group in inventory.groups_of("mysql"):
        for server in group.hosts:
            if hosts[0] in inventory.aliases(server):
                return SharedServer(server, master.mark, is_master=server == group.hosts[0])

    for line in (*monitor.root.each("master"), *monitor.root.each("slaves")):
        for word in line.words[1:]:
            if is_local(word) and not is_placeholder(word):
                return SharedServer(host_of(word), line.mark, is_master=line.words[0] == "master")
    return None


def _add(draft: Draft) -> None:
    """Add the monitor of a source and its replicas."""
    monitors = draft.deployment.of(MYSQLFAILOVER_FILES)
    if not monitors or "mysql" not in draft.blocks:
        return
    draft.placeable.add("mysqlfailover")  # also if it is left out below

    monitor = monitors[0]
    command = monitor.root
    failures = draft.ledger.of_rule("monitor-needs-gtids")
    if failures:
        draft.start_failures.leave_out_manager("mysqlfailover", failures)
    if failures or len(draft.servers_of(STORE)) < 2:
        draft.origin(*command.inside)  # This marks the options as used.
        draft.add_operator(STORE, "a working mysqlfailover")
        return

    host = draft.find_host_for_file(monitor)
    members = draft.members([host], draft.label(monitor.name)) if host else None
    draft.add(Group("mysqlfailover", members or draft.members(["admin1"]), "monitor"))

    paths = _unresolved_login_paths(draft.deployment, command)
    if paths:
        draft.guesses.append(f"which servers the login paths {', '.join(paths)} refer to")

    group = draft.blocks["mysql"][STORE]
    group["version"] = _choose_version(draft)
    if group.pop("read-only", None):
        # A design cannot express a script that turns read_only off, and the user may have one.
        _report_dropped_read_only(draft)
    if "gtid-mode" not in group or group["gtid-mode"].value != "yes":
        group["gtid-mode"] = Sourced("yes", ASSUMED)

    draft.blocks["mysqlfailover"] = {"monitor": _build_monitor_block(draft, command, group)}
    draft.add_operator(STORE, "mysqlfailover")


def _report_dropped_read_only(draft: Draft) -> None:
    reason = "read-only (in reality, writes fail after a failover until an operator turns it off)"
    for server in mysql_servers(draft.deployment):
        lines = read_only_lines(server)
        if lines:
            draft.left_out.setdefault(lines[0].mark.source, []).append(reason)


def _choose_version(draft: Draft) -> Sourced:
    """Return 5.6 if it is deployed, and otherwise 5.7, the last version that the tool supports."""
    if draft.deployment.older("mysql", "5.7"):
        return Sourced("5.6", release_origin(draft))

    release = draft.deployment.release("mysql")
    minimum = draft.deployment.needs.get("mysql")
    deployed = release.number if release else None
    if deployed is None and minimum is not None:
        deployed = f"{minimum.release} or later ({draft.place(minimum.line)})"
    if not deployed:
        return Sourced("5.7", ASSUMED)

    origin = f"{deployed} is simulated as the nearest version that mysqlfailover supports"
    return Sourced("5.7", origin)


def _build_monitor_block(draft: Draft, call: Directive, group: dict[str, Any]) -> dict[str, Any]:
    options = draft.options(MONITOR, call.inside)
    if "daemon" in options and "master-fail-retry" in options:
        del options["master-fail-retry"]
        reason = "master-fail-retry (it has no effect in a daemon)"
        draft.left_out.setdefault(call.mark.source, []).append(reason)

    candidates = list(call.each("candidates"))
    hosts = []
    for line in candidates:
        for address in host_aliases(line.words[1:]).addresses:
            host = draft.host(address)
            if ("mysql", host) not in draft.start_failures.left_out:
                hosts.append(host)
    if hosts:
        options["candidates"] = Sourced(hosts, draft.origin(*candidates))

    # MySQL 5.7 needs 1.6.3 or later (BUG#22617526), and this option 1.6.4.
    is_old = group["version"].value == "5.6" and "master-fail-retry" not in options
    member = draft.groups["mysqlfailover", "monitor"].members[0]

    return {
        "of": STORE,
        "host": Sourced(member.host, member.evidence),
        "version": Sourced("1.5.3" if is_old else "1.6.5", ASSUMED),
        "master": group["master"],
        "slaves": group["slaves"],
        **options,
        **draft.supervision_options("mysqlfailover"),
    }


def _is_safe_to_keep(option: str) -> bool:
    """Return whether an option's value can be kept because it cannot contain a password."""
    if option == "discover-slaves-login":
        return False
    return any(option == file_key(field) for field in MONITOR.spec.model_fields)


def _read(text: str, name: str) -> Directive:
    """Parse the options of the command that starts mysqlfailover, without credentials."""
    arguments = _choose_command(text, name)
    without_continuations = re.sub(r"\\\r?\n", " ", text)
    login_paths = dict(_login_paths(without_continuations))

    options = []
    for key, value, mark in arguments:
        option = Directive((key,), mark)
        if value.strip() and key in ("exec-before", "exec-after"):
            # Only the script is kept: its arguments and variables may hold a password.
            script = next((word for word in value.split() if "=" not in word), "")
            option = Directive((key, script), mark)
        elif value and _is_safe_to_keep(key):
            option = _format_option(option, value, login_paths)
        options.append(option)
    return Directive((), Mark(name, 1, 1), tuple(options))


def _choose_command(text: str, file: str) -> list[CommandOption]:
    """Return the first command that has ``--master``, or else the first that has any option."""
    commands = [arguments for arguments in find_commands(text, file) if arguments]
    for arguments in commands:
        if any(argument.name == "master" for argument in arguments):
            return arguments
    return commands[0] if commands else []


def _login_paths(script: str) -> Iterator[tuple[str, str]]:
    """Yield the name and the host of each login path that ``mysql_config_editor set`` defines."""
    for arguments in re.findall(r"(?m)^[^#\n]*mysql_config_editor\s+set\b(.*)", script):
        name = re.search(r"(?:--login-path[= ]| -G ?)['\"]?([\w.-]+)", arguments)
        host = re.search(r"(?:--host[= ]| -h ?)['\"]?([^\s'\"]+)", arguments)
        if name and host:
            yield name[1], host[1]


def _format_option(option: Directive, value: str, login_paths: Mapping[str, str]) -> Directive:
    """Return the option with its values, without credentials and with login paths resolved.

    A server is ``user[:password]@host[:port]`` or ``login-path[:port]`` (``parse_connection`` of
    MySQL Utilities). Undefined login paths are listed inside the directive.
    """
    is_one_server = option.words[0] == "master"
    parts = [value] if is_one_server else _drop_ambiguous(value.split(","), option.mark)

    # A password may contain a comma, so any part before the last @ could belong to a password.
    last_account = max((index for index, part in enumerate(parts) if "@" in part), default=-1)
    is_server_list = option.words[0] in ("master", "slaves", "candidates")
    words = []
    undefined = []

    for index, part in enumerate(parts):
        name, colon, port = part.partition(":")
        if "@" in part:
            _, _, address = part.rpartition("@")
            words.append(address)
        elif is_server_list and name in login_paths:
            words.append(f"{login_paths[name]}{colon}{port}")
        elif index > last_account:
            words.append(part)
            if is_server_list:
                undefined.append(Directive(("login-path", part), option.mark))

    return Directive((option.words[0], *words), option.mark, tuple(undefined))


def _drop_ambiguous(parts: list[str], mark: Mark) -> list[str]:
    """Drop each entry of a list whose host could be part of a password, and warn about it.

    ``me:a@b,c@db1`` is either two servers, or one with the password ``a@b,c``.
    """
    certain = []
    user = ""
    for index, part in enumerate(parts):
        user = user or _read_user_with_password(part)
        following = next((other for other in parts[index + 1 :] if "@" in other), "")
        if "@" in part and user and following and not _is_next_server(user, part, following):
            warnings.warn(
                f"{mark.source}:{mark.line}: skipped a host that could be part of a password; "
                "remove the passwords from this list",
                stacklevel=2,
            )
            continue

        certain.append(part)
        if "@" in part:
            user = ""
    return certain


def _read_user_with_password(part: str) -> str:
    """Return the user of ``user:password@host``; empty for ``user@host:port``."""
    account = part.rpartition("@")[0] or part
    user, colon, _ = account.partition(":")
    return user if colon else ""


def _is_next_server(user: str, part: str, following: str) -> bool:
    """Heuristic: the servers of a list have the same user, or hosts that differ only in digits."""
    if following.startswith((f"{user}:", f"{user}@")):
        return True

    hosts = [host_of(entry.rpartition("@")[2]) for entry in (part, following)]
    return len({re.sub(r"\d+", "0", host) for host in hosts}) == 1


def _listen_addresses(deployment: Deployment) -> Iterator[Address]:
    for config in deployment.of(MYSQLFAILOVER_FILES):
        for name in ("master", "slaves"):
            for word in config.root.values(name):
                yield address_of(word, "3306")


def _iter_edits(
    deployment: Deployment, path: Sequence[str], name: str, value: str
) -> Iterator[Edit]:
    monitors = deployment.of(MYSQLFAILOVER_FILES)
    if not monitors:
        return

    command = monitors[0].root
    key = path[-1]
    wanted = f"{name}={value}"

    line = command.last(key)
    if line is not None:
        yield Edit(line.mark, _replace_option(key, line.value, value), wanted)
    elif command.inside:
        yield Edit(command.inside[0].mark, insert_after_word("mysqlfailover", wanted), wanted)


def _replace_option(key: str, old: str, new: str) -> LineEdit:
    """Replace the value of an option, however its name is written."""
    edits = [replace_value((flag, old), new) for flag in spellings(key)]

    def edit_line(line: str) -> str | None:
        for edit in edits:
            if changed := edit(line):
                return changed
        return None

    return edit_line


def _to_configs(writer: DesignFileBuilder, store: str) -> Iterator[Config]:
    """Yield the command line of each monitor of a store."""
    for name, monitor in writer.design.mysqlfailover.items():
        if monitor.of != store:
            continue

        path = ("mysqlfailover", name)
        servers = writer.design.mysql[store]
        lines = [writer.line(path, "master", f"{servers.master}:3306")]

        if monitor.host in servers.hosts:
            lines.append(writer.line([*path, "host"], _ON_SERVER, monitor.host))
        if monitor.candidates:
            lines.append(writer.line([*path, "candidates"], "candidates", *monitor.candidates))
        lines.append(writer.line(path, "failover-mode", monitor.failover_mode))
        if monitor.force:
            lines.append(writer.line([*path, "force"], "force"))
        if POWER_OFF in monitor.actions:
            lines.append(writer.line(path, "exec-before", POWER_OFF))
        if MAKE_WRITABLE in monitor.actions:
            lines.append(writer.line(path, "exec-after", MAKE_WRITABLE))
        if monitor.exec_fail_check is not None and monitor.master_fail_retry is not None:
            retry_s = f"{to_seconds(monitor.master_fail_retry):g}"
            lines.append(writer.line(path, "exec-fail-check"))
            lines.append(writer.line([*path, "master-fail-retry"], "master-fail-retry", retry_s))
        if servers.version.startswith("8"):
            lines.append(writer.line(path, WATCHES_MYSQL_8))

        yield writer.config(MYSQLFAILOVER_FILES, path, lines)
        yield writer.unit("mysqlfailover", monitor, path)


MYSQLFAILOVER_FILES: Final = ConfiguredProgram(
    name="mysqlfailover",
    read=_read,
    signature=re.compile(
        r"^[^#\n]*\b(mysqlfailover)\b(?:.*\\\r?\n(?>[ \t]*[#;].*\n)*+)*.*--\w", re.MULTILINE
    ),
    in_yaml=True,
    started_as=("mysqlfailover",),
    known_options=KnownOptions("programs/mysqlfailover"),
    versions=("mysql", "mariadb"),
    block="mysqlfailover",
    add=_add,
    before=_server_lists,
    store="mysql",
    listens=_listen_addresses,
    tuned=("interval", "ping", "timeout"),
    edit_option=_iter_edits,
    written=_to_configs,
)

"""Ansible modules, emulated as file writes and equivalent shell commands on a host.

Sources: the documentation of each module in ansible.builtin, community.general, community.docker,
containers.podman, community.mysql and community.proxysql.
"""

import contextlib
import posixpath
import re
import warnings
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.assembly.ansible.filters import FILTERS, is_true
from sengu.experiments.config_files.assembly.ansible.jinja import Scope
from sengu.experiments.config_files.assembly.ansible.sources import (
    Sources,
    Variables,
    as_list,
    as_mapping,
)
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.shell.files import Span, Text, join_lines, lines_at
from sengu.experiments.config_files.base.shell.interpreter import Shell
from sengu.experiments.spec.errors import Mark

SERVICE_MODULES: Final = ("service", "systemd", "systemd_service")


@dataclass
class Host:
    """The state of a host.

    Attributes:
        names: the host's name in the inventory, followed by its addresses.
        variables: its inventory variables and gathered facts.
        facts: the variables from ``set_fact`` and ``register``.
        included: the variables from ``include_vars``.
        rendered: maps each rendered template to its variant with all unknown conditions true, and
            to the names of its undefined variables.
        unread_files: files whose source is missing, or that cannot be parsed.
    """

    names: tuple[str, ...]
    shell: Shell
    variables: Variables
    facts: Variables = field(default_factory=dict)
    included: Variables = field(default_factory=dict)
    rendered: dict[Text, tuple[Text, list[str]]] = field(default_factory=dict)
    unread_files: list[str] = field(default_factory=list)


@dataclass
class ModuleCall:
    """One call of a module; ``directories`` are searched for its ``src``."""

    module: str
    arguments: Variables
    mark: Mark
    host: Host
    scope: Scope
    sources: Sources
    directories: list[Path]

    def text(self, *names: str) -> str:
        """Return the value of the first of these arguments that is set, or an empty string."""
        values = (self.arguments.get(name) for name in names)
        return next((str(value) for value in values if value is not None), "")

    def run(self, *words: str) -> None:
        """Evaluate a command in the host's emulated shell."""
        self.host.shell.call([Span(word, self.mark) for word in words])


def _copy(call: ModuleCall) -> None:
    shell = call.host.shell
    source = call.text("src")
    target = call.text("dest") or "/"
    content = call.arguments.get("content")

    if content is not None:
        text = FILTERS["to_json"](content, 2) if isinstance(content, dict) else str(content)
        shell.write(target, lines_at(text, call.mark))
    elif is_true(call.text("remote_src")):
        call.run("cp", source, target)
    elif file := call.sources.find(source, call.directories):
        # An unknown name is also treated as a directory; otherwise two files would get the same
        # path.
        directory = r"(?:/|\.d|>)$" if call.module == "template" else r"(?:/[^.]*|\.d)$"
        if re.search(directory, target):
            target = f"{target}/{Path(file).name}"
        shell.write(target, _render_file(call, file))
    else:
        if target.endswith((".cnf", ".conf", ".cfg", ".yml")):
            call.host.unread_files.append(target)
        for file in call.sources.glob(f"{source}/*", call.directories):
            call.sources.used.add(file)
            shell.write(f"{target}/{Path(file).name}", _render_file(call, file))


def _render_file(call: ModuleCall, file: str) -> Text:
    if call.module != "template":
        return lines_at(call.sources.text(file), Mark(file, 1, 1), numbered=True)

    certain, with_conditionals, undefined = call.scope.render(call.sources.text(file), file)
    call.host.rendered[certain] = with_conditionals, undefined
    return certain


def _make_editing_module(
    edit: Callable[[ModuleCall, list[Span]], None],
) -> Callable[[ModuleCall], None]:
    """Build a module that edits a file in place. A file from a package is treated as empty."""

    def module(call: ModuleCall) -> None:
        shell = call.host.shell
        path = call.text("path", "dest", "destfile", "name")
        is_mysql = path.endswith(".cnf") and call.module != "ini_file"
        first_line = Span("[mysqld]" if is_mysql else "", call.mark)
        existing = shell.files.get(shell.path(path))
        lines = list(existing) if existing else [first_line]

        with contextlib.suppress(re.error, IndexError), warnings.catch_warnings(action="ignore"):
            edit(call, lines)
            shell.write(path, tuple(lines))

    return module


def _find_matching_lines(pattern: str, lines: list[Span]) -> list[int]:
    return [index for index, line in enumerate(lines) if pattern and re.search(pattern, line.text)]


def _is_package_file(lines: list[Span]) -> bool:
    """Return whether a task edits a file from a package, whose content is unknown."""
    return lines[0].text in ("", "[mysqld]") and lines[0].mark.source.endswith((".yml", ".yaml"))


def _apply_lineinfile(call: ModuleCall, lines: list[Span]) -> None:
    """Apply ``lineinfile`` or ``blockinfile``; the latter only inserts lines."""
    new = call.text("line", "value", "block", "content")
    pattern = call.text("regexp", "regex") or re.escape(call.text("search_string"))
    uses_backrefs = is_true(call.text("backrefs"))
    matching = _find_matching_lines(pattern, lines)
    if not matching:
        matching = _find_matching_lines(f"^{re.escape(new)}$", lines)

    if call.text("state") == "absent":
        lines[1:] = [line for index, line in enumerate(lines) if index and index not in matching]
    elif matching:
        index = matching[-1]
        if uses_backrefs and (match := re.search(pattern, lines[index].text)):
            new = match.expand(new)
        lines[index : index + 1] = lines_at(new, call.mark)
    elif not uses_backrefs or (_is_package_file(lines) and "\\" not in new):
        index = _find_insertion_point(call, lines)
        lines[index:index] = lines_at(new, call.mark)


def _find_insertion_point(call: ModuleCall, lines: list[Span]) -> int:
    after = _find_matching_lines(call.text("insertafter"), lines)
    before = _find_matching_lines(call.text("insertbefore"), lines)
    if before:
        return before[-1]
    if after:
        return after[-1] + 1
    return len(lines)


def _replace(call: ModuleCall, lines: list[Span]) -> None:
    new = call.text("replace")
    pattern = re.compile(call.text("regexp"), re.MULTILINE)
    texts = pattern.sub(new, join_lines(tuple(lines))).split("\n")

    if len(texts) != len(lines):
        lines[:] = [Span(text, lines[0].mark) for text in texts]
    elif _is_package_file(lines) and not _find_matching_lines(pattern.pattern, lines):
        lines += lines_at(re.sub("^", new, ""), call.mark)
    else:
        lines[:] = [Span(text, line.mark) for text, line in zip(texts, lines, strict=True)]


def _apply_ini_file(call: ModuleCall, lines: list[Span]) -> None:
    if call.text("state") != "absent":  # a later section of the same name takes precedence
        text = f"[{call.text('section')}]\n{call.text('option')} = {call.text('value')}"
        lines += lines_at(text, call.mark)


def _run_shell(call: ModuleCall) -> None:
    shell = call.host.shell
    script = call.text("cmd", "free_form")
    if call.module == "script":
        name, _, rest = script.partition(" ")
        file = call.sources.find(name, call.directories)
        shell.write("/task.sh", _render_file(call, file))
        script = f"sh /task.sh {rest}"

    shell.directory = posixpath.join("/", call.text("chdir"))
    if words := as_list(call.arguments.get("argv")):
        call.run(*map(str, words))

    # A placeholder in angle brackets would be parsed as a redirection.
    script = re.sub(r"<(\w+)>", r"${\1}", script)
    shell.run(lines_at(script, call.mark))


def _run_container(call: ModuleCall) -> None:
    if call.text("state") in ("absent", "stopped") or not call.text("image"):
        return

    variables = as_mapping(call.arguments.get("env"))
    volumes = as_list(call.arguments.get("volumes") or call.arguments.get("volume"))
    options = [f"--env={name}={value}" for name, value in variables.items()]
    options += [f"--volume={volume}" for volume in volumes]
    if policy := call.text("restart_policy"):
        retries = call.text("restart_retries")
        options.append(f"--restart={policy}:{retries}" if retries else f"--restart={policy}")

    command = call.arguments.get("command")
    words = command.split() if isinstance(command, str) else map(str, as_list(command))
    call.run(call.module, "run", "--name", call.text("name"), *options, call.text("image"), *words)


def _manage_service(call: ModuleCall) -> None:
    """Evaluate ``service`` or ``systemd`` as the calls of ``systemctl`` that it would make."""
    name = call.text("name", "service", "unit")
    enabled = call.text("enabled")
    if enabled and not is_placeholder(enabled):
        call.run("systemctl", "enable" if is_true(enabled) else "disable", name)
    if state := call.text("state"):
        call.run("systemctl", "stop" if state == "stopped" else "start", name)


def _run_sql(call: ModuleCall) -> None:
    """Evaluate a MySQL or ProxySQL module as the SQL statement that it would send."""
    statement = ";".join(map(str, as_list(call.arguments.get("query"))))
    if call.text("mode") in ("changemaster", "changeprimary"):
        statement = _build_change_master(call)
    elif call.module == "mysql_variables" and call.text("value"):
        statement = f"SET GLOBAL {call.text('variable')} = '{call.text('value')}'"
    elif call.module == "proxysql_global_variables" and call.text("value"):
        statement = f"SET {call.text('variable')} = '{call.text('value')}'"
    elif call.module in _TABLES and call.text("state") != "absent":
        row = {key: call.text(key) for key in call.arguments if _COLUMN.fullmatch(key)}
        values = ", ".join(f"'{value}'" for value in row.values())
        statement = f"INSERT INTO {_TABLES[call.module]} ({', '.join(row)}) VALUES ({values})"

    port = ["-P6032"] if call.module.startswith("proxysql") else []
    if statement:
        call.run("mysql", "-h", call.text("login_host") or "localhost", *port, "-e", statement)


def _build_change_master(call: ModuleCall) -> str:
    host = call.text("primary_host", "master_host")
    options = [f"MASTER_HOST='{host}'"]

    if switch := call.text("primary_auto_position", "master_auto_position"):
        value = switch if is_placeholder(switch) else int(is_true(switch))
        options.append(f"MASTER_AUTO_POSITION={value}")
    if log_file := call.text("primary_log_file", "master_log_file"):
        options.append(f"MASTER_LOG_FILE='{log_file}'")
    if position := call.text("primary_use_gtid", "master_use_gtid"):
        value = "no" if position == "disabled" else position
        options.append(f"MASTER_USE_GTID={value}")

    return f"CHANGE MASTER TO {', '.join(options)}"


_COLUMN: Final = re.compile(r"\w*hostgroup\w*|hostname|port|weight|max_\w+|writer_is_also_reader")
_TABLES: Final = {
    "proxysql_backend_servers": "mysql_servers",
    "proxysql_replication_hostgroups": "mysql_replication_hostgroups",
    "proxysql_galera_hostgroups": "mysql_galera_hostgroups",
}

MODULES: Final[dict[str, Callable[[ModuleCall], None]]] = {
    **dict.fromkeys(("template", "copy"), _copy),
    **dict.fromkeys(("lineinfile", "blockinfile"), _make_editing_module(_apply_lineinfile)),
    "replace": _make_editing_module(_replace),
    "ini_file": _make_editing_module(_apply_ini_file),
    **dict.fromkeys(("shell", "command", "raw", "script"), _run_shell),
    **dict.fromkeys(("docker_container", "podman_container"), _run_container),
    **dict.fromkeys(SERVICE_MODULES, _manage_service),
    **dict.fromkeys(("mysql_replication", "mysql_variables", "mysql_query"), _run_sql),
    **dict.fromkeys(("proxysql_global_variables", *_TABLES), _run_sql),
}

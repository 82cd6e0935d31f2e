"""Follow plays task by task for all their hosts, as Ansible's linear strategy does.

A task runs unless its condition is certainly false.

Sources: Ansible's "Ansible playbooks", "Roles", "Loops" and "Controlling where tasks run".
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from sengu.models.assembly.configs.ansible.filters import flatten, is_true
from sengu.models.assembly.configs.ansible.hosts import Hosts
from sengu.models.assembly.configs.ansible.jinja import Scope
from sengu.models.assembly.configs.ansible.modules import MODULES, Call
from sengu.models.assembly.configs.ansible.sources import Sources, Variables, listed, mapping
from sengu.models.assembly.configs.ansible.variables import Frame, State
from sengu.models.base.files.errors import Mark

_MOST_WORK: Final = 200_000
_MOST_DEPTH: Final = 20
_MOST_ITEMS: Final = 200
_INCLUDES: Final = {"include", "include_tasks", "import_tasks", "include_role", "import_role"}
_SOURCES: Final = {"template": "templates", "include_vars": "vars"}
_OF_ROLE: Final = ("defaults", "vars", "meta")
_ACTIONS: Final = {*MODULES, *_INCLUDES, "block", "set_fact", "include_vars", "group_by"}
_MATTERS: Final = rf"\b(?:{'|'.join(sorted(_ACTIONS - {'block'}))}):"
"""A file of tasks without any of these modules is not worth loading."""

_STORE: Final = re.compile(r"(?:my|server|mysqld)\.cnf$|redis\.conf$")
_CHOICE: Final = re.compile("template|import|include")
"""Modules whose condition decides which configuration a host gets."""

_PAIR: Final = re.compile(r"""(\w+)=("[^"]*"|'[^']*'|(?:\{\{.*?\}\}|\S)*)""")
"""An argument ``name=value``; the value may have spaces inside quotes or ``{{ }}``."""

_ASKS_ADDRESS: Final = re.compile(r"hostname -[iI]|\bifconfig|\bip (?:-\w+ )*(?:a|addr|route)\b")


class Run(State):
    """A dry run of playbooks.

    Attributes:
        missing: the roles and task files that are not in the repository, with their hosts.
        rivals: files of a data store, each with a playbook that replaces another's version.
        lacking: undefined variables on which it depends whether a role or template is used.
    """

    def __init__(self, inventory: Hosts, sources: Sources, playbooks: Variables) -> None:
        super().__init__(inventory, sources, (inventory.file, *playbooks))
        self.missing: dict[str, list[str]] = {}
        self._done: dict[tuple[Path, str, str], str] = {}
        self.rivals: list[tuple[str, str]] = []
        self.lacking: set[str] = set()
        for file, plays in playbooks.items():
            self._top, before = file, self._origins()
            self._playbook(file, plays)
            for (host, path), origin in self._origins().items():
                if before.get((host, path), origin) != origin:
                    self.rivals.append((path, Path(file).name))

    def _origins(self) -> dict[tuple[str, str], str]:
        """The template of each data store's file, by host and path."""
        return {
            (name, path): text[0].mark.source
            for name, host in self.hosts.items()
            for path, text in host.shell.files.written.items()
            if text and _STORE.search(path)
        }

    @property
    def is_exhausted(self) -> bool:
        """Whether the run was cut short."""
        return self.renderer.work + self.sources.loaded // 4 > _MOST_WORK

    def _playbook(self, file: str, plays: object, depth: int = 0) -> None:
        frame = Frame(file, (Path(file).parent,), {}, {"playbook_dir": f"/{file}/.."}, {})
        for play in map(mapping, listed(plays) if depth < _MOST_DEPTH else ()):
            self.renderer.work += 20
            if "hosts" in play:
                self._play(play, frame)
            elif not self.is_exhausted and any(self._rounds(play, "localhost", frame)):
                name = next(
                    (play[key] for key in play if re.search("playbook$|^include", str(key))), ""
                )
                other = self.find(self.scope("localhost", frame).value(name), frame.folders)
                self._playbook(other, self.sources.load(other), depth + 1)

    def _play(self, play: Variables, frame: Frame) -> None:
        variables = {
            key: value for part in listed(play.get("vars")) for key, value in mapping(part).items()
        }
        frame, self.role_defaults = frame._replace(variables=frame.variables | variables), {}
        pattern = self.scope("localhost", frame).value(play["hosts"])
        pattern = "all" if re.fullmatch(r"<\w+>", str(pattern)) else pattern  # given with -e
        hosts = self.inventory.matching(pattern)
        if not hosts and pattern == "localhost":
            hosts = ["localhost"]
        if not hosts:
            return
        names = ("play_hosts", "ansible_play_hosts", "ansible_play_hosts_all", "ansible_play_batch")
        self.special |= dict.fromkeys(names, hosts)
        for name in flatten(listed(play.get("vars_files"))):
            file = self.find(self.scope(hosts[0], frame).value(name), frame.search("vars"))
            frame.variables.update(mapping(self.sources.load(file)))
        roles = _as_tasks(play.get("roles"))
        for task in roles:  # all roles of a play see each other's defaults
            if role := self.sources.role(str(task["import_role"]["name"]), Path(frame.file)):
                self.role_defaults |= self.sources.variables(role / "defaults" / "main")
        for tasks in (play.get("pre_tasks"), roles, play.get("tasks"), play.get("post_tasks")):
            self._tasks(tasks, hosts, frame)

    def _tasks(self, tasks: object, hosts: list[str], frame: Frame) -> None:
        if not hosts or frame.depth >= _MOST_DEPTH:
            return
        for task in map(mapping, listed(tasks)):
            if self.is_exhausted or "never" in listed(task.get("tags")):
                continue
            self.renderer.work += len(hosts)
            key = next((word for word in task if str(word).rpartition(".")[2] in _ACTIONS), "")
            if key:
                self._task(task, key, hosts[:1] if is_true(task.get("run_once")) else hosts, frame)
            if "register" in task:
                self._register(str(task["register"]), str(task.get(key)), hosts)

    def _register(self, variable: str, command: str, hosts: list[str]) -> None:
        """Register a task's result, which is unknown unless it is the host's address."""
        for name in hosts:
            host = self.hosts[name]
            if _ASKS_ADDRESS.search(command):
                host.facts[variable] = {"stdout": host.names[:2][-1]}
            else:
                host.facts[variable] = self.renderer.unknown(variable)

    def _task(self, task: Variables, key: str, hosts: list[str], frame: Frame) -> None:
        module = key.rpartition(".")[2]
        frame, variables = frame._replace(depth=frame.depth + 1), mapping(task.get("vars"))
        if module in _INCLUDES:
            frame = frame._replace(parameters=frame.parameters | variables)
        else:
            frame = frame._replace(variables=frame.variables | variables)
        included: dict[object, tuple[Variables, Frame, list[str]]] = {}
        for host in hosts:
            for number, (inner, scope) in enumerate(self._rounds(task, host, frame)):
                arguments = {} if module == "block" else _arguments(task, key, scope)
                if module in (*_INCLUDES, "block"):  # hosts that include the same stay in step
                    same = repr(arguments), inner is frame or (host, number)
                    included.setdefault(same, (arguments, inner, []))[2].append(host)
                    continue
                target = self.hosts[host]
                if "delegate_to" in task and module in MODULES:
                    name = str(scope.value(task["delegate_to"]))
                    others = (other for other in self.hosts.values() if name in other.names)
                    target = next(others, self.hosts["localhost"])
                mark = Mark(frame.file, getattr(task, "line", 1), 1)
                folders = frame.search(_SOURCES.get(module, "files"))
                call = Call(module, arguments, mark, target, scope, self.sources, folders)
                if module in MODULES:
                    MODULES[module](call)
                else:
                    self._set(call, task)
        for arguments, inner, members in included.values():
            if module == "block":
                for part in (key, "rescue", "always"):  # a failed check often starts the set-up
                    self._tasks(task.get(part), members, inner)
            else:
                follow = self._role if "role" in module else self._include
                follow(arguments, members, inner)

    def _rounds(self, task: Variables, host: str, frame: Frame) -> Iterator[tuple[Frame, Scope]]:
        """Yield the context of each item of a task's loop for which its condition may hold."""
        frames, control = [frame], mapping(task.get("loop_control"))
        for key in (key for key in task if key == "loop" or str(key).startswith("with_")):
            scope = self.scope(host, frame)
            items = listed(scope.value(task[key]))
            if key != "loop":
                items = listed(self.lookup(key.removeprefix("with_"), items, scope, frame))
            name, index = str(control.get("loop_var", "item")), str(control.get("index_var"))
            frames = [
                frame._replace(parameters=frame.parameters | {name: item, index: number})
                for number, item in enumerate(items[:_MOST_ITEMS])
            ]
        for inner in frames:
            scope = self.scope(host, inner)
            self.renderer.lacking.clear()
            if not self.is_exhausted and all(map(scope.may_hold, listed(task.get("when")))):
                if self.renderer.lacking and _CHOICE.search(str([*task])):
                    self.lacking |= self.renderer.lacking
                yield inner, scope

    def _set(self, call: Call, task: Variables) -> None:
        """Evaluate ``set_fact``, ``include_vars`` or ``group_by``."""
        facts, host = call.arguments, call.host.names[0]
        if call.module == "group_by" and host in self.inventory.marks:
            self.inventory.add(call.text("key"), host, {})
            self.groups |= self.inventory.groups()
        elif call.module == "include_vars":
            name = call.text("file", "free_form") or f"{call.text('dir')}/*"
            facts = mapping(self.sources.load(self.find(name, call.folders)))
            facts = {call.text("name"): facts} if call.text("name") else facts
        for name in self.special["play_hosts"] if is_true(task.get("run_once")) else [host]:
            self.set_facts(name, facts)

    def _include(self, arguments: Variables, hosts: list[str], frame: Frame) -> None:
        name = str(arguments.get("file", arguments.get("free_form")))
        folder = Path(frame.file).parent
        if not (file := self.find(name, [folder, *frame.search("tasks")])):
            return self.missing.setdefault(name, []).extend(hosts)
        folders = (*frame.folders[:-1], folder, frame.folders[-1])
        frame = frame._replace(file=file, folders=folders, parameters=frame.parameters | arguments)
        return self._tasks(self.sources.load(file, _MATTERS), hosts, frame)

    def _role(self, arguments: Variables, hosts: list[str], frame: Frame) -> None:
        name, start = str(arguments.get("name")), str(arguments.get("tasks_from", "main"))
        if (role := self.sources.role(name, Path(self._top))) is None:
            return self.missing.setdefault(name, []).extend(hosts)
        top = self._top  # later playbooks repeat roles of the main one
        hosts = [host for host in hosts if self._done.setdefault((role, start, host), top) == top]
        defaults, variables, meta = (
            self.sources.variables(role / kind / "main") for kind in _OF_ROLE
        )
        self.role_defaults |= defaults | variables
        variables = frame.variables | variables | {"role_path": f"/{role}"}
        frame = frame._replace(
            folders=(role, *frame.folders), variables=variables, defaults=defaults
        )
        self._tasks(_as_tasks(meta.get("dependencies")), hosts, frame)
        file = self.sources.find(start, [role / "tasks"])
        return self._tasks(self.sources.load(file, _MATTERS), hosts, frame._replace(file=file))


def _as_tasks(roles: object) -> list[Variables]:
    """Rewrite ``roles`` or ``dependencies`` as tasks."""
    entries = (role if isinstance(role, dict) else {"role": role} for role in listed(roles))
    return [
        {key: entry[key] for key in ("when", "tags") if key in entry}
        | {"import_role": {"name": entry.get("role", entry.get("name"))}}
        | {"vars": entry | mapping(entry.get("vars"))}
        for entry in entries
    ]


def _arguments(task: Variables, key: str, scope: Scope) -> Variables:
    """Evaluate the arguments of a module, which may be written as ``name=value`` words."""
    given = task[key]
    if isinstance(given, str):
        is_script = key.endswith(("shell", "command", "raw", "script"))
        values, rest = {}, given
        for pair in _PAIR.finditer(given):
            name, value = pair.groups()
            if not is_script or name in ("chdir", "creates"):
                values[name] = value[1:-1] if value.startswith(("'", '"')) else value
                rest = rest.replace(pair[0], "", 1)
        given = {"free_form": rest.strip()} | values
    return mapping(scope.value(mapping(task.get("args")) | mapping(given)))

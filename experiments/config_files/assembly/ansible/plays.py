"""Evaluate plays task by task across all their hosts, like Ansible's linear strategy.

A task runs unless its condition is certainly false. If the condition is unknown, the lines and
variables that the task changes are marked with a gap (a record of something that could not be
evaluated).

Sources: Ansible's "Ansible playbooks", "Roles", "Loops" and "Controlling where tasks run".
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from jinja2 import Undefined

from sengu.experiments.config_files.assembly.ansible.filters import is_true
from sengu.experiments.config_files.assembly.ansible.hosts import AnsibleInventory
from sengu.experiments.config_files.assembly.ansible.jinja import (
    REMEDY,
    Scope,
    UncertainValue,
    taint_lines_with_value,
)
from sengu.experiments.config_files.assembly.ansible.modules import (
    MODULES,
    SERVICE_MODULES,
    ModuleCall,
)
from sengu.experiments.config_files.assembly.ansible.results import COMPONENT_NAME
from sengu.experiments.config_files.assembly.ansible.sources import (
    Sources,
    Variables,
    as_list,
    as_mapping,
)
from sengu.experiments.config_files.assembly.ansible.task_gaps import (
    edits_settings,
    find_early_end,
    find_unknown_arguments,
    find_unknown_in_play,
    find_unknown_keywords,
    find_unknown_module,
    find_unknown_play_keywords,
    find_unknown_supervisor,
    may_touch_program,
)
from sengu.experiments.config_files.assembly.ansible.variables import Frame, InventoryState
from sengu.experiments.config_files.assembly.processes import CONFIG_NAME
from sengu.experiments.config_files.base.gaps import unevaluated_gap
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.shell.files import taint_lines
from sengu.experiments.config_files.base.shell.interpreter import taint_changed_lines
from sengu.experiments.spec.errors import Mark
from sengu.experiments.spec.gap import Gap

_MAX_WORK: Final = 200_000
_MAX_DEPTH: Final = 20
_MAX_ITEMS: Final = 200
_INCLUDES: Final = {"include", "include_tasks", "import_tasks", "include_role", "import_role"}
_SOURCES: Final = {"template": "templates", "include_vars": "vars"}
_ACTIONS: Final = {*MODULES, *_INCLUDES, "block", "set_fact", "include_vars", "group_by"}
_RELEVANT_MODULE: Final = (
    rf"\b(?:{'|'.join(sorted(_ACTIONS - {'block'}))}|assemble|add_host|meta|\w*action|redis\w*):"
)
"""Task files without any of these modules are not loaded."""

_STORE_FILE: Final = re.compile(r"(?:my|server|mysqld)\.cnf$|(?:redis|sentinel)\.conf$")
_SELECTING_MODULE: Final = re.compile("template|import|include")
"""Modules whose condition decides which configuration a host gets."""

_PAIR: Final = re.compile(r"""(\w+)=("[^"]*"|'[^']*'|(?:\{\{.*?\}\}|\S)*)""")
"""An argument ``name=value``; the value may have spaces inside quotes or ``{{ }}``."""

_PRINTS_ADDRESS: Final = re.compile(r"hostname -[iI]|\bifconfig|\bip (?:-\w+ )*(?:a|addr|route)\b")


class PlaybookRun(InventoryState):
    """A dry run of playbooks.

    Attributes:
        playbooks: the files whose plays were run.
        missing: the roles and task files that are not in the repository, with their hosts.
        overwritten: data store files that a later playbook overwrites, each with the name of that
            playbook.
        undefined_conditions: undefined variables that decide whether a role or template is used.
        gaps: the constructs that were not evaluated.
        unknown_loops: the gaps of the loops that choose templates, files or tasks by unknown items.
    """

    def __init__(self, inventory: AnsibleInventory, sources: Sources, playbooks: Variables) -> None:
        super().__init__(inventory, sources, (inventory.file, *playbooks))
        self.playbooks = list(playbooks)
        self.missing: dict[str, list[str]] = {}
        self._done: dict[tuple[Path, str, str], str] = {}
        self.overwritten: list[tuple[str, str]] = []
        self.undefined_conditions: set[str] = set()
        self.gaps: list[Gap] = []
        self.unknown_loops: list[Gap] = []
        self._play_gaps: list[Gap] = []  # they matter only if a later task touches a program

        for file, plays in playbooks.items():
            self._top_playbook = file
            previous = self._store_file_sources()
            self._run_playbook(file, plays)
            for (host, path), origin in self._store_file_sources().items():
                if previous.get((host, path), origin) != origin:
                    self.overwritten.append((path, Path(file).name))

    def _store_file_sources(self) -> dict[tuple[str, str], str]:
        """Return the source file of each data store configuration, keyed by host and path."""
        sources = {}
        for name, host in self.hosts.items():
            for path, text in host.shell.files.written.items():
                if text and _STORE_FILE.search(path):
                    sources[name, path] = text[0].mark.source
        return sources

    @property
    def is_exhausted(self) -> bool:
        """Whether the run has exceeded its work or size limit."""
        exceeds_work_limit = self.renderer.work + self.sources.loaded_length // 4 > _MAX_WORK
        return exceeds_work_limit or bool(self.renderer.oversized_template)

    def _record_skipped(self, subject: str, file: str, located: object) -> None:
        self.gaps.append(_make_gap(subject, file, located))

    def _run_playbook(self, file: str, plays: object, depth: int = 0) -> None:
        if depth >= _MAX_DEPTH:
            return

        frame = Frame(
            file=file,
            directories=(Path(file).parent,),
            parameters={},
            variables={"playbook_dir": f"/{file}/.."},
            defaults={},
        )
        for play in map(as_mapping, as_list(plays)):
            self.renderer.work += 20
            if "hosts" in play:
                self._run_play(play, frame)
            elif not self.is_exhausted and any(self._expand_loop(play, "localhost", frame)):
                imports = (play[key] for key in play if re.search("playbook$|^include", str(key)))
                name = self.scope("localhost", frame).value(next(imports, ""))
                imported = self.find(name, frame.directories)
                self._run_playbook(imported, self.sources.load(imported), depth + 1)

    def _run_play(self, play: Variables, frame: Frame) -> None:
        for subject in find_unknown_in_play(play):
            self._record_skipped(subject, frame.file, play)
        keywords = find_unknown_play_keywords(play)
        self._play_gaps = [_make_gap(keyword, frame.file, play) for keyword in keywords]

        variables = dict(frame.variables)
        for part in as_list(play.get("vars")):
            variables.update(as_mapping(part))
        frame = frame._replace(variables=variables)
        self.role_defaults = {}

        hosts = self._select_hosts(play, frame)
        if not hosts:
            return

        names = ("play_hosts", "ansible_play_hosts", "ansible_play_hosts_all", "ansible_play_batch")
        self.special |= dict.fromkeys(names, hosts)
        self._load_vars_files(play, hosts[0], frame)

        roles = _roles_to_tasks(play.get("roles"))
        for task in roles:  # all roles of a play see each other's defaults and variables
            if role := self.sources.role(str(task["import_role"]["name"]), Path(frame.file)):
                self.role_defaults |= self.sources.variables(role / "defaults" / "main")
                frame.variables.update(self.sources.variables(role / "vars" / "main"))

        for tasks in (play.get("pre_tasks"), roles, play.get("tasks"), play.get("post_tasks")):
            self._run_tasks(tasks, hosts, frame)

    def _select_hosts(self, play: Variables, frame: Frame) -> list[str]:
        pattern = self.scope("localhost", frame).value(play["hosts"])
        if re.fullmatch(r"<\w+>", str(pattern)):  # given with -e
            self.gaps.append(Gap("that a play runs on all hosts", frame.file, is_minor=True))
            pattern = "all"

        hosts = self.inventory.match_pattern(pattern)
        if not hosts and pattern == "localhost":
            return ["localhost"]
        return hosts

    def _load_vars_files(self, play: Variables, host: str, frame: Frame) -> None:
        """Add ``vars_files`` to the frame. Of a nested list, the first existing file is used."""
        for entry in as_list(play.get("vars_files")):
            names = as_list(self.scope(host, frame).value(entry))
            candidates = (self.find(name, frame.search("vars")) for name in names)
            file = next(filter(None, candidates), "")

            frame.variables.update(self.sources.load_variables(file))
            if not file and not re.search("secret|vault|pass", str(names)):
                self._play_gaps.append(_make_gap("a missing file in vars_files", frame.file, play))

    def _run_tasks(self, tasks: object, hosts: list[str], frame: Frame) -> None:
        if not hosts or frame.depth >= _MAX_DEPTH:
            return

        for task in map(as_mapping, as_list(tasks)):
            if self.is_exhausted or "never" in as_list(task.get("tags")):
                continue

            self.renderer.work += len(hosts)
            key = next((word for word in task if str(word).rpartition(".")[2] in _ACTIONS), "")
            if key and COMPONENT_NAME.search(str(task[key])):  # even if its condition is false
                self.gaps += self._play_gaps

            if key:
                keywords = find_unknown_keywords(task, key) if key != "include" else []
                gaps = (_make_gap(keyword, frame.file, task) for keyword in keywords)
                inner = frame._replace(keyword_gaps=(*frame.keyword_gaps, *gaps))
                targets = hosts[:1] if is_true(task.get("run_once")) else hosts
                self._run_task(task, key, targets, inner)
            elif action := find_early_end(task):
                self._play_gaps.append(_make_gap(f"the module {action}", frame.file, task))
            elif module := find_unknown_module(task):
                self._record_skipped(f"the module {module}", frame.file, task)

            if "register" in task:
                self._register(str(task["register"]), str(task.get(key)), hosts)

    def _register(self, variable: str, command: str, hosts: list[str]) -> None:
        """Register a task's result, which is unknown unless the task prints the host's address."""
        for name in hosts:
            host = self.hosts[name]
            if _PRINTS_ADDRESS.search(command):
                address = host.names[1] if len(host.names) > 1 else host.names[0]
                host.facts[variable] = {"stdout": address}
            else:
                host.facts[variable] = self.renderer.runtime_placeholder(variable)

    def _run_task(self, task: Variables, key: str, hosts: list[str], frame: Frame) -> None:
        module = key.rpartition(".")[2]
        self.renderer.mark = Mark(frame.file, getattr(task, "line", 1), 1)

        variables = as_mapping(task.get("vars"))
        parameters = as_mapping(task.get("role parameters"))
        if module.startswith("include") and module != "include_vars":
            parameters = variables
            variables = {}
        frame = frame._replace(
            depth=frame.depth + 1,
            parameters=frame.parameters | parameters,
            task_variables=frame.task_variables | variables,
        )

        if module == "block" or module in _INCLUDES:
            self._run_nested(task, key, hosts, frame)
        else:
            for host in hosts:
                self._run_module(task, key, host, frame)

    def _run_module(self, task: Variables, key: str, host: str, frame: Frame) -> None:
        """Call a task's module on one host, once for each loop item."""
        module = key.rpartition(".")[2]
        for inner, scope in self._expand_loop(task, host, frame):
            self.renderer.gaps.clear()
            arguments = _evaluate_arguments(task, key, scope)

            target = self.hosts[host]
            if "delegate_to" in task and module in MODULES:
                name = str(scope.value(task["delegate_to"]))
                delegates = (other for other in self.hosts.values() if name in other.names)
                target = next(delegates, self.hosts["localhost"])

            call = ModuleCall(
                module=module,
                arguments=arguments,
                mark=Mark(frame.file, getattr(task, "line", 1), 1),
                host=target,
                scope=scope,
                sources=self.sources,
                directories=frame.search(_SOURCES.get(module, "files")),
            )
            if argument := find_unknown_supervisor(module, arguments):
                self._record_skipped(f"{argument} of {module}", frame.file, task)

            skipped = [*self._play_gaps, *frame.keyword_gaps]
            if may_touch_program(module, arguments):
                self.gaps += skipped

            if module in SERVICE_MODULES and inner.gap:
                continue  # a unit is taken to be enabled, unless a task certainly disables it
            if inner.loop_gap and is_placeholder(call.text("src")):
                self.unknown_loops.append(inner.loop_gap)
            elif module in MODULES:
                self._apply(call, inner.gap, skipped)
            else:
                self._set_variables(call, task, inner.gap or next(iter(skipped), None))

    def _run_nested(self, task: Variables, key: str, hosts: list[str], frame: Frame) -> None:
        """Run a block, a role or a task file. Hosts that include the same one run it together."""
        module = key.rpartition(".")[2]
        batches: dict[object, tuple[Variables, Frame, list[str]]] = {}
        for host in hosts:
            for number, (inner, scope) in enumerate(self._expand_loop(task, host, frame)):
                self.renderer.gaps.clear()
                arguments = {} if module == "block" else _evaluate_arguments(task, key, scope)

                if inner.loop_gap and is_placeholder(str(arguments)):
                    self.unknown_loops.append(inner.loop_gap)

                is_in_loop = inner.parameters is not frame.parameters
                iteration = (host, number) if is_in_loop else None
                batch_key = (repr(arguments), inner.gap, iteration)
                _, _, members = batches.setdefault(batch_key, (arguments, inner, []))
                members.append(host)

        for arguments, inner, members in batches.values():
            if module == "block":
                # A rescue block often holds the set-up that follows a failed check.
                rescue = unevaluated_gap("a rescue block", self.renderer.mark, REMEDY)
                self._run_tasks(task.get(key), members, inner)
                self._run_tasks(task.get("rescue"), members, inner._replace(gap=rescue))
                self._run_tasks(task.get("always"), members, inner)
            elif "role" in module:
                self._run_role(arguments, members, inner)
            else:
                self._run_include(arguments, members, inner)

    def _apply(self, call: ModuleCall, gap: Gap | None, skipped: Sequence[Gap]) -> None:
        """Evaluate a module, and attach gaps to the lines whose change is uncertain.

        ``skipped`` are the unevaluated keywords around it, which matter if its files are read.
        """
        written = call.host.shell.files.written
        value_gaps = list(self.renderer.gaps)
        previous = dict(written)
        MODULES[call.module](call)

        unknown = find_unknown_arguments(call.module, call.arguments)
        changed = [path for path in written if written[path] is not previous.get(path)]
        for path in changed:
            keeps_existing = (
                path in previous and "force" in call.arguments and not is_true(call.text("force"))
            )
            if unknown or keeps_existing:
                argument = unknown[0] if unknown else "force"
                subject = f"{argument} of {call.module}"
                argument_gap = unevaluated_gap(subject, call.mark, REMEDY, hides_lines=True)
                written[path] = taint_lines(written[path], argument_gap)

            if skipped:
                written[path] = taint_lines(written[path], replace(skipped[0], hides_lines=True))

            for value_gap in value_gaps[:5]:
                if not value_gap.value or value_gap.value not in path:
                    written[path] = taint_lines_with_value(written[path], value_gap)

            is_edit = path in previous or call.module not in ("template", "copy")
            if gap and is_edit:
                written[path] = taint_changed_lines(previous.get(path, ()), written[path], gap)
            elif gap and COMPONENT_NAME.search(path) and CONFIG_NAME.search(path):
                guess = f"that {Path(path).name} is installed despite an unknown condition"
                self.gaps.append(Gap(guess, gap.place, is_minor=True))

    def _expand_loop(
        self, task: Variables, host: str, frame: Frame
    ) -> Iterator[tuple[Frame, Scope]]:
        """Yield the frame and scope of each loop item, unless the task's condition is false."""
        for inner in self._list_loop_frames(task, host, frame):
            scope = self.scope(host, inner)
            self.renderer.undefined_conditions.clear()
            self.renderer.gaps.clear()
            is_met = _evaluate_when(task, scope)
            if is_met is False or self.is_exhausted:
                continue

            if self.renderer.undefined_conditions and _SELECTING_MODULE.search(str(list(task))):
                self.undefined_conditions |= self.renderer.undefined_conditions

            gap = inner.gap or next(iter(self.renderer.gaps), None)
            if is_met is None:
                subject = "a condition that is known only at run time"
                gap = unevaluated_gap(subject, self.renderer.mark, REMEDY)
            if gap:
                gap = replace(gap, value="")
            yield inner._replace(gap=gap), scope

    def _list_loop_frames(self, task: Variables, host: str, frame: Frame) -> list[Frame]:
        """Return a frame for each loop item, or only ``frame`` if the task has no loop."""
        control = as_mapping(task.get("loop_control"))
        loop_keys = [key for key in task if key == "loop" or str(key).startswith("with_")]

        frames = [frame]
        for key in loop_keys:
            scope = self.scope(host, frame)
            self.renderer.gaps.clear()
            items = as_list(scope.value(task[key]))
            if key != "loop":
                items = as_list(self.lookup(key.removeprefix("with_"), items, scope, frame))
            if not items and self.renderer.gaps:  # a loop inside the expression had unknown items
                items = [self.renderer.runtime_placeholder("item")]

            subject = "the loop" if key == "loop" else f"the loop {key}"
            gap = unevaluated_gap(subject, self.renderer.mark, REMEDY)
            if any(isinstance(item, Undefined) for item in items) or len(items) > _MAX_ITEMS:
                frame = frame._replace(gap=gap, loop_gap=gap)
            elif re.search(r"Undefined|<\w+>", repr(items)):  # only parts of the items are unknown
                frame = frame._replace(loop_gap=gap)

            name = str(control.get("loop_var", "item"))
            index = str(control.get("index_var"))
            frames = [
                frame._replace(parameters=frame.parameters | {name: item, index: number})
                for number, item in enumerate(items[:_MAX_ITEMS])
            ]
        return frames

    def _set_variables(self, call: ModuleCall, task: Variables, gap: Gap | None) -> None:
        """Evaluate ``set_fact``, ``include_vars`` or ``group_by``."""
        facts = call.arguments
        host = call.host.names[0]
        gap = gap or next(iter(self.renderer.gaps), None)

        if call.module == "group_by" and host in self.inventory.marks:
            group = call.text("key")
            self.inventory.add(group, host, {})
            self.groups |= self.inventory.groups()
            if self.sources.variables(Path(self._top_playbook).parent / "group_vars" / group):
                self._record_skipped("the variables of a group_by group", call.mark.source, task)
        elif call.module == "include_vars":
            facts = self._load_included_variables(call, task)

        if gap:
            facts = {name: UncertainValue(value, gap) for name, value in facts.items()}

        hosts = self.special["play_hosts"] if is_true(task.get("run_once")) else [host]
        for name in hosts:
            if call.module == "include_vars":
                self.hosts[name].included |= facts
                self.set_facts(name, {})  # refreshes hostvars
            else:
                self.set_facts(name, facts)

    def _load_included_variables(self, call: ModuleCall, task: Variables) -> Variables:
        name = call.text("file", "free_form") or f"{call.text('dir')}/*"
        file = self.find(name, call.directories)
        variables = self.sources.load_variables(file)
        if namespace := call.text("name"):
            variables = {namespace: variables}

        if unknown := find_unknown_arguments(call.module, call.arguments):
            self._record_skipped(f"{unknown[0]} of include_vars", call.mark.source, task)
        elif "<" in name or not file:
            guess = f"the file of include_vars {name}"
            self.gaps.append(Gap(guess, call.mark.source, is_minor=True))
        return variables

    def _run_include(self, arguments: Variables, hosts: list[str], frame: Frame) -> None:
        name = str(arguments.get("file", arguments.get("free_form")))
        directory = Path(frame.file).parent
        file = self.find(name, [directory, *frame.search("tasks")])
        if not file:
            self.missing.setdefault(name, []).extend(hosts)
            return

        directories = (*frame.directories[:-1], directory, frame.directories[-1])
        frame = frame._replace(
            file=file, directories=directories, parameters=frame.parameters | arguments
        )
        tasks = self.sources.load(file, _RELEVANT_MODULE)
        self._run_tasks(tasks, hosts, frame)

    def _run_role(self, arguments: Variables, hosts: list[str], frame: Frame) -> None:
        name = str(arguments.get("name"))
        start = str(arguments.get("tasks_from", "main"))
        role = self.sources.role(name, Path(self._top_playbook))
        if role is None:
            self.missing.setdefault(name, []).extend(hosts)
            return

        # Later playbooks repeat roles of the main one.
        for host in hosts:
            self._done.setdefault((role, start, host), self._top_playbook)
        hosts = [host for host in hosts if self._done[role, start, host] == self._top_playbook]

        defaults = self.sources.variables(role / "defaults" / "main")
        variables = self.sources.variables(role / "vars" / "main")
        meta = self.sources.variables(role / "meta" / "main")

        handlers = self.sources.find("main", [role / "handlers"])
        if edits_settings(self.sources.load(handlers, "template|infile|replace|copy")):
            self._record_skipped("handlers that edit files", handlers, None)

        self.role_defaults |= defaults | variables
        variables = frame.variables | variables | {"role_path": f"/{role}"}
        frame = frame._replace(
            directories=(role, *frame.directories), variables=variables, defaults=defaults
        )
        self._run_tasks(_roles_to_tasks(meta.get("dependencies")), hosts, frame)

        file = self.sources.find(start, [role / "tasks"])
        tasks = self.sources.load(file, _RELEVANT_MODULE)
        self._run_tasks(tasks, hosts, frame._replace(file=file))


def _make_gap(subject: str, file: str, located: object) -> Gap:
    """Return the gap for an unevaluated part of a play or task."""
    return unevaluated_gap(subject, Mark(file, getattr(located, "line", 1), 1), REMEDY)


def _evaluate_when(task: Variables, scope: Scope) -> bool | None:
    """Return whether all conditions of a task are met; None if that is unknown."""
    are_met: bool | None = True
    for condition in as_list(task.get("when")):
        is_met = scope.evaluate_condition(condition)
        if is_met is False:
            return False
        if is_met is None:
            are_met = None
    return are_met


def _roles_to_tasks(roles: object) -> list[Variables]:
    """Rewrite ``roles`` or ``dependencies`` as tasks."""
    tasks = []
    for role in as_list(roles):
        entry = role if isinstance(role, dict) else {"role": role}
        task = {key: entry[key] for key in ("when", "tags") if key in entry}
        task["import_role"] = {"name": entry.get("role", entry.get("name"))}
        task["vars"] = as_mapping(entry.get("vars"))
        task["role parameters"] = entry
        tasks.append(task)
    return tasks


def _evaluate_arguments(task: Variables, key: str, scope: Scope) -> Variables:
    """Evaluate the arguments of a module, which may be written as ``name=value`` words."""
    raw = task[key]
    if isinstance(raw, str):
        is_script = key.endswith(("shell", "command", "raw", "script"))
        values = {}
        rest = raw
        for pair in _PAIR.finditer(raw):
            name, value = pair.groups()
            if not is_script or name in ("chdir", "creates"):
                values[name] = value[1:-1] if value.startswith(("'", '"')) else value
                rest = rest.replace(pair[0], "", 1)
        raw = {"free_form": rest.strip()} | values

    arguments = as_mapping(task.get("args")) | as_mapping(raw)
    return as_mapping(scope.value(arguments))

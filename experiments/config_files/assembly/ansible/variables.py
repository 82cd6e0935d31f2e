"""Ansible variable scopes: inventory variables, facts, play and role variables, and lookups.

Sources: Ansible's "Understanding variable precedence", "Special Variables" and "Lookup plugins".
"""

import re
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import Any, Final, NamedTuple

from jinja2 import Undefined

from sengu.experiments.config_files.assembly.ansible.filters import FILTERS, flatten
from sengu.experiments.config_files.assembly.ansible.hosts import AnsibleInventory
from sengu.experiments.config_files.assembly.ansible.jinja import JinjaRenderer, Scope
from sengu.experiments.config_files.assembly.ansible.modules import Host
from sengu.experiments.config_files.assembly.ansible.sources import (
    Sources,
    Variables,
    as_list,
    as_mapping,
)
from sengu.experiments.config_files.base.hosts import is_generic_host
from sengu.experiments.config_files.base.shell.files import Files, join_lines
from sengu.experiments.config_files.base.shell.interpreter import Shell
from sengu.experiments.spec.gap import Gap

_OWN_ADDRESS: Final = re.compile(
    r"ansible_(?:ssh_)?host|(?:\w*(?:private|internal|local|node|my|host)_?)?ip(?:_?addr\w*)?"
)
"""Variables that hold a host's address, unless several hosts have the same value."""

_COMBINATIONS: Final[dict[str, Callable[..., list[Any]]]] = {
    **dict.fromkeys(
        ("nested", "cartesian"),
        lambda *lists: [flatten(row, 1) for row in FILTERS["product"](*map(as_list, lists))],
    ),
    "together": lambda *lists: [flatten(row, 1) for row in FILTERS["zip_longest"](*lists)],
    "indexed_items": lambda *items: [list(pair) for pair in enumerate(flatten(items, 1))],
    "subelements": lambda items, path, flags=None: FILTERS["subelements"](
        items, path, as_mapping(flags).get("skip_missing", False)
    ),
}
"""The lookups that combine lists, as functions of their terms."""


class Frame(NamedTuple):
    """The context of a task.

    Attributes:
        directories: the directories of the task's roles and playbook.
        parameters: loop items and the parameters of roles and includes, which override all other
            variables.
        variables: the variables of the play and its roles.
        task_variables: the variables of the enclosing blocks and the task.
        gap: set if it is uncertain whether the task runs.
        loop_gap: set inside a loop whose items are unknown.
        keyword_gaps: the unevaluated keywords of the task and its enclosing blocks.
    """

    file: str
    directories: tuple[Path, ...]
    parameters: Variables
    variables: Variables
    defaults: Variables
    depth: int = 0
    task_variables: Variables = {}  # noqa: RUF012
    gap: Gap | None = None
    loop_gap: Gap | None = None
    keyword_gaps: tuple[Gap, ...] = ()

    def search(self, *kinds: str) -> list[Path]:
        """Return the search path for a kind of file, such as ``templates``."""
        bases = (*self.directories[:-1], Path(self.file).parent, self.directories[-1])
        return [base / kind for base in bases for kind in (*kinds, "")]


class InventoryState:
    """The hosts of an inventory, with their variables.

    ``source_files`` are the inventory and playbook files, which may have ``group_vars`` beside
    them.
    """

    def __init__(
        self, inventory: AnsibleInventory, sources: Sources, source_files: Iterable[str]
    ) -> None:
        self.inventory = inventory
        self.sources = sources
        self.renderer = JinjaRenderer(sources.read_included)
        self.groups = inventory.groups()
        self.hostvars: dict[str, Scope] = {}
        self.special: Variables = {"groups": self.groups, "hostvars": self.hostvars, "omit": None}
        self.role_defaults: Variables = {}

        # Roles have branches for several distributions; follow only one.
        text = " ".join(map(sources.text, sources.yaml))
        is_red_hat = len(re.findall(r"\b(?:yum|dnf):", text)) > len(re.findall(r"\bapt:", text))
        self.family = "RedHat" if is_red_hat else "Debian"
        self._system = "CentOS" if is_red_hat else "Ubuntu"

        self._members = [
            (group, {*self.groups.get(group, ())}) for group in inventory.groups_by_precedence()
        ]
        self._variables_at = cache(sources.variables)
        directories = [*dict.fromkeys(Path(file).parent for file in source_files)]
        declared = {
            name: self._merge_declared_variables(name, directories)
            for name in ("localhost", *inventory.marks)
        }

        addresses = {name: self._find_addresses(values) for name, values in declared.items()}
        counts = Counter(address for candidates in addresses.values() for address in candidates)
        self.hosts: dict[str, Host] = {}
        for name, values in declared.items():
            unique = (address for address in addresses[name] if counts[address] == 1)
            self._gather_facts((name, *unique), values)

    def _merge_declared_variables(self, host: str, directories: Sequence[Path]) -> Variables:
        """Merge the variables of the inventory and of ``group_vars`` and ``host_vars``."""
        groups = [group for group, hosts in self._members if host in hosts]

        # Later layers take precedence.
        layers = [self.inventory.group_vars.get(group, {}) for group in ("all", *groups)]
        for directory in directories:
            layers.append(self._variables_at(directory / "group_vars" / "all"))
        for directory in directories:
            for group in groups:
                layers.append(self._variables_at(directory / "group_vars" / group))

        layers.append(self.inventory.host_vars.get(host, {}))
        if not self.inventory.is_resolved:
            for directory in directories:
                layers.append(self.sources.variables(directory / "host_vars" / host))

        layers.append({"group_names": sorted(groups)})
        return {key: value for layer in layers for key, value in layer.items()}

    def _find_addresses(self, variables: Variables) -> list[str]:
        scope = Scope(self.renderer, variables)
        values = (str(scope[name]) for name in variables if _OWN_ADDRESS.fullmatch(str(name)))
        usable = (text for text in values if re.fullmatch(r"[\w.-]+", text))
        return [*dict.fromkeys(text for text in usable if not is_generic_host(text))]

    def _gather_facts(self, names: tuple[str, ...], variables: Variables) -> None:
        """Gather the facts that identify a host. Its address is the one used by Ansible."""
        name = names[0]
        address = names[1] if len(names) > 1 else name
        facts: Variables = {
            "hostname": name,
            "fqdn": name,
            "nodename": name,
            "default_ipv4": {"address": address},
            "all_ipv4_addresses": [address],
            "os_family": self.family,
            "check_mode": False,
            "managed": "Ansible managed",
        }

        values = {f"ansible_{key}": value for key, value in facts.items()}
        values |= {"private_ip": address, "internal_ip": address}
        values |= variables
        values |= {
            "ansible_host": address,
            "ansible_ssh_host": address,
            "inventory_hostname": name,
            "inventory_hostname_short": name if name[:1].isdigit() else name.partition(".")[0],
            "ansible_facts": Scope(self.renderer, facts),
        }

        shell = Shell({"HOSTNAME": name, "HOME": "/root"}, Files())
        self.hosts[name] = Host(names, shell, values)
        self.set_facts(name, {})

    def set_facts(self, name: str, facts: Variables) -> None:
        """Set variables on a host. Other hosts can read them through ``hostvars``."""
        host = self.hosts[name]
        host.facts |= facts
        self.hostvars[name] = Scope(
            self.renderer, self.special, host.facts, host.included, host.variables
        )

    def scope(self, name: str, frame: Frame) -> Scope:
        """Return the variables of a task on a host."""

        def lookup(kind: str, *terms: Any, **_: Any) -> Any:
            return self.lookup(kind.rpartition(".")[2], [*terms], scope, frame)

        host = self.hosts[name]
        functions = dict.fromkeys(("lookup", "query", "q"), lookup)
        scope = Scope(
            self.renderer,
            self.special,
            frame.parameters,
            host.facts,
            host.included,
            frame.task_variables,
            frame.variables,
            host.variables,
            frame.defaults,
            self.role_defaults,
            functions,
        )
        return scope

    def lookup(self, kind: str, terms: list[Any], scope: Scope, frame: Frame) -> Any:
        """Evaluate a lookup plugin, for ``lookup()`` or for a ``with_KIND`` loop."""
        first = terms[0] if terms else ""
        match kind:
            case "file" | "template" if file := self.sources.find(first, frame.search(f"{kind}s")):
                text = self.sources.text(file)
                if kind == "file":
                    return text.rstrip()
                rendered, _, _ = scope.render(text, file)
                return join_lines(rendered)
            case "first_found":
                names = flatten(as_mapping(term).get("files", term) for term in flatten(terms))
                files = (self.find(name, frame.search("vars", "tasks")) for name in names)
                return next((f"/{file}" for file in files if file), "")
            case "sequence":
                numbers = _expand_sequence(str(first))
                if numbers is not None:
                    return numbers
            case "dict":
                return FILTERS["dict2items"](as_mapping(first))
            case "items" | "list" | "flattened":
                return flatten(terms, 1)
            case _ if kind in _COMBINATIONS and all(map(_is_defined, terms)):
                with suppress(LookupError, TypeError, ValueError, OverflowError):
                    return _COMBINATIONS[kind](*terms)
        return self.renderer.environment.undefined("a lookup", name=f"lookup_{kind}")

    def find(self, name: object, directories: Sequence[Path]) -> str:
        """Find a task or variable file whose name may contain the Linux distribution."""
        for system in (self._system, self._system.lower(), "*"):
            pattern = re.sub(r"<\w*distribution>", system, str(name))
            pattern = re.sub(r"<\w*(?:version|release)>", "*", pattern)
            if file := self.sources.find(pattern, directories):
                return file
        return ""


def _is_defined(term: object) -> bool:
    return not isinstance(term, Undefined)


def _expand_sequence(term: str) -> list[str] | None:
    """Expand ``start=1 end=3`` to at most 100 numbers; return None for an unsupported form."""
    options = dict(re.findall(r"(\w+)=(\d{1,9})", term))
    if not options or re.search("stride|format", term):
        return None

    start = int(options.get("start", 1))
    count = int(options.get("count", 0))
    end = int(options.get("end", start + count - 1))
    return [str(number) for number in range(start, end + 1)[:100]]

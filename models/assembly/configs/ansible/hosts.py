"""Ansible inventories: the hosts, their groups, and the variables of both.

Sources: Ansible's "How to build your inventory" and "Patterns"; Vagrant's "Ansible and Vagrant".
"""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Final

from sengu.models.assembly.configs.ansible.sources import Variables, as_list, as_mapping, load_yaml
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.gaps import Gap, report_gap
from sengu.models.base.files.hosts import is_generic_host
from sengu.models.base.files.sourced import MAX_HOSTS
from sengu.models.base.spec.host_ranges import expand_range, is_range

_GROUP: Final = re.compile(r"\[([\w.-]+)(?::(vars|children))?\]")
_HOST: Final = re.compile(r"[\w.:\[\]-]+(?:\s+\w+ ?=.*)?")
"""A line such as ``db[1:3] port=3306``."""

_SUBSCRIPT: Final = re.compile(r"(?P<first>-?\d{1,9}|)(?P<colon>:?)(?P<last>\d{0,9})")
_TWO_HOST_GROUP: Final = re.compile("slave|replica|standby|proxy|lb|balanc|keepal")
_HOST_NAME: Final = re.compile(r"(?:\d|[-_][a-c]|master|primary|leader)$|\.", re.IGNORECASE)
"""A name that looks like a host rather than a group."""

_MAX_HOSTS: Final = 5_000
"""The maximum number of hosts in an inventory. Usually, most of them are not part of the design."""


@dataclass
class AnsibleInventory:
    """An Ansible inventory.

    Attributes:
        assumed: the groups whose size is not stated in any file.
        is_resolved: whether the inventory is the output of ``ansible-inventory --list``.
    """

    file: str
    marks: dict[str, Mark] = field(default_factory=dict)
    members: dict[str, list[str]] = field(default_factory=dict)
    children: dict[str, list[str]] = field(default_factory=dict)
    group_vars: dict[str, Variables] = field(default_factory=dict)
    host_vars: dict[str, Variables] = field(default_factory=dict)
    assumed: list[str] = field(default_factory=list)
    guesses: tuple[str, ...] = ()
    is_resolved: bool = False

    def add(self, group: str, pattern: str, variables: Variables, line: int = 1) -> None:
        """Add a host, or a range such as ``db[1:3]``."""
        for host in expand_range(pattern) if is_range(pattern) else [pattern.partition(":")[0]]:
            self.marks.setdefault(host, Mark(self.file, line, 1))
            self.members.setdefault(group, []).append(host)
            self.host_vars.setdefault(host, {}).update(variables)

    def add_assumed_hosts(self, names: list[str], servers: int = 3) -> None:
        """Add assumed hosts for the host patterns of plays, when there is no inventory.

        Each name becomes a single host, a group of similarly named hosts, or a group of a typical
        size.
        """
        for name in names:
            hosts = [other for other in names if _HOST_NAME.search(other) and other[:5] == name[:5]]
            if name in hosts:
                hosts = [name]
            elif len(hosts) < 2:
                size = 2 if _TWO_HOST_GROUP.search(name) else servers
                hosts = [f"{'node' if name == 'all' else name}[1:{size}]"]
                self.assumed.append(name)
            for host in hosts:
                self.add(name, host, {})

    def merge(self, other: AnsibleInventory, *, is_part: bool = False) -> bool:
        """Merge ``other``, a later file, into this inventory; return False if it is unrelated.

        Unless ``is_part`` is set, ``other`` must be in the same inventory directory and define
        different groups.
        """
        directory = Path(self.file).parent
        is_sibling = directory == Path(other.file).parent and directory.name.startswith("inventor")
        if not is_part and (not is_sibling or self.members.keys() & other.members.keys()):
            return False
        self.marks |= {host: mark for host, mark in other.marks.items() if host not in self.marks}
        for names, additions in ((self.members, other.members), (self.children, other.children)):
            for group in additions:
                names.setdefault(group, []).extend(additions[group])
        for tables, later in (
            (self.group_vars, other.group_vars),
            (self.host_vars, other.host_vars),
        ):
            for name in later:
                tables.setdefault(name, {}).update(later[name])
        return True

    def groups_by_precedence(self) -> list[str]:
        """Return the groups except ``all``, lowest precedence first: by depth, priority, name."""
        depths = dict.fromkeys(self.groups(), 1)
        for _ in range(min(len(depths), 50)):
            for parent, children in self.children.items():
                for child in children if parent != "all" else ():
                    depths[child] = max(depths.get(child, 1), depths[parent] + 1)

        def rank(group: str) -> tuple[int, int, str]:
            priority = str(self.group_vars.get(group, {}).get("ansible_group_priority"))
            return depths[group], int(priority) if priority.isdecimal() else 1, group

        return sorted(depths.keys() - {"all"}, key=rank)

    def groups(self) -> dict[str, list[str]]:
        """Return the hosts of each group, including those of its children."""
        hosts_by_name = {}
        for group in dict.fromkeys((*self.children, *self.members)):
            descendants = [group]
            for name in descendants:
                descendants += (
                    child for child in self.children.get(name, ()) if child not in descendants
                )
            hosts = (host for name in descendants for host in self.members.get(name, ()))
            hosts_by_name[group] = [*dict.fromkeys(hosts)]
        hosts_by_name.pop("all", None)
        return {"all": [*self.marks]} | hosts_by_name

    def match_pattern(self, pattern: object) -> list[str]:
        """Return the hosts that match a pattern such as ``db[0]:&east:!db3``."""
        hosts_by_name = {host: [host] for host in self.marks} | self.groups()
        hosts: list[str] = []
        # Ansible applies intersections and exclusions last, wherever they are written.
        for word in sorted(split_pattern(pattern), key=lambda word: word[0] in "!&"):
            hosts = hosts or [*self.marks] * (
                word[0] in "!&" and all(w[0] in "!&" for w in split_pattern(pattern))
            )
            name, _, index = word.lstrip("!&").rstrip("]").partition("[")
            matched_hosts = [
                host
                for key, members in hosts_by_name.items()
                if fnmatchcase(key, name)
                for host in members
            ]
            if span := _SUBSCRIPT.fullmatch(index):
                last = span["last"] if span["colon"] else span["first"]
                matched_hosts = matched_hosts[int(span["first"] or 0) : int(last or -1) + 1 or None]
            if word[0] in "!&":
                hosts = [host for host in hosts if (host in matched_hosts) == (word[0] == "&")]
            else:
                hosts += matched_hosts
        return [*dict.fromkeys(hosts)]


def split_pattern(pattern: object) -> list[str]:
    """Split a host pattern into its terms."""
    text = ",".join(map(str, pattern)) if isinstance(pattern, list) else str(pattern)
    return re.findall(r"(?:\[[^\]]*\]|[^\s:,\[])+", text)


def read_hosts(
    file: str, text: str, terraform: str = "", *, is_part: bool = False
) -> AnsibleInventory | None:
    """Parse an inventory; return None if the file is not one.

    ``terraform`` is the Terraform code that renders the file. Set ``is_part`` if the file is one
    part of an inventory, and therefore need not list any hosts.
    """
    inventory = AnsibleInventory(file)
    try:
        if file.endswith("Vagrantfile"):
            _add_vagrant_machines(inventory, text)
        elif is_resolved(text):
            _add_json_listing(inventory, text)
        elif re.search(r"(?m)^\s+\"?(?:hosts|children)\"?:", text):
            lines = reversed([*enumerate(text.split("\n"), 1)])
            numbers = {line.strip().partition(":")[0]: number for number, line in lines}
            for group, content in as_mapping(load_yaml(text, file)).items():
                _add_group(inventory, str(group), as_mapping(content), numbers)
        else:
            _add_ini(inventory, text, terraform)
    except (ValueError, RecursionError):
        return None
    # The test inventory of a role has only localhost.
    hosts = [host for host in inventory.marks if not is_generic_host(host)]
    if len(hosts) > _MAX_HOSTS:
        reason = f"the inventory has {len(hosts):,} hosts; the limit is {_MAX_HOSTS:,}"
        report_gap(
            Gap(f"the hosts of {file}", reason, "pass an inventory of the data store's hosts")
        )
        return None
    return (
        inventory if hosts or ((inventory.group_vars or inventory.children) and is_part) else None
    )


def is_resolved(text: str) -> bool:
    """Return whether a text is the output of ``ansible-inventory --list``."""
    return text.lstrip().startswith("{") and '"_meta"' in text and '"hostvars"' in text


def _add_json_listing(inventory: AnsibleInventory, text: str) -> None:
    """Read the output of ``ansible-inventory --list``, whose variables are already merged."""
    groups = json.loads(text, object_hook=lambda table: table.get("__ansible_unsafe", table))
    variables = as_mapping(as_mapping(groups.pop("_meta", None)).get("hostvars"))
    inventory.is_resolved = True
    for group, content in groups.items():
        inventory.children[group] = [*map(str, as_list(as_mapping(content).get("children")))]
        inventory.group_vars[group] = as_mapping(as_mapping(content).get("vars"))
        for host in map(str, as_list(as_mapping(content).get("hosts"))):
            inventory.add(group, host, as_mapping(variables.get(host)))


def _add_group(
    inventory: AnsibleInventory, group: str, content: Variables, lines: dict[str, int]
) -> None:
    inventory.group_vars.setdefault(group, {}).update(as_mapping(content.get("vars")))
    for host, variables in as_mapping(content.get("hosts")).items():
        if re.search(r"[${]", str(host)):
            raise ValueError(host)
        inventory.add(group, str(host), as_mapping(variables), lines.get(host, 1))
    for child, inner in as_mapping(content.get("children")).items():
        inventory.children.setdefault(group, []).append(str(child))
        _add_group(inventory, str(child), as_mapping(inner), lines)


def _add_ini(inventory: AnsibleInventory, text: str, terraform: str) -> None:
    """Parse an INI inventory. Raises ValueError for an invalid line."""
    group, kind, loop = "ungrouped", None, ""
    for number, raw in enumerate(text.split("\n"), 1):
        line = re.sub(r"\$\{[^}]*\}", "<terraform>", re.split(r"\s[#;]", raw)[0].strip())
        if line[:1] in ("", "#", ";", "%"):
            loop = line if line[:1] == "%" else loop
        elif head := _GROUP.fullmatch(line):
            group, kind = head[1], head[2]
            inventory.children.setdefault(group, [])
        elif kind == "vars":
            inventory.group_vars.setdefault(group, {}).update(_parse_variables([line]))
        elif kind == "children":
            inventory.children.setdefault(group, []).append(line)
        elif "<terraform>" in line.split()[0]:
            names = [*_find_terraform_hosts(f"{loop} {raw}", terraform)]
            for name in names:
                inventory.add(group, name, _parse_variables(shlex.split(line)[1:]), number)
            if not names:
                inventory.add_assumed_hosts([group])
        elif _HOST.fullmatch(line := re.sub(r"^<(.*?)>", r"\1", line)):
            host, *pairs = shlex.split(re.sub(r"\{\{ *(.*?) *\}\}", r"{{\1}}", line))
            inventory.add(group, host, _parse_variables(pairs), number)
        else:
            raise ValueError(line)


def _parse_variables(pairs: Iterable[str]) -> Variables:
    """Parse ``name=value`` words. A value is a string unless it is a simple Python literal."""
    literal = re.compile(r"True|False|[1-9]\d{0,9}|0|\[.*\]")
    variables = {}
    for pair in pairs:
        name, _, text = map(str.strip, pair.partition("="))
        variables[name] = load_yaml(text) if literal.fullmatch(text) else text.strip("\"'")
    return variables


def _find_terraform_hosts(words: str, terraform: str) -> Iterator[str]:
    """Yield the host names of the Terraform resource that a template line refers to."""
    variable = re.search(r"(?: in |\$\{)\s*(\w+)", words)  # "for x in NAME", or "${NAME"
    if not variable:
        return
    resource = re.search(rf"\b{variable[1]}\"?\s*=.*?\b(\w+_\w+)\.([\w-]+)", terraform)
    if not resource:
        return
    kind, label = resource.groups()
    if not (block := re.search(rf'(?s)resource "{kind}" "{label}".*?\n\}}', terraform)):
        return
    count_line = re.search(r"(?m)^  (?:count|for_each) *= *(\S+)", block[0])
    name_line = re.search(r'(?m)^  (?:host)?name *= *"(.*)"', block[0])
    count = count_line[1] if count_line else "1"
    for index in range(min(int(count), MAX_HOSTS + 1) if count.isdecimal() else 0):
        name = name_line[1].replace("${count.index}", str(index)) if name_line else ""
        name = re.sub(r"\$\{count.index *\+ *1\}", str(index + 1), name)
        yield name if re.fullmatch(r"[\w.-]+", name) else f"{label}{index + 1}"


def _add_vagrant_machines(inventory: AnsibleInventory, text: str) -> None:
    """Read the literal ``vm.define``, ``groups`` and ``host_vars`` of a Vagrantfile."""
    text = re.sub(r"(?m)^\s*#.*", "", text)
    parts = text.split(".vm.define")[1:]
    names = [*filter(None, (re.match(r"""[ (]*["':]([\w.-]+)["',\s]""", part) for part in parts))]
    for name in names if len(names) == len(parts) else ():  # otherwise a loop defines more
        addresses = re.findall(r"""\bip\W+([\d.]+)["']""", name.string)[:1]
        inventory.add("ungrouped", name[1], {"ansible_host": "".join(addresses)})
    tables = re.findall(r"\.(groups|host_vars) *= *(\{(?:[^{}]|\{[^{}]*\})*\})", text)
    for kind, table in tables:
        for key, value in as_mapping(load_yaml(re.sub(r"\s*=>", ": ", table))).items():
            group, _, part = str(key).partition(":")
            variables = inventory.host_vars if kind == "host_vars" else inventory.group_vars
            variables.setdefault(group, {}).update(as_mapping(value))
            items = [*map(str, value)] if isinstance(value, list) else []
            children = inventory.children.setdefault(group, [])
            if part:  # "group:children"
                children += items
            else:
                for host in items:
                    inventory.add(group, host, {})

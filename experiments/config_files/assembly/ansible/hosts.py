"""Ansible inventories: the hosts, their groups, and the variables of both.

Sources: Ansible's "How to build your inventory" and "Patterns"; Vagrant's "Ansible and Vagrant".
"""

import json
import re
import shlex
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.assembly.ansible.sources import (
    Variables,
    as_list,
    as_mapping,
    load_yaml,
)
from sengu.experiments.config_files.base.gaps import report_gap
from sengu.experiments.config_files.base.hosts import is_generic_host
from sengu.experiments.spec.errors import Mark
from sengu.experiments.spec.gap import Gap
from sengu.models.base.spec.host_ranges import expand_range, is_range
from sengu.models.base.spec.sourced import MAX_HOSTS

_GROUP: Final = re.compile(r"\[([\w.-]+)(?::(vars|children))?\]")
_HOST: Final = re.compile(r"[\w.:\[\]-]+(?:\s+\w+ ?=.*)?")
"""A line such as ``db[1:3] port=3306``."""

_GROUP_KEYS: Final = ("hosts", "children", "vars")
_GROUP_KEY: Final = re.compile(rf"\b(?:{'|'.join(_GROUP_KEYS)})[\"']? *:")
"""A file without such a key need not be parsed."""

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
        hosts = expand_range(pattern) if is_range(pattern) else [pattern.partition(":")[0]]
        for host in hosts:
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
                prefix = "node" if name == "all" else name
                hosts = [f"{prefix}[1:{size}]"]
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
        shares_groups = self.members.keys() & other.members.keys()
        if not is_part and (not is_sibling or shares_groups):
            return False

        for host, mark in other.marks.items():
            self.marks.setdefault(host, mark)
        for group, hosts in other.members.items():
            self.members.setdefault(group, []).extend(hosts)
        for group, children in other.children.items():
            self.children.setdefault(group, []).extend(children)

        for group, variables in other.group_vars.items():
            self.group_vars.setdefault(group, {}).update(variables)
        for host, variables in other.host_vars.items():
            self.host_vars.setdefault(host, {}).update(variables)
        return True

    def groups_by_precedence(self) -> list[str]:
        """Return the groups except ``all``, lowest precedence first: by depth, priority, name."""
        depths = dict.fromkeys(self.groups(), 1)
        for _ in range(min(len(depths), 50)):
            for parent, children in self.children.items():
                if parent == "all":
                    continue
                for child in children:
                    depths[child] = max(depths.get(child, 1), depths[parent] + 1)

        def rank(group: str) -> tuple[int, int, str]:
            setting = str(self.group_vars.get(group, {}).get("ansible_group_priority"))
            priority = int(setting) if setting.isdecimal() else 1
            return depths[group], priority, group

        return sorted(depths.keys() - {"all"}, key=rank)

    def groups(self) -> dict[str, list[str]]:
        """Return the hosts of each group, including those of its children."""
        hosts_by_name = {}
        for group in dict.fromkeys((*self.children, *self.members)):
            descendants = [group]
            for name in descendants:  # breadth first: the list grows
                for child in self.children.get(name, ()):
                    if child not in descendants:
                        descendants.append(child)

            hosts = (host for name in descendants for host in self.members.get(name, ()))
            hosts_by_name[group] = [*dict.fromkeys(hosts)]

        hosts_by_name.pop("all", None)
        return {"all": [*self.marks]} | hosts_by_name

    def match_pattern(self, pattern: object) -> list[str]:
        """Return the hosts that match a pattern such as ``db[0]:&east:!db3``."""
        hosts_by_name = {host: [host] for host in self.marks} | self.groups()
        terms = split_pattern(pattern)
        unions = [term for term in terms if term[0] not in "!&"]
        restrictions = [term for term in terms if term[0] in "!&"]

        hosts: list[str] = []
        for term in unions:
            hosts += _match_term(term, hosts_by_name)

        # Ansible applies intersections and exclusions last, wherever they are written.
        for term in restrictions:
            if not unions and not hosts:
                hosts = list(self.marks)
            matched = _match_term(term, hosts_by_name)
            if term.startswith("&"):
                hosts = [host for host in hosts if host in matched]
            else:
                hosts = [host for host in hosts if host not in matched]
        return list(dict.fromkeys(hosts))


def _match_term(term: str, hosts_by_name: dict[str, list[str]]) -> list[str]:
    """Return the hosts that one term of a pattern names, such as ``db*`` or ``db[0:1]``."""
    wildcard, _, index = term.lstrip("!&").rstrip("]").partition("[")
    hosts = []
    for name, members in hosts_by_name.items():
        if fnmatchcase(name, wildcard):
            hosts += members

    subscript = _SUBSCRIPT.fullmatch(index)
    if subscript is None:
        return hosts

    # Unlike a slice, a subscript includes its last position.
    last = subscript["last"] if subscript["colon"] else subscript["first"]
    start = int(subscript["first"] or 0)
    stop = int(last or -1) + 1
    return hosts[start:stop] if stop else hosts[start:]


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
        elif groups := load_yaml_groups(text, file):
            _add_yaml(inventory, groups, text)
        else:
            _add_ini(inventory, text, terraform)
    except ValueError, RecursionError:
        return None

    # The test inventory of a role has only localhost.
    hosts = [host for host in inventory.marks if not is_generic_host(host)]
    if len(hosts) > _MAX_HOSTS:
        reason = f"the inventory has {len(hosts):,} hosts; the limit is {_MAX_HOSTS:,}"
        remedy = "pass an inventory of the data store's hosts"
        report_gap(Gap(f"the hosts of {file}", reason, remedy, affects=(file,)))
        return None

    defines_groups = inventory.group_vars or inventory.children
    if hosts or (is_part and defines_groups):
        return inventory
    return None


def is_resolved(text: str) -> bool:
    """Return whether a text is the output of ``ansible-inventory --list``."""
    return text.lstrip().startswith("{") and '"_meta"' in text and '"hostvars"' in text


def _add_json_listing(inventory: AnsibleInventory, text: str) -> None:
    """Read the output of ``ansible-inventory --list``, whose variables are already merged."""
    groups = json.loads(text, object_hook=lambda table: table.get("__ansible_unsafe", table))
    meta = as_mapping(groups.pop("_meta", None))
    variables = as_mapping(meta.get("hostvars"))
    inventory.is_resolved = True

    for group, entry in groups.items():
        content = as_mapping(entry)
        inventory.children[group] = [str(child) for child in as_list(content.get("children"))]
        inventory.group_vars[group] = as_mapping(content.get("vars"))
        for host in map(str, as_list(content.get("hosts"))):
            inventory.add(group, host, as_mapping(variables.get(host)))


def load_yaml_groups(text: str, file: str) -> Variables:
    """Return the groups of a YAML inventory; empty if the text has another structure.

    Ansible skips a stray entry with a warning, so half of the entries must be groups.
    """
    if not _GROUP_KEY.search(text):
        return {}

    entries = as_mapping(load_yaml(text, file))
    contents = [content for content in entries.values() if content is not None]
    groups = [content for content in contents if _is_group(content)]
    return entries if groups and 2 * len(groups) >= len(contents) else {}


def _is_group(content: object) -> bool:
    return isinstance(content, dict) and not content.keys().isdisjoint(_GROUP_KEYS)


def _add_yaml(inventory: AnsibleInventory, groups: Variables, text: str) -> None:
    """Read a YAML inventory. A host's position is the first line that has it as a key."""
    line_numbers: dict[str, int] = {}
    for number, line in enumerate(text.split("\n"), 1):
        key = line.strip().partition(":")[0]
        line_numbers.setdefault(key, number)

    for group, content in groups.items():
        _add_group(inventory, str(group), as_mapping(content), line_numbers)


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
    group = "ungrouped"
    kind = None
    loop = ""
    for number, raw in enumerate(text.split("\n"), 1):
        without_comment = re.split(r"\s[#;]", raw)[0].strip()
        line = re.sub(r"\$\{[^}]*\}", "<terraform>", without_comment)
        if not line or line.startswith(("#", ";")):
            continue

        if line.startswith("%"):  # a directive of a Terraform template
            loop = line
        elif heading := _GROUP.fullmatch(line):
            group, kind = heading.groups()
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
        else:
            host, variables = _parse_host_line(line)
            inventory.add(group, host, variables, number)


def _parse_host_line(line: str) -> tuple[str, Variables]:
    """Parse ``db1 port=3306``. Raises ValueError if the line does not declare a host."""
    line = re.sub(r"^<(.*?)>", r"\1", line)
    if not _HOST.fullmatch(line):
        raise ValueError(line)

    # Without its spaces, {{ name }} stays one word.
    line = re.sub(r"\{\{ *(.*?) *\}\}", r"{{\1}}", line)
    host, *pairs = shlex.split(line)
    return host, _parse_variables(pairs)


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
    block = re.search(rf'(?s)resource "{kind}" "{label}".*?\n\}}', terraform)
    if not block:
        return

    count_line = re.search(r"(?m)^  (?:count|for_each) *= *(\S+)", block[0])
    count = count_line[1] if count_line else "1"
    if not count.isdecimal():
        return

    name_line = re.search(r'(?m)^  (?:host)?name *= *"(.*)"', block[0])
    for index in range(min(int(count), MAX_HOSTS + 1)):
        name = name_line[1].replace("${count.index}", str(index)) if name_line else ""
        name = re.sub(r"\$\{count.index *\+ *1\}", str(index + 1), name)
        yield name if re.fullmatch(r"[\w.-]+", name) else f"{label}{index + 1}"


def _add_vagrant_machines(inventory: AnsibleInventory, text: str) -> None:
    """Read the literal ``vm.define``, ``groups`` and ``host_vars`` of a Vagrantfile."""
    text = re.sub(r"(?m)^\s*#.*", "", text)
    parts = text.split(".vm.define")[1:]
    matches = (re.match(r"""[ (]*["':]([\w.-]+)["',\s]""", part) for part in parts)
    names = [match[1] for match in matches if match]
    if len(names) == len(parts):  # otherwise a loop defines more
        for name, part in zip(names, parts, strict=True):
            address = re.search(r"""\bip\W+([\d.]+)["']""", part)
            inventory.add("ungrouped", name, {"ansible_host": address[1] if address else ""})

    tables = re.findall(r"\.(groups|host_vars) *= *(\{(?:[^{}]|\{[^{}]*\})*\})", text)
    for kind, table in tables:
        _add_vagrant_table(inventory, kind, table)


def _add_vagrant_table(inventory: AnsibleInventory, kind: str, ruby_hash: str) -> None:
    entries = as_mapping(load_yaml(re.sub(r"\s*=>", ": ", ruby_hash)))
    variables = inventory.host_vars if kind == "host_vars" else inventory.group_vars
    for key, value in entries.items():
        group, _, suffix = str(key).partition(":")
        variables.setdefault(group, {}).update(as_mapping(value))

        items = [str(item) for item in value] if isinstance(value, list) else []
        children = inventory.children.setdefault(group, [])
        if suffix:  # "group:children"
            children += items
        else:
            for host in items:
                inventory.add(group, host, {})

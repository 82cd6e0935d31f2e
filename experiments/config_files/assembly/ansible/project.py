"""Choose the inventory and the playbooks of an Ansible repository, and read what they deploy.

If there is no inventory, the hosts and groups are inferred from the plays. If there is no playbook,
each template is installed on the groups that are named after its program.
"""

import os
import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.assembly.ansible.hosts import (
    AnsibleInventory,
    is_resolved,
    load_yaml_groups,
    read_hosts,
    split_pattern,
)
from sengu.experiments.config_files.assembly.ansible.results import (
    COMPONENT_NAME,
    collect_configs,
    collect_guesses,
)
from sengu.experiments.config_files.assembly.ansible.sources import Sources, Variables
from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.parsing import Parser
from sengu.experiments.config_files.assembly.paths import shared_path_depth, sort_production_first
from sengu.experiments.config_files.assembly.programs import program_of
from sengu.experiments.config_files.base.gaps import refuse_file, report_gap, unevaluated_gap
from sengu.experiments.config_files.base.hosts import is_generic_host
from sengu.experiments.config_files.base.placeholders import strip_template
from sengu.experiments.config_files.programs.consul.reader import CONSUL_FILES
from sengu.experiments.config_files.programs.mysql.topology import TOPOLOGY_FILES
from sengu.experiments.spec.contents import is_stream
from sengu.experiments.spec.errors import Mark, SpecError
from sengu.experiments.spec.gap import Gap
lazy from sengu.experiments.config_files.assembly.ansible.plays import PlaybookRun
lazy from sengu.experiments.config_files.assembly.ansible.task_gaps import find_unknown_settings

_INVENTORY: Final = re.compile(
    r"(?:^|/)(?:[\w.-]*(?:inventory|hosts)[\w.-]*|inventor(?:y|ies)/[\w.-]+|production|staging)$"
)
_ANSIBLE_PATH: Final = re.compile(
    r"(?:^|/)(?:(?:group|host)_vars|defaults|vars|tasks|handlers|meta|molecule)/|ansible\.cfg$"
)
_TEMPLATE: Final = re.compile(r"\.j2$|(?:^|/)templates/|(?:^|/)roles/.*/files/")
_PLAYBOOK: Final = re.compile(r"(?m)^ {0,2}(?:- +| +)(?:hosts|[\w.]*import_playbook):|^- include:")
_PATTERN: Final = re.compile(r"(?m)^ {0,2}(?:- +|  )hosts: *(?:\n *- )?[\"']?([^\"'{#\n]+)")
"""The literal value of a play's ``hosts``."""

_YAML_LIST: Final = re.compile(r"(?>\s|#.*|---)*+- ")
_LIST_COMMAND: Final = "ansible-inventory --list | sengu check . -"
_IMPORT: Final = re.compile(r"(?m)^[^#\n]*(?:_playbook|include): *[\"']?(?:\S*/)?([\w.-]+)")
_MAIN: Final = re.compile(r"site|main|deploy|install|setup|playbook|provision")
_MAINTENANCE: Final = re.compile(
    r"uninstall|remove|destroy|delete|clean|reset|purge|teardown|upgrade|update|restore|recover"
    r"|backup|rollback|rolling|stop|restart|switch|failover|promote|scale|\badd[-_]|check|verify"
)


@dataclass
class Project:
    """The result of reading an Ansible repository.

    Attributes:
        configs: the configuration of each program on each host.
        used: the files from which the configurations were built.
        skipped: the unused inventories and templates, each with the reason.
    """

    configs: list[Config] = field(default_factory=list)
    used: set[str] = field(default_factory=set)
    skipped: dict[str, str] = field(default_factory=dict)


def read_project(files: Sequence[str], parse: Parser, arguments: Collection[str] = ()) -> Project:
    """Read the deployment that the playbooks set up.

    An inventory among the command line's ``arguments`` outranks the others.
    The result has no configurations if the playbooks install no known data store.
    """
    sources = Sources(files, arguments)
    playbooks = _find_playbooks(sources)
    inventories = _find_inventories(sources, playbooks)
    ansible_files = {file for file in sources.files if _ANSIBLE_PATH.search(sources.shorten(file))}

    skipped: dict[str, str] = {}
    for inventory, plays in _iter_candidates(sources, inventories, playbooks):
        run = PlaybookRun(inventory, sources, plays)
        if run.renderer.oversized_template:
            _refuse_template(run.renderer.oversized_template, sources)
            return Project(used=set(sources.files))

        configs = collect_configs(run, parse)
        programs = (config.program for config in configs)
        if any(program.store or program in (CONSUL_FILES, TOPOLOGY_FILES) for program in programs):
            _report_gaps(run, inventories)
            project = _build_project(run, configs, inventories, ansible_files | {*playbooks})
            broken = (file for file in playbooks if sources.load(file) is None)
            project.skipped |= dict.fromkeys(broken, "a playbook that is not valid YAML")
            return project

        if run.unknown_loops:
            skipped.setdefault(
                next(iter(plays)), f"sengu cannot evaluate the loop at {run.unknown_loops[0].place}"
            )
        if names := ", ".join(filter(COMPONENT_NAME.search, run.missing)):
            reason = f"missing roles or tasks: {names}; try ansible-galaxy install -p roles"
            skipped.setdefault(next(iter(plays)), reason)

    if not skipped:
        for inventory in inventories:
            skipped[inventory.file] = (
                "Ansible installs no supported data store on these hosts, so its templates "
                "were not checked; for a monitor such as Orchestrator, pass the rendered file"
            )
    return Project(used=ansible_files if sources.roles else set(), skipped=skipped)


def _refuse_template(template: str, sources: Sources) -> None:
    """Reject the file that most likely contains an oversized template."""
    words = re.findall(r"\w+", template)[:50]
    files = sorted(file for file in sources.used if file)
    file = max(files, key=lambda file: sum(word in sources.text(file) for word in words))
    reason = "a Jinja expression takes too many steps or builds more than 1,000,000 characters"
    refuse_file(SpecError(file, 0, 0, reason))


def _report_gaps(run: PlaybookRun, inventories: list[AnsibleInventory]) -> None:
    sources = run.sources
    gaps = [*run.gaps, *sources.gaps.values()]
    has_unused_templates = any(file not in sources.used for file, _ in _find_templates(sources))
    # The last candidate installs each remaining template itself.
    matters = has_unused_templates or run.inventory.file in run.playbooks
    gaps += (replace(gap, is_minor=not matters) for gap in run.unknown_loops)
    for file in _list_settings_files(sources):
        for name, line in find_unknown_settings(sources.text(file)):
            gaps.append(unevaluated_gap(name, Mark(file, line, 1), _LIST_COMMAND))

    gaps += _find_inventory_gaps(run.inventory, inventories, sources)
    if run.renderer.reads_os:
        gaps.append(Gap(f"that the hosts run {run.family}", "ansible_os_family", is_minor=True))

    for gap in gaps:
        report_gap(gap)


def _find_inventory_gaps(
    chosen: AnsibleInventory, inventories: list[AnsibleInventory], sources: Sources
) -> Iterator[Gap]:
    """Yield a gap if the inventory is not the one that the user names, or was a choice."""
    if chosen.is_resolved:
        return

    guess = f"that the inventory is {chosen.file}"
    found = {inventory.file for inventory in inventories}
    wanted = (found & sources.named) or _list_all_configured_files(sources)
    if wanted and chosen.file in found - wanted:
        yield Gap(guess, f"{min(wanted)} has no hosts with a data store", _LIST_COMMAND)
        return

    rivals = (found & wanted) or {file for file in found if not sources.is_test(file)}
    if rivals - {chosen.file}:
        yield Gap(guess, "several were found", _LIST_COMMAND, is_minor=True)


def _read_configured_inventory(sources: Sources) -> AnsibleInventory | None:
    """Merge the inventory files or directories that are listed in ``ansible.cfg``."""
    for settings_file in _list_settings_files(sources):
        files = _list_configured_files(sources, settings_file)
        parts = {file: read_hosts(file, sources.text(file), is_part=True) for file in files}
        for file, part in parts.items():
            if part is None and re.search(r"(?m)\A#!|^plugin:", sources.text(file)):
                mark = Mark(file, 1, 1)
                sources.gaps[file] = unevaluated_gap("a dynamic inventory", mark, _LIST_COMMAND)

        valid = [part for part in parts.values() if part]
        named = [part for part in valid if part.file in sources.named]
        if len(valid) < 2 or 0 < len(named) < len(valid):
            continue

        merged, *later_parts = valid
        for part in later_parts:
            merged.merge(part, is_part=True)

        merged_files = {part.file for part in valid}
        sources.used |= merged_files
        sources.inventory_parts |= merged_files
        return merged
    return None


def _list_settings_files(sources: Sources) -> list[str]:
    return [file for file in sources.files if file.endswith("ansible.cfg")]


def _list_all_configured_files(sources: Sources) -> set[str]:
    """Return the inventory files of each ``ansible.cfg`` that is not part of a test."""
    settings_files = (file for file in _list_settings_files(sources) if not sources.is_test(file))
    return {*_list_configured_files(sources, file) for file in settings_files}


def _list_configured_files(sources: Sources, settings_file: str) -> list[str]:
    """List the files at the paths in the ``inventory`` setting of an ``ansible.cfg``."""
    setting = re.search(r"(?m)^inventory[ \t]*[=:](.+?)(?:\s[;#].*)?$", sources.text(settings_file))
    if setting is None:
        return []

    files = []
    for name in setting[1].split(","):
        root = os.path.normpath(Path(settings_file).parent / name.strip(" \t\r\"'"))
        for file in sorted(sources.files):
            is_ignored = _ANSIBLE_PATH.search(sources.shorten(file)) or file.endswith(
                (".cfg", ".retry", ".txt")
            )
            if file == root or (not is_ignored and Path(file).is_relative_to(root)):
                files.append(file)
    return files


def _find_playbooks(sources: Sources) -> list[str]:
    """List the top-level playbooks that set up hosts, starting with the main ones."""
    files = (file for file in sources.yaml if _PLAYBOOK.search(sources.text(file)))
    playbooks = [file for file in files if _YAML_LIST.match(sources.text(file))]
    playbooks = [file for file in playbooks if "tasks" not in Path(file).parts[-3:]]

    playbooks = [file for file in playbooks if not sources.is_test(file)] or playbooks
    for_setup = [file for file in playbooks if not _MAINTENANCE.search(Path(file).stem)]
    playbooks = for_setup or playbooks

    imports = {(file, name) for file in playbooks for name in _IMPORT.findall(sources.text(file))}

    def is_imported(file: str) -> bool:
        return any(name == Path(file).name and importer != file for importer, name in imports)

    playbooks = [file for file in playbooks if not is_imported(file)]
    return sorted(playbooks, key=lambda file: not _MAIN.search(Path(file).stem))


def _find_host_patterns(sources: Sources) -> list[str]:
    """List the hosts and groups that the plays target."""
    patterns = []
    for file in sources.yaml:
        patterns += _PATTERN.findall(sources.text(file))

    names = (re.sub(r"\[.*|[!&*]", "", word) for word in split_pattern(patterns))
    return [*dict.fromkeys(name for name in names if name not in ("", "all", "localhost"))]


def _find_inventories(sources: Sources, playbooks: list[str]) -> list[AnsibleInventory]:
    """Parse and rank the inventories.

    The command line decides first, and then ``ansible.cfg``. Otherwise, production inventories
    that match the plays are preferred.
    """
    names = _find_host_patterns(sources) if playbooks else []
    merged = _read_configured_inventory(sources)
    inventories = [merged] if merged else []
    configured = _list_all_configured_files(sources)

    def rank_by_user(hosts: AnsibleInventory) -> tuple[bool, bool]:
        return hosts.file not in sources.named, hosts.file not in configured

    for file, text in _find_inventory_files(sources, playbooks, names, configured):
        terraform = _read_nearby_terraform(sources, file) if "${" in text else ""
        hosts = read_hosts(file, text, terraform)
        if hosts is None:
            continue

        is_peer = inventories and rank_by_user(inventories[-1]) == rank_by_user(hosts)
        if is_peer and inventories[-1].merge(hosts):
            sources.used.add(file)
        else:
            inventories.append(hosts)

    def rank(hosts: AnsibleInventory) -> tuple[object, ...]:
        matched = sum(1 for name in names if hosts.match_pattern(name))
        return (
            not hosts.is_resolved,
            *rank_by_user(hosts),
            len(hosts.marks) < 2,
            matched == 0,
            sources.is_test(hosts.file),
            bool(hosts.assumed),
            -matched,
            "prod" not in hosts.file,
        )

    return sorted(inventories, key=rank)


def _find_inventory_files(
    sources: Sources, playbooks: list[str], targets: list[str], configured: Collection[str]
) -> Iterator[tuple[str, str]]:
    """Yield each file that may be an inventory, with its text. Vagrantfiles come last."""
    directories = (directory for playbook in playbooks for directory in Path(playbook).parents[:2])
    vagrantfiles = dict.fromkeys(str(directory / "Vagrantfile") for directory in directories)
    other_files = set(sources.files) - set(vagrantfiles) - sources.inventory_parts

    for file in (*sort_production_first(other_files), *vagrantfiles):
        if file not in configured and _ANSIBLE_PATH.search(sources.shorten(file)):
            continue

        is_json = file.endswith(".json") or is_stream(file)
        is_listing = is_json and is_resolved(sources.text(file))
        is_likely = file in configured or file in vagrantfiles or _INVENTORY.search(file)
        if (
            is_listing
            or is_likely
            or (playbooks and _has_inventory_content(sources, file, targets))
        ):
            yield file, sources.text(file)


def _has_inventory_content(sources: Sources, file: str, targets: list[str]) -> bool:
    """Return whether a file has the groups of YAML, or a sign of an INI inventory.

    Many files are valid INI inventories, so one needs a connection variable or a targeted group.
    """
    is_named = file in sources.named
    if not is_named and Path(file).suffix not in ("", ".ini", ".txt", ".yml", ".yaml", ".inv"):
        return False

    text = sources.text(file)
    if is_resolved(text) or (not _YAML_LIST.match(text) and load_yaml_groups(text, file)):
        return True

    headings = [rf"^\[{re.escape(name)}(?::children)?\]" for name in targets]
    if is_named and Path(file).suffix in ("", ".ini"):
        headings.append(r"^\[[\w.-]+\]")
    return bool(re.search("|".join((r"ansible_\w+=", *headings)), text, re.MULTILINE))


def _read_nearby_terraform(sources: Sources, file: str) -> str:
    """Return the Terraform code in a file's directory and in the one above."""
    terraform_files = []
    for directory in Path(file).parents[:2]:
        terraform_files += sorted(directory.glob("*.tf"))
    return "\n".join(sources.text(path) for path in terraform_files)


def _iter_candidates(
    sources: Sources, inventories: list[AnsibleInventory], playbooks: list[str]
) -> Iterator[tuple[AnsibleInventory, Variables]]:
    """Yield inventories with their playbooks, the most likely first and the fallbacks last."""
    inventory_files = [other.file for other in inventories[:20] if not sources.is_test(other.file)]
    best = {
        file: max((shared_path_depth(file, other) for other in inventory_files), default=0)
        for file in playbooks
    }

    for inventory in inventories[:3]:  # each playbook belongs to the nearest inventory
        nearest = [
            file
            for file in playbooks
            if shared_path_depth(file, inventory.file) >= best[file] or inventory.is_resolved
        ]
        yield inventory, {file: sources.load(file) for file in nearest or playbooks}

    names = _find_host_patterns(sources) if playbooks else []
    has_all_targets = inventories and all(inventories[0].match_pattern(name) for name in names)
    if playbooks and not has_all_targets:
        assumed = AnsibleInventory(playbooks[0])
        is_sharded = any("--cluster-replicas" in sources.text(file) for file in sources.yaml)
        groups = [name for name in names[:20] if not is_generic_host(name)]
        assumed.add_assumed_hosts(groups or ["all"], servers=6 if is_sharded else 3)
        yield assumed, {file: sources.load(file) for file in playbooks}

    if inventories:
        inventory = inventories[0]
        guess = "which hosts get the templates whose task was not found"
        plays = {file: sources.load(file) for file in playbooks}
        plays[inventory.file] = [*_make_template_plays(sources, inventory)]
        yield replace(inventory, guesses=(guess,)), plays


def _find_templates(sources: Sources) -> Iterator[tuple[str, str]]:
    """Yield each template of a known program, with a regex for the groups that run the program."""
    for file in filter(_TEMPLATE.search, sources.files):
        text = strip_template(sources.text(file), keep_conditionals=True).text
        program = program_of(text, file)
        if program and (program.store or program.block not in ("", "applications")):
            yield file, "|".join(filter(None, (program.images, program.store, program.block)))


def _make_template_plays(sources: Sources, inventory: AnsibleInventory) -> Iterator[Variables]:
    for file, pattern in _find_templates(sources):
        if file in sources.used:
            continue

        task = {"template": {"src": f"/{file}", "dest": f"/etc/{file.removesuffix('.j2')}"}}
        roles = (role for role in sources.roles if Path(file).is_relative_to(role))
        files = [f"/{role}/{kind}/main" for role in roles for kind in ("defaults", "vars")]

        groups = [group for group in inventory.groups() if re.search(pattern, group)]
        if not groups and len(inventory.members) == 1:
            groups = [*inventory.members]
        yield {"hosts": groups, "vars_files": files, "tasks": [task]}


def _explain_unused(unknown_loops: Sequence[Gap]) -> str:
    """Return why a template was not read."""
    if not unknown_loops:
        return "no task installs it"
    return f"sengu cannot evaluate the loop at {unknown_loops[0].place}, which may install it"


def _build_project(
    run: PlaybookRun, configs: list[Config], inventories: list[AnsibleInventory], used: set[str]
) -> Project:
    sources = run.sources
    uncertain, guesses = collect_guesses(run, configs)

    reported: set[str] = set()
    for index, config in enumerate(configs):  # report each note once, not once per host
        instance = config.instance
        if instance:
            instance = replace(instance, uncertain=uncertain, guesses=guesses)
        notes = tuple(note for note in config.unread if note not in reported)
        configs[index] = replace(config, unread=notes, instance=instance)
        reported.update(notes)

    others = {inventory.file for inventory in inventories} & set(sources.files)
    others.discard(run.inventory.file)

    skipped = dict.fromkeys(sorted(others), "another Ansible inventory")
    unused = (file for file, _ in _find_templates(sources) if file not in sources.used)
    skipped |= dict.fromkeys(unused, _explain_unused(run.unknown_loops))

    templates = (file for file in sources.files if file.endswith(".j2"))
    used |= {*sources.used, run.inventory.file, *templates}
    return Project(configs, used - {*skipped}, skipped)

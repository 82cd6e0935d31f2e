"""Read ``orchestrator.conf.json`` (``Configuration`` in ``go/config/config.go``)."""

import re
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.config_files.base.differences import Consequence, Setting
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.edits import Edit, insert_entry_before, replace_value
from sengu.experiments.config_files.base.formats.hcl import read_hcl
from sengu.experiments.config_files.base.groups import Group
from sengu.experiments.config_files.base.hosts import host_aliases
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.programs import ConfiguredProgram, name_pattern
from sengu.experiments.config_files.base.servers import Server
from sengu.experiments.config_files.base.values import is_enabled, read_int
from sengu.experiments.config_files.programs.mysql.positioning import (
    Positioning,
    find_file_positioning,
)
from sengu.experiments.config_files.programs.mysql.reader import STORE, mysql_servers
from sengu.models.base.fencing.names import MAKE_WRITABLE, POWER_OFF, list_actions
from sengu.models.base.spec.sourced import ASSUMED, Sourced

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.from_design import DesignFileBuilder
    from sengu.experiments.config_files.assembly.inventory import Inventory

FILTERS: Final = "recovermasterclusterfilters"

OPTIONS: Final = Options(
    "orchestrator.OrchestratorSpec",
    separator="",
    synonyms={"replication_lag_query": "slave_lag_query"},
    exclude=(
        "raft_enabled",
        "fences_takeovers",
        "fences_non_writeable_master",
        "recover_master_cluster_filters",
    ),
    replication_lag_query=lambda line: "no" if line.value in ("", "false") else "yes",
)
"""The options by lower-case name, since Go's JSON decoder ignores case."""

_SAFE_STRING_OPTION: Final = re.compile(
    r".*(?:filters|processes|nodes|seeds|bind|advertise|pattern|query)"
)
"""The string options whose values are kept. Other strings may be passwords."""

_LOGGING_HOOK: Final = re.compile(r"\s*(?:echo|logger)\b[^|;&]*")


def _read(text: str, name: str) -> Directive:
    root = read_hcl(text, name)

    lines = []
    for line in root.inside:
        key = line.words[0].lower()
        only_logs = key.endswith("processes") and _LOGGING_HOOK.fullmatch(line.value)
        if not key or only_logs:
            continue

        values = line.words[1:] if _is_safe_to_keep(key, line.value) else ()
        lines.append(Directive((key, *values), line.mark))
    return Directive((), root.mark, tuple(lines))


def _is_safe_to_keep(key: str, value: str) -> bool:
    if _SAFE_STRING_OPTION.fullmatch(key):
        return True
    if key.endswith(("password", "token")):
        return False

    is_number = value.replace(".", "", 1).isdecimal()
    return is_number or value in ("true", "false")


def has_recovery_filter(root: Directive) -> bool:
    """Return whether a recovery filter may match the cluster.

    The cluster's name is unknown, so any filter is assumed to match, except the placeholder in
    ``conf/orchestrator-sample.conf.json``. A match is also assumed if there is no file.
    """
    return not root.inside or any(word != "_master_pattern_" for word in root.values(FILTERS))


def has_failover_hook(root: Directive) -> bool:
    """Return whether a post-failover hook does more than log a line."""
    hooks = ("postmasterfailoverprocesses", "postfailoverprocesses")
    return any(root.values(hook) for hook in hooks)


def _server_lists(deployment: Deployment, store: str) -> Iterator[list[Server]]:
    if store != "mysql":
        return

    files = deployment.of(ORCHESTRATOR_FILES)
    if files:
        seeds = files[0].root.each("discoveryseeds")
        yield [Server(host_aliases([line.value]), [line]) for line in seeds]


def _locate(inventory: Inventory) -> None:
    """Add the Raft nodes; without Raft, one Orchestrator for each copy of the file."""
    files = inventory.deployment.of(ORCHESTRATOR_FILES)
    if not files:
        return

    root = files[0].root
    raft_nodes = list(root.each("raftnodes"))
    uses_raft = raft_nodes and is_enabled(root.last("raftenabled"))
    if not uses_raft:
        inventory.locate_copies(ORCHESTRATOR_FILES, STORE, assumed=("admin1",))
        return

    names = (inventory.machine(host_aliases([line.value])) for line in raft_nodes)
    hosts = (name or f"orc{number}" for number, name in enumerate(names, 1))
    members = inventory.members(hosts, inventory.origin(*raft_nodes))
    group = Group(
        block="orchestrator",
        members=members,
        name=STORE,
        line=raft_nodes[0],
        voters=[member.host for member in members],
        title="Orchestrator",
    )
    inventory.add(group)


def has_pseudo_gtid(deployment: Deployment) -> bool:
    """Return whether Orchestrator can repoint replicas without GTIDs."""
    return any(
        is_enabled(config.root.last("autopseudogtid")) or config.root.values("pseudogtidpattern")
        for config in deployment.of(ORCHESTRATOR_FILES)
    )


def find_missing_auto_position(deployment: Deployment) -> Positioning | None:
    """Return the replication statement that keeps Orchestrator from using GTIDs.

    Orchestrator (730db91f) reads ``Auto_Position`` or MariaDB's ``Using_Gtid``, whatever
    ``gtid_mode`` is (``instance_dao.go``), and needs it on every replica (``analysis_dao.go``).
    """
    if has_pseudo_gtid(deployment):
        return None
    return find_file_positioning(deployment.inventory)


def _add(draft: Draft) -> None:
    """Add the Orchestrators of a source and its replicas."""
    files = draft.deployment.of(ORCHESTRATOR_FILES)
    if not files:
        return
    if "mysqlfailover" in draft.blocks or "mysql" not in draft.blocks:
        reason = "Orchestrator is left out, because another program handles failover"
        draft.omitted.append(f"{draft.label(files[0].name)}: {reason}")
        return

    root = _choose_file(draft, files)
    _assume_gtids(draft)
    if not root.inside:
        draft.decisive.append("that Orchestrator recovers this cluster (its file was not provided)")

    nodes = draft.groups["orchestrator", STORE]
    block: dict[str, Any] = {"hosts": nodes.listed}
    if not nodes.voters:
        block["raft-enabled"] = Sourced("no", f"{ASSUMED}, as no file enables Raft")
    copies = [draft.server_settings(file, _option_lines(file.root)) for file in files]
    block |= draft.merge_options(OPTIONS, copies)

    if has_failover_hook(root):
        block.pop("apply-mysql-promotion-after-master-failover", None)
        promotion = root.last("applymysqlpromotionaftermasterfailover")
        if promotion and not is_enabled(promotion):
            place = draft.place(promotion)
            draft.decisive.append(f"that a hook makes the new source writable ({place})")
    block |= _promotion_rules(draft, root, draft.servers_of(STORE))

    recovers = has_recovery_filter(root)
    if not recovers:
        origin = draft.origin(*root.each(FILTERS)) or f"{draft.label(root.mark.source)} has none"
        block["recover-master-cluster-filters"] = Sourced("no", origin)
    else:
        for config in files:
            _report_filters(draft, config.root.values(FILTERS))

    knows_data_centers = root.values("datacenterpattern") or root.values("detectdatacenterquery")
    if not knows_data_centers:
        block.pop("prevent-cross-data-center-master-failover", None)  # all in one data center

    block |= draft.supervision_options("orchestrator")
    draft.blocks["orchestrator"] = {STORE: block}
    draft.add_operator(STORE, "orchestrator" if recovers else "an Orchestrator that promotes")


def _assume_gtids(draft: Draft) -> None:
    """Turn GTIDs on, which Orchestrator needs, and report the first line that contradicts that."""
    group = draft.blocks["mysql"][STORE]
    if "gtid-mode" not in group or group["gtid-mode"].value != "yes":
        group["gtid-mode"] = Sourced("yes", ASSUMED)

    for server in mysql_servers(draft.deployment):
        mode = server.last("gtid-mode")
        if mode and mode.value.upper() == "OFF":
            guess = f"that GTIDs are on, despite {draft.place(mode)}"
            draft.ledger.assume_fixed("failover-needs-gtids", or_guess=guess)
            return

    statement = find_missing_auto_position(draft.deployment)
    if statement:
        guess = f"that replicas use auto-positioning, despite {draft.place(statement.line)}"
        draft.ledger.assume_fixed("failover-needs-gtids", or_guess=guess)


def _choose_file(draft: Draft, files: Sequence[Config]) -> Directive:
    """Return a file that agrees with most nodes on whether any cluster is recovered."""
    provided = [file for file in files if file.root.inside] or files

    settings = []
    for file in provided:
        text = "set" if has_recovery_filter(file.root) else "empty"
        server = draft.server_settings(file, ())
        settings.append(Setting(server, value=text, text=text, line=file.root.last(FILTERS)))

    name = "RecoverMasterClusterFilters"
    consequence = Consequence(is_decisive=True)
    chosen = draft.choose(FILTERS, settings, name, consequence, package="orchestrator")
    return provided[settings.index(chosen)].root


def _option_lines(root: Directive) -> Iterator[Directive]:
    yield from root.inside

    line = root.last("recoveryperiodblockseconds")
    if line and line.value == "0":
        # The older option then applies (``postReadAdjustments``).
        minutes = read_int(root.last("recoveryperiodblockminutes"), 60)
        yield Directive((line.words[0], str(60 * minutes)), line.mark)


def _report_filters(draft: Draft, filters: Sequence[str]) -> None:
    """Report the guess that a filter matches. It is decisive unless one matches a known server.

    A filter is a pattern for the cluster's name or alias (``filtersMatchCluster``).
    """
    has_wildcard = "*" in filters or ".*" in filters
    if not filters or has_wildcard:
        return

    ports = {"3306", *(address.port for address in draft.deployment.listening[STORE])}
    hosts = [*draft.aliases(host) for host in draft.servers_of(STORE)]
    names = [f"{host}:{port}" for host in hosts for port in ports]

    guess = f"that RecoverMasterClusterFilters ({', '.join(filters)}) matches this cluster"
    patterns = [text.removeprefix("alias~=") for text in filters]
    if any(_matches(pattern, name) for pattern in patterns for name in names):
        draft.guesses.append(guess)
    else:
        draft.decisive.append(f"{guess}, although it matches no known host")


def _matches(pattern: str, name: str) -> bool:
    """Return whether a filter matches; false if it is invalid, or could take too long in Python."""
    repeats_group = re.search(r"\)[*+{]", pattern)
    has_nested_set = "[[" in pattern
    quantifiers = re.findall("[*+?{]", pattern)
    if not pattern or repeats_group or has_nested_set or len(quantifiers) > 4:
        return False

    try:
        return re.search(pattern, name) is not None
    except re.error, OverflowError:
        return False


def _promotion_rules(draft: Draft, root: Directive, hosts: Sequence[str]) -> dict[str, Sourced]:
    """Return ``must_not`` rules for the servers that a filter excludes. Only ``.*`` is special."""
    lines = list(root.each("promotionignorehostnamefilters"))

    rules = {}
    for line in lines:
        for host in hosts:
            names = draft.machines.words(host)
            if line.value and any(_has_literal_parts(name, line.value) for name in names):
                rules[host] = "must_not"
                draft.origin(line)  # This marks the line as used.

    if not rules:
        return {}
    return {"promotion-rules": Sourced(rules, draft.place(lines[0]))}


def _has_literal_parts(name: str, pattern: str) -> bool:
    parts = pattern.replace("\\", "").strip("^$").split(".*")
    return all(part in name for part in parts)


def _iter_edits(
    deployment: Deployment, path: Sequence[str], name: str, value: str
) -> Iterator[Edit]:
    wanted = f'"{name}": {value}'
    for config in deployment.of(ORCHESTRATOR_FILES):
        entries = config.root.inside
        line = config.root.last(name.lower())
        if line:
            yield Edit(line.mark, replace_value(line.words, value), wanted)
        elif entries:
            insertion = insert_entry_before(name, value, alone=len(entries) == 1)
            yield Edit(entries[0].mark, insertion, wanted)


def _to_configs(writer: DesignFileBuilder, store: str) -> Iterator[Config]:
    """Yield the file that all nodes share."""
    if store not in writer.design.orchestrator:
        return

    spec = writer.design.orchestrator[store]
    path = ("orchestrator", store)
    lines = writer.options(spec, path, OPTIONS)
    if spec.recover_master_cluster_filters:
        lines.append(writer.line(path, FILTERS, "*"))

    if MAKE_WRITABLE in list_actions(spec.post_failover_processes):
        lines.append(writer.line(path, "postfailoverprocesses", MAKE_WRITABLE))
    before = list_actions(spec.pre_failover_processes)
    if POWER_OFF in before and spec.fencing.on_failure != "continue":
        lines.append(writer.line(path, "prefailoverprocesses", POWER_OFF))

    lines.append(writer.line(path, "raftenabled", str(spec.raft_enabled).lower()))
    if spec.raft_enabled:
        lines += [writer.line([*path, "hosts"], "raftnodes", host) for host in spec.hosts]

    yield writer.config(ORCHESTRATOR_FILES, path, lines)
    yield writer.unit("orchestrator", spec, path)


ORCHESTRATOR_FILES: Final = ConfiguredProgram(
    name="Orchestrator",
    read=_read,
    signature=name_pattern(
        r"MySQL(?:Topology|Orchestrator)\w+|InstancePollSeconds|Recover\w+(?:Filters|Seconds)"
        r"|Raft(?:Enabled|Nodes|Bind)|BackendDB|\w+Failover(?:Processes)?"
    ),
    images="orchestrator",
    manages=STORE,
    started_as=("orchestrator",),
    known_options=KnownOptions("programs/orchestrator"),
    addresses=(("raftadvertise",), ("raftbind",)),
    block="orchestrator",
    locate=_locate,
    add=_add,
    before=_server_lists,
    tuned=("instance-poll-seconds",),
    edit_option=_iter_edits,
    written=_to_configs,
)

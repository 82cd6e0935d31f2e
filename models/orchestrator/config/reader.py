"""Read ``orchestrator.conf.json`` (``Configuration`` in ``go/config/config.go``)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Any, Final

from sengu.models.base.fencing.names import MAKE_WRITABLE, POWER_OFF, list_actions
from sengu.models.base.files.differences import Consequence, Setting
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.edits import Edit, insert_entry_before, replace_value
from sengu.models.base.files.formats.hcl import read_hcl
from sengu.models.base.files.groups import Group
from sengu.models.base.files.hosts import host_aliases
from sengu.models.base.files.known_options import KnownOptions
from sengu.models.base.files.options import Options
from sengu.models.base.files.programs import ConfiguredProgram, name_pattern
from sengu.models.base.files.servers import Server
from sengu.models.base.files.sourced import ASSUMED, Sourced
from sengu.models.base.files.values import is_enabled, read_int
from sengu.models.mysql.config.positioning import Positioning, find_file_positioning
from sengu.models.mysql.config.reader import STORE, mysql_servers

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.assembly.configs.draft import Draft
    from sengu.models.assembly.configs.from_design import DesignFileBuilder
    from sengu.models.assembly.configs.inventory import Inventory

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
    lines = (
        Directive(
            (key, *line.words[1:]) if _is_safe_to_keep(key, line.value) else (key,), line.mark
        )
        for line in root.inside
        if (key := line.words[0].lower())
        and not (key.endswith("processes") and _LOGGING_HOOK.fullmatch(line.value))
    )
    return Directive((), root.mark, tuple(lines))


def _is_safe_to_keep(key: str, value: str) -> bool:
    is_plain = value in ("true", "false") or value.replace(".", "", 1).isdecimal()
    return bool(_SAFE_STRING_OPTION.fullmatch(key)) or (
        is_plain and not key.endswith(("password", "token"))
    )


def has_recovery_filter(root: Directive) -> bool:
    """Return whether a recovery filter may match the cluster.

    The cluster's name is unknown, so any filter is assumed to match, except the placeholder in
    ``conf/orchestrator-sample.conf.json``. A match is also assumed if there is no file.
    """
    return not root.inside or any(word != "_master_pattern_" for word in root.values(FILTERS))


def has_failover_hook(root: Directive) -> bool:
    """Return whether a post-failover hook does more than log a line."""
    return any(
        root.values(name) for name in ("postmasterfailoverprocesses", "postfailoverprocesses")
    )


def _server_lists(deployment: Deployment, store: str) -> Iterator[list[Server]]:
    if store == "mysql":
        for config in deployment.of(ORCHESTRATOR_FILES)[:1]:
            seeds = config.root.each("discoveryseeds")
            yield [Server(host_aliases([line.value]), [line]) for line in seeds]


def _locate(inventory: Inventory) -> None:
    """Add the Raft nodes; without Raft, one Orchestrator for each copy of the file."""
    for config in inventory.deployment.of(ORCHESTRATOR_FILES)[:1]:
        if (
            lines := [*config.root.each("raftnodes")]
            if is_enabled(config.root.last("raftenabled"))
            else []
        ):
            names = (inventory.machine(host_aliases([line.value])) for line in lines)
            hosts = (name or f"orc{number}" for number, name in enumerate(names, 1))
            members = inventory.members(hosts, inventory.origin(*lines))
            voters = [member.host for member in members]
            inventory.add(Group("orchestrator", members, STORE, lines[0], voters, "Orchestrator"))
        else:
            inventory.locate_copies(ORCHESTRATOR_FILES, STORE, assumed=("admin1",))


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
    return None if has_pseudo_gtid(deployment) else find_file_positioning(deployment.inventory)


def _add(draft: Draft) -> None:
    """Add the Orchestrators of a source and its replicas."""
    files = draft.deployment.of(ORCHESTRATOR_FILES)
    if not files:
        return
    if "mysqlfailover" in draft.blocks or "mysql" not in draft.blocks:
        reason = "Orchestrator is left out, because another program handles failover"
        draft.omitted.append(f"{draft.label(files[0].name)}: {reason}")
        return
    root, group = _choose_file(draft, files), draft.blocks["mysql"][STORE]
    if "gtid-mode" not in group or group["gtid-mode"].value != "yes":
        group["gtid-mode"] = Sourced("yes", ASSUMED)
    modes = (server.last("gtid-mode") for server in mysql_servers(draft.deployment))
    if gtid_off := next((line for line in modes if line and line.value.upper() == "OFF"), None):
        guess = f"that GTIDs are on, despite {draft.place(gtid_off)}"
        draft.ledger.assume_fixed("failover-needs-gtids", or_guess=guess)
    elif statement := find_missing_auto_position(draft.deployment):
        guess = f"that replicas use auto-positioning, despite {draft.place(statement.line)}"
        draft.ledger.assume_fixed("failover-needs-gtids", or_guess=guess)
    if not root.inside:
        draft.decisive.append("that Orchestrator recovers this cluster (its file was not provided)")
    nodes = draft.groups["orchestrator", STORE]
    block: dict[str, Any] = {"hosts": nodes.listed}
    if len(nodes.hosts) > 1 and not nodes.voters:
        block["raft-enabled"] = Sourced("no", ASSUMED)
    copies = [draft.server_settings(file, _option_lines(file.root)) for file in files]
    block |= draft.merge_options(OPTIONS, copies)
    if has_failover_hook(root):
        block.pop("apply-mysql-promotion-after-master-failover", None)
        if (line := root.last("applymysqlpromotionaftermasterfailover")) and not is_enabled(line):
            draft.decisive.append(
                f"that a hook makes the new source writable ({draft.place(line)})"
            )
    block |= _promotion_rules(draft, root, draft.servers_of(STORE))
    if not has_recovery_filter(root):
        origin = draft.origin(*root.each(FILTERS)) or f"{draft.label(root.mark.source)} has none"
        block["recover-master-cluster-filters"] = Sourced("no", origin)
    else:
        for config in files:
            _report_filters(draft, config.root.values(FILTERS))
    if not any(root.values(name) for name in ("datacenterpattern", "detectdatacenterquery")):
        block.pop("prevent-cross-data-center-master-failover", None)  # all in one data center
    draft.blocks["orchestrator"] = {STORE: {**block, **draft.restart_option("orchestrator")}}
    draft.add_operator(
        STORE, "orchestrator" if has_recovery_filter(root) else "an Orchestrator that promotes"
    )


def _choose_file(draft: Draft, files: Sequence[Config]) -> Directive:
    """Return a file that agrees with most nodes on whether any cluster is recovered."""
    settings, provided = [], [file for file in files if file.root.inside] or files
    for file in provided:
        text = "set" if has_recovery_filter(file.root) else "empty"
        settings.append(
            Setting(draft.server_settings(file, ()), text, text, file.root.last(FILTERS))
        )
    name, consequence = "RecoverMasterClusterFilters", Consequence(is_decisive=True)
    chosen = draft.choose(FILTERS, settings, name, consequence, package="orchestrator")
    return provided[settings.index(chosen)].root


def _option_lines(root: Directive) -> Iterator[Directive]:
    yield from root.inside
    if (line := root.last("recoveryperiodblockseconds")) and line.value == "0":
        # The older option then applies (``postReadAdjustments``).
        minutes = read_int(root.last("recoveryperiodblockminutes"), 60)
        yield Directive((line.words[0], str(60 * minutes)), line.mark)


def _report_filters(draft: Draft, filters: Sequence[str]) -> None:
    """Report the guess that a filter matches. It is decisive unless one matches a known server.

    A filter is a pattern for the cluster's name or alias (``filtersMatchCluster``).
    """
    if not filters or {"*", ".*"} & {*filters}:
        return
    ports = {"3306", *(address.port for address in draft.deployment.listening[STORE])}
    hosts = [name for host in draft.servers_of(STORE) for name in draft.aliases(host)]
    names = [f"{host}:{port}" for host in hosts for port in ports]
    guess = f"that RecoverMasterClusterFilters ({', '.join(filters)}) matches this cluster"
    if any(_matches(text.removeprefix("alias~="), name) for text in filters for name in names):
        draft.guesses.append(guess)
    else:
        draft.decisive.append(f"{guess}, although it matches no known host")


def _matches(pattern: str, name: str) -> bool:
    """Return whether a filter matches; false if it is invalid, or could take too long in Python."""
    if not pattern or re.search(r"\)[*+{]|\[\[", pattern) or len(re.findall("[*+?{]", pattern)) > 4:
        return False
    try:
        return re.search(pattern, name) is not None
    except (re.error, OverflowError):
        return False


def _promotion_rules(draft: Draft, root: Directive, hosts: Sequence[str]) -> dict[str, Sourced]:
    """Return ``must_not`` rules for the servers that a filter excludes. Only ``.*`` is special."""
    rules, lines = {}, [*root.each("promotionignorehostnamefilters")]
    for line in lines:
        parts = line.value.replace("\\", "").strip("^$").split(".*")
        for host in hosts:
            words = draft.machines.words(host)
            if line.value and any(all(part in word for part in parts) for word in words):
                rules[host] = "must_not"
                draft.origin(line)
    return {"promotion-rules": Sourced(rules, draft.place(lines[0]))} if rules else {}


def _iter_edits(
    deployment: Deployment, path: Sequence[str], name: str, value: str
) -> Iterator[Edit]:
    for config in deployment.of(ORCHESTRATOR_FILES):
        wanted = f'"{name}": {value}'
        if line := config.root.last(name.lower()):
            yield Edit(line.mark, replace_value(line.words, value), wanted)
        elif config.root.inside:
            alone = len(config.root.inside) == 1
            yield Edit(
                config.root.inside[0].mark,
                insert_entry_before(name, value, alone=alone),
                wanted,
            )


def _to_configs(writer: DesignFileBuilder, store: str) -> Iterator[Config]:
    """Yield the file that all nodes share."""
    if store not in writer.design.orchestrator:
        return
    spec, path = writer.design.orchestrator[store], ("orchestrator", store)
    lines = writer.options(spec, path, OPTIONS)
    if spec.recover_master_cluster_filters:
        lines.append(writer.line(path, FILTERS, "*"))
    if MAKE_WRITABLE in list_actions(spec.post_failover_processes):
        lines.append(writer.line(path, "postfailoverprocesses", MAKE_WRITABLE))
    before = list_actions(spec.pre_failover_processes)
    if POWER_OFF in before and spec.fencing.on_failure != "continue":
        lines.append(writer.line(path, "prefailoverprocesses", POWER_OFF))
    if spec.raft_enabled:
        lines.append(writer.line(path, "raftenabled", "true"))
        lines += [writer.line([*path, "hosts"], "raftnodes", host) for host in spec.hosts]
    yield writer.config(ORCHESTRATOR_FILES, path, lines)
    yield writer.unit("orchestrator", spec, path)


ORCHESTRATOR_FILES: Final = ConfiguredProgram(
    "Orchestrator",
    _read,
    name_pattern(
        r"MySQL(?:Topology|Orchestrator)\w+|InstancePollSeconds|Recover\w+(?:Filters|Seconds)"
        r"|Raft(?:Enabled|Nodes|Bind)|BackendDB|\w+Failover(?:Processes)?"
    ),
    images="orchestrator",
    manages=STORE,
    started_as=("orchestrator",),
    known_options=KnownOptions("orchestrator/config"),
    addresses=(("raftadvertise",), ("raftbind",)),
    block="orchestrator",
    locate=_locate,
    add=_add,
    before=_server_lists,
    tuned=("instance-poll-seconds",),
    edit_option=_iter_edits,
    written=_to_configs,
)

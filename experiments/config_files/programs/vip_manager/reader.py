"""Read ``vip-manager.yml``, from one host of a Patroni cluster or from each."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.containers import Container
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.mappings import read_yaml
from sengu.experiments.config_files.base.groups import Group, Member
from sengu.experiments.config_files.base.hosts import host_aliases
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.programs import ConfiguredProgram, key_pattern
from sengu.models.base.spec.sourced import ASSUMED, Sourced, as_name

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.from_design import DesignFileBuilder


def _dcs_type(line: Directive) -> str | None:
    """Return the DCS type; ``etcd3`` is an alias of ``etcd``."""
    kind = line.value.removesuffix("3")
    return kind if kind in ("etcd", "consul", "patroni") else None


OPTIONS: Final = Options(
    "vip_manager.VipManagerSpec", exclude=("trigger_key", "trigger_value"), dcs_type=_dcs_type
)
PATRONI_API_OPTIONS: Final = Options("vip_manager.VipManagerSpec", dcs_type=_dcs_type)
"""The options for ``dcs-type: patroni``, where the key and value are a URL path and a status code.
"""


def _add(draft: Draft) -> None:
    """Add the virtual IP that follows the Patroni leader, and route clients to it."""
    configs = draft.deployment.of(VIP_MANAGER_FILES)
    roots = [config.root for config in configs]
    if not roots or "patroni" not in draft.blocks:
        return

    (store,) = draft.blocks["patroni"]
    copies = [draft.server_settings(config, config.root.inside) for config in configs]
    options = draft.merge_options(OPTIONS, copies)
    asks_patroni = "dcs-type" in options and options["dcs-type"].value == "patroni"
    if asks_patroni:
        options |= draft.merge_options(PATRONI_API_OPTIONS, copies)
    else:
        options["trigger-key"] = _leader_key(draft, roots, store)
        options |= _endpoints(draft, roots)

    named = _find_lines(roots, "trigger-value")
    members = [Member(host, draft.origin(*named) or ASSUMED) for host in draft.servers_of(store)]
    group = draft.add(Group("vip-manager", members, "address"))
    block = {
        "hosts": group.listed,
        **draft.version_option("vip-manager"),
        **options,
        **draft.supervision_options("vip-manager"),
    }
    draft.blocks["vip-manager"] = {"address": block}

    if "haproxy" not in draft.stores[store]:
        draft.stores[store]["resolver"] = "vip-manager"


def _find_lines(roots: list[Directive], name: str) -> list[Directive]:
    """Return the line that sets an option, from each file that has one."""
    lines = [root.last(name) for root in roots]
    return [line for line in lines if line is not None]


def _endpoints(draft: Draft, roots: list[Directive]) -> dict[str, Sourced]:
    """Return the ``dcs-endpoints`` option; empty if vip-manager queries only the local member."""
    endpoints = []
    for root in roots:
        local_host = draft.machine(host_aliases((), root.values("trigger-value")))
        addresses = host_aliases(root.values("dcs-endpoints")).addresses
        hosts = [as_name(draft.machines.name(address)) for address in addresses]
        is_local_only = set(hosts) == {as_name(local_host)}
        if not is_local_only:
            endpoints += hosts

    members = draft.blocks["etcd"]["members"].value if "etcd" in draft.blocks else []
    known_endpoints = [host for host in dict.fromkeys(endpoints) if host in members]
    if not known_endpoints:
        return {}

    lines = [*root.each("dcs-endpoints") for root in roots]
    return {"dcs-endpoints": Sourced(known_endpoints, draft.origin(*lines))}


def _leader_key(draft: Draft, roots: list[Directive], store: str) -> Sourced:
    """Return the leader key, and report files that watch a different key."""
    wanted = f"/service/{store}/leader"
    lines = _find_lines(roots, "trigger-key")

    for line in lines:
        directory, _, _ = line.value.rpartition("/")
        _, _, scope = directory.rpartition("/")
        if as_name(scope) == store or is_placeholder(line.value):
            continue

        place = draft.place(line)
        draft.doubts.append(
            f"{place} watches {line.value}, but Patroni's scope is {store}, "
            "so no host ever gets the address. The simulation uses the correct key"
        )
        draft.decisive.append(f"that vip-manager watches {wanted} (see {place})")

    origin = draft.origin(*lines) if lines else ASSUMED
    return Sourced(wanted, origin)


def _read_container(container: Container) -> Iterator[Directive]:
    """Yield the options from variables such as ``VIP_TRIGGER_KEY``."""
    lines: list[Directive] = []
    for variable in container.variables:
        if variable.startswith("VIP_"):
            option = variable.removeprefix("VIP_").lower().replace("_", "-")
            lines.extend(container.setting(variable, option))

    yield Directive((), container.mark, tuple(lines))


def _to_configs(writer: DesignFileBuilder, store: str) -> Iterator[Config]:
    """Yield a file with the endpoints of each vip-manager block."""
    if store in writer.design.patroni:
        for name, spec in writer.design.vip_manager.items():
            path = ("vip-manager", name, "dcs-endpoints")
            lines = [writer.line(path, "dcs-endpoints", host) for host in spec.dcs_endpoints]
            yield writer.config(VIP_MANAGER_FILES, path, lines)


VIP_MANAGER_FILES: Final = ConfiguredProgram(
    "vip-manager",
    read_yaml,
    key_pattern("trigger-key|trigger-value|dcs-type|dcs-endpoints|manager-type|hosting-type"),
    in_yaml=True,
    images="vip.?manager",
    in_container=_read_container,
    started_as=("vip-manager",),
    log=r"vip-manager\[",
    versions=("vip-manager",),
    block="vip-manager",
    add=_add,
    written=_to_configs,
    known_options=KnownOptions("programs/vip_manager"),
)

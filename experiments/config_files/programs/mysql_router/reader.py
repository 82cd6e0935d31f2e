"""Read MySQL Router from ``mysqlrouter.conf``."""

import re
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.addresses import Address
from sengu.experiments.config_files.base.containers import Container
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.sections import read_ini
from sengu.experiments.config_files.base.hosts import host_aliases, is_local
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.servers import Server
from sengu.experiments.config_files.programs.mysql.reader import STORE, routed_groups
from sengu.models.base.spec.sourced import Sourced

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.inventory import Inventory

ROUTER: Final = Options("mysql_router.MySqlRouterSpec")

_FOR_WRITERS: Final = ("first-available", "next-available", "read-write")


def fixed_routes(deployment: Deployment) -> Iterator[Directive]:
    """Yield the static destination lists for writes, unless a route selects the primary.

    ``round-robin``, and ``mode = read-only`` in old files, are for readers.
    """
    for config in deployment.of(ROUTER_FILES):
        routes = []
        for section in config.root.inside:
            destinations = section.last("destinations")
            if destinations:
                routes.append((section, destinations))

        selects_primary = any("role=primary" in line.value.lower() for _, line in routes)
        if selects_primary:
            continue

        for route, line in routes:
            strategy = route.last("routing-strategy") or route.last("mode")
            is_static = "://" not in line.value
            if is_static and strategy and strategy.value in _FOR_WRITERS:
                yield line


def _server_lists(deployment: Deployment, store: str) -> Iterator[list[Server]]:
    if store != "mysql":
        return

    for line in fixed_routes(deployment):
        addresses = re.findall(r"[^\s,]+", line.value)
        yield [Server(host_aliases([address]), [line]) for address in addresses]


def _locate(inventory: Inventory) -> None:
    """Add the Routers of a group. A Router without settings is assumed to be bootstrapped."""
    deployment = inventory.deployment
    roots = [config.root.inside for config in deployment.of(ROUTER_FILES)]
    is_routed = routed_groups(deployment) or not any(roots)
    if not (roots and is_routed and inventory.groups_of("group-replication")):
        return

    routes = [section for root in roots for section in root if section.last("bind-port")]
    is_loopback = bool(routes) and all(is_local(route.text("bind-address")) for route in routes)
    inventory.locate_copies(ROUTER_FILES, STORE, binds_loopback=is_loopback)


def _option_lines(root: Directive) -> Iterator[Directive]:
    """Yield the options of the metadata cache, which a route's ``connect_timeout`` is not."""
    for prefix in ("default", "metadata"):
        for section in root.inside:
            if section.words[0].lower().startswith(prefix):
                yield from section.inside


def _add(draft: Draft) -> None:
    """Add the Routers in front of the group, and route applications through them."""
    files = draft.deployment.of(ROUTER_FILES)
    if not files:
        return

    line = next(fixed_routes(draft.deployment), None)
    if line and STORE in draft.stores:
        reason = (
            "MySQL Router is left out; clients use the first server that responds, as Router would"
        )
        draft.doubts.append(f"{draft.place(line)}: {reason}")
        draft.stores[STORE] = {"resolver": Sourced("first-host", draft.origin(line))}
        return

    group = draft.groups.get(("mysql-router", STORE))
    if not group:
        names = ", ".join(draft.label(config.name) for config in files)
        draft.doubts.append(f"{names}: routes to no group, so applications connect directly")
        return

    routers = [draft.server_settings(config, _option_lines(config.root)) for config in files]
    options = draft.merge_options(ROUTER, routers)

    for config in files:
        # Parameters of a route's URI, such as ``disconnect_on_metadata_unavailable``
        uris = " ".join(section.text("destinations") for section in config.root.inside)
        parameters = re.findall(r"[?&](?!role=)(\w+)=", uris)
        draft.left_out.setdefault(config.name, []).extend(parameters)

    router = {"hosts": group.listed, **options, **draft.supervision_options("mysqlrouter")}
    draft.blocks["mysql-router"] = {STORE: router}
    draft.stores[STORE] = {"resolver": "router"}


def _read_container(container: Container) -> Iterator[Directive]:
    """Yield a metadata cache, as Oracle's image bootstraps against ``MYSQL_HOST``."""
    hosts = (line for name, line in container.variables.items() if name.endswith("MYSQL_HOST"))
    evidence = next(hosts, None) or next(container.flags("mysqlrouter"), None)
    if evidence:
        cache = Directive(("metadata_cache:group",), evidence.mark)
        yield Directive((), container.mark, inside=(cache,))


def _listen_addresses(deployment: Deployment) -> Iterator[Address]:
    for config in deployment.of(ROUTER_FILES):
        for section in config.root.inside:
            if port := section.last("bind-port"):
                yield Address("", port.value)


ROUTER_FILES: Final = ConfiguredProgram(
    name="MySQL Router",
    read=read_ini,
    signature=re.compile(
        r"^[ \t]*(\[(?:metadata_cache|routing)\b[^\]]*\]|destinations\s*=)", re.MULTILINE
    ),
    images=r"(?:mysql.?|\b)router",
    in_container=_read_container,
    manages=STORE,
    started_as=("mysqlrouter",),
    block="mysql-router",
    locate=_locate,
    add=_add,
    listens=_listen_addresses,
    before=_server_lists,
    known_options=KnownOptions("programs/mysql_router"),
)

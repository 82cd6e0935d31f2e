"""The server options that MySQL container images derive from their command and environment.

Sources: ``docker-entrypoint.sh`` of docker-library/mysql; the READMEs of Bitnami's ``mysql``,
``mariadb`` and ``mariadb-galera``, of Percona XtraDB Cluster 5.7 and of panubo/mariadb-galera.
Bitnami's ``MARIADB_GALERA_CLUSTER_BOOTSTRAP`` is not read.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final

from sengu.models.base.files.containers import Container
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.formats.sections import normalise_option

_REPLICATION: Final = re.compile(r"server-id|wsrep|replica|slave|master|gtid|log-bin|report-host")

_SERVER: Final = "mysqld|mariadbd|mysqld_safe"
_BOOTSTRAP: Final = re.compile(r"wsrep.new.cluster|gcomm://(?!\S)|bootstrap.group=(?i:on|1)")

_VARIABLE: Final = re.compile(
    r"(?:MYSQL|MARIADB)_(REPLICATION_MODE|MASTER_HOST|SERVER_ID)"
    r"|(?:MARIADB_GALERA|WSREP|GALERA)_((?:CLUSTER|NODE)_(?:ADDRESS|NAME)|SST_METHOD)"
)


def read_container(container: Container) -> Iterator[Directive]:
    """Yield the options of a MySQL container, unless none of them concerns replication."""
    flags = [*_options_from_variables(container), *container.flags(_SERVER)]
    bootstraps = {
        bool(_BOOTSTRAP.search(" ".join(start.arguments)))
        for start in container.find_commands(_SERVER)
    }
    if len(bootstraps) > 1:
        # A script bootstraps the cluster only in one of its branches, such as the first start.
        flags = [flag for flag in flags if not _BOOTSTRAP.search("=".join(flag.words))]
    options = map(normalise_option, flags)
    if has_replication_option(server := Directive(("mysqld",), container.mark, (*options,))):
        yield Directive((), container.mark, (server,))


def has_replication_option(server: Directive) -> bool:
    """Return whether a server has any replication option."""
    return any(_REPLICATION.search(option.words[0]) for option in server.inside)


def _options_from_variables(container: Container) -> Iterator[Directive]:
    is_galera = re.search("galera|xtradb-cluster|pxc", container.image)
    if is_galera:
        yield Directive(("wsrep-on", "ON"), container.mark)
    if is_galera and "MARIADB_GALERA_CLUSTER_ADDRESS" in container.variables:
        yield Directive(("wsrep-sst-method", "mariabackup"), container.mark)
    for name, line in container.variables.items():
        if (match := _VARIABLE.fullmatch(name)) and line.value not in ("", "gcomm://"):
            yield Directive((match[1] or f"wsrep_{match[2]}", line.value), line.mark)
        elif name == "CLUSTER_JOIN" and line.value:
            yield Directive(("wsrep-cluster-address", f"gcomm://{line.value}"), line.mark)
        elif re.fullmatch("(?:MYSQL|MARIADB)_EXTRA_FLAGS", name):
            flags = re.findall(r"--([\w-]+)=?['\"]?([^\s'\"]*)", line.value)
            yield from (Directive((*filter(None, flag),), line.mark) for flag in flags)

"""The server options that MySQL container images derive from their command and environment.

Sources: ``docker-entrypoint.sh`` of docker-library/mysql; the READMEs of Bitnami's ``mysql``,
``mariadb`` and ``mariadb-galera``, of Percona XtraDB Cluster 5.7 and of panubo/mariadb-galera.
Bitnami's ``MARIADB_GALERA_CLUSTER_BOOTSTRAP`` is not read.
"""

import re
from collections.abc import Iterator
from typing import Final

from sengu.experiments.config_files.base.containers import Container
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.sections import normalise_option

_REPLICATION: Final = re.compile(r"server-id|wsrep|replica|slave|master|gtid|log-bin|report-host")

_SERVER: Final = "mysqld|mariadbd|mysqld_safe"
_BOOTSTRAP: Final = re.compile(r"wsrep.new.cluster|gcomm://(?!\S)|bootstrap.group=(?i:on|1)")

_VARIABLE: Final = re.compile(
    r"(?:MYSQL|MARIADB)_(REPLICATION_MODE|MASTER_HOST|SERVER_ID)"
    r"|(?:MARIADB_GALERA|WSREP|GALERA)_((?:CLUSTER|NODE)_(?:ADDRESS|NAME)|SST_METHOD)"
)
_EXTRA_FLAG: Final = re.compile(r"--([\w-]+)=?['\"]?([^\s'\"]*)")


def read_container(container: Container) -> Iterator[Directive]:
    """Yield the options of a MySQL container, unless none of them concerns replication."""
    flags = [*_options_from_variables(container), *container.flags(_SERVER)]

    commands = [" ".join(start.arguments) for start in container.find_commands(_SERVER)]
    bootstraps = [_BOOTSTRAP.search(command) for command in commands]
    if any(bootstraps) and not all(bootstraps):
        # A script bootstraps the cluster only in one of its branches, such as the first start.
        flags = [flag for flag in flags if not _BOOTSTRAP.search("=".join(flag.words))]

    options = tuple(normalise_option(flag) for flag in flags)
    server = Directive(("mysqld",), container.mark, options)
    if has_replication_option(server):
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
        match = _VARIABLE.fullmatch(name)
        if match and line.value not in ("", "gcomm://"):
            server_option, galera_option = match.groups()
            option = server_option or f"wsrep_{galera_option}"
            yield Directive((option, line.value), line.mark)
        elif name == "CLUSTER_JOIN" and line.value:
            yield Directive(("wsrep-cluster-address", f"gcomm://{line.value}"), line.mark)
        elif re.fullmatch("(?:MYSQL|MARIADB)_EXTRA_FLAGS", name):
            for flag, value in _EXTRA_FLAG.findall(line.value):
                words = (flag, value) if value else (flag,)
                yield Directive(words, line.mark)

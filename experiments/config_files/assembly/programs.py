"""The registry of programs, and file type detection by content rather than by file name."""

import re
from functools import lru_cache
from typing import Final

from sengu.experiments.config_files.base.formats.mappings import is_yaml
from sengu.experiments.config_files.base.formats.unit_files import read_unit
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.programs import ConfiguredProgram, key_pattern
from sengu.experiments.config_files.programs.application.reader import APPLICATION_FILES, PGBOUNCER
from sengu.experiments.config_files.programs.cloudnative_pg.reader import CLOUDNATIVE_PG_FILES
from sengu.experiments.config_files.programs.consul.reader import CONSUL_FILES, CONSUL_SCRIPTS
from sengu.experiments.config_files.programs.consul_template.reader import (
    CONSUL_TEMPLATE_FILES,
    HOSTS_TEMPLATES,
)
from sengu.experiments.config_files.programs.dnsmasq.reader import DNSMASQ_FILES
from sengu.experiments.config_files.programs.etcd.reader import ETCD_FILES
from sengu.experiments.config_files.programs.galera.reader import GALERA_FILES, GARBD_FILES
from sengu.experiments.config_files.programs.group_replication.reader import GROUP_FILES
from sengu.experiments.config_files.programs.haproxy.reader import HAPROXY_FILES
from sengu.experiments.config_files.programs.keepalived.reader import KEEPALIVED_FILES
from sengu.experiments.config_files.programs.kubernetes.reader import KUBECTL, MANIFESTS
from sengu.experiments.config_files.programs.mysql.drafting import REPLICATION_FILES
from sengu.experiments.config_files.programs.mysql.reader import MYSQL_FILES
from sengu.experiments.config_files.programs.mysql.topology import TOPOLOGY_FILES
from sengu.experiments.config_files.programs.mysql_router.reader import ROUTER_FILES
from sengu.experiments.config_files.programs.mysqlfailover.reader import MYSQLFAILOVER_FILES
from sengu.experiments.config_files.programs.names.hosts import HOSTS
from sengu.experiments.config_files.programs.names.reader import NAME_FILES
from sengu.experiments.config_files.programs.names.resolver_files import (
    RESOLV_CONF,
    RESOLVED_FILES,
    detect_resolver_file,
)
from sengu.experiments.config_files.programs.orchestrator.reader import ORCHESTRATOR_FILES
from sengu.experiments.config_files.programs.patroni.reader import PATRONI_FILES
from sengu.experiments.config_files.programs.postgresql.reader import POSTGRESQL_FILES
from sengu.experiments.config_files.programs.proxysql.reader import ADMIN_SQL, PROXYSQL_FILES
from sengu.experiments.config_files.programs.redis.reader import REDIS_FILES
from sengu.experiments.config_files.programs.redis_cluster.reader import CLUSTER_NODES
from sengu.experiments.config_files.programs.sentinel.reader import SENTINEL_FILES
from sengu.experiments.config_files.programs.vip_manager.reader import VIP_MANAGER_FILES
from sengu.models.assembly.systems import SYSTEMS

SYSTEMD: Final = ConfiguredProgram(
    # All sections count as one signature word, so that mysqlfailover's unit is detected as
    # mysqlfailover.
    "systemd",
    read_unit,
    re.compile(r"^[ \t]*(\[)(?:Unit|Service|Install)\]", re.MULTILINE),
    known_options=KnownOptions("assembly", "systemd.toml"),
)

PROGRAMS: Final = (
    SENTINEL_FILES,
    CLUSTER_NODES,
    MYSQLFAILOVER_FILES,
    ORCHESTRATOR_FILES,
    REPLICATION_FILES,
    TOPOLOGY_FILES,
    GROUP_FILES,
    GALERA_FILES,
    GARBD_FILES,
    REDIS_FILES,
    PATRONI_FILES,
    CLOUDNATIVE_PG_FILES,
    POSTGRESQL_FILES,
    HAPROXY_FILES,
    PROXYSQL_FILES,
    ADMIN_SQL,
    ROUTER_FILES,
    KEEPALIVED_FILES,
    VIP_MANAGER_FILES,
    MYSQL_FILES,
    SYSTEMD,
    CONSUL_FILES,
    CONSUL_TEMPLATE_FILES,
    NAME_FILES,
    HOSTS_TEMPLATES,
    CONSUL_SCRIPTS,
    DNSMASQ_FILES,
    ETCD_FILES,
    HOSTS,
    RESOLV_CONF,
    RESOLVED_FILES,
    KUBECTL,
    MANIFESTS,
    PGBOUNCER,
    APPLICATION_FILES,
)
"""All supported programs; in a tie, file type detection picks the earlier one."""

STORE_PROGRAMS: Final = (
    REDIS_FILES,
    SENTINEL_FILES,
    CLUSTER_NODES,
    MYSQL_FILES,
    PATRONI_FILES,
    CLOUDNATIVE_PG_FILES,
    POSTGRESQL_FILES,
    CONSUL_FILES,
)
"""The programs whose files alone are enough to draft a design."""

PROGRAMS_BY_PRECEDENCE: Final = tuple(dict.fromkeys((PATRONI_FILES, *STORE_PROGRAMS, *PROGRAMS)))
"""The programs in order of precedence, for example when they name a host."""

_SYSTEMS: Final = [system.name.replace("_", "-") for system in SYSTEMS]

PROGRAMS_IN_DESIGN_ORDER: Final = tuple(
    program
    for block in (*_SYSTEMS, "applications")
    for program in PROGRAMS
    if program.block == block
)
"""The programs that have a design block, in dependency order."""

STORES: Final = ("postgresql", "redis", "mysql")
"""The kinds of data store, named as their blocks in a design."""

MANAGERS: Final = re.compile(
    r"maxscale|orchestrator|patroni|garb|pgpool|repmgr|\bmha|replication.manager"
)
"""Names of services that decide how a data store fails over, whether supported or not."""

_DESIGN_KEYS: Final = key_pattern(
    "title|hosts|network|applications|faults|people|operator|description"
)
"""The keys of designs and profiles, which could otherwise be mistaken for a program's file."""

_REQUIRED_BLOCKS: Final = ("hosts", "applications")

_TOP_LEVEL_KEY: Final = re.compile(r"""^["']?([\w-]+)["']?[ \t]*:""", re.MULTILINE)

_ANY_KEY: Final = key_pattern(r"[\w-]+")

_ADDRESS: Final = re.compile(r"[0-9]{1,3}(?:\.[0-9]{1,3}){3}|[0-9a-fA-F]*:[0-9a-fA-F:]*[%\w]*")

_HOST: Final = re.compile(r"[A-Za-z0-9_{$]")
"""First character of a name in /etc/hosts; a web server's log has `-` after an address."""

_SHARED: Final = re.compile(
    "bind|port|dir|timeout|pidfile|logfile|loglevel|include|tcp-keepalive|cluster-[a-z-]+"
)
"""Redis options that other programs have too. They imply Redis only if a file has nothing else."""


_LOOKALIKES: Final = re.compile(
    r"^\s*(client|server|plugin|job|listener|storage|seal)\b[^=\n{]*\{[ \t]*$|^baseurl[ \t]*=",
    re.MULTILINE,
)
"""Lookalikes: Nomad or Vault blocks (similar to Consul's), and Yum repositories (``[mariadb]``)."""


_IMPORT: Final = re.compile(r"^(?:from [\w.]+ )?import [\w.*({'\"]", re.MULTILINE)
"""An import in Python, Java or JavaScript. Signature words mean nothing in source code."""

_SAMPLE_CHARACTERS: Final = 250_000
"""The number of characters that are inspected: twice the size of Redis' sample file."""

_CONSUL_PART: Final = re.compile(r"consul\.d[/\\][^/\\]+\.(?:json|hcl)$")
"""A file in Consul's directory. The names of its DNS options are too common for a signature."""

_SOURCE_FILES: Final = (".js", ".jsx", ".ts", ".tsx", ".py", ".java", ".go", ".php", ".rb", ".cs")


@lru_cache(maxsize=2)  # called several times for each file
def program_of(text: str, name: str) -> ConfiguredProgram | None:
    """Detect a file's program by its signature words; return None for a design or unknown file."""
    text = text[:_SAMPLE_CHARACTERS]
    if _LOOKALIKES.search(text):
        return None
    if _IMPORT.search(text) or name.endswith(_SOURCE_FILES):
        in_code = (APPLICATION_FILES, TOPOLOGY_FILES)  # MySQL Shell runs JavaScript and Python
        return next((program for program in in_code if program.signature.search(text)), None)
    if not is_yaml(name) and (resolver := detect_resolver_file(text, name)):
        return resolver

    likely = [program for program in PROGRAMS if program.in_yaml or not is_yaml(name)]
    scores = {program: _count_words(program.signature, text) for program in likely}
    if scores.get(SENTINEL_FILES):
        scores[REDIS_FILES] = 0  # Redis rejects Sentinel's options, but not the reverse
    if scores.get(POSTGRESQL_FILES):
        scores[APPLICATION_FILES] = 0  # primary_conninfo looks like an application's connection
    best = max(scores, key=lambda program: scores[program])

    if _count_words(_DESIGN_KEYS, text) >= 2:
        return None
    # An application's settings can have any keys, but a design has no connection string.
    if best is not APPLICATION_FILES and _is_incomplete_design(text):
        return None

    if scores[best]:
        return best
    if _CONSUL_PART.search(name) and re.search(r"\bdns\b|domain\b", text):
        return CONSUL_FILES
    return _detect_by_lines(text)


def _is_incomplete_design(text: str) -> bool:
    """Return whether a text has a system's block, and one of those that each design requires."""
    # Patroni's file has `postgresql` and `etcd` too, but neither required block at its top level.
    keys = set(_TOP_LEVEL_KEY.findall(text))
    return not keys.isdisjoint(_REQUIRED_BLOCKS) and not keys.isdisjoint(_SYSTEMS)


def _detect_by_lines(text: str) -> ConfiguredProgram | None:
    """Detect the program of a file that has no signature words, from the format of its lines."""
    stripped = (line.strip() for line in text.split("\n"))
    lines = [line.split() for line in stripped if line and not line.startswith("#")]
    if not lines:  # such as Redis' sample file with every option commented out
        uncommented = re.sub(r"^\s*#+", "", text, flags=re.MULTILINE)
        return REDIS_FILES if REDIS_FILES.signature.search(uncommented) else None

    if all(_SHARED.fullmatch(line[0].lower()) for line in lines):
        return REDIS_FILES
    if all(_is_hosts_entry(line) for line in lines):
        return HOSTS
    return None


def _is_hosts_entry(words: list[str]) -> bool:
    return len(words) > 1 and bool(_ADDRESS.fullmatch(words[0]) and _HOST.match(words[1]))


def is_weak_match(program: ConfiguredProgram, text: str) -> bool:
    """Return whether Consul was detected only by one common word, such as ``server``."""
    is_json = text.lstrip().startswith("{")
    return program is CONSUL_FILES and not is_json and _count_words(program.signature, text) == 1


def is_unit(text: str) -> bool:
    """Return whether a text is a systemd unit."""
    return SYSTEMD.signature.search(text) is not None


def may_be_design_or_profile(text: str, name: str) -> bool:
    """Return whether the file may be a design or a profile."""
    return is_yaml(name) or name.endswith(".json") or _count_words(_DESIGN_KEYS, text) > 0


def resembles_design(text: str) -> bool:
    """Return whether most top-level keys are design or profile keys."""
    top_keys = set(_ANY_KEY.findall(text))
    design_keys = set(_DESIGN_KEYS.findall(text))
    design_keys |= top_keys & {"extends", "planned"}
    if not design_keys:
        return False

    known_keys = design_keys | top_keys.intersection(_SYSTEMS)
    return len(design_keys) > 2 or 2 * len(known_keys) > len(top_keys)


def _count_words(signature: re.Pattern[str], text: str) -> int:
    """Count the distinct signature words in a text."""
    return len({"".join(words).lower() for words in signature.findall(text)})

"""Separate a deployment's files from the rest of a repository, and note missed programs.

File types are detected by content, which gives false matches among hundreds of unrelated files. A
file found in a directory must therefore also pass the tests here; a file that the user passes
explicitly is exempt.
"""

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.programs import PROGRAMS
from sengu.experiments.config_files.assembly.text import read_text_or_empty
from sengu.experiments.config_files.base.programs import ConfiguredProgram

_IGNORED: Final = re.compile(
    r"\.(?:md|rst|adoc|html|css|svg|png|jpe?g|gif|pdf|ipynb|jar|rpm|deb|lock|tf|tfvars|schema\.json)$"
    r"|\.(?:woff2?|[ot]tf|eot|webp|ico|mp[34]|zip|t?gz|[mp]o|pot|s[ac]ss|less|min\.js|js\.map)$"
    r"|(?:[~#]|\.(?:bak|orig|old|swp|rpmsave|rpmnew|dpkg-\w+))$"
    r"|(?:^|/)(?:licen[sc]e[\w.]*|vagrantfile\w+|notes\.txt|_[\w-]+\.tpl)$"
    r"|(?:^|/)package(?:-lock)?\.json$",
    re.IGNORECASE,
)
"""Documentation, web assets, backups and build files."""

_SAMPLE: Final = re.compile(r"default|example|sample|\.dist\b", re.IGNORECASE)

_GENERIC: Final = ("Patroni", "Consul", "consul-template", "Orchestrator", "HAProxy")
"""Programs with signature words that other files have too, such as ``namespace`` or ``source``."""

_KNOWN_CHART: Final = re.compile(
    r"(?m)^name: *(?:redis-ha|(?P<bitnami>redis|valkey|redis-cluster|postgresql-ha|common)) *$"
)

_COMPONENT_PATHS: Final = {
    "Patroni": "patroni|spilo",
    "Sentinel": "redis.*sentinel|sentinel.*(?:redis|\\.conf)",
    "Galera": "galera|xtradb|\\bpxc",
    "Group Replication": "innodb.?cluster|group.?repl",
    "Orchestrator": "orchestrator",
    "MHA": "(?<![a-z])mha(?![a-z])|masterha",
    "repmgr": "repmgr",
    "replication-manager": "replication.manager",
    "Pgpool": "pgpool",
    "PgBouncer": "pgbouncer",
    "MaxScale": "maxscale",
    "MySQL Router": "mysql.?router",
    "ProxySQL": "proxysql",
    "HAProxy": "haproxy",
    "keepalived": "keepalived",
}
"""For each cluster component, a pattern of the paths that are named after it."""


def select_files(files: Sequence[str]) -> list[str]:
    """Filter out the files that never contain settings, and the templates of known charts."""
    vendored = [Path(file).with_name("templates") for file in files if _is_known_chart(file)]

    selected = []
    for file in files:
        is_vendored = any(Path(file).is_relative_to(directory) for directory in vendored)
        if not is_vendored and not _IGNORED.search(file):
            selected.append(file)
    return selected


def _is_known_chart(file: str) -> bool:
    if Path(file).name != "Chart.yaml":
        return False

    text = read_text_or_empty(file)
    name = _KNOWN_CHART.search(text)
    if name is None:
        return False
    return not name["bitnami"] or "bitnami" in text


def is_named_after(path: str, programs: Iterable[ConfiguredProgram] = PROGRAMS) -> bool:
    """Return whether a file or its directory is named after one of these programs."""
    words = {name.split("-")[0] for program in programs for name in program.started_as}
    path_end = "/".join(Path(path).parts[-3:]).lower()
    return any(word in path_end for word in (*words, ".cnf"))


def is_false_match(config: Config, text: str) -> bool:
    """Return whether a file has too few of a program's keywords to be its configuration."""
    program = config.program
    known = program.known_options
    if program.name not in _GENERIC or config.hosts or config.instance or known is None:
        return False
    if program.name.lower() in Path(config.name).name.lower() or re.search(r"(?m)^kind:", text):
        return False

    signature = {word.lower() for word in program.signature.findall(text)}
    names = {line.words[0] for line in config.root.inside if line.words}
    recognised = [name for name in names if name.lower() in signature or known.is_harmless(name)]
    is_mostly_unknown = 3 * len(recognised) < len(names)
    if is_mostly_unknown:
        return True

    is_named = is_named_after(config.name, [program]) or config.name.endswith((".cfg", ".hcl"))
    return len(signature) < 2 and not is_named


def find_samples(configs: Sequence[Config]) -> list[Config]:
    """Find sample files, such as ``redis-default.conf``, among the files of several servers."""
    unassigned = [config for config in configs if not (config.hosts or config.program.in_parts)]
    samples = [config for config in unassigned if _SAMPLE.search(Path(config.name).name)]

    counts = Counter(config.program for config in unassigned)
    counts.subtract(config.program for config in samples)
    return [config for config in samples if config.program.store and counts[config.program] > 1]


def find_mentions(paths: Iterable[str]) -> dict[str, str]:
    """Return each cluster component that appears in a path, with the first such path."""
    all_paths = list(paths)
    mentions = {}
    for name, pattern in _COMPONENT_PATHS.items():
        for path in all_paths:
            if re.search(pattern, path, re.IGNORECASE):
                mentions[name] = path
                break
    return mentions

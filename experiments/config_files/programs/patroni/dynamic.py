"""Find Patroni's dynamic configuration, and the lines of ``patroni.yml`` that Patroni ignores.

Cluster-wide settings live in the DCS, which ``bootstrap.dcs`` fills once and ``patronictl
show-config`` prints in full. A member's file can override only their ``postgresql`` section.
Sources: ``_build_effective_configuration`` in ``config.py``, and ``global_config.py``.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.placeholders import is_filled_in
from sengu.experiments.config_files.base.values import is_enabled

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.draft import Draft

CLUSTER_WIDE: Final = (
    *("ttl", "loop_wait", "retry_timeout", "failsafe_mode", "pause", "standby_cluster"),
    *("maximum_lag_on_failover", "maximum_lag_on_syncnode", "check_timeline"),
    *("primary_start_timeout", "master_start_timeout"),
    *("primary_stop_timeout", "master_stop_timeout"),
    *("synchronous_mode", "synchronous_mode_strict", "synchronous_node_count"),
)
"""The settings that affect a failover, and that Patroni reads only from the DCS."""

_MEMBER_KEYS: Final = (
    *(("scope",), ("name",), ("restapi",), ("bootstrap",)),
    *(("postgresql", "connect_address"), ("postgresql", "listen"), ("postgresql", "data_dir")),
)
_WRONG_SECTIONS: Final = ((), ("bootstrap",), ("postgresql",), ("bootstrap", "dcs", "postgresql"))
"""The sections in which a wrong indentation puts a cluster-wide setting."""


def is_member_file(config: Config) -> bool:
    """Return whether a file has a key that the dynamic configuration cannot have."""
    return any(config.root.at(*path) for path in _MEMBER_KEYS)


def is_show_config(config: Config) -> bool:
    """Return whether a file is the output of ``patronictl show-config``."""
    return not is_member_file(config) and any(map(config.root.at, CLUSTER_WIDE))


def list_dynamic_sections(cluster: Sequence[Config], config: Config) -> list[Directive]:
    """Return the dynamic configuration for one of a cluster's files; the last section wins."""
    if is_show_config(config):
        return [config.root]

    live = [other.root for other in cluster if is_show_config(other)]
    if live:
        return live

    own = config.root.at("bootstrap", "dcs")
    if own:
        return [own]

    sections = [other.root.at("bootstrap", "dcs") for other in reversed(cluster)]
    return [section for section in sections if section]


def may_be_synchronous(mode: Directive | None) -> bool:
    """Return whether ``synchronous_mode`` is on, or is a placeholder."""
    if mode is None:
        return False
    return is_enabled(mode) or mode.value.lower() == "quorum" or not is_filled_in(mode)


def report_ignored_lines(draft: Draft, cluster: Sequence[Config]) -> None:
    """Report misplaced settings, and those of ``bootstrap.dcs`` that the cluster no longer has."""
    live = [config for config in cluster if is_show_config(config)]
    current = {line.words for config in live for line in config.root.everywhere()}

    for config in filter(is_member_file, cluster):
        misplaced = []
        for path in _WRONG_SECTIONS:
            section = config.root.section(*path)
            misplaced += [line for line in section.inside if line.words[0] in CLUSTER_WIDE]
        draft.ignore(config, misplaced, "ignored by Patroni unless directly under bootstrap.dcs")

        if live:
            initial = config.root.section("bootstrap", "dcs").everywhere()
            outdated = [line for line in initial if line.value and line.words not in current]
            reason = f"ignored, as {draft.label(live[-1].name)} replaces bootstrap.dcs"
            draft.ignore(config, outdated, reason)

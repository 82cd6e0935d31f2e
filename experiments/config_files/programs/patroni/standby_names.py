"""A ``synchronous_standby_names`` that the user sets while Patroni's ``synchronous_mode`` is off.

Source: ``disable_synchronous_replication`` in ``patroni/ha.py``.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.programs.patroni.dynamic import (
    is_member_file,
    is_show_config,
    list_dynamic_sections,
    may_be_synchronous,
)
from sengu.experiments.config_files.programs.postgresql.reader import (
    list_standby_names,
    report_unsimulated_wait,
)
from sengu.experiments.config_files.programs.postgresql.standby_names import (
    ANY_STANDBY,
    StandbyNames,
    read_standby_names,
)
from sengu.models.base.spec.sourced import Sourced

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.base.groups import Group

_KEEPS_USER_VALUE: Final = "3.3.2"
"""Earlier releases clear the setting on the primary in each loop."""


def list_user_standby_names(
    deployment: Deployment, cluster: Sequence[Config]
) -> list[StandbyNames]:
    """Return the settings of a cluster's members that make commits wait, and that Patroni keeps."""
    sections = [*list_dynamic_sections(cluster, config) for config in cluster]
    is_managed = any(may_be_synchronous(section.last("synchronous_mode")) for section in sections)
    if is_managed or deployment.older("patroni", _KEEPS_USER_VALUE):
        return []

    members = [config for config in cluster if is_member_file(config)] or cluster
    settings = [setting for config in members if (setting := _read_member(cluster, config))]
    return settings or list_standby_names(deployment)


def _read_member(cluster: Sequence[Config], config: Config) -> StandbyNames | None:
    fragments = [file for file in cluster if not is_member_file(file) and not is_show_config(file)]
    roots = list_dynamic_sections(cluster, config)
    roots += (file.root for file in (*fragments, config))
    return read_standby_names([*root.section("postgresql", "parameters").inside for root in roots])


def draft_strict_mode(draft: Draft, group: Group, cluster: Sequence[Config]) -> dict[str, Sourced]:
    """Return strict mode for a pair whose commits wait for the standby; report other clusters."""
    settings = list_user_standby_names(draft.deployment, cluster)
    if not settings:
        return {}

    line = settings[0].line
    if len(group.hosts) != 2 or any(setting.number != 1 for setting in settings):
        report_unsimulated_wait(draft, line)
        return {}

    place = draft.place(line)
    draft.doubts.append(
        f"{place}: synchronous_standby_names is simulated as strict synchronous mode. Patroni "
        "ignores a change of that mode's options until you set synchronous_mode: true"
    )
    if not _wait_for_each_other(cluster):
        draft.decisive.append(
            f"that synchronous_standby_names ({place}) names the standby, whichever is the primary"
        )

    is_on = Sourced("yes", draft.origin(*(setting.line for setting in settings)))
    return {"synchronous-mode": is_on, "synchronous-mode-strict": is_on}


def _wait_for_each_other(cluster: Sequence[Config]) -> bool:
    """Return whether each member, as the primary, would wait for the other one."""
    members = [config for config in cluster if is_member_file(config)] or cluster
    names = {config.root.text("name").lower() for config in members}

    for config in members:
        setting = _read_member(cluster, config)
        others = names - {config.root.text("name").lower()}
        if setting is None or setting.names.isdisjoint({ANY_STANDBY, *others}):
            return False
    return True

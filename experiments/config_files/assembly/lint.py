"""All lint rules: those that a draft relies on, and the one for drift, which needs the draft."""

import warnings
from collections.abc import Iterator
from typing import Final

from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.draft import Draft
from sengu.experiments.config_files.assembly.rules.registry import FILE_RULES
from sengu.experiments.config_files.base.differences import Difference, describe_settings
from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.instructions import has_renderer, load_renderer


@rule(
    "warning",
    "An option differs between the servers of one group",
    happens="The result of a failure depends on which server has which role, but a design has one "
    "value for all servers. This is a notice unless the harm is known.",
    source="https://docs.aws.amazon.com/wellarchitected/latest/reliability-pillar/"
    "rel_planning_for_recovery_config_drift.html",
)
def servers_differ(deployment: Deployment) -> Iterator[Breach]:
    """Find the simulated options that have several values, including defaults."""
    if deployment.is_design:
        return

    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # other rules warn about invalid values
        differences = Draft(deployment, outline=True).differences

    for difference in differences:
        consequence = difference.consequence
        values = f"{difference.name}: {describe_settings(difference.settings)}"
        if consequence.harm:
            values += f". {consequence.harm}"

        stated = next((setting for setting in difference.others if setting.line), difference.chosen)
        yield Breach(
            mark=stated.mark,
            values=values,
            instead=consequence.instead,
            source=consequence.source,
            level=consequence.level,
            warnings=_list_warnings(difference, deployment),
        )


def _list_warnings(difference: Difference, deployment: Deployment) -> tuple[str, ...]:
    if not has_renderer(difference.package):
        return ()

    renderer = load_renderer(difference.package)
    return tuple(renderer.list_drift_warnings(difference, deployment))


RULES: Final = (*FILE_RULES, servers_differ)

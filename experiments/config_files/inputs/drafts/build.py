"""Draft a design from a deployment, list what it leaves out, and provide the templates."""

import warnings
from functools import lru_cache
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.draft import Draft
from sengu.experiments.config_files.assembly.programs import STORE_PROGRAMS
from sengu.experiments.config_files.assembly.reading import NOISE
from sengu.experiments.config_files.assembly.summary import DeploymentSummary
from sengu.experiments.config_files.inputs.drafts.sites import assign_sites
from sengu.experiments.config_files.inputs.drafts.writing import format_draft
from sengu.experiments.config_files.programs.application.reader import connections
from sengu.experiments.config_files.programs.galera.reader import GALERA_FILES
from sengu.experiments.config_files.programs.group_replication.reader import GROUP_FILES
from sengu.experiments.config_files.programs.mysql.topology import TOPOLOGY_FILES
from sengu.experiments.spec.errors import SpecError
from sengu.models.base.spec.sourced import PLACED

_TEMPLATES: Final = Path(__file__).parents[1] / "templates"


def draft_yaml(deployment: Deployment) -> str:
    """Return the YAML of the design for a deployment; raises SpecError on failure."""
    return _format(Draft(deployment))


def require_draft(deployment: Deployment) -> None:
    """Raise SpecError if :func:`draft_yaml` would fail, but without loading any spec."""
    _format(_build(deployment, outline=True))


def validate_placements(deployment: Deployment) -> None:
    """Raise SpecError if ``--place`` does not match the files, even if no design can be drafted."""
    if not deployment.places:
        return

    for error in _build(deployment, outline=True).errors:
        if error.file.startswith(PLACED):
            raise error


def describe_site_source(deployment: Deployment) -> str:
    """Return a note on how the design's sites were inferred; empty if the user specified them."""
    draft = _build(deployment, outline=True)
    assign_sites(draft)
    return draft.sites_note


def list_not_simulated(deployment: Deployment) -> list[str]:
    """List the skipped files and the settings that are not simulated."""
    require_draft(deployment)
    return _build(deployment, outline=False).list_unsimulated()


def summarise(deployment: Deployment) -> DeploymentSummary:
    """Return a summary of how the files were read, even if no design can be drafted from them."""
    # The option specs are needed to know whether the design uses an uncertain line.
    return DeploymentSummary(_build(deployment, outline=not deployment.has_uncertain_lines))


def unused_options(deployment: Deployment) -> list[str]:
    """List the options that the draft does not simulate. Specs are loaded only if needed."""
    outline = _build(deployment, outline=True)
    is_empty = not outline.stores and not outline.services
    if outline.errors or is_empty or not outline.unused_options():
        return []
    return _build(deployment, outline=False).unused_options()


@lru_cache(maxsize=2)  # a command uses several parts of one draft
def _build(deployment: Deployment, *, outline: bool) -> Draft:
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # the rules already warn about these values
        return Draft(deployment, outline=outline)


def _format(draft: Draft) -> str:
    if draft.errors:
        raise draft.errors[0]

    configs = draft.deployment.configs_as_given
    non_empty = [config for config in configs if config.root.inside or config.program.store]
    programs = list(dict.fromkeys(config.program.name for config in non_empty or configs))
    if not draft.stores and not draft.services:
        raise SpecError(configs[0].name, 0, 0, _explain_empty_draft(draft, programs))

    # These two are configured in MySQL's option files.
    for cluster in (GROUP_FILES, GALERA_FILES):
        if cluster.block in draft.blocks:
            programs.append(cluster.name)

    title = ", ".join(name for name in programs if name != TOPOLOGY_FILES.name)
    return format_draft(draft, title or "MySQL")


def _explain_empty_draft(draft: Draft, programs: list[str]) -> str:
    """Return the error message for files that describe neither a data store nor a service."""
    missing = ", ".join(program.name for program in STORE_PROGRAMS if program.name not in programs)
    has_mysql_manager = "Orchestrator" in programs or "mysqlfailover" in programs
    if "MySQL" in programs and not has_mysql_manager:
        missing += ", Orchestrator or mysqlfailover"

    causes = (*draft.deployment.unread, *DeploymentSummary(draft).uncertain)
    relevant = [cause for cause in causes if not NOISE.search(cause)]
    note = f". Note: {relevant[0]}" if relevant else ""

    subject = f"{' and '.join(programs)} alone"
    if any(connection.is_in_same_compose_file for connection in connections(draft.deployment)):
        subject = "an application and its database in one Compose file"
    return f"{subject} cannot be simulated; add a configuration file for {missing}{note}"


def templates() -> tuple[str, ...]:
    """Return the names of the design templates."""
    return tuple(sorted(file.name.removesuffix(".yaml") for file in _TEMPLATES.iterdir()))


def template(name: str) -> str:
    """Return the YAML of a template, with its comments."""
    return (_TEMPLATES / f"{name}.yaml").read_text(encoding="utf-8")

"""Run the study of `sengu.run`, under a guessed profile if the user named none."""

from collections.abc import Sequence
from pathlib import Path

from sengu.experiments.api.arguments import (
    ArgumentError,
    as_list,
)
from sengu.experiments.api.design_types import DesignLike, ProfileLike
from sengu.experiments.commands.base.planning import StudyRequest
from sengu.experiments.commands.base.profile_choice import choose_profile_name, find_widest
from sengu.experiments.commands.base.studies import (
    simulate_designs,
)
from sengu.experiments.commands.run.answer import Results
from sengu.experiments.commands.run.promises import (
    SloRequest,
)
from sengu.experiments.study.execution import Execution
from sengu.experiments.study.plan import Study
from sengu.experiments.text.estimates.assumed_rates import (
    describe_profile_guess,
)
lazy from sengu.experiments.commands.run.site_losses import describe_site_losses


def guess_profile(
    designs: DesignLike | Sequence[DesignLike], settings: Sequence[str]
) -> tuple[str, list[str]]:
    """Return the name of the profile that fits the sites of some designs, and a note on it."""
    if not as_list(designs):
        raise ArgumentError("designs", "at least one is required")

    widest = find_widest(designs, settings)
    return choose_profile_name(designs, settings), list(describe_profile_guess([widest]))


def run_designs(
    designs: DesignLike | Sequence[DesignLike],
    profile: ProfileLike | Sequence[ProfileLike] | None,
    request: StudyRequest,
    execution: Execution,
    *,
    slo: SloRequest | None,
    out: Path | str | None,
    force: bool,
) -> Results:
    """Run the study of `sengu.run`; with an SLO, first try the loss of each site."""
    profile_notes: list[str] = []
    if profile is None:
        profile, profile_notes = guess_profile(designs, request.settings)

    site_losses: list[str] = []

    def try_site_losses(study: Study, execution: Execution) -> None:
        if slo:
            site_losses.extend(describe_site_losses(slo, study, execution))

    request = request.choose_method()
    result, notes = simulate_designs(
        designs, profile, request, execution, out, force=force, before_start=try_site_losses
    )
    return Results(result, notes, slo=slo, site_losses=site_losses, profile_notes=profile_notes)

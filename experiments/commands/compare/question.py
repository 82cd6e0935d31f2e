"""`sengu.compare` and ``sengu compare``: rank designs and recommend one."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from sengu.experiments.api.argument_types import HORIZON, YEARS, Output, Share
from sengu.experiments.api.question import FileOption, ViewOption, question

if TYPE_CHECKING:
    from sengu.experiments.api.argument_types import DesignLike, ProfileLike
    from sengu.experiments.commands.compare.answer import Comparison


@question(
    examples=("sengu compare deck-redis deck-redis-never-moved --profile cloud-2015",),
    also=("diff", "rank"),
    writes=(
        FileOption(
            "--figure FILE", "Draw the result: .png, .svg or .pdf.", "_draw", Output.PICTURE
        ),
    ),
    prints=(ViewOption("--all", "Print the paired differences in every metric.", "details"),),
)
def compare(
    designs: Sequence[DesignLike],
    profile: ProfileLike | Sequence[ProfileLike] | None = None,
    *,
    years: int | None = YEARS,
    seed: int = 0,
    workers: int = 0,
    decide: str | None = None,
    worth: Share = 0.1,
    max_years: int | None = 10_000,
    dask: str | None = None,
    max_time: str | None = None,
    horizon: str = HORIZON,
    settings: Sequence[str] = (),
    out: Path | str | None = None,
    force: bool = False,
    long_split_brain: str = "60s",
    fresh_start: bool = False,
) -> Comparison:
    """Compare designs by fault tolerance and annual downtime.

    The single faults that distinguish the designs are printed first. Then all designs are simulated
    with the same fault sequence (common random numbers). Pass several profiles to see whether the
    ranking depends on the profile.

    ``--years`` simulates whole years instead of single incidents. ``--decide downtime`` adds years
    until one design has significantly less downtime, or the difference is too small to matter. The
    exit code is 1 if ``--max-years`` is reached first.

    Args:
        designs: two or more designs: YAML files, or names from ``sengu list``.
        profile: one or more profiles; by default the one that matches the designs' sites.
    """
    from sengu.experiments.api.arguments import ArgumentError, as_list
    from sengu.experiments.api.design_input import choose_profile_name
    from sengu.experiments.api.planning import StudyRequest
    from sengu.experiments.api.studies import build_execution, simulate_designs
    from sengu.experiments.commands.compare.answer import build_comparison
    from sengu.experiments.commands.compare.single_faults import FaultContrast

    if len(as_list(designs)) < 2:
        raise ArgumentError("", "a comparison needs two designs; use sengu run for a single one")

    is_guessed = profile is None
    if profile is None:
        profile = choose_profile_name(designs, settings)

    execution = build_execution(workers, dask, max_time)
    request = StudyRequest(
        years=years,
        seed=seed,
        horizon=horizon,
        settings=settings,
        fresh_start=fresh_start,
        long_split_brain=long_split_brain,
        decide=decide,
        worth=worth,
        max_years=max_years,
    ).choose_method()

    faults = FaultContrast()
    result, notes = simulate_designs(
        designs, profile, request, execution, out, force=force, before_start=faults.simulate
    )
    return build_comparison(result, notes, faults, is_profile_guessed=is_guessed)

"""`sengu.run` and `sengu.compare`, and their commands."""

from collections.abc import Sequence
from functools import partial
from pathlib import Path

from sengu.experiments.api.argument_types import Output, Share
from sengu.experiments.commands.base.question import FileOption, ViewOption, question
lazy from sengu.experiments.api.arguments import ArgumentError, as_list
lazy from sengu.experiments.api.design_types import DesignLike, ProfileLike
lazy from sengu.experiments.commands.base.designs import load_designs
lazy from sengu.experiments.commands.base.planning import StudyRequest
lazy from sengu.experiments.commands.base.profile_choice import choose_profile_name
lazy from sengu.experiments.commands.base.studies import build_execution, simulate_designs
lazy from sengu.experiments.commands.compare.contrast import FaultContrast
lazy from sengu.experiments.commands.compare.single_faults import contrast_faults
lazy from sengu.experiments.commands.run.answer import Comparison, Results
lazy from sengu.experiments.commands.run.promises import read_slo
lazy from sengu.experiments.commands.run.running import run_designs
lazy from sengu.experiments.commands.run.site_losses import describe_site_losses


@question(
    examples=(
        "sengu run deck-redis deck-full --profile cloud-2015 --out results",
        "sengu run deck-redis deck-full --profile cloud-2015 --decide downtime",
        "sengu run my-design.yaml --profile evidence-2026 --slo 99.95%",
    ),
    also=("simulate", "start"),
    prints=(ViewOption("--all", "Print all numbers.", "details"),),
)
def run(
    designs: DesignLike | Sequence[DesignLike],
    profile: ProfileLike | Sequence[ProfileLike] | None = None,
    *,
    years: int | None = None,
    seed: int = 0,
    workers: int = 0,
    horizon: str | None = None,
    precision: Share | None = None,
    metrics: Sequence[str] = ("downtime",),
    max_years: int | None = 100_000,
    out: Path | str | None = None,
    force: bool = False,
    decide: str | None = None,
    worth: Share = 0.1,
    dask: str | None = None,
    max_time: str | None = None,
    slo: Share | None = None,
    at_most: Share = 0.01,
    per: str = "month",
    settings: Sequence[str] = (),
    long_split_brain: str = "60s",
    fresh_start: bool = False,
) -> Results:
    """Estimate a year: downtime, split-brain risk, lost writes.

    Single incidents are simulated, and years are drawn from them. With ``--years``, whole years
    are simulated instead. All designs meet the same faults, with any number of workers.

    Args:
        designs: one or more names, paths or objects, or a mapping from names to designs.
        profile: one or more profiles; by default the one that matches the designs' sites.
        years: simulate this many whole years, instead of using the annual model. With
            ``precision`` or ``decide``, it is the minimum.
        seed, workers, horizon, settings: random seed; processes; the length of a run; overrides.
        precision, metrics: sample until each metric's mean has this relative error (0.05 is 5 %).
            A coarse one, such as 0.2, stops at a smaller sample.
        max_years, max_time: limits for ``precision`` and ``decide``.
        out, force: a directory to save the results in; overwrite its contents.
        decide, worth: run until it is clear which design has less downtime, split-brain or
            writes-lost; differences below this share count as a tie.
        dask: the address of a Dask scheduler, or ``"local"`` to start one on this machine.
        slo, at_most, per: an SLO such as 0.9995; the share of periods that may miss it; and its
            period, month or year.
        long_split_brain: the duration above which a split brain counts towards split-brain risk.
        fresh_start: start every year from the initial state, instead of in ten-year service lives.

    Raises SpecError for an invalid file, ValueError for another invalid argument, or StudyError.
    """
    target = read_slo(slo, at_most, per)
    execution = build_execution(workers, dask, max_time)
    request = StudyRequest(
        years=years,
        seed=seed,
        horizon=horizon,
        settings=settings,
        fresh_start=fresh_start,
        long_split_brain=long_split_brain,
        precision=precision,
        metrics=metrics,
        decide=decide,
        worth=worth,
        max_years=max_years,
    )
    return run_designs(designs, profile, request, execution, slo=target, out=out, force=force)


@question(
    examples=("sengu compare deck-redis deck-redis-never-moved --profile cloud-2015",),
    also=("diff", "rank"),
    writes=(
        FileOption(
            "--figure FILE", "Draw the result: .png, .svg or .pdf.", "_draw", Output.PICTURE
        ),
    ),
    prints=(
        ViewOption("--all", "Print all single faults, settings and paired differences.", "details"),
    ),
)
def compare(
    designs: Sequence[DesignLike],
    profile: ProfileLike | Sequence[ProfileLike] | None = None,
    *,
    years: int | None = None,
    seed: int = 0,
    workers: int = 0,
    precision: Share | None = None,
    metrics: Sequence[str] = ("downtime",),
    decide: str | None = None,
    worth: Share = 0.1,
    max_years: int | None = 10_000,
    dask: str | None = None,
    max_time: str | None = None,
    horizon: str | None = None,
    settings: Sequence[str] = (),
    out: Path | str | None = None,
    force: bool = False,
    long_split_brain: str = "60s",
    fresh_start: bool = False,
    slo: Share | None = None,
    at_most: Share = 0.01,
    per: str = "month",
) -> Comparison:
    """Compare designs by fault tolerance and annual downtime.

    A scorecard shows an incident and an average year of each design, and the faults that differ.
    All designs meet the same faults (common random numbers). Pass several profiles to see whether
    the ranking depends on the profile.

    ``--years`` simulates whole years instead of single incidents. ``--decide downtime`` enlarges
    the sample until one design has significantly less downtime, or the difference is too small to
    matter.

    Args:
        designs: two or more designs: YAML files, or names from ``sengu list``.
        profile: one or more profiles; by default the one that matches the designs' sites.
    """
    if len(as_list(designs)) < 2:
        raise ArgumentError("", "a comparison needs two designs; use sengu run for a single one")

    target = read_slo(slo, at_most, per)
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
        precision=precision,
        metrics=metrics,
        decide=decide,
        worth=worth,
        max_years=max_years,
    ).choose_method()

    loaded = load_designs(designs, settings)
    faults = FaultContrast()
    result, notes = simulate_designs(
        designs,
        profile,
        request,
        execution,
        out,
        force=force,
        before_start=partial(contrast_faults, faults, loaded),
    )
    site_losses = [*describe_site_losses(target, result.study, execution)]
    return Comparison(
        result, notes, faults, slo=target, site_losses=site_losses, is_profile_guessed=is_guessed
    )

"""`sengu.faults` and ``sengu faults``: FMEA by fault injection, and the search for chains."""

from collections.abc import Mapping, Sequence
from inspect import unwrap
from typing import Any, overload

from sengu.experiments.api.argument_types import Output
from sengu.experiments.commands.base.question import FileOption, ViewOption, question
lazy from sengu.experiments.api.arguments import ArgumentError, make_conflict_error
lazy from sengu.experiments.api.design_types import DesignLike, ProfileLike
lazy from sengu.experiments.api.designs import Design
lazy from sengu.experiments.commands.faults.answer import FaultChanges, Faults, tabulate_faults
lazy from sengu.experiments.commands.faults.search.answer import FaultChains
lazy from sengu.experiments.commands.faults.search.command import find_chains
lazy from sengu.experiments.estimate.size_limit import refuse_large_design
lazy from sengu.experiments.spec.catalogue import split_overrides

LASTS = "30min"


def _run_command(
    design: DesignLike, profile: ProfileLike | None, *, settings: Sequence[str], **options: Any
) -> Any:
    """Refuse a design before any trial, if it is too large for the year that would be printed."""
    has_other_mode = any(options[name] is not None for name in ("against", "max_down", "find"))
    if not (has_other_mode or options["pairs"]):
        design_settings, _ = split_overrides(settings)
        design = Design.of(design, design_settings)
        settings = [setting for setting in settings if setting not in design_settings]
        refuse_large_design(design.name, design.spec)

    return unwrap(faults)(design, profile, settings=settings, **options)


@overload
def faults(
    design: DesignLike,
    profile: ProfileLike | None = None,
    *,
    against: None = None,
    max_down: str | None = None,
    pairs: bool = False,
    lasts: str = LASTS,
    trials: int | None = None,
    seed: int = 0,
    workers: int = 0,
    dask: str | None = None,
    settings: Sequence[str] = (),
    no_fixes: bool = False,
) -> Faults: ...


@overload
def faults(
    design: DesignLike,
    profile: ProfileLike | None = None,
    *,
    against: DesignLike,
    max_down: str | None = None,
    pairs: bool = False,
    lasts: str = LASTS,
    trials: int | None = None,
    seed: int = 0,
    workers: int = 0,
    dask: str | None = None,
    settings: Sequence[str] = (),
) -> FaultChanges: ...


@overload
def faults(
    design: DesignLike,
    profile: ProfileLike | None = None,
    *,
    find: str,
    depth: int | None = None,
    budget: int | None = None,
    threshold: str | int | None = None,
    seed: int = 0,
    workers: int = 0,
    dask: str | None = None,
    settings: Sequence[str] = (),
) -> FaultChains: ...


@question(
    command=_run_command,
    examples=(
        "sengu faults deck-full",
        "sengu faults deck-full --profile evidence-2026",
        "sengu faults new.yaml --against old.yaml --max-down 60s",
        "sengu faults patroni-3-sites --find lost-writes",
    ),
    also=("fail", "chaos"),
    takes_configs=True,
    typed={
        "against": "--against DESIGN",
        "max_down": "--max-down TIME",
        "lasts": "--lasts TIME",
        "dask": "--dask ADDRESS",
        "profile": "--profile PROFILE",
        "find": "--find HARM",
        "depth": "--depth N",
        "budget": "--budget N",
        "threshold": "--threshold AMOUNT",
    },
    prints=(ViewOption("--all", "Print all findings, faults or chains.", "everything"),),
    writes=(
        FileOption("--csv FILE", "Write a table with one row for each fault.", "csv"),
        FileOption(
            "--figure FILE", "Draw the result: .png, .svg or .pdf.", "figure", Output.PICTURE
        ),
    ),
)
def faults(
    design: DesignLike,
    profile: ProfileLike | None = None,
    *,
    against: DesignLike | None = None,
    max_down: str | None = None,
    pairs: bool = False,
    lasts: str = LASTS,
    trials: int | None = None,
    seed: int = 0,
    workers: int = 0,
    dask: str | None = None,
    settings: Sequence[str] = (),
    find: str | None = None,
    depth: int | None = None,
    budget: int | None = None,
    threshold: str | int | None = None,
    no_fixes: bool = False,
) -> Faults | FaultChanges | FaultChains:
    """See what happens when each part of a design fails.

    Each host, process, link and site fails in turn. The worst faults are listed first, with fixes.
    With ``--find``, search instead for the shortest chain of faults with a given impact.

    Args:
        design: a name from ``sengu list``, or a YAML file.
        profile: the failure rates that rank the findings, and give a chain its frequency; by
            default those that fit the design's sites. With ``--max-down`` or ``--against``, its
            other kinds of fault count too.
        against: the design before a change. Show only what is better or worse now.
        max_down: exit with code 1 if an outage is longer than this, or needs an operator. With
            ``--against``, only faults that got worse count, and a longer split brain or 1,000 more
            lost writes also fail the check. So does a failover that a restart of its manager now
            disarms.
        pairs: inject a second fault while a host, a site or a link is down.
        lasts: the time to repair each fault.
        trials: the number of trials per fault; by default 8, or 2 with ``--pairs``.
        seed, workers, settings: as for :func:`run`.
        dask: a Dask scheduler (tcp://..., or local) for the faults. Findings and fixes stay local.
        find: search for chains of faults that cause split-brain, lost-writes, or an outage that
            does not end. Exit with code 1 if one is found.
        depth: the maximum number of faults in a chain; by default 3.
        budget: the most chains to try; by default the single faults plus 1,000, at least 2,000.
        threshold: the largest impact to ignore; by default 10s of split brain, 50 lost writes, or
            an outage that ends within 10min of the last repair.
        no_fixes: skip the search for changes, which takes most of the time.

    Raises SpecError for an invalid design, and ValueError for any other invalid argument.
    """
    run_options: dict[str, Any] = {"seed": seed, "workers": workers, "dask": dask}
    search_options: dict[str, Any] = {"depth": depth, "budget": budget, "threshold": threshold}
    table_options: dict[str, Any] = {
        "pairs": pairs,
        "lasts": lasts,
        "trials": trials,
        "against": against,
        "max_down": max_down,
        "no_fixes": no_fixes,
    }
    _check_combination(find, search_options, table_options)

    if find is not None:
        return find_chains(
            design, find, profile=profile, settings=settings, **search_options, **run_options
        )
    return tabulate_faults(design, settings, profile, **table_options, **run_options)


def _check_combination(
    find: object,
    search_options: Mapping[str, object],
    table_options: Mapping[str, object],
) -> None:
    """Raise ArgumentError for an argument that has no effect in the selected mode."""
    for name, value in search_options.items():
        if value is not None and find is None:
            raise ArgumentError(name, "requires --find")

    if find is None:
        return

    for name, value in table_options.items():
        is_default = value in (None, False, LASTS)
        if not is_default:
            raise make_conflict_error("find", name)

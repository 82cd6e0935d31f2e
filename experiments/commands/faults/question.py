"""`sengu.faults` and ``sengu faults``: FMEA by fault injection, and the search for chains."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, overload

from sengu.experiments.api.argument_types import Output
from sengu.experiments.api.question import FileOption, question

if TYPE_CHECKING:
    from sengu.experiments.api.argument_types import DesignLike, ProfileLike
    from sengu.experiments.commands.faults.answer import FaultChanges, Faults, YearlyFaults
    from sengu.experiments.commands.faults.search.answer import FaultChains

LASTS = "30min"


@overload
def faults(
    of: DesignLike,
    *,
    against: None = None,
    max_down: str | None = None,
    pairs: bool = False,
    lasts: str = LASTS,
    trials: int | None = None,
    seed: int = 0,
    workers: int = 0,
    dask: str | None = None,
    profile: None = None,
    settings: Sequence[str] = (),
) -> Faults: ...


@overload
def faults(
    of: DesignLike,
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
    of: DesignLike,
    *,
    profile: ProfileLike,
    seed: int = 0,
    workers: int = 0,
    dask: str | None = None,
    settings: Sequence[str] = (),
) -> YearlyFaults: ...


@overload
def faults(
    of: DesignLike,
    *,
    find: str,
    depth: int | None = None,
    budget: int | None = None,
    threshold: str | int | None = None,
    profile: ProfileLike | None = None,
    seed: int = 0,
    workers: int = 0,
    dask: str | None = None,
    settings: Sequence[str] = (),
) -> FaultChains: ...


@question(
    examples=(
        "sengu faults deck-full",
        "sengu faults deck-full --profile evidence-2026",
        "sengu faults new.yaml --against old.yaml --max-down 60s",
        "sengu faults patroni-3-sites --find lost-writes",
    ),
    also=("fail", "chaos"),
    typed={
        "against": "--against DESIGN",
        "max_down": "--max-down TIME",
        "lasts": "--lasts TIME",
        "profile": "--profile PROFILE",
        "find": "--find HARM",
        "depth": "--depth N",
        "budget": "--budget N",
        "threshold": "--threshold AMOUNT",
    },
    writes=(
        FileOption("--csv FILE", "Write a table with a row a fault.", "csv"),
        FileOption(
            "--figure FILE",
            "Draw it: .png, .svg or .pdf.",
            "figure",
            Output.PICTURE,
            not_with="profile",
        ),
    ),
)
def faults(
    of: DesignLike,
    *,
    against: DesignLike | None = None,
    max_down: str | None = None,
    pairs: bool = False,
    lasts: str = LASTS,
    trials: int | None = None,
    seed: int = 0,
    workers: int = 0,
    dask: str | None = None,
    profile: ProfileLike | None = None,
    settings: Sequence[str] = (),
    find: str | None = None,
    depth: int | None = None,
    budget: int | None = None,
    threshold: str | int | None = None,
) -> Faults | FaultChanges | YearlyFaults | FaultChains:
    """See what happens when each part of a design fails.

    Each host goes down, hangs and is cut off; each process dies, is restarted and hangs; each site
    is lost; and so on, one at a time. The worst comes first, and a command draws it.

    With ``--find``, search instead for the shortest chain of faults that causes a harm.

    Args:
        of: a name as in ``sengu list``, or a YAML file.
        against: the design before a change: show only what is better or worse now.
        max_down: exit code 1 if users wait longer for service after a fault, or for an operator.
            With ``--against``, only faults that are worse now count, also if two masters accept
            writes for longer, or 1,000 acknowledged writes more are lost.
        pairs: try a second fault while a host, a site or a path is down.
        lasts: how long it takes to repair what has failed.
        trials: at how many moments each fault is tried; by default 8, and 2 with ``--pairs``.
        seed, workers, dask, settings: as for :func:`run`.
        profile: say instead what each fault costs a year: how often it comes by this profile, times
            what one of them brings. With ``--find``: the rates by which chains are estimated.
        find: search for chains of faults that cause split-brain, lost-writes, or an outage that
            does not end. Exit code 1 if one is found.
        depth: the most faults in a chain; by default 3.
        budget: the most chains to try; by default 2,000, or all single faults and 1,000 more.
        threshold: how much harm is ignored. By default 10s of split brain, 50 lost writes, and an
            outage that ends within 10min of the last repair.

    Raises SpecError for a design that is not sound, ValueError for any other argument.
    """
    from sengu.experiments.commands.faults.answer import answered, estimate_yearly_faults

    how: dict[str, Any] = {"pairs": pairs, "lasts": lasts, "trials": trials}
    run: dict[str, Any] = {"seed": seed, "workers": workers, "dask": dask}
    scope: dict[str, Any] = {"depth": depth, "budget": budget, "threshold": threshold}
    _check_combination(find, profile, scope, how | {"against": against, "max_down": max_down})
    if find is not None:
        from sengu.experiments.commands.faults.search.command import find_chains

        return find_chains(of, find, profile=profile, settings=settings, **scope, **run)
    if profile is None:
        return answered(of, against, max_down, settings, **how, **run)
    return estimate_yearly_faults(of, profile, settings, seed, workers, dask)


def _check_combination(
    find: object, profile: object, of_search: Mapping[str, object], of_table: Mapping[str, object]
) -> None:
    """Raise ArgumentError for an argument that the chosen kind of answer would ignore."""
    from sengu.experiments.api.arguments import ArgumentError, make_conflict_error

    for name, value in of_search.items():
        if value is not None and find is None:
            raise ArgumentError(name, "is for --find, which is not given")
    for name, value in of_table.items():
        if value not in (None, False, LASTS) and (find is not None or profile is not None):
            raise make_conflict_error("profile" if find is None else "find", name)

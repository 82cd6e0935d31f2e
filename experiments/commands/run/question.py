"""`sengu.run` and `sengu.resume`, and their commands: many simulated years of designs."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from sengu.experiments.api.argument_types import Share
from sengu.experiments.api.question import ViewOption, question

if TYPE_CHECKING:
    from sengu.experiments.api.argument_types import DesignLike, ProfileLike, Script
    from sengu.experiments.commands.run.adjusted import Adjusted
    from sengu.experiments.commands.run.answer import Results


@question(
    examples=(
        "sengu run deck-redis deck-full --profile cloud-2015 --years 200 --out results",
        "sengu run deck-redis deck-full --profile cloud-2015 --decide downtime",
        "sengu run my-design.yaml --profile evidence-2026 --promise 99.95%",
    ),
    also=("simulate", "start"),
    prints=(ViewOption("--all", "Print all numbers.", "every_number"),),
)
def run(
    designs: DesignLike | Sequence[DesignLike],
    profile: ProfileLike | Sequence[ProfileLike],
    *,
    years: int | None = 100,
    seed: int = 0,
    workers: int = 0,
    horizon: str = "1y",
    precision: Share | None = None,
    metrics: Sequence[str] = ("downtime",),
    max_years: int | None = 100_000,
    out: Path | str | None = None,
    force: bool = False,
    decide: str | None = None,
    worth: Share = 0.1,
    dask: str | None = None,
    max_time: str | None = None,
    promise: Share | None = None,
    at_most: Share = 0.01,
    settings: Sequence[str] = (),
    long_split_brain: str = "60s",
    fresh_start: bool = False,
) -> Results:
    """Simulate many years: downtime, split brain, lost writes.

    Every design meets the same faults, so that they can be compared. The same seed gives the same
    numbers, whatever ``workers`` is. A study that is kept can be looked into, and gone on with.

    Args:
        designs, profile: one or several, by name, by path, or as objects.
        years: how many of each design; with ``precision`` or ``decide`` the least.
        seed, workers, horizon, settings: a whole number; processes; the length of a run; changes.
        precision, metrics: run until the mean of each metric is known so well (0.05: to 5 %).
        max_years, max_time: with ``precision`` or ``decide``, when to give up.
        out, force: a directory to keep the tables in; write to it whatever it holds.
        decide, worth: run until it is decided which design has less of it: downtime, split-brain or
            writes-lost; a difference below this share does not matter.
        dask: the address of a Dask scheduler to work on; ``"local"``: a new one on this machine.
        promise, at_most: an availability such as 0.9995, and the share of months that may break it.
        long_split_brain: split-brain risk is the probability of a year with a longer one.
        fresh_start: start every year from the design file. By default, ten consecutive years form
            a service life, in which moved masters and latent faults carry over.

    Raises SpecError for a design or profile that is not sound, StudyError for a study that could
    not be finished, and ValueError for any other argument.
    """
    from sengu.experiments.api.arguments import read_long_split_brain
    from sengu.experiments.api.studies import build_execution, simulate_designs
    from sengu.experiments.commands.run.answer import Results
    from sengu.experiments.commands.run.promises import add_site_losses, asked_of

    asked, how = asked_of(promise, at_most), build_execution(workers, dask, max_time)
    long_split_brain_s = read_long_split_brain(long_split_brain)
    goal: Any = {"precision": precision, "metrics": metrics, "max_years": max_years}
    goal |= {"decide": decide, "worth": worth}
    of: Any = {"years": years, "seed": seed, "horizon": horizon, "settings": settings}
    of["fresh_start"] = fresh_start
    lost: list[str] = []
    if asked is not None:
        of["first"] = partial(add_site_losses, lost, asked)
    result, notes = simulate_designs(designs, profile, how, out, force=force, **of, **goal)
    result.long_split_brain_s = long_split_brain_s
    return Results(result, notes, asked, lost)


@question(
    examples=("sengu resume results", "sengu resume results --promise 99.95%"),
    also=("continue",),
    typed={"directory": "DIR"},
    prints=(ViewOption("--all", "Print all numbers.", "every_number"),),
)
def resume(
    directory: Path | str,
    *,
    workers: int = 0,
    as_is: bool = False,
    dask: str | None = None,
    scripts: Script | Sequence[Script] = (),
    max_time: str | None = None,
    promise: Share | None = None,
    at_most: Share = 0.01,
    long_split_brain: str = "60s",
) -> Results:
    """Go on with an interrupted study, or show a finished one again.

    The result is the same as without the interruption. If another version of sengu began the study,
    some of its years are simulated again first. It goes on if they come out the same, and otherwise
    refuses and says what differs.

    Args:
        directory: a results directory, written by ``--out``.
        workers: processes; 0 means one for each processor.
        as_is: end the study with the runs that are there.
        dask: as for :func:`run`.
        scripts: the code of its scripts, the same as before, as for :func:`design`.
        max_time: a study that this has ended goes on if it is given more time.
        promise, at_most, long_split_brain: as for :func:`run`.

    Raises StudyRefused if there is none, the code of its scripts is not here, or this version of
    sengu gives other results than are there; StudyError if it could not be finished.
    """
    from sengu.experiments.api.arguments import read_long_split_brain
    from sengu.experiments.api.designs import load_scripts
    from sengu.experiments.api.studies import build_execution
    from sengu.experiments.commands.run.answer import resumed
    from sengu.experiments.commands.run.promises import asked_of
    from sengu.models.script.code import use_code

    asked, how = asked_of(promise, at_most), build_execution(workers, dask, max_time)
    long_split_brain_s = read_long_split_brain(long_split_brain)
    with use_code(load_scripts(scripts)):
        return resumed(Path(directory), how, asked, long_split_brain_s, as_is=as_is)


@question(examples=("sengu adjust results",), typed={"directory": "DIR"})
def adjust(directory: Path | str) -> Adjusted:
    """Get narrower intervals from the same years.

    Some simulated years had more faults, or longer ones, than usual. That is luck and not the
    design, and how much luck is known: it is subtracted. This helps most for split brain, and
    hardly for downtime. Percentiles and the worst years stay as they are.

    Args:
        directory: a results directory, written by ``--out``.
    """
    from sengu.experiments.commands.run.adjusted import Adjusted

    return Adjusted(Path(directory))

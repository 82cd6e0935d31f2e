"""`sengu.tune` and ``sengu tune``: recommend values for timeouts."""

from collections.abc import Iterable, Mapping, Sequence

from sengu.experiments.api.argument_types import Output
from sengu.experiments.commands.base.question import FileOption, question
lazy from sengu.experiments.api.design_types import DesignLike, ProfileLike
lazy from sengu.experiments.commands.base.design_input import DesignInput
lazy from sengu.experiments.commands.base.profile_choice import (
    choose_profile,
    report_guessed_profile,
)
lazy from sengu.experiments.commands.tune.answer import Tuning, tune_timeouts
lazy from sengu.experiments.spec.catalogue import split_overrides

Bounds = Mapping[str, float] | Sequence[str]
"""``{"writes-lost": 0}``, or texts such as ``"needless-failovers=1/year"``."""


@question(
    examples=(
        "sengu tune patroni.yml haproxy.cfg --patch tune.patch",
        "sengu tune my-design.yaml --at-most needless-failovers=1/year",
    ),
    also=("optimize", "optimise", "timeouts"),
    typed={
        "vary": "--vary NAME[=VALUE,VALUE]",
        "keep": "--keep NAME",
        "at_most": "--at-most WHAT=NUMBER/year",
    },
    writes=(
        FileOption(
            "--figure FILE", "Plot all candidates: .png, .svg or .pdf.", "figure", Output.PICTURE
        ),
        FileOption(
            "--patch FILE",
            "Write a patch that applies the values to your files.",
            "patch_text",
            of_files=True,
        ),
    ),
)
def tune(
    *files: DesignLike,
    profile: ProfileLike | None = None,
    vary: str | Sequence[str] | Mapping[str, Sequence[object]] = (),
    keep: str | Sequence[str] = (),
    at_most: Bounds | None = None,
    sites: Mapping[str, str] | None = None,
    versions: Mapping[str, str] | None = None,
    clients: Iterable[str] = (),
    places: Mapping[str, Sequence[str]] | None = None,
    seed: int = 0,
    workers: int = 0,
    settings: Sequence[str] = (),
) -> Tuning:
    """Recommend timeouts, and generate a patch for your configuration files.

    A short timeout restores service sooner after a real failure, but also replaces masters that
    were only briefly unreachable. sengu simulates candidate values on the same incidents. It
    reports the best values, their effect, and the fault rate at which other values would win.

    The exit code is 1 if no candidate meets the bounds given by ``--at-most``.

    Args:
        files: configuration files, or a design.
        profile: the faults and their rates; by default the one that matches the design's sites.
        vary: tune only this value: a timeout such as ``ttl``, or any design value with its
            candidates, such as ``sentinel.shop.quorum=2,3``.
        keep: leave this timeout unchanged.
        at_most: find the shortest outage within a limit such as ``needless-failovers=1/year`` or
            ``writes-lost=0``.
        sites, versions, clients, places: as for :func:`check`.
        seed: the same seed gives the same numbers.
        workers: the number of processes; 0 means one per processor.
        settings: overrides, each as ``path=value``; those of the profile start with ``profile.``

    Raises SpecError for an unreadable file or an invalid design, and ValueError for any other
    invalid argument.
    """
    for_design, for_profile = split_overrides(settings)
    design_input = DesignInput.of(files, sites, versions, for_design, clients, places=places)
    report_guessed_profile(design_input.design, profile)
    chosen_profile = choose_profile(design_input.design, profile, for_profile)
    return tune_timeouts(design_input, chosen_profile, vary, keep, at_most, seed, workers)

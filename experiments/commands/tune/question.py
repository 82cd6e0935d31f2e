"""`sengu.tune` and ``sengu tune``: which values to set for the time-outs."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import TYPE_CHECKING

from sengu.experiments.api.argument_types import Output
from sengu.experiments.api.question import FileOption, question

if TYPE_CHECKING:
    from sengu.experiments.api.argument_types import DesignLike, ProfileLike
    from sengu.experiments.commands.tune.answer import Tuning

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
            "--figure FILE", "Draw all choices: .png, .svg or .pdf.", "figure", Output.PICTURE
        ),
        FileOption(
            "--patch FILE",
            "Write a patch that puts the values into your files.",
            "patch_text",
            of_files=True,
        ),
    ),
)
def tune(
    *files: DesignLike,
    profile: ProfileLike | None = "evidence-2026",
    vary: str | Sequence[str] = (),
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
    """Find out which time-outs to set, in your own files.

    A short time-out brings users back sooner when something really dies, and replaces more masters
    that were only silent for a while. sengu tries values on single incidents, the same for all, and
    says which to set, what they change, and how often the network may fall silent until others are
    better.

    Exit code 1 of the command: no values keep a bound of ``--at-most``.

    Args:
        files: configuration files, or a design.
        profile: what goes wrong, and how often. None takes that for the sites and links of the
            design.
        vary: choose only this: a time-out such as ``ttl``, or any value of the design with those to
            try, such as ``sentinel.shop.quorum=2,3``.
        keep: leave this time-out as it is.
        at_most: find the shortest outage that keeps this bound: ``needless-failovers=1/year``,
            ``writes-lost=0``.
        sites, versions, clients, places: as for :func:`check`.
        seed: the same seed gives the same numbers.
        workers: processes; 0 means one for each processor.
        settings: values to change, each as ``path=value``; those of the profile begin with
            ``profile.``

    Raises SpecError for a file that cannot be read or a design that is not sound, ValueError for
    any other argument.
    """
    from sengu.experiments.api.design_input import DesignInput, choose_profile
    from sengu.experiments.commands.tune.answer import tuned
    from sengu.experiments.spec.catalogue import split_overrides

    for_design, for_profile = split_overrides(settings)
    given = DesignInput.of(files, sites, versions, for_design, clients, places=places)
    under = choose_profile(given.design, profile, for_profile)
    return tuned(given, under, vary, keep, at_most, seed, workers)

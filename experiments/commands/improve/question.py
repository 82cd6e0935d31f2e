"""`sengu.improve` and ``sengu improve``: recommend changes to a design."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from sengu.experiments.api.argument_types import Output, Price
from sengu.experiments.api.question import FileOption, question

if TYPE_CHECKING:
    from sengu.experiments.api.argument_types import DesignLike, ProfileLike
    from sengu.experiments.commands.improve.answer import Improvements


@question(
    examples=(
        "sengu improve my-design.yaml",
        "sengu improve my-design.yaml --host-costs 1200 --minute-costs 300",
    ),
    also=("advise", "recommend", "suggest"),
    takes_configs=True,
    typed={"host_costs": "--host-costs N", "minute_costs": "--minute-costs N"},
    writes=(
        FileOption(
            "--out DIR",
            "Write a design file for each helpful change.",
            "write",
            Output.FOLDER,
        ),
    ),
)
def improve(
    design: DesignLike,
    profile: ProfileLike | None = "evidence-2026",
    *,
    host_costs: Price = 0.0,
    minute_costs: Price = 0.0,
    seed: int = 0,
    workers: int = 0,
    settings: Sequence[str] = (),
) -> Improvements:
    """Find the changes that improve a design, and what they cost.

    sengu tries the usual remedies: another site for a witness, one more or one fewer server,
    synchronous commit, a watchdog, and so on. It reports the annual benefit and the costs of each.

    Args:
        design: a name from ``sengu list``, or a YAML file.
        profile: the failure rates. None selects the default for the design's sites and links.
        host_costs: the annual cost of a host, such as ``1200`` or ``1200 EUR``. With the cost of
            downtime, it shows whether a change pays for itself.
        minute_costs: the cost of a minute of downtime.
        seed: the same seed gives the same numbers.
        workers: the number of processes; 0 means one for each processor.
        settings: overrides, each as ``path=value``. Paths in the profile begin with ``profile.``

    Raises SpecError for an invalid design, and ValueError for any other invalid argument.
    """
    from sengu.experiments.api.design_input import choose_profile, report_guessed_profile
    from sengu.experiments.api.designs import Design
    from sengu.experiments.api.prices import read_prices
    from sengu.experiments.commands.improve.answer import find_improvements
    from sengu.experiments.spec.catalogue import split_overrides

    prices = read_prices(host_costs, minute_costs)
    for_design, for_profile = split_overrides(settings)
    loaded = Design.of(design, for_design)
    report_guessed_profile(loaded, profile)
    return find_improvements(
        loaded, choose_profile(loaded, profile, for_profile), prices, seed, workers, for_design
    )

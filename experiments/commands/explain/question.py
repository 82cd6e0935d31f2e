"""`sengu.explain` and ``sengu explain``: analyse the logs of a real outage."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING

from sengu.experiments.api.argument_types import Output
from sengu.experiments.api.question import FileOption, question

if TYPE_CHECKING:
    from sengu.experiments.api.argument_types import DesignLike
    from sengu.experiments.commands.explain.answer import Explanation


@question(
    examples=(
        "sengu explain *.log",
        "sengu explain logs/ config/ --out post-mortem.md --timeline outage.png",
    ),
    also=("postmortem", "post-mortem", "logs"),
    typed={"design": "--design DESIGN", "zone": "--zone ZONE", "trials": "--repeat N"},
    writes=(
        FileOption("--out FILE", "Write a draft post-mortem, as Markdown.", "post_mortem"),
        FileOption(
            "--timeline FILE",
            "Draw the worst incident: .png, .svg or .pdf.",
            "figure",
            Output.PICTURE,
        ),
        FileOption("--csv FILE", "Write a list of the outages for sengu learn.", "csv"),
    ),
)
def explain(
    *files: str | Path,
    design: DesignLike | None = None,
    zone: str | None = None,
    trials: int = 12,
    seed: int = 0,
    reading: Callable[[Path], object] = lambda _: None,
) -> Explanation:
    """Analyse the logs of an outage, and report the observed facts and the likely cause.

    Experimental. "Observed" cites a file and line for its statements, and gives lengths only as
    lower bounds. "Inferred" has hypotheses from heuristics: check them before you quote them.

    Pass the logs of all hosts as they are, rotated and compressed ones included: those of the data
    stores and their failover managers, of proxies, of systemd and of your application. Given the
    configuration files, sengu also simulates the hypotheses and recommends settings.

    Args:
        files: logs and configuration files, or their directories. Files are recognised by content.
        design: the design of the system, instead of configuration files.
        zone: the time zone of the report, such as Europe/Berlin. Default: the local time zone.
        trials: the number of simulated trials for estimating the typical length of the outage.
        seed: the same seed gives the same numbers.
        reading: a callback that receives each log before it is read.

    Raises SpecError for configuration files or a design that are invalid, OSError for a file that
    cannot be read, and ValueError for any other argument.
    """
    from sengu.experiments.commands.explain.answer import explain_files

    return explain_files(files, design, zone, trials, seed, reading)

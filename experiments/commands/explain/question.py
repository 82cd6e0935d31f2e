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

    Experimental. The "Observed" section cites a file and line for its statements, and gives
    durations only as lower bounds. The "Inferred" section lists hypotheses based on heuristics:
    check them before you quote them.

    Pass the unmodified logs of all hosts, including rotated and compressed files. Include the logs
    of data stores, failover managers, proxies, systemd and your application. If you also pass the
    configuration files, sengu simulates the hypotheses and recommends settings.

    Args:
        files: logs and configuration files, or their directories. Files are recognised by content.
        design: the design of the system, instead of configuration files.
        zone: the time zone of the report, such as Europe/Berlin. Default: the local time zone.
        trials: the number of simulated trials for estimating the typical length of the outage.
        seed: the same seed gives the same numbers.
        reading: a callback that receives the path of each log before it is read.

    Raises SpecError if a configuration file or the design is invalid, OSError if a file cannot be
    read, and ValueError if another argument is invalid.
    """
    from sengu.experiments.commands.explain.answer import explain_files

    return explain_files(files, design, zone, trials, seed, reading)

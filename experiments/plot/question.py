"""``sengu plot``: a figure of a study, as PNG or SVG."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

import typer

from sengu.experiments.cli.errors import Problem, reading
from sengu.experiments.cli.options import Directory
from sengu.experiments.cli.output import PICTURES, require_writable, writing
from sengu.experiments.spec.phrases import listed

_Kind = Annotated[str, typer.Argument(metavar="KIND", help="One of the figures above.")]
_Incident = Annotated[
    str | None, typer.Argument(metavar="ID", help="An incident, for timeline and names.")
]
_Files = Annotated[
    list[Path] | None,
    typer.Option(
        "--out",
        metavar="FILE",
        help="Where to write it: .png, .svg or .pdf. May be given several times. By default "
        "KIND.png.",
    ),
]
_Size = Annotated[
    str,
    typer.Option(
        "--size",
        metavar="NAME",
        help="slide, document (160 mm wide, with small letters), or another such as 120x80mm.",
    ),
]
_Designs = Annotated[
    list[str] | None,
    typer.Option("--design", metavar="NAME", help="Only this design. Also several times."),
]
_Profile = Annotated[
    str | None, typer.Option("--profile", metavar="NAME", help="Only this profile.")
]
_By = Annotated[
    str | None,
    typer.Option("--by", metavar="stage|cause", help="What the parts of a waterfall are."),
]
_Metric = Annotated[
    str | None,
    typer.Option(
        "--metric",
        metavar="NAME",
        help="Of what: downtime, split-brain or writes-lost. For heat also worst-year, "
        "false-failovers, missed-failovers, needless-failovers and pages; for convergence also "
        "availability and recovery-debt.",
    ),
]

_HELP = """Draw a figure of a study.

KIND is one of:

* `nines`: availability, downtime and harm of each design

* `ccdf`: how bad a year can get

* `waterfall`: where the downtime comes from, by stage or by cause

* `timeline`: one incident, second by second; by default the worst

* `tornado`: which value matters most; needs a sensitivity study

* `heat`: a metric over the two values of a sweep

* `pareto`: downtime against split brain, with the number of hosts

* `paired`: how two designs differ, year by year

* `convergence`: how the mean settles as years are added

* `names`: how long names had no address, a wrong one, or two

* `load`: how requests are spread over the instances of an application

Example: `sengu plot ccdf results --size document --out downtime.pdf`
"""


def register(app: typer.Typer) -> None:
    """Add the command to ``app``."""
    app.command(name="plot", help=_HELP)(plot)


def plot(
    kind: _Kind,
    directory: Directory,
    incident: _Incident = None,
    out: _Files = None,
    size: _Size = "slide",
    designs: _Designs = None,
    profile: _Profile = None,
    by: _By = None,
    metric: _Metric = None,
) -> None:
    """Draw a figure of a finished study, to each file of ``out``."""
    from sengu.experiments.figures.picture import place_of, save
    from sengu.experiments.figures.stored_study import Choice
    from sengu.experiments.run.figures import KINDS, figure_of

    if kind not in KINDS:
        from sengu.models.spec.quantities import did_you_mean

        hint = did_you_mean(kind, list(KINDS)) or f"; there are {', '.join(KINDS)}"
        raise Problem(f"there is no figure '{kind[:60]}'{hint}")
    for option, value, kinds in (
        ("ID", incident, ("timeline", "names")),
        ("--by", by, ("waterfall",)),
        ("--metric", metric, ("heat", "paired", "convergence")),
    ):
        if value is not None and kind not in kinds:
            raise Problem(f"{option} is for {listed(kinds)}; it has no effect on {kind}")
    paths = out or [Path(f"{kind}.png")]
    for path in paths:
        require_writable("--out", path, PICTURES)
    choice = Choice(tuple(designs or ()), profile, by, metric, incident)
    with reading("--size"):
        place = place_of(None, size)
    figure = figure_of(kind, directory, choice, place)
    for path in paths:
        with writing("--out", path):
            save(figure, path)
        typer.echo(f"wrote {path}")

"""``sengu FILE...``: a first look at configuration files or a design."""

from collections.abc import Mapping, Sequence
from pathlib import Path

from sengu.experiments.api.argument_types import Output, Share
from sengu.experiments.commands.base.question import question
lazy from sengu.experiments.api.arguments import as_list
lazy from sengu.experiments.api.design_types import DesignLike, ProfileLike
lazy from sengu.experiments.commands.assess.assessment import Assessment
lazy from sengu.experiments.commands.assess.computation import assess_design
lazy from sengu.experiments.commands.assess.request import AssessmentRequest
lazy from sengu.experiments.commands.base.design_input import DesignInput
lazy from sengu.experiments.commands.overview.answer import report_on
lazy from sengu.experiments.commands.run.promises import read_slo
lazy from sengu.experiments.spec.catalogue import split_overrides
lazy from sengu.experiments.spec.draft_location import DRAFT_NAME


@question(
    examples=(
        "sengu my-design.yaml",
        "sengu my-design.yaml my-profile.yaml",
        "sengu my-design.yaml --save improved.yaml --figure plan.png",
        "sengu my-design.yaml --set constraints.new-sites=0",
        "sengu my-design.yaml --slo 99.99% --json",
        "sengu patroni.yml haproxy.cfg",
    ),
    outputs={"out": Output.FILE, "save": Output.FILE, "figure": Output.PICTURE},
    typed={
        "out": "--out FILE",
        "save": "--save FILE",
        "figure": "--figure FILE",
        "everything": "--all",
    },
    without_name=True,
)
def look(
    *files: str,
    sites: Mapping[str, str] | None = None,
    versions: Mapping[str, str] | None = None,
    clients: Sequence[str] = (),
    places: Mapping[str, Sequence[str]] | None = None,
    out: Path | None = None,
    profile: ProfileLike | None = None,
    workers: int = 0,
    everything: bool = False,
    no_fixes: bool = False,
    save: Path | None = None,
    figure: Path | None = None,
    slo: Share | None = None,
    at_most: Share = 0.01,
    per: str = "month",
    as_json: bool = False,
    settings: Sequence[str] = (),
) -> Assessment | None:
    """Check and simulate a design or configuration files, on one screen.

    Prints errors, the annual figures, three findings, changes that help, and a
    table of the design without and with them. From configuration files, sengu
    builds a design and saves it in the current directory as my-design.yaml.

    Args:
        files: a design, configuration files or directories. Each profile among them is simulated,
            unless --profile is given.
        sites, versions, clients, places: as for :func:`check`.
        out: where to write the design that is made from configuration files.
        everything: explain each rule violation, and print all findings, faults and sources, and
            the lines that apply each fix.
        no_fixes: skip the search for changes, which takes most of the time.
        save: write the design with the recommended changes, and their warnings as comments.
            An existing file is replaced.
        figure: draw the scorecard of the design, a plan without purchases, and all steps:
            .png, .svg or .pdf.
        settings: overrides, each as ``path=value``; those of the profile start with ``profile.``
    """
    return report_on(
        files,
        sites=sites or {},
        versions=versions or {},
        clients=clients,
        places=places or {},
        out=out,
        profile=profile,
        workers=workers,
        everything=everything and not as_json,
        no_fixes=no_fixes,
        save=save,
        figure=figure,
        slo=None if slo is None else read_slo(slo, at_most, per),
        as_json=as_json,
        settings=settings,
    )


@question(examples=())
def assess(
    design: DesignLike | Sequence[str | Path],
    profile: ProfileLike | None = None,
    *,
    sites: Mapping[str, str] | None = None,
    versions: Mapping[str, str] | None = None,
    clients: Sequence[str] = (),
    places: Mapping[str, Sequence[str]] | None = None,
    workers: int = 0,
    no_fixes: bool = False,
    slo: Share | None = None,
    at_most: Share = 0.01,
    per: str = "month",
    settings: Sequence[str] = (),
) -> Assessment:
    """Return what ``sengu FILE`` prints: errors, annual figures, findings, faults and steps.

    Args:
        design: a design, or one or more configuration files or directories.
        profile: the failure rates; by default the profile that matches the design's sites.
        sites, versions, clients, places: as for :func:`check`.
        workers: the number of processes; 0 means one per processor.
        no_fixes: skip the search for steps, which takes most of the time.
        slo, at_most, per: as for :func:`run`; the scorecard then shows which steps meet it.
        settings: overrides, each as ``path=value``; those of the profile start with ``profile.``

    Raises SpecError for an invalid design, and ValueError for any other invalid argument.
    """
    target = read_slo(slo, at_most, per)
    for_design, for_profile = split_overrides(settings)
    loaded = DesignInput.of(as_list(design), sites, versions, for_design, clients, places=places)
    subject = loaded.design if loaded.deployment is None else loaded.design.named(DRAFT_NAME)
    request = AssessmentRequest.of(
        subject, profile, workers, for_profile, no_fixes=no_fixes, slo=target
    )
    return assess_design(request)

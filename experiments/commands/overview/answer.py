"""`sengu FILE`: read designs, profiles and configuration files, and assess each design.

Each part is printed as soon as it is known, so the simulator is imported only when needed.
"""

from collections.abc import Mapping, Sequence
from itertools import product
from pathlib import Path

from sengu.experiments.api.arguments import ArgumentError
from sengu.experiments.api.configs import reject_unused_options
from sengu.experiments.api.design_types import ProfileLike
from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.commands.assess.introduction import (
    format_design,
    format_files,
    wrap_description,
)
from sengu.experiments.commands.check.documents import (
    describe_profile,
    load_document,
)
from sengu.experiments.commands.overview.files import read_all, write_draft
from sengu.experiments.commands.overview.saving import require_one_result
from sengu.experiments.display.progress import emit, print_status
from sengu.experiments.estimate.size_limit import refuse_large_design
from sengu.experiments.spec.catalogue import split_overrides
from sengu.models.base.local_shell import quote
lazy from sengu.experiments.commands.assess.assessment import Assessment
lazy from sengu.experiments.commands.assess.request import AssessmentRequest
lazy from sengu.experiments.commands.overview.session import Outputs, show_assessment
lazy from sengu.experiments.commands.run.promises import SloRequest


def report_on(
    paths: Sequence[str],
    *,
    sites: Mapping[str, str],
    versions: Mapping[str, str],
    clients: Sequence[str],
    places: Mapping[str, Sequence[str]],
    out: Path | None,
    profile: ProfileLike | None,
    workers: int,
    everything: bool,
    no_fixes: bool,
    save: Path | None,
    figure: Path | None,
    slo: SloRequest | None,
    as_json: bool,
    settings: Sequence[str],
) -> Assessment | None:
    """Check the files, draft a design from them if necessary, and simulate each design.

    The arguments are those of `look`. A path may also be the name of a built-in design or profile.
    Returns the last assessment, if there is a design.
    """
    file_set = read_all(paths)
    configs = file_set.configs
    reject_unused_options(configs, sites, versions, clients, places)
    if out is not None and not configs:
        raise ArgumentError("out", "applies to configuration files, not to a design")

    documents = {path: load_document(path) for path in file_set.designs}
    for_design, for_profile = split_overrides(settings)
    designs = {
        path: Design.of(each, for_design)
        for path, each in documents.items()
        if isinstance(each, Design)
    }
    profiles = {path: each for path, each in documents.items() if isinstance(each, Profile)}
    design_count = len(designs) + bool(configs)

    simulated_profiles: list[ProfileLike | None] = [profile]
    if profiles and profile is None:
        simulated_profiles = list(profiles.values())
    has_one_result = design_count * len(simulated_profiles) == 1
    for flag, value in (("--slo", slo), ("--json", as_json), ("--figure", figure)):
        if value and not has_one_result:
            raise ArgumentError("files", f"{flag} needs one design and one profile")
    if settings and not design_count:
        raise ArgumentError("settings", "needs a design or configuration files")
    if save is not None:
        require_one_result(
            designs=design_count, profiles=len(simulated_profiles), no_fixes=no_fixes
        )

    for design in designs.values():
        refuse_large_design(design.name, design.spec)
        emit(*format_design(design.require_service(), everything=everything))
    _describe_profiles(
        profiles, design_count, is_replaced=profile is not None, everything=everything
    )

    sources = {path: [path] for path in designs}
    if configs:
        deployment = file_set.deployment(sites, versions, clients, places)
        emit(*format_files(deployment, everything=everything))
        for line in deployment.notes:
            print_status(line)
        draft_path, draft = write_draft(deployment, out, paths, save)
        designs[draft_path] = Design.of(draft, for_design)
        sources[draft_path] = [path for path in paths if path not in documents]

    assessment = None
    for (path, design), rates in product(designs.items(), simulated_profiles):
        request = AssessmentRequest.of(
            design, rates, workers, for_profile, no_fixes=no_fixes, everything=everything, slo=slo
        )
        outputs = Outputs(sources[path], save, figure, can_save=has_one_result)
        assessment = show_assessment(request, outputs)
    return assessment


def _describe_profiles(
    profiles: Mapping[str, Profile], design_count: int, *, is_replaced: bool, everything: bool
) -> None:
    """Describe the profiles among the files, and say if one is not simulated."""
    for path, given_profile in profiles.items():
        has_caveat = given_profile.assumptions or given_profile.spec.people is None
        if everything or has_caveat or not design_count:
            emit(wrap_description(describe_profile(given_profile)))
        if not design_count:
            print_status(f"to simulate it: sengu run DESIGN --profile {quote(path)}")
        elif is_replaced:
            print_status(f"{path} is not used, because --profile is given")

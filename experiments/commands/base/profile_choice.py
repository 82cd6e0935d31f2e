"""The profile of a command that was given none: the one that matches the sites of its designs."""

from collections.abc import Sequence

from sengu.experiments.api.design_types import DesignLike, ProfileLike
from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.commands.base.designs import load_designs
from sengu.experiments.display.progress import print_status_once
from sengu.experiments.spec.site_kinds import infer_site_kind
from sengu.experiments.text.estimates.assumed_rates import describe_profile_guess
from sengu.models.assembly.design.design import DesignSpec


def find_widest(designs: DesignLike | Sequence[DesignLike], settings: Sequence[str]) -> DesignSpec:
    """Return the design with the most sites."""
    specs = [design.spec for design in load_designs(designs, settings)]
    return max(specs, key=lambda spec: len(spec.sites))


def choose_profile_name(designs: DesignLike | Sequence[DesignLike], settings: Sequence[str]) -> str:
    """Return the name of the profile for the design with the most sites."""
    return infer_site_kind(find_widest(designs, settings)).profile


def choose_profile(
    design: Design, profile: ProfileLike | None, settings: Sequence[str] = ()
) -> Profile:
    """Load the profile; by default the one that matches the design's sites."""
    return Profile.of(
        infer_site_kind(design.spec).profile if profile is None else profile, settings
    )


def report_guessed_profile(design: Design, profile: ProfileLike | None) -> None:
    """Say on the command line that `choose_profile` guesses, if it does."""
    if profile is None:
        for text in describe_profile_guess([design.spec]):
            print_status_once(text)

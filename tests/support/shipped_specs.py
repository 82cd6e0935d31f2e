"""Cached shipped designs and profiles. Loading one takes as long as running a trial."""

from functools import cache
from typing import Final

from sengu.experiments.spec.catalogue import load_design, load_profile
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec

AS_MEASURED: Final = (
    "redis.foo.save=''",
    "redis.foo.restart=null",
    "sentinel.foo.restart=null",
    "applications.app.restart=null",
)
"""Overrides that make ``sentinel-2-hosts`` and ``sentinel-3-hosts`` match the measured clusters,
which had no persistence and no supervisor (``tests/fidelity/data/redis-real``).
"""


@cache
def design_of(name: str, sets: tuple[str, ...] = ()) -> DesignSpec:
    """Return a shipped design with overrides."""
    return load_design(name, sets)[1]


@cache
def profile_of(name: str) -> ProfileSpec:
    """Return a shipped profile."""
    return load_profile(name)[1]

"""The cache keys of an incident, and of a table of incidents.

That of an incident omits failure rates, so that a corrected rate still hits. That of a table has
them, because they decide which incidents are simulated.
"""

from collections.abc import Sequence
from functools import lru_cache
from typing import TYPE_CHECKING

from sengu.experiments.cache.keys import PROSE_FIELDS, hash_design, hash_spec, hash_value
from sengu.experiments.estimate.annual.sources import BOOTING_KINDS, IncidentSource
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.base.spec.cache import cache_per_design
lazy from sengu.experiments.estimate.annual.setup import Setup

if TYPE_CHECKING:
    from sengu.experiments.estimate.annual.incidents import Incident

_hash_history = lru_cache(maxsize=1024)(hash_value)


def make_incident_key(incident: Incident) -> object:
    """Return everything that the outcome of an incident depends on."""
    setup, subjects, history, *faults = incident
    return _make_setup_key(setup), subjects, _hash_history(history), faults


def make_table_key(setup: Setup, rates: Sequence[list[IncidentSource]], effort: object) -> object:
    """Return everything that steers the sampling of a table; ``effort`` says when it stops."""
    profile = hash_spec(setup.profile, omit=PROSE_FIELDS)
    return hash_design(setup.design), profile, setup.seed, list(rates), effort


def _make_setup_key(setup: Setup) -> object:
    return hash_design(setup.design), _hash_profile(setup.profile), setup.seed


@cache_per_design
def _hash_profile(profile: ProfileSpec) -> str:
    """Hash a profile. Rates affect an incident only by choosing what an at-boot fault follows."""
    has_boot_faults = any(fault.at_boot is not None for fault in profile.faults.values())
    faults = {}
    for name, fault in profile.scaled_faults.items():
        needs_rate = has_boot_faults and fault.fault in BOOTING_KINDS
        faults[name] = hash_spec(fault, omit=("source",) if needs_rate else ("source", "every"))
    rest = hash_spec(profile, omit=("faults", "scale", "extends", *PROSE_FIELDS))
    return hash_value((faults, rest))

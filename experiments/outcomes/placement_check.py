"""The run-time check of a placement: before any fault, clients must write to the moved master."""

from sengu.experiments.errors import StudyError
from sengu.experiments.outcomes.placements import Placement
from sengu.experiments.simulation.trials.trial import inspect_design
from sengu.models.assembly.design.design import DesignSpec


def check_placement(placement: Placement, unmoved: DesignSpec, moved: DesignSpec) -> None:
    """Raise StudyError if moving the masters has left a client behind.

    A client that misses the master in the unmoved design too is a flaw of the design, which its
    trials show.
    """
    for store, client in inspect_design(moved).misled_clients:
        if (store, client) not in inspect_design(unmoved).misled_clients:
            raise StudyError(
                f"cannot simulate the design {placement.premise}: {client} would not find the "
                f"master of {store}; this is a bug in sengu"
            )

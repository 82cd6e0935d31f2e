"""System descriptor for a user's script: labels and timeline lanes."""

from typing import Final

from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.system import HALTED, Fields, System


def _label_first_field(event: str, fields: Fields) -> str:
    return str(next(iter(fields.values())))


SCRIPT: Final = System(
    singular="script",
    plural="scripts",
    letter="X",
    role="a user script",
    name="script",
    faults=FaultCoverage(simulated="loss delay", unmodelled="slow fsync stall latent"),
    omits="A script's computations take no time. It sees only what it queries.",
    selector="scripts",
    lanes={
        "script": {
            "runs": "nominal",
            "has ended": "absent",
            **HALTED,
        },
        "address": {"has the address": "leading", "without it": "following"},
    },
    marks={"says": _label_first_field, "raised": _label_first_field},
)

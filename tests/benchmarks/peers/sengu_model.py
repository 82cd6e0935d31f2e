"""The benchmark of ``question.py`` in sengu, by `sengu.run` and its default, the annual model.

The nodes are three backends, of which two are needed to carry the load. sengu also simulates the
health checks of their proxy, so each fault costs some seconds that the exact answer lacks.
"""

from typing import Any, Final

import sengu
from tests.benchmarks.peers.question import MTBF_H, MTTR_H, YEAR_H, Estimate

DESIGN: Final = """\
hosts: {a: {site: lan, boot: 1s}, b: {site: lan, boot: 1s}, c: {site: lan, boot: 1s}, front: lan}
haproxy: {lb: [front]}
applications:
  web: {instances: [front], calls: {api: {request-rate: 150/s}}}
  api: {instances: [a, b, c], capacity: 100/s}
operator: {on-call: no}
"""
PROFILE: Final = f"""\
faults:
  wear: {{fault: down, on: [a, b, c], mtbf: {MTBF_H:g}h, mttr: {MTTR_H:g}h}}
"""


def ask(replications: int, seed: int) -> Estimate:
    """Estimate a year. The model chooses its own sample, so ``replications`` is unused."""
    return run(seed=seed)


def run(**options: Any) -> Estimate:
    """Call `sengu.run`, and derive a standard error from the width of its interval."""
    design, profile = sengu.parse_design(DESIGN), sengu.parse_profile(PROFILE)
    frame = sengu.run(design, profile, workers=1, **options).frame
    mean, low, high = (
        frame[f"downtime_min_per_year{end}"].item() / 60 / YEAR_H for end in ("", "_low", "_high")
    )
    return Estimate(mean, (high - low) / 2 / 1.96)

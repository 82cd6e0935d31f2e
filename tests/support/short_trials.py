"""Trials of a design that a test writes out in a few lines of YAML."""

from functools import cache

from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.spec.load import parse_spec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import from_seconds

PROXIED_REDIS = """
hosts: [a, b, c, lb, app]
redis: {shop: [a, b, c]}
sentinel: {shop: {processes: [a, b, c], down-after-milliseconds: 5s}}
haproxy: {lb: {hosts: [lb], listen: {shop: {of: shop, on-marked-down: shutdown-sessions}}}}
applications: {app: {instances: [app], stores: {shop: {write-rate: 100/s}}}}
"""


@cache
def parse_design(text: str, sets: tuple[str, ...] = ()) -> DesignSpec:
    """Return the design in ``text``, with ``--set`` overrides."""
    return parse_spec(text, "design.yaml", DesignSpec, sets)


def run_faults(
    text: str, *faults: str, until_s: float, sets: tuple[str, ...] = (), replication: int = 0
) -> Trial:
    """Run one trial of the design in ``text``."""
    design = parse_design(text, sets)
    script = parse_script(design, faults)
    return run_trial(TrialConfig(design, script, from_seconds(until_s), 0, replication))


def downtime_s(trial: Trial) -> float:
    """Return the time for which the service was down."""
    return trial.class_seconds().get("down", 0.0)

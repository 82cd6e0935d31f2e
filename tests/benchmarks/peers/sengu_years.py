"""The benchmark of ``question.py`` in sengu, by `sengu.run` with whole years."""

from tests.benchmarks.peers.question import Estimate
from tests.benchmarks.peers.sengu_model import run


def ask(replications: int, seed: int) -> Estimate:
    """Simulate ``replications`` years."""
    return run(years=replications, seed=seed)

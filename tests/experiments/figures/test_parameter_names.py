"""Figures name settings in words."""

from __future__ import annotations

from sengu.experiments.figures.parameter_names import name_distinctly


def test_paths_become_distinct_names() -> None:
    """If this fails, a figure would show a path, or one label for two settings."""
    names = {
        "consul.services.cache.check.interval": "Consul check interval",
        "profile.faults.host-crash.every.mean": "MTBF of host-crash",
        "host-crash.mtbf.shape": "shape of the host-crash distribution",
        "sentinel.foo.quorum": "sentinel foo quorum",
        "sentinel.bar.quorum": "sentinel bar quorum",
    }
    assert name_distinctly(names) == [*names.values()]

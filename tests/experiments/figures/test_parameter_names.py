"""Figures name settings in words."""

from __future__ import annotations

from sengu.experiments.figures.parameter_names import name_distinctly, reword_title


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


def test_a_title_uses_the_names_of_the_axes() -> None:
    """If this fails, the title and the axes would name a setting differently."""
    title = "Downtime falls as a goes from 1 to 3 (with b=2)"
    reworded = "Downtime falls as the quorum goes from 1 to 3 (crew: 2)"
    assert reword_title(title, {"a": "quorum", "b": "crew"}) == reworded

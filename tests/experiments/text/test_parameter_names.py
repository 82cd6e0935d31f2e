"""Figures name settings in words."""

from sengu.experiments.text.parameter_names import name_distinctly, name_swept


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


def test_a_setting_is_named_if_the_first_design_lacks_its_block() -> None:
    """If this fails, the axis of a sweep that begins with `never` would be labelled "every"."""
    designs = {
        "every=never": {"operator": {"swaps": None}},
        "every=30d": {"operator": {"swaps": {"every": "30d"}}},
    }
    assert name_swept({"designs": designs, "points": []}, ["every"]) == {
        "every": "time between switchovers"
    }

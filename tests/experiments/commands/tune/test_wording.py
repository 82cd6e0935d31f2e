"""The sentences of ``sengu tune`` agree with its trials."""

from types import SimpleNamespace

import pytest

from sengu.experiments.commands.tune import wording


@pytest.mark.parametrize(
    ("waits_s", "expected"),
    [((20, 20, 34), "20 s, up to 34 s (currently 34 s)."), ((34, 34, 34), "34 s (unchanged).")],
)
def test_an_outage_is_unchanged_only_if_its_median_is_too(monkeypatch, waits_s, expected):
    """A shorter outage would be called unchanged, because its longest trial is."""

    def measured(waits_s):
        return SimpleNamespace(waits_s=waits_s, wait_s=waits_s[1], mean_of=lambda harm: 0.0)

    monkeypatch.setattr(wording, "format_mean", lambda result, harm: "0")
    monkeypatch.setattr(wording, "describe_values", lambda *results: "a timeout")
    choices = {wording.CURRENT: measured((34, 34, 34)), wording.BEST: measured(waits_s)}
    assert wording.describe_result([], choices, None)[1].endswith(expected)

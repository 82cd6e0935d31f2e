"""The levels of evidence at the end of an answer."""

import sengu
from sengu.experiments.text.evidence import describe_unmeasured


def test_only_a_model_that_was_never_measured_gets_a_caution() -> None:
    """If this fails, a model that was never measured would look as reliable as one that was."""
    assert [*describe_unmeasured(sengu.design("mysql-orchestrator").spec)] == [
        "Caution: sengu was never compared with measurements of ProxySQL."
    ]
    assert not [*describe_unmeasured(sengu.design("sentinel-2-hosts").spec)]

"""The levels of evidence at the end of an answer."""

import sengu
from sengu.experiments.api.evidence import describe_evidence


def test_models_are_grouped_by_their_evidence() -> None:
    """If this fails, a model that was never measured would look as reliable as one that was."""
    text = describe_evidence(sengu.design("mysql-orchestrator").spec)
    assert (
        "MySQL (predicted); Orchestrator, client libraries (fitted); ProxySQL (source only)" in text
    )

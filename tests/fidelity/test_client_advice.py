"""Check that every client setting that ``sengu check`` recommends was tested on the real client."""

import pytest

from sengu.models.application.clients import CLIENTS
from sengu.models.application.drivers import DRIVERS, find_driver_name
from tests.validation.real_programs.client_advice import (
    CASES,
    ONE_ADDRESS,
    Advice,
    check_recovery,
    get_advice,
)

URLS = ("postgresql://", "mysql://", "redis://")
ADVICE_BY_CASE = {key: get_advice(case.text, case.client, case.file) for key, case in CASES.items()}


def find_untested_advice(advice: Advice, *, tested: tuple[str, ...]) -> list[str]:
    """Return the recommendations that no trial covers."""
    return [
        sentence for sentence in advice.sentences if not sentence.startswith((*tested, ONE_ADDRESS))
    ]


@pytest.mark.parametrize("key", CASES)
def test_each_recommendation_was_tested_verbatim(key: str) -> None:
    """If this fails, users are advised to use a setting that was never tested."""
    applied, sentences = CASES[key].takes, ADVICE_BY_CASE[key].sentences
    assert not find_untested_advice(ADVICE_BY_CASE[key], tested=applied)
    assert all(any(sentence.startswith(text) for sentence in sentences) for text in applied)


@pytest.mark.parametrize("key", CASES)
def test_the_advice_improves_recovery(key: str) -> None:
    """If this fails, the advice breaks a client, or does not help when its server falls silent."""
    fact = check_recovery(key)
    assert fact.holds, fact.text


@pytest.mark.parametrize(
    ("url", "client"),
    [
        (url, client)
        for url in ("postgresql://", "mysql://", "redis://")
        for client in CLIENTS
        if find_driver_name(url, client)
    ],
)
def test_each_client_has_its_own_trial(url: str, client: str) -> None:
    """If this fails, ``--client`` prints the advice for another client."""
    # Ruby refuses a URL with several hosts.
    for hosts in ("db1", "db1,db2") if client != "activerecord" else ("db1",):
        advice = get_advice(f"URL={url}app@{hosts}/shop", client)
        same = {
            key
            for key, other in ADVICE_BY_CASE.items()
            if other.client.lower() == advice.client.lower()
        }
        tested = tuple(text for key in same for text in CASES[key].takes)
        assert not find_untested_advice(advice, tested=tested), advice


def test_each_driver_has_a_trial_or_needs_no_advice() -> None:
    """If this fails, a new driver has advice that was never tested."""
    tested = {advice.driver for advice in ADVICE_BY_CASE.values()}
    generic = {name for name in DRIVERS if name.endswith("://") or not DRIVERS[name].source}
    without_advice = {"npgsql", "go-redis", "redis-rb", "Jedis", "pgbouncer"}
    assert DRIVERS.keys() - tested - generic == without_advice

"""The rules for configuration files also apply to designs."""

import json
from random import Random

import pytest

import sengu
from sengu.experiments.api.configs import check_design
from tests.support.config_advice_cases import ADVICE, design
from tests.support.random_designs import as_text, random_design
from tests.support.short_trials import run_faults

OF_FILES_ALONE = (
    *("member-named-twice", "no-socket-timeout", "timeout-in-milliseconds", "takes-any"),
    *("nopreempt-without-effect", "no-answer-timeout", "no-connect-timeout"),
    *("begins-a-new-cluster", "router-knows-no-primary"),
)
"""What a design cannot say: it names each host once, has the time-outs that it means, begins in
the steady state, and its Router always asks the group."""


@pytest.mark.parametrize("name", [name for name in ADVICE if not name.startswith(OF_FILES_ALONE)])
def test_a_design_has_the_weak_points_of_its_files(name: str) -> None:
    """Two Sentinels that are an error in sentinel.conf are also an error in its design."""
    rule, advice = name.partition(",")[0], ADVICE[name]
    before = {finding.rule.name for finding in check_design(design(advice.files))}
    after = {
        finding.rule.name for finding in check_design(design({**advice.files, **advice.write}))
    }
    assert rule in before
    assert rule not in after


def test_a_finding_names_the_line_of_the_design() -> None:
    """If this fails, users could not tell which of several groups a finding refers to."""
    found = [
        finding
        for finding in sengu.check("deck-full")
        if finding.rule.name == "too-few-sentinels-left"
    ]
    lines = sengu.Design.of("deck-full")._document.text.splitlines()
    assert [lines[finding.breach.mark.line - 1].strip() for finding in found] == ["quorum: 2"] * 2


def test_durations_in_a_design_keep_their_unit() -> None:
    """An interval of one second is not read as 11 days, and triggers no false warning."""
    files = {
        "patroni.yml": "scope: shop\netcd3: {hosts: 'a:2379,b:2379,c:2379'}\n",
        "haproxy.cfg": "defaults\n timeout connect 4s\n timeout check 3s\nlisten shop\n"
        " option httpchk GET /primary\n default-server inter 3s fastinter 1s fall 3 port 8008\n"
        " server a 192.0.2.11:5432 check\n server b 192.0.2.12:5432 check\n",
    }
    rules = {finding.rule.name for finding in check_design(design(files))}
    assert "proxy-slower-than-lease" not in rules


@pytest.mark.filterwarnings("ignore:Patroni requires", "ignore:advert-int")
def test_any_design_can_be_checked() -> None:
    """An option or a system that the rules do not know does not abort the check."""
    checked = 0
    for seed in range(60):
        try:
            made = sengu.parse_design(as_text(random_design(Random(seed))))
        except sengu.SpecError:
            continue
        check_design(made)
        checked += 1
    assert checked > 30


WRITABLE, POWER_OFF = "make-new-master-writable", "power-off-old-master"
UNAPPLIED = {"apply-mysql-promotion-after-master-failover": "no"}


@pytest.mark.parametrize(
    ("rule", "read_only", "manager", "options", "hook"),
    [
        ("promoted-slave-stays-read-only", "yes", "mysqlfailover", {}, {"exec-after": WRITABLE}),
        (
            *("promoted-slave-stays-read-only", "yes", "mysqlfailover", {}),
            {"exec-post-failover": [WRITABLE]},
        ),
        (
            *("promotion-not-applied", "yes", "orchestrator", UNAPPLIED),
            {"post-failover-processes": WRITABLE},
        ),
        (
            *("old-master-not-fenced", "no", "mysqlfailover", {}),
            {"exec-before": POWER_OFF, "fencing": {"power-control": "out-of-band"}},
        ),
        (
            *("old-source-starts-writable", "no", "orchestrator", {}),
            {"pre-failover-processes": POWER_OFF, "fencing": {"power-control": "out-of-band"}},
        ),
    ],
)
def test_a_hook_that_prevents_the_harm_silences_the_rule(
    rule: str, read_only: str, manager: str, options: dict[str, str], hook: dict[str, object]
) -> None:
    """If this fails, `check` would reject correct fencing, or accept a design without it."""
    place = {"host": "c"} if manager == "mysqlfailover" else {"hosts": ["c"]}
    for added in ({}, hook):
        document = {
            "hosts": ["a", "b", "c"],
            "mysql": {"db": {"master": "a", "slaves": ["b"], "read-only": read_only}},
            manager: {"db": {**place, **options, **added}},
            "applications": {"app": ["c"]},
        }
        rules = {finding.rule.name for finding in check_design(sengu.design(document))}
        trial = run_faults(json.dumps(document), "down a at 10s for 5min", until_s=600)
        writers = [server.address for server in trial.world.stores["db"].writable_masters]
        assert (rule not in rules) == (writers == ["mysql@b"]) == bool(added)

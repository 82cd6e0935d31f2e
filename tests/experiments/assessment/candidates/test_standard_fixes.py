"""Standard fixes: a readiness check, a track script that needs an answer, and quorum commit."""

import pytest

from sengu.experiments.api.designs import Design
from sengu.experiments.assessment.candidates.changes import candidate_fixes, proposed_changes
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.instructions import list_steps
from sengu.experiments.config_files.assembly.reading import parse_configs
from sengu.experiments.config_files.base.instructions import format_steps
from sengu.experiments.config_files.inputs.drafts.build import draft_yaml
from sengu.models.base.system import ProposedChange
from tests.support.short_trials import downtime_s, parse_design, run_faults

SITES = """
hosts: {a: east, b: west, c: west}
redis: {shop: {master: b, replicas: [a]}}
sentinel: {shop: {processes: [a, b, c]}}
applications: {web: {instances: [a, b], stores: [shop]}}
"""
PROXIES = """
hosts: [db1, db2, db3, lb1, lb2, app]
galera: {orders: [db1, db2, db3]}
haproxy:
  lb:
    hosts: [lb1, lb2]
    listen: {orders: {of: orders, check: httpchk, on-marked-down: shutdown-sessions}}
keepalived: {vip: {priority: {lb1: 101, lb2: 100}, track-script: {}}}
applications: {shop: [app]}
"""
BACKENDS = """
hosts: [x, y, w]
keepalived: {vip: [x, y]}
applications: {web: {instances: [w], calls: [api]}, api: [x, y]}
"""
PATRONI = """
hosts: [pg1, pg2, pg3, app]
postgresql: {orders: [pg1, pg2, pg3]}
patroni: {orders: {synchronous-mode: yes, postgresql: {use-pg-rewind: yes}}}
applications: {shop: [app]}
"""


def find_fixes(text: str, words: str, sets: tuple[str, ...] = ()) -> list[ProposedChange]:
    """Return the candidate fixes of an outage whose sentence has some words."""
    return [
        fix for fix in candidate_fixes(parse_design(text, sets), ["outage"]) if words in fix.text
    ]


@pytest.mark.parametrize(
    ("text", "fault", "words", "limit_s", "line"),
    [
        (SITES, "cut east-west", "readiness check", 9, "check inter 2s fall 3 rise 2"),
        (PROXIES, "hang haproxy@lb1", "needs an answer", 9, "monitor-uri /alive"),
        (BACKENDS, "hang api1@x", "needs an answer", 9, "only if api answers"),
        (PATRONI, "down pg2", "to quorum", 0, "synchronous_mode: quorum"),
    ],
    ids=["readiness", "haproxy", "backend", "quorum"],
)
def test_the_standard_fix_is_offered_and_works(
    text: str, fault: str, words: str, limit_s: int, line: str
) -> None:
    """If this fails, the usual fix is missing, does not end the outage, or has no lines."""
    (fix,) = find_fixes(text, words)
    before, after = (
        downtime_s(run_faults(text, f"{fault} at 60s", until_s=180, sets=sets))
        for sets in ((), fix.settings)
    )
    assert after <= limit_s < before - 10
    assert line in "\n".join(
        format_steps(list_steps(parse_design(text), parse_design(text, fix.settings)))
    )
    assert not find_fixes(text, words, fix.settings)


@pytest.mark.parametrize(
    ("text", "words", "setting"),
    [
        (PATRONI, "to quorum", "patroni.orders.version=3.3.2"),
        (PATRONI, "to quorum", "postgresql.orders.replicas=[pg2]"),
        (SITES, "readiness check", "applications.web.instances=[a]"),
    ],
    ids=["version", "one-replica", "one-instance"],
)
def test_a_fix_that_cannot_work_is_not_offered(text: str, words: str, setting: str) -> None:
    """If this fails, an operator is told to set a value that is ignored, or has no effect."""
    assert not find_fixes(text, words, (setting,))


def test_the_printed_track_script_is_read_back() -> None:
    """If this fails, the files with the fix are simulated as if they only looked for a process."""
    (fix,) = find_fixes(PROXIES, "needs an answer")
    after = parse_design(PROXIES, fix.settings)
    steps = list_steps(parse_design(PROXIES), after)
    monitor, script, tracking = ("\n".join(step.lines) for step in steps if step.lines)
    backend = "listen web\n bind :80\n server x x:80 check\n server y y:80 check\n"
    files = {}
    for host, priority in (("lb1", 101), ("lb2", 100)):
        files[f"{host}/etc/haproxy.cfg"] = backend + monitor
        files[f"{host}/etc/keepalived.conf"] = (
            f"{script}\nvrrp_instance VI {{\npriority {priority}\n{tracking}\n"
            "virtual_ipaddress {\n192.0.2.100\n}\n}"
        )
    configs = [*parse_configs(text, name) for name, text in files.items()]
    read = parse_design(draft_yaml(Deployment(configs))).keepalived["address"].track_script
    expected = after.keepalived["vip"].track_script["haproxy"]
    assert read["haproxy"].model_dump(exclude={"of"}) == expected.model_dump(exclude={"of"})


@pytest.mark.parametrize("name", ["patroni-2-sites", "deck-mysql", "sentinel-2-hosts"])
def test_each_proposed_change_is_valid(name: str) -> None:
    """A useful change would be dropped silently because the resulting design is invalid."""
    evaluator = FixEvaluator(Design.of(name), map)
    for change in proposed_changes(evaluator.design.spec):
        assert evaluator.variants.build(Scenario(change.settings)), change.text

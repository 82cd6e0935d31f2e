"""The commands that scripts can send to each kind of program."""

import json

import pytest

import sengu
from sengu.experiments.simulation.world.building import build_world
from sengu.models.script.code import Code, use_code
from sengu.sim.clock import NS_PER_S
from sengu.sim.engine import Kernel

CODE = """
import json

def own(host, asks):
    answers = []
    while True:
        for whom, what in json.loads(asks):
            try:
                answer = yield host.ask(whom, what)
            except OSError as error:
                answer = str(error)
            if len(answers) < len(json.loads(asks)):
                answers.append(answer)
                host.log(repr(answer))
        yield host.timeout(5)
"""


NOT_A_STANDBY = "postgresql@a: recovery is not in progress"
WEB = {"instances": ["a", "b"]}


def answers(stores: dict[str, object], asks: list[tuple[str, str]]) -> list[object]:
    """Return the replies that a script on host b receives, in order."""
    own = {"own": {"hosts": ["b"], "options": {"asks": json.dumps(asks)}}}
    rest = {"hosts": {"a": "east", "b": "west", "c": "middle"}, "applications": {"web": WEB}}
    with use_code([Code.from_text(CODE, "own.py")]):
        spec = sengu.design({**rest, **stores, "scripts": own}).spec
    # The audit engine detects a request that reads unobservable state.
    kernel = Kernel(engine="audit")
    world = build_world(spec, sengu.profile("no-faults").spec, kernel, traced=True)
    kernel.run_until(30 * NS_PER_S)
    logged = (record for record in world.trace.records if record.event == "says")
    return [eval(str(dict(record.fields)["text"])) for record in logged]


@pytest.mark.parametrize(
    ("stores", "expected"),
    [
        (
            {"redis": {"foo": ["a", "b"]}, "sentinel": {"foo": ["a", "b", "c"]}},
            {
                ("redis@a", "PING"): "PONG",
                ("redis@a", "role"): "master",
                ("redis@b", "INFO replication"): {
                    "role": "slave",
                    "master_host": "a",
                    "master_link_status": "up",
                },
                ("redis@a", "connect"): True,
                ("s1@a", "SENTINEL get-master-addr-by-name foo"): "a",
                ("a", "ping"): True,
                ("a", "systemctl is-active redis"): "active",
                ("redis@b", "REPLICAOF NO ONE"): "OK",
                ("redis@b", "ROLE"): "master",
            },
        ),
        (
            {
                "postgresql": {"orders": ["a", "b", "c"]},
                "patroni": {"orders": {"postgresql": {"use-pg-rewind": "yes"}}},
            },
            {
                ("postgresql@a", "SELECT pg_is_in_recovery();"): False,
                ("postgresql@a", "select count(*) from pg_stat_replication"): 2,
                ("patroni@a", "GET /primary"): 200,
                ("patroni@b", "GET /primary"): 503,
                ("etcd@a", "endpoint health"): True,
                ("etcd@b", "get /service/orders/leader"): "a",
                (
                    "postgresql@a",
                    "SELECT pg_promote()",
                ): NOT_A_STANDBY,
                ("patroni@b", "patronictl switchover --candidate b"): None,
            },
        ),
        (
            {"mysql": {"shop": ["a", "b"]}, "consul": ["a", "b", "c"]},
            {
                ("mysql@a", "SELECT @@read_only"): 0,
                ("mysql@a", "SHOW SLAVE STATUS"): None,
                ("consul@a", "kv put mine yes"): True,
                ("consul@a", "kv get mine"): "yes",
                ("localhost", "dig +short a.node.dc1.consul"): ("a",),
                ("web1@a", "GET /health"): 200,
                ("localhost", "write-hosts shop b"): None,
                ("mysql@b", "STOP SLAVE"): None,
                ("mysql@b", "RESET SLAVE ALL"): None,
                ("mysql@a", "CHANGE MASTER TO MASTER_HOST='b'"): None,
                ("mysql@b", "SHOW SLAVE STATUS"): None,
            },
        ),
    ],
)
def test_answers(stores: dict[str, object], expected: dict[tuple[str, str], object]) -> None:
    """If this fails, a script would receive a wrong reply."""
    assert dict(zip(expected, answers(stores, [*expected]), strict=True)) == expected

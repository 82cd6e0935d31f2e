"""A script is taken for idle only if its whole state repeats, also what no variable shows."""

from textwrap import indent

import pytest

import sengu
from sengu.experiments.simulation.world.building import build_world
from sengu.models.script.code import Code, use_code
from sengu.sim.clock import NS_PER_S
from sengu.sim.engine import Kernel

DESIGN = """\
hosts: [a, b]
redis: {shop: {master: a, replicas: [b], restart: null}}
applications: {web: {instances: [b], stores: [shop]}}
scripts: {main: b}
"""

WAIT = "yield host.timeout(2)"

FINITE = {
    "tuple": f"for _ in (2, 2, 2, 2, 2, 2, 2, 2): {WAIT}",
    "list": f"for _ in [1] * 8: {WAIT}",
    "string": f"for _ in 'aaaaaaaa': {WAIT}",
    "shadowed iter": f"iter = None\nfor _ in [1] * 8: {WAIT}",
    "nested": f"for _ in [[1] * 2] * 8:\n    for _ in _: {WAIT}",
    "delegation": f"def inner():\n    for _ in [1] * 8: {WAIT}\nyield from inner()",
    "generator expression": f"for _ in (1 for a in [[1] * 8] for b in a): {WAIT}",
    "library": f"import heapq\nfor _ in heapq.merge([1] * 8): {WAIT}",
    "bound method": f"pop = ([0] + [1] * 8).pop\nwhile pop(): {WAIT}",
    "operand": f"left = [8]\nwhile left != [0]: left.append((left.pop() - 1, ({WAIT}))[0])",
    "exception": (
        "def fail(n):\n"
        "    try: raise ValueError(n.pop())\n"
        f"    except ValueError:\n        {WAIT}\n        raise\n"
        "left = [8]\n"
        "while left != [0]:\n"
        "    try: yield from fail(left)\n"
        "    except ValueError as error: left.append(error.args[0] - 1)"
    ),
    "return value": (
        f"def less(n):\n    try: return n.pop() - 1\n    finally: {WAIT}\n"
        "left = [8]\n"
        "while left != [0]: left.append((yield from less(left)))"
    ),
    "context manager": (
        "import contextlib\n"
        "@contextlib.contextmanager\n"
        "def less(n):\n    value = n.pop()\n    yield\n    n.append(value - 1)\n"
        "left = [8]\n"
        f"while left != [0]:\n    with less(left): {WAIT}"
    ),
}

IDLE = {
    "loop": f"for _ in (2, 2, 2): {WAIT}",
    "handler": f"try: raise OSError\nexcept OSError: {WAIT}",
    "operands": f"known = 'None'\nif known != str(({WAIT})): host.log('changed')",
    "context manager": f"import contextlib\nwith contextlib.suppress(OSError): {WAIT}",
}


def simulate(body, engine, until_s):
    text = "def main(host):\n" + indent(body, "    ")
    with use_code([Code.from_text(text, "own.py")]):
        design = sengu.parse_design(DESIGN).spec
    kernel = Kernel(engine=engine)
    world = build_world(design, sengu.profile("no-faults").spec, kernel, traced=True)
    kernel.run_until(until_s * NS_PER_S)
    return world.trace.records, kernel.events


@pytest.mark.parametrize("body", FINITE.values(), ids=FINITE)
def test_a_finite_loop_over_equal_states_ends(body):
    """If this fails, a script would sleep for ever in a loop that only looks endless."""
    body += "\nhost.log('done')"
    records, _ = simulate(body, "fast", 60)

    assert [record.event for record in records].count("says") == 1
    assert records == simulate(body, "naive", 60)[0]


@pytest.mark.parametrize("body", IDLE.values(), ids=IDLE)
def test_an_ordinary_polling_loop_is_still_skipped(body):
    """If this fails, a year with such a script would take minutes."""
    _, events = simulate("while True:\n" + indent(body, "    "), "fast", 86_400)

    assert events < 500


def test_a_script_that_retries_three_times_promotes_the_replica():
    """If this fails, a failover of 6 s would read as an outage until an operator acts."""
    text = """
def main(host):
    while True:
        for pause in (2, 2, 2):
            yield host.timeout(pause)
            try:
                yield host.ask("redis@a", "PING")
                break
            except OSError:
                pass
        else:
            yield host.ask("redis@b", "REPLICAOF NO ONE")
            host.log("promoted")
            return
"""
    with use_code([Code.from_text(text, "own.py")]):
        design = sengu.parse_design(DESIGN)
    trace = sengu.inject(design, "kill redis@a at 60s", until="1h", trials=1).trace()

    [promoted_s] = trace.query("event == 'says'").time_s
    assert 64 <= promoted_s <= 66.1

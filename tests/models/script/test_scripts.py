"""User scripts: their requests, their lifecycle and their errors."""

import math
import random
from pathlib import Path

import pytest

import sengu
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.models.script import cpu_limit
from sengu.models.script.code import Code, CodeError, code_warnings, unused_code_warnings, use_code
from sengu.models.script.rounds import MAX_COMPARED_BYTES
from sengu.sim.clock import NS_PER_S
from sengu.sim.trace import Record

SHOP = """\
hosts: {a: east, b: west}
redis: {shop: [a, b]}
applications: {web: {instances: [a, b], stores: [shop]}}
scripts: {own: {hosts: [b], restart: 1s}}
"""

ENGINES = ("naive", "fast", "audit")


def run(code: str, *faults: str, engine: str = "fast", until_s: int = 100) -> list[Record]:
    """Run a script under these faults and return the trace."""
    with use_code([Code.from_text(code, "own.py")]):
        design = sengu.parse_design(SHOP).spec
    config = TrialConfig(design, parse_script(design, faults), until_s * NS_PER_S, engine=engine)
    return run_trial(config).world.trace.records


def logged(records: list[Record]) -> list[str]:
    return [str(dict(record.fields)["text"]) for record in records if record.event == "says"]


PROMOTER = """
def own(host):
    failures = 0
    while failures < 3:
        yield host.timeout(1)
        try:
            yield host.ask("redis@a", "PING")
            failures = 0
        except OSError as error:
            failures += 1
            host.log(f"{type(error).__name__} {error}")
    yield host.ask("localhost", "ping")
    yield host.ask("redis@b", "REPLICAOF NO ONE")
    host.log((yield host.ask("redis@b", "ROLE")))
"""


@pytest.mark.parametrize(
    ("fault", "expected"),
    [
        ("down a at 10s", "TimeoutError redis@a did not answer within 1 s"),
        ("cut a-b at 10s", "TimeoutError redis@a did not answer within 1 s"),
        ("hang redis@a at 10s", "TimeoutError redis@a did not answer within 1 s"),
        ("down redis@a at 10s", "ConnectionRefusedError redis@a refuses connections"),
        ("cut a-b at 10s refuse", "ConnectionRefusedError redis@a refuses connections"),
    ],
)
def test_silence_and_refusal_differ(fault: str, expected: str) -> None:
    """If this fails, a script could not distinguish a dead program from a dead host."""
    assert logged(run(PROMOTER, fault)) == [expected] * 3 + ["master"]


@pytest.mark.parametrize("engine", ENGINES)
def test_a_script_dies_and_starts_with_its_process(engine: str) -> None:
    """If this fails, a script would keep running on a host that is down, or never restart."""
    code = """
def own(host):
    host.log("begins")
    while True:
        yield host.timeout(7)
        host.log("goes on")
"""
    faults = ("kill own@b at 10s", "hang own@b at 20s for 20s", "down b at 50s for 5s")
    records = run(code, *faults, engine=engine, until_s=60)
    events = [record.event for record in records if record.entity == "own@b"]
    assert [event for event in events if event != "says"] == [
        "killed",
        "started",
        "hung",
        "resumed",
        "lost",
    ]
    assert logged(records).count("begins") == 2


def test_an_uncaught_os_error_ends_only_the_script() -> None:
    """If this fails, a failure of the simulated network would end the simulation."""
    code = """
def own(host):
    while True:
        yield host.timeout(1)
        yield host.ask("redis@a", "PING")
"""
    records = run(code, "down a at 10s")
    events = [record.event for record in records if record.entity == "own@b"]
    assert events[:3] == ["raised", "killed", "started"]


@pytest.mark.parametrize(
    ("code", "message"),
    [
        ("def own(host):\n    yield host.timeout(1)\n    oops", "own.py:3: NameError: name 'oops'"),
        ("def own(host):\n    return 1", "own.py: TypeError: the script never waits"),
        ("def own(host, x):\n    yield", "own.py: TypeError: own(): missing a required argument"),
        (
            'def own(host):\n    yield host.ask("redis@a", "PNIG")',
            "own.py:2: redis@a does not support 'PNIG'; did you mean 'PING'?",
        ),
        (
            'def own(host):\n    yield host.ask("redis@c", "PING")',
            "own.py:2: unknown host or process 'redis@c'; available: a, b, ",
        ),
        (
            "import sys\ndef own(host):\n    yield host.timeout(1)\n    sys.exit(3)",
            "own.py:4: SystemExit: 3 (in own@b)",
        ),
        (
            "def own(host):\n    yield host.timeout(1)\n    raise MemoryError",
            "own.py:3: MemoryError (in own@b)",
        ),
        (
            "def own(host):\n    host.end = 5\n    yield host.timeout(1)",
            "own.py: host.end is reserved by sengu",
        ),
        (
            "def own(host):\n    while True:\n        yield host.timeout(0)",
            "own.py:3: an endless loop",
        ),
    ],
)
def test_a_mistake_in_a_script_names_its_line(code: str, message: str) -> None:
    """If this fails, a script's author would get an internal error without a line number."""
    with pytest.raises(CodeError) as error:
        run(code, "down a at 10s")
    assert str(error.value).startswith(message)


def test_an_endless_loop_is_reported_with_its_location(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, the command would hang without saying where."""
    monkeypatch.setattr(cpu_limit, "CPU_LIMIT_S", 0.1)
    code = "def own(host):\n    yield host.timeout(1)\n    while True:\n        pass"
    with pytest.raises(CodeError, match=r"own\.py:[34]: an endless loop"):
        run(code, "down a at 9s")


def test_a_design_runs_no_code_by_itself() -> None:
    """If this fails, simulating someone else's design would run their code."""
    design = sengu.parse_design(SHOP)
    with pytest.raises(
        sengu.SpecError, match=r"pass the function own\(host\) with scripts='FILE\.py'"
    ):
        sengu.inject(design, "down a at 10s")
    with pytest.raises(sengu.SpecError, match="a design contains no code"):
        sengu.parse_design(SHOP.replace("restart: 1s", "code: own.py"))


def test_a_late_script_error_aborts_the_study(tmp_path: Path) -> None:
    """If this fails, a study would run for hours, with every year failing."""
    code = 'def own(host):\n    yield host.timeout(3600)\n    yield host.ask("redis@a", "PNIG")'
    (tmp_path / "own.py").write_text(code, encoding="utf-8")
    design = sengu.design(SHOP, scripts=tmp_path / "own.py")
    with pytest.raises(CodeError, match=r"own\.py:3: redis@a does not support 'PNIG'"):
        sengu.run(design, "no-faults", years=2, horizon="2h", workers=1)


REMEMBERS = """
import os, math

class State:
    failures = 0

{elsewhere}

def own(host):
    {place} = {kind}(0)
    while True:
        yield host.timeout(1)
        try:
            yield host.ask("redis@a", "PING")
        except OSError:
            {place} = {kind}(int({place}) + 1)
            if int({place}) == 5:
                host.log("five")
"""


@pytest.mark.parametrize(
    ("place", "kind"),
    [
        ("failures", "int"),
        ("host.failures", "int"),
        ("State.failures", "int"),
        ("own.failures", "int"),
        ("math.failures", "int"),
        ("os.environ['SENGU_TEST_FAILURES']", "str"),
        ("File.failures", "int"),
    ],
)
def test_state_is_preserved_wherever_a_script_stores_it(
    place: str, kind: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a promoter that counts in `host.failures` would take over ten minutes late."""
    monkeypatch.setenv("SENGU_TEST_FAILURES", "0")
    monkeypatch.setattr(math, "failures", 0, raising=False)
    file_backed = f"""
from pathlib import Path

class Kept(type):
    failures = property(
        lambda self: int(Path({str(tmp_path / "kept")!r}).read_text()),
        lambda self, value: Path({str(tmp_path / "kept")!r}).write_text(str(value)),
    )

class File(metaclass=Kept):
    pass
"""
    code = REMEMBERS.format(
        place=place, kind=kind, elsewhere=file_backed if "File" in place else ""
    )
    (five,) = (record for record in run(code, "down a at 60s") if record.event == "says")
    # A run begins with 30 s of warm-up.
    assert five.time_ns // NS_PER_S == 30 + 69


def test_random_numbers_in_a_script_follow_the_seed(capsys: pytest.CaptureFixture[str]) -> None:
    """The same command gives the same numbers, and prints no script output into JSON."""
    code = """
import random
from random import choice

def own(host):
    print("begins")
    yield host.timeout(1)
    host.log([random.random(), choice(range(99)), random.Random().random()])
    host.log([random.getrandbits(200), random.Random(5).random(), "a\\nb"])
"""
    first, second = logged(run(code, "down a at 9s")), logged(run(code, "down a at 9s"))
    assert first == second and len(set(first)) == 2
    assert str(random.Random(5).random()) in first[1]
    assert capsys.readouterr() == ("", "begins\nbegins\n")


def test_a_growing_state_is_not_compared_forever() -> None:
    """If this fails, a year of a script that appends the time each hour would take minutes."""
    code = """
seen = []

def own(host):
    while True:
        yield host.timeout(0.01)
        seen.append(host.now)
"""
    with use_code([Code.from_text(code, "own.py")]):
        design = sengu.parse_design(SHOP).spec
    world = run_trial(TrialConfig(design, (), 60 * NS_PER_S)).world
    compared = world.scripts["own@b"].rounds.compared_bytes
    assert MAX_COMPARED_BYTES < compared < 1.1 * MAX_COMPARED_BYTES


def test_suspicious_code_causes_warnings() -> None:
    """If this fails, a real sleep, a duplicate function or an unused file would go unreported."""
    own = Code.from_text("import time\ndef own(host):\n    time.sleep(1)\n    yield", "own.py")
    other = Code.from_text("def own(host):\n    yield\ndef more(host):\n    yield", "other.py")
    clock, name = code_warnings([own, other])
    assert clock.startswith("own.py:3: time.sleep() is not simulated")
    assert name == "own.py and other.py both define own; the first one is used"
    with use_code([own, other]):
        assert [*unused_code_warnings([own])] == ["own.py: no design has a script called own"]
        sengu.parse_design(SHOP)
        assert [*unused_code_warnings([own, other])] == []

"""consul-template against a fake catalogue."""

from collections.abc import Callable
from typing import Literal

import pytest

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.hosts_file import HostsFile
from sengu.models.base.hosts.process import Process
from sengu.models.consul_template.program import ConsulTemplate
from sengu.models.consul_template.spec import ConsulTemplateSpec, Version, WaitSpec
from sengu.models.consul_template.template import Entries, Line, render
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.distributions import Distribution, Fixed
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, state
from sengu.sim.trace import Trace

QueryState = Literal["answered", "error", "silent"]


class FakeCatalogue(Entity):
    """A catalogue that the test controls."""

    outcome: QueryState = state("answered")
    listed: Entries = state((("a", "a"),))
    offered: tuple[tuple[str, Entries], ...] = state(())

    def start_query(self) -> int:
        return 0

    def query_state(self, token: int) -> QueryState:
        return self.outcome

    def nodes(self) -> Entries:
        return self.listed

    def services(self) -> tuple[tuple[str, Entries], ...]:
        return self.offered


class TemplateWorld:
    """One host with consul-template, whose command takes ``command_s`` and exits with ``code``."""

    def __init__(
        self,
        version: Version = "0.10",
        *,
        wait: WaitSpec | None = None,
        fetch_s: float = 0.01,
        command_s: float = 0.1,
        supervisor: Distribution | None = None,
        settled: bool = True,
        seed: int = 1,
    ) -> None:
        self.kernel = Kernel(seed=seed)
        self.trace = Trace()
        self.host = Host(self.kernel, "a", self.trace, 250_000)
        self.catalogue = FakeCatalogue(self.kernel, "catalogue")
        self.file = HostsFile(self.kernel, "a")
        self.process = Process(
            self.kernel, "consul-template@a", self.host, supervisor=supervisor, boot=Fixed(20.0)
        )
        self.command_s, self.code = command_s, 0
        self.started: list[float] = []
        self.rank = self.kernel.claim_rank("command")
        spec = ConsulTemplateSpec(version=version, wait=wait, fetch_delay=Fixed(fetch_s))
        self.program = ConsulTemplate(
            self.process, spec, "dc1", self.catalogue, self._write, self._command
        )
        self.written: list[float] = []
        if settled:
            self.process.start()
            self.program.settle()
            self.written.clear()
        self.kernel.settle()

    def _write(self, lines: tuple[Line, ...]) -> bool:
        changed = self.file.write(lines)
        if changed:
            self.written.append(to_seconds(self.kernel.now))
        return changed

    def _command(self, ended: Callable[[int], None]) -> None:
        self.started.append(to_seconds(self.kernel.now))
        code, at_ns = self.code, self.kernel.now + from_seconds(self.command_s)
        self.kernel.call_at(at_ns, self.rank, lambda: ended(code))

    def run(self, seconds: float) -> None:
        self.kernel.run_until(self.kernel.now + from_seconds(seconds))

    def at(self, seconds: float, call: Callable[[], object]) -> None:
        rank = self.kernel.claim_rank(f"test/{seconds}")
        self.kernel.call_at(from_seconds(seconds), rank, call)

    def nodes(self, *names: str) -> None:
        self.catalogue.listed = tuple((name, name) for name in names)

    def nodes_at(self, seconds: float, *names: str) -> None:
        self.at(seconds, lambda: self.nodes(*names))

    def set_query_state(self, outcome: QueryState) -> None:
        self.catalogue.outcome = outcome

    def exits(self) -> list[tuple[float, dict[str, object]]]:
        return [
            (to_seconds(record.time_ns), dict(record.fields))
            for record in self.trace.records
            if record.event == "exit"
        ]


def test_a_change_is_rendered_after_the_fetch() -> None:
    """If this fails, a commit is not on disk after 5 to 50 ms, or the command does not run."""
    world = TemplateWorld(fetch_s=0.03)
    world.nodes_at(5.0, "a", "b")
    world.run(10.0)
    assert world.written == world.started == [pytest.approx(5.03)]
    assert world.program.rewrites == 1


def test_the_template_matches_slide_84() -> None:
    """If this fails, the file's names or their order differ from the talk's."""
    lines = render(
        (("a01", "a01"), ("foo-db-master", "db01")),
        (("bar-app", ()), ("foo-app", (("a01", "a01"), ("a02", "a02")))),
        "dc1",
    )
    assert lines == (
        ("a01", ("a01",)),
        ("a01", ("a01.node.dc1.consul",)),
        ("db01", ("foo-db-master",)),
        ("db01", ("foo-db-master.node.dc1.consul",)),
        ("a01", ("foo-app.service.dc1.consul",)),
        ("a02", ("foo-app.service.dc1.consul",)),
    )


def test_equal_contents_are_not_rendered() -> None:
    """If this fails, a change that leaves the file the same restarts dnsmasq."""
    world = TemplateWorld()
    world.catalogue.offered = (("foo-app", ()),)
    world.run(1.0)
    world.nodes_at(2.0, "a", "b")
    world.nodes_at(2.005, "a")
    world.run(10.0)
    assert world.written == []


def test_2015_retries_errors_every_5_s_forever() -> None:
    """If this fails, 0.10 gives up, retries faster, or touches the file meanwhile."""
    world = TemplateWorld()
    world.run(1.0)
    world.set_query_state("error")
    world.nodes("a", "b")
    world.run(86402.0)
    assert world.written == []
    assert world.process.alive
    # Retries occur at 1 s + k * 5 s.
    world.set_query_state("answered")
    world.run(10.0)
    assert world.written == [pytest.approx(86406.01)]


def test_a_hanging_query_is_not_retried() -> None:
    """If this fails, a hanging query is treated as a failed one."""
    world = TemplateWorld()
    world.set_query_state("silent")
    world.nodes("a", "b")
    world.run(7.3)
    world.set_query_state("answered")
    world.run(1.0)
    assert world.written == [pytest.approx(7.31)]


def test_new_versions_back_off_and_exit_after_12_attempts() -> None:
    """If this fails, 0.39 does not exit after about 304 s of errors, or has the wrong exit code."""
    world = TemplateWorld("0.39")
    world.run(1.0)
    world.set_query_state("error")
    world.run(1000.0)
    ((at_s, fields),) = world.exits()
    assert at_s == pytest.approx(1.0 + 303.75)
    # ``ExitCodeRunnerError`` of v0.39.1.
    assert fields == {"reason": "consul", "code": 14}
    assert not world.process.alive


def test_new_versions_reset_the_retries_after_a_success() -> None:
    """If this fails, the retry counter accumulates over unrelated outages."""
    world = TemplateWorld("0.39")
    world.set_query_state("error")
    world.run(300.0)
    world.set_query_state("answered")
    world.run(100.0)
    world.set_query_state("error")
    world.run(300.0)
    assert world.exits() == []


def test_a_start_without_consul_renders_nothing() -> None:
    """If this fails, a booting host wipes its hosts file while Consul is unavailable."""
    world = TemplateWorld(settled=False)
    world.file.write((("old", ("old",)),))
    world.set_query_state("error")
    world.process.start()
    world.run(100.0)
    assert world.file.lines == (("old", ("old",)),)
    world.set_query_state("answered")
    world.run(5.1)
    assert world.file.lines[0] == ("a", ("a",))


def test_nothing_is_rendered_before_every_query_is_answered() -> None:
    """If this fails, a start renders half a file: nodes without services."""
    world = TemplateWorld(settled=False)
    world.catalogue.offered = (("bar-app", (("b", "b"),)), ("foo-app", (("a", "a"),)))
    world.process.start()
    world.run(1.0)
    assert len(world.written) == 1
    assert len(world.file.lines) == 4


def test_a_restart_on_an_unchanged_catalogue_runs_no_command() -> None:
    """If this fails, each restart of consul-template restarts dnsmasq."""
    world = TemplateWorld(supervisor=Fixed(1.0))
    world.process.kill()
    world.run(5.0)
    assert world.process.alive
    assert world.started == []


def test_changes_pile_up_behind_the_command() -> None:
    """If this fails, a burst causes a restart for each change, or loses the last change."""
    world = TemplateWorld(command_s=2.0)
    for place in range(8):
        world.nodes_at(5.0 + 0.1 * place, "a", *(f"n{i}" for i in range(place + 1)))
    world.run(20.0)
    assert world.started == [pytest.approx(5.01), pytest.approx(7.01)]
    assert len(world.file.lines) == 2 * 9


@pytest.mark.parametrize(("version", "code"), [("0.10", 15), ("0.39", 14)])
def test_a_failed_command_ends_the_program(version: Version, code: int) -> None:
    """If this fails, consul-template survives a failed command, unlike any real version."""
    world = TemplateWorld(version, supervisor=Fixed(3.0))
    world.code = 1
    world.nodes_at(5.0, "a", "b")
    world.run(6.0)
    assert world.exits() == [(pytest.approx(5.11), {"reason": "command-failed", "code": code})]
    assert not world.process.alive
    world.run(10.0)
    # After the restart the file is up to date, so no command runs.
    assert world.process.alive
    assert len(world.started) == 1


def test_a_command_of_30_s_ends_the_program() -> None:
    """If this fails, a hanging restart blocks consul-template forever."""
    world = TemplateWorld(command_s=45.0)
    world.nodes_at(5.0, "a", "b")
    world.run(100.0)
    assert world.exits() == [(pytest.approx(35.01), {"reason": "command-timeout", "code": 15})]


def test_a_hung_program_renders_when_it_resumes() -> None:
    """If this fails, a paused program renders, or misses the change afterwards."""
    world = TemplateWorld()
    world.nodes_at(5.0, "a", "b")
    world.at(5.005, world.process.hang)
    world.run(50.0)
    assert world.written == []
    world.process.end_hang()
    world.run(1.0)
    assert world.written == [pytest.approx(50.0)]


# Quiescence ----------------------------------------------------------------------------------


def _wait(low_s: float, high_s: float | None = None) -> WaitSpec:
    high = None if high_s is None else from_seconds(high_s)
    return WaitSpec(min=from_seconds(low_s), max=high)


def test_2015_renders_an_isolated_change_at_once() -> None:
    """If this fails, 0.10 no longer counts its maximum wait from the last render."""
    world = TemplateWorld(wait=_wait(2.0, 8.0))
    world.nodes_at(100.0, "a", "b")
    world.nodes_at(103.0, "a", "b", "c")
    world.run(200.0)
    assert world.written == [pytest.approx(100.01), pytest.approx(105.01)]


def test_new_versions_wait_min_for_the_first_change() -> None:
    """If this fails, 0.39 renders an isolated change at once."""
    world = TemplateWorld("0.39", wait=_wait(2.0, 8.0))
    world.nodes_at(100.0, "a", "b")
    world.run(200.0)
    assert world.written == [pytest.approx(102.01)]


def test_new_versions_wait_at_most_four_times_min() -> None:
    """If this fails, constant changes delay a render forever, or `max` is not 4 times `min`."""
    world = TemplateWorld("0.39", wait=_wait(2.0))
    for place in range(10):
        world.nodes_at(100.0 + place, "a", *(f"n{i}" for i in range(place + 1)))
    world.run(200.0)
    assert world.written == [pytest.approx(108.01, abs=0.2), pytest.approx(111.01, abs=0.2)]


def test_there_is_no_quiescence_by_default() -> None:
    """If this fails, changes a few seconds apart are merged, unlike in either version."""
    for version in ("0.10", "0.39"):
        world = TemplateWorld(version, command_s=0.01)
        for place in range(5):
            world.nodes_at(100.0 + place, "a", *(f"n{i}" for i in range(place + 1)))
        world.run(200.0)
        assert world.program.rewrites == 5


def test_new_versions_leave_100_ms_between_fetches() -> None:
    """If this fails, 0.39 renders two changes of one view within 100 ms."""
    old, new = TemplateWorld("0.10", command_s=0.001), TemplateWorld("0.39", command_s=0.001)
    for world in (old, new):
        world.nodes_at(100.0, "a", "b")
        world.nodes_at(100.04, "a", "b", "c")
        world.run(200.0)
    assert old.written[1] - old.written[0] == pytest.approx(0.04)
    assert 0.1 <= new.written[1] - new.written[0] <= 0.12

"""Turn the difference between two designs into steps for the real programs.

The steps come from the designs, not from the proposal that changed them, so they name every setting
that a simulated result relied on.
"""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from itertools import groupby, product
from operator import attrgetter
from pathlib import PurePath
from pkgutil import resolve_name
from typing import Any, Final

from sengu.experiments.config_files.assembly.host_steps import (
    find_replaced_hosts,
    list_host_steps,
    list_program_steps,
)
from sengu.experiments.config_files.assembly.server_lists import list_update_steps
from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    MissingTextError,
    Path,
    Renderer,
    Step,
    Values,
    caution,
    load_renderer,
    phrase_in_words,
    read_duration,
    require,
)
from sengu.experiments.config_files.base.places import FilePlace, format_places
from sengu.experiments.config_files.base.targets import HostState, Target, identify
from sengu.experiments.spec.errors import Mark
from sengu.models.base.spec.quantities import file_key
lazy from sengu.experiments.config_files.assembly.deployment import Deployment
lazy from sengu.experiments.config_files.assembly.programs import PROGRAMS
lazy from sengu.experiments.config_files.base.programs import ConfiguredProgram
lazy from sengu.models.assembly.design.design import DesignSpec
lazy from sengu.models.base.spec.base import StrictModel
lazy from sengu.models.base.system import PlacedProgram
lazy from sengu.sim.distributions import Distribution

_SERVERS: Final = {
    "redis_cluster": "redis-server",
    **dict.fromkeys(("mysql", "galera", "group_replication"), "mysqld"),
}
"""The executables that are not named like their system's unit or process."""

_RESTART_POLICIES: Final = {
    "compose": ("in the services at {}, in place of any other restart", "restart: {}"),
    "deploy": ("under deploy.restart_policy at {}, which overrides restart", "condition: any"),
    "docker run": ("in the commands at {}, in place of any other", "--restart {}"),
    "ansible": ("in the tasks at {}, in place of any other", "restart_policy: {}"),
}
"""For each syntax, the place and line that start a container after a crash and at boot."""

# Source: that unit in Podman 4.3.1, and the release notes of 5.8.2, which add ``unless-stopped``.
_PODMAN_SERVICE: Final = (
    "podman-restart.service is enabled, or Podman starts no container at boot; without root, it "
    "is the user's own service, and needs loginctl enable-linger"
)

_BOOT_STATES: Final = {
    "always": "starts at boot: its unit is enabled, or its container has the restart policy always "
    "(with Podman, podman-restart.service is enabled too)",
    "after-crash": "starts at boot only after a crash of its host",
    "never": "does not start at boot",
}

_PROGRAMS: Final = (
    *("consul", "etcd", "kubernetes", "patroni", "cloudnative-pg", "postgresql", "redis"),
    *("sentinel", "redis-cluster", "mysql", "mysqlfailover", "orchestrator", "group-replication"),
    *("galera", "haproxy", "mysql-router", "proxysql", "keepalived", "vip-manager", "endpoint"),
    "names",
)

PACKAGES: Final = {
    **{block: block.replace("-", "_") for block in _PROGRAMS},
    "hosts-file": "resolver",
    "applications": "application",
}
"""The package of each block that has a renderer, in the order of the steps."""

NO_TEXT: Final = "sengu has no text for this change of"


def find_renderer(block: str) -> Renderer:
    """Return the renderer of a block of a design, such as ``redis-cluster``."""
    return load_renderer(PACKAGES[block])


def spell_option(path: Sequence[str], value: str) -> str:
    """Return the name and value of a design's option as its program reads them: ``ttl 20``.

    A value that the program cannot express is returned in words.
    """
    renderer, key = find_renderer(path[0]), (path[-1],)
    try:
        return (
            f"{renderer.name(key)} {', '.join(renderer.value(key, v) for v in value.split(', '))}"
        )
    except MissingTextError:
        return phrase_in_words(path[-1], value).replace(" to ", " of ")


def list_steps(
    before: DesignSpec,
    after: DesignSpec,
    deployment: Deployment | None = None,
    *,
    with_commands: bool = False,
) -> tuple[Step, ...]:
    """Return the warnings, lines and target states that turn one design into another.

    ``deployment`` has the files of the first design. ``with_commands`` is for `sengu tune`.
    """
    steps = [*list_host_steps(before, after)]
    changes = sorted(_list_changes(before, after), key=lambda item: [*PACKAGES].index(item[0]))
    for block, change in changes:
        _, options = change.split("restart", "start-at-boot", "kill-mode")
        restarts, _ = change.split("restart")
        program = _find_program(block) if deployment else None
        options = options._replace(
            deployment=deployment, program=program, with_commands=with_commands
        )
        renderer = _find_manager(after, block, change.name)
        try:
            steps += renderer.steps(options)
        except MissingTextError as error:
            steps.append(Step(f"{NO_TEXT} {block}: {error}"))
        programs = _list_all_programs(after, block, change.name)
        if any(restarts.values()) and "restart" in renderer.warnings:
            steps.append(renderer.warn_about("restart"))
        services = [*_list_container_steps(programs, change, deployment)]
        steps += services or _list_supervisor_steps(programs, restarts, change)
        if not services:
            steps += _list_unit_states(programs, change)
        supervisor = find_renderer(block).supervisor
        if supervisor and any(restarts.values()) and not (change.is_new or services):
            steps.append(supervisor)
        steps += _list_risks(find_renderer(block), change)

    steps += list_program_steps(before, after)
    steps += list_update_steps(before, after)
    steps += _list_operator_steps(before, after)
    return _merge(steps)


def _merge(steps: Iterable[Step]) -> tuple[Step, ...]:
    """Drop repeated steps, and join the lines of consecutive ones that have the same heading."""
    targets = defaultdict[Step, frozenset[Target]](frozenset)
    for step in steps:
        targets[step._replace(targets=frozenset())] |= step.targets

    merged = []
    for heading, group in groupby(targets, lambda step: step._replace(lines=())):
        same = [*group]
        lines = tuple(line for step in same for line in step.lines)
        stated = frozenset(target for step in same for target in targets[step])
        merged.append(heading._replace(lines=lines, targets=stated))
    return tuple(merged)


def _find_program(block: str) -> ConfiguredProgram | None:
    """Return the reader of a block's configuration files, if it has one."""
    return next((program for program in PROGRAMS if program.block == block), None)


def _find_manager(design: DesignSpec, block: str, name: str) -> Renderer:
    """Return the renderer of a block, or that of the program that writes its file."""
    for package in ("patroni", "cloudnative_pg"):
        if block == "postgresql" and name in getattr(design, package):
            module = f"sengu.experiments.config_files.programs.{package}.instructions"
            renderer: Renderer = resolve_name(f"{module}:SERVERS")
            return renderer
    return find_renderer(block)


def _list_changes(before: DesignSpec, after: DesignSpec) -> Iterator[tuple[str, BlockChange]]:
    """Yield each block that differs, or whose voters or servers move to another site."""
    old_specs = {place: spec for place, _, spec in before.blocks()}
    moved = find_replaced_hosts(before, after)
    for place, name, new in after.blocks():
        block, old = file_key(str(place[0])), old_specs.get(place)
        if block not in PACKAGES or (old is None and new is None):
            continue
        old_hosts, hosts = (
            Counter(program.host for program in _list_programs(design, block, name))
            for design in (before, after)
        )
        added = tuple(host for host in hosts if hosts[host] > old_hosts[host] or host in moved)
        removed = tuple(
            host for host in old_hosts if hosts[host] < old_hosts[host] or host in moved
        )
        values = _find_differences(old, new)
        if old and added:
            values = {**_find_host_settings(find_renderer(block), new, added, moved), **values}

        if values or added:
            change = BlockChange(
                name=name,
                values=values,
                version=str(getattr(new, "version", "")),
                hosts=tuple(hosts),
                added=added,
                removed=removed,
                old=old,
                new=new,
                design=after,
                path=f"{block}.{name}" if name else block,
            )
            yield block, change


def _find_host_settings(
    renderer: Renderer, spec: StrictModel, added: Collection[str], moved: Collection[str]
) -> Values:
    """Return the unchanged values that a new host lacks, even with the others' configuration.

    They belong to the host that it replaces, or to the operating system.
    """
    stated = spec.model_dump(mode="json", by_alias=True, exclude_defaults=True)
    values = {}
    for path, value in _walk(stated):
        is_of_replaced_host = len(path) > 1 and path[1] in added and path[1] in moved
        if path[0] in renderer.host_settings or is_of_replaced_host:
            values[path] = value
    return values


def _find_differences(old: StrictModel | None, new: StrictModel | None) -> Values:
    """Return the values that a block states anew, and the defaults of those that it drops."""
    stated_before, stated = (_flatten(spec, exclude_unset=True) for spec in (old, new))
    effective = _flatten(new, exclude_unset=False)
    paths = [
        path for path in {**stated, **stated_before} if stated.get(path) != stated_before.get(path)
    ]

    # A new section that states nothing, such as ``readiness-check: {}``, consists of its defaults.
    absent = {path for path, value in _flatten(old, exclude_unset=False).items() if value is None}
    empty = absent - {path[:-1] for path in stated}
    paths += [path for path in effective if path[:-1] in empty]
    return {path: effective.get(path) for path in paths}


def _flatten(spec: StrictModel | None, *, exclude_unset: bool) -> dict[Path, Any]:
    data = spec.model_dump(mode="json", by_alias=True, exclude_unset=exclude_unset) if spec else {}
    return dict(_walk(data))


def _walk(node: Mapping[str, Any], parent: Path = ()) -> Iterator[tuple[Path, Any]]:
    for key, value in node.items():
        if isinstance(value, dict) and key != "restart":
            yield from _walk(value, (*parent, key))
        else:
            yield (*parent, key), value


def _list_all_programs(design: DesignSpec, block: str, name: str) -> list[PlacedProgram]:
    """Return the programs of a block, with the agents that run on every host."""
    return [
        program
        for program in design.programs()
        if file_key(str(program.place[0])) == block and (not name or program.place[1] == name)
    ]


def _list_programs(design: DesignSpec, block: str, name: str) -> list[PlacedProgram]:
    """Return the programs of a block, without the agents that run on every host."""
    programs = _list_all_programs(design, block, name)
    return [program for program in programs if program.text] or programs


def _list_container_steps(
    programs: list[PlacedProgram], change: BlockChange, deployment: Deployment | None
) -> Iterator[Step]:
    """Yield the restart policy for those containers of a block that lack it."""
    restarts = bool(change.values.get(("restart",)))
    boots = change.values.get(("start-at-boot",)) == "always"
    if not (restarts or boots) or deployment is None or not programs:
        return

    system = programs[0].system
    executable = _SERVERS.get(system.name) or system.unit or system.process
    supervisions = [supervision for _, supervision in deployment.supervisions_of(executable)]
    targets = _list_supervised(programs)
    lacking = [each for each in supervisions if not each.delay or each.start_at_boot != "always"]
    for syntax, is_podman in product(_RESTART_POLICIES, (False, True)):
        own = (each for each in lacking if each.syntax == syntax and each.is_podman == is_podman)
        if marks := [each.line.mark for each in own]:
            yield from _write_policy(syntax, marks, targets, is_podman=is_podman)

    marks = [each.line.mark for each in supervisions if each.is_swarm]
    if marks and restarts:
        text = f"under deploy.restart_policy of the services at {_format_marks(marks)}; for Swarm"
        line = f"delay: {_format_restart(change.new, ('restart',))}"
        yield Step(text, (line,), PurePath(marks[0].source).name, targets=targets)


def _write_policy(
    syntax: str, marks: Sequence[Mark], targets: frozenset[Target], *, is_podman: bool
) -> Iterator[Step]:
    """Yield the line that makes an engine start some containers after a crash and at boot."""
    place, line = _RESTART_POLICIES[syntax]
    engine = "Podman" if is_podman else "Docker"
    policy = "always" if is_podman else "unless-stopped"

    text = f"{place.format(_format_marks(marks))}; needs new containers. {engine} chooses the delay"
    yield Step(text, (line.format(policy),), PurePath(marks[0].source).name, targets=targets)

    if is_podman:
        precaution = "with Podman, use the policy always, and enable podman-restart.service"
        yield require(_PODMAN_SERVICE, precaution=precaution)
    elif syntax in ("compose", "deploy"):  # Either engine runs these files.
        yield Step(f"with Podman, the policy must be always, and {_PODMAN_SERVICE}")


def _format_marks(marks: Iterable[Mark]) -> str:
    return format_places([FilePlace(mark.source, mark.line) for mark in marks])


def _list_unit_states(programs: list[PlacedProgram], change: BlockChange) -> Iterator[Step]:
    """Yield a changed start at boot, and a changed fate of a program's children."""
    for path, value in change.values.items():
        own = [program for program in programs if len(path) == 1 or path[0] == program.process]
        hosts = ", ".join(dict.fromkeys(program.host for program in own))
        if path[-1] == "start-at-boot" and own:
            yield require(f"on {hosts}, {own[0].system.singular} {_BOOT_STATES[str(value)]}")
        elif path[-1] == "kill-mode":
            yield require(f"on {hosts}, Patroni's systemd unit has KillMode={value}")


def _list_supervisor_steps(
    programs: list[PlacedProgram], restarts: Values, change: BlockChange
) -> Iterator[Step]:
    """Yield the systemd settings that restart a crashed program (systemd.service(5)).

    ``systemctl edit`` reloads systemd's configuration (systemctl(1)).
    """
    for path in (path for path, delay in restarts.items() if delay):
        own = [program for program in programs if path[0] in ("restart", program.process)]
        system = own[0].system
        unit = system.stops.strip("'*") or system.unit or system.process or "UNIT"
        hosts = ", ".join(dict.fromkeys(program.host for program in own))
        text = (
            f"in the systemd unit of {system.plural} on {hosts} (systemctl edit {unit}); "
            "needs no restart"
        )
        delay = () if change.is_new else (f"RestartSec={_format_restart(change.new, path)}",)
        lines = ("[Service]", "Restart=always", *delay)
        yield Step(text, lines, f"{unit}.service", targets=_list_supervised(own))


def _list_supervised(programs: Iterable[PlacedProgram]) -> frozenset[Target]:
    return frozenset(
        Target(HostState.SUPERVISED, identify(program), program.host) for program in programs
    )


def _format_restart(block: StrictModel, path: Path) -> str:
    """Return the delay at a path of a block, in a unit that systemd.time(7) has."""
    restart: Distribution = attrgetter(".".join(path).replace("-", "_"))(block)
    delay_s = restart.mean_s
    return f"{delay_s:g}s" if delay_s >= 1 else f"{1000 * delay_s:g}ms"


def _list_operator_steps(before: DesignSpec, after: DesignSpec) -> Iterator[Step]:
    """Yield the manual failovers that come with a first replica, or go with a failover manager."""
    old, new = (each.operator.promote_by_hand if each.operator else () for each in (before, after))
    for store in new:
        if store not in old:
            yield require(f"if the master of {store} is lost, an operator promotes a replica")
    for store in old:
        if store not in new:
            yield require(f"operators leave the failover of {store} to its manager")


def _list_risks(renderer: Renderer, change: BlockChange) -> Iterator[Step]:
    """Yield the harm of each shorter timeout that the simulation cannot show."""
    previous = _flatten(change.old, exclude_unset=False)
    for path, value in change.values.items():
        new_ns, old_ns = read_duration(value), read_duration(previous.get(path))
        if path[-1] in renderer.risks and new_ns and (not old_ns or new_ns < old_ns):
            yield caution(renderer.risks[path[-1]].format(value=value))

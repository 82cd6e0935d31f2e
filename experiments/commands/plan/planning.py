"""Build a plan from the input: choose the hosts, place the masters, collect prerequisites."""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from sengu.experiments.api.arguments import ArgumentError, as_list, read_choice, read_integer
from sengu.experiments.api.configs import check_configs
from sengu.experiments.api.designs import Design
from sengu.experiments.commands.base.design_input import DesignInput
from sengu.experiments.commands.plan.answer import Plan, PlanNotes
from sengu.experiments.commands.plan.command_rewriter import CommandRewriter
from sengu.experiments.commands.plan.host_directories import (
    is_red_hat,
    place_master,
    read_reported_masters,
)
from sengu.experiments.commands.plan.preparation import find_best_saving
from sengu.experiments.commands.plan.second_failures import find_second_failures
from sengu.experiments.commands.plan.strategies import CANDIDATE_POLICIES, search_strategies
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.programs.keepalived.reader import KEEPALIVED_FILES
from sengu.experiments.display.progress import show_progress
from sengu.experiments.outcomes.fault import strip_process
from sengu.experiments.phrases import join_first, join_words
from sengu.experiments.simulation.world.patch_days import build_maintenance
from sengu.experiments.simulation.world.planned_rounds import Work
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.system import System
from sengu.sim.distributions import Distribution, Fixed

_RESTART: Final[Distribution] = Fixed(1.0)
"""The assumed downtime of a program that restarts after an upgrade."""
_MAX_LISTED_FILES: Final = 20


def build_plan(
    design_input: DesignInput,
    paths: Sequence[Path],
    upgrade: str,
    hosts: str | Sequence[str],
    masters: str | Sequence[str],
    trials: int,
    seed: int,
) -> Plan:
    """Find the best rollout; ``paths`` are the directories and files that were read.

    If any hosts appear in the configuration files, all other hosts are skipped.
    """
    current, deployment = design_input.design, design_input.deployment
    copies = deployment.copies if deployment is not None else ()
    rewriter = CommandRewriter(current, deployment, red_hat=is_red_hat(paths))
    current, leader, notes = _place_current_masters(current, rewriter, paths, as_list(masters))
    design, managed = current.spec, _find_managed_hosts(current.spec)
    assumed, unmanaged = design.assumed_hosts, design.hosts.keys() - managed.keys()
    named = [
        read_choice("hosts", rewriter.host(host) or host, [*design.hosts])
        for host in as_list(hosts)
    ]
    for host in named:
        if host in managed:
            raise ArgumentError("hosts", f"{host} is managed by its provider, {managed[host]}")
    real = (unmanaged - assumed) | (unmanaged & {path.name for path in copies}) or unmanaged
    targets = named or sorted(real)
    if not targets:
        raise ArgumentError("", "all hosts of this design are managed by their providers")
    work = _define_work(design, upgrade, targets)
    _refuse_other_stores(design, work, upgrade)
    work = work._replace(leader=_assume_consul_leader(design, work, leader))
    trials, seed = read_integer("trials", trials, 1, 10_000), read_integer("seed", seed)
    with show_progress(0) as progress:
        counter = progress.make_counter(trials * (1 + len(CANDIDATE_POLICIES)))
        naive, best = search_strategies(design, work, trials=trials, seed=seed, on_finished=counter)
    target_hosts = dict.fromkeys(target.partition("@")[2] or target for target in work.targets)
    plan_notes = PlanNotes(
        title=paths[0].resolve().name if len(paths) == 1 and paths[0].is_dir() else current.name,
        leader=work.leader,
        skipped_hosts={
            host: managed.get(host, "")
            for host in design.hosts
            if not named and host not in targets
        },
        unknown_hosts=tuple(path.name for path in copies if not (named or rewriter.has_host(path))),
        assumed_hosts=frozenset(unmanaged - real - {*named}),
        note=_find_system(design, upgrade).upgrade_note if upgrade else "",
        saving=find_best_saving(current, work, best, seed=seed),
        faults=tuple(_list_config_errors(deployment, paths)) if deployment is not None else (),
        doubts=(
            *notes,
            *(_list_unread(deployment, notes) if deployment is not None else ()),
            *(design.provenance.doubts if design.provenance else ()),
        ),
    )
    second_failures = dict(find_second_failures(design, target_hosts))
    return Plan(current, naive, best, second_failures, rewriter, plan_notes)


def _refuse_other_stores(design: DesignSpec, work: Work, upgrade: str) -> None:
    """Raise ArgumentError if the work would stop a data store that the design lacks."""
    if design.provenance is None:
        return
    if upgrade:
        system = _find_system(design, upgrade)
        if not system.stores_data and not system.upgraded_with:
            return

    targets = set(map(strip_process, work.targets))
    for store in design.provenance.other_stores:
        if shared := [host for host in store.hosts if host in targets]:
            raise ArgumentError(
                "",
                f"cannot simulate {store.name} beside {join_words(design.used_stores)} on "
                f"{join_words(shared)}, so a runbook would stop it without a handover; "
                "use --host to plan only the other hosts",
            )


def _place_current_masters(
    design: Design, rewriter: CommandRewriter, paths: Sequence[Path], masters: Sequence[str]
) -> tuple[Design, str, list[str]]:
    """Move the masters to the hosts given by saved command output or by ``--master``.

    Also return the host of Consul's leader, if known, and a note for each file that was used.
    """
    leader, notes = "", {}
    for program, aliases, file in (
        report for directory in paths for report in read_reported_masters(directory)
    ):
        with suppress(ArgumentError):
            host = rewriter.host(*aliases)
            leader = host if program else leader
            design = design if program else Design.of(design, place_master(design.spec, host))
            notes[file] = f"{file} reports {host or aliases[0]} as the leader"
    for argument in masters:
        store, _, host = argument.rpartition("=")
        host = read_choice("masters", rewriter.host(host) or host, [*design.spec.hosts])
        if store == "consul" or not design.spec.stores:
            leader = read_choice("masters", host, _list_consul_servers(design.spec))
        else:
            design = Design.of(design, place_master(design.spec, host, store))
    return design, leader, [*notes.values()]


def _list_consul_servers(design: DesignSpec) -> list[str]:
    return sorted(design.consul.servers) if design.consul is not None else []


def _assume_consul_leader(design: DesignSpec, work: Work, reported: str) -> str:
    """Return the assumed host of Consul's leader, or "" if no Consul server stops."""
    stopping = [
        host for host in _list_consul_servers(design) if {host, f"consul@{host}"} & {*work.targets}
    ]
    return (
        reported
        if stopping and reported in _list_consul_servers(design)
        else "".join(stopping[-1:])
    )


def _list_config_errors(deployment: Deployment, paths: Sequence[Path]) -> Iterator[str]:
    """Yield the errors that `sengu check` finds in the configuration files."""
    errors = (
        finding for finding in check_configs(deployment.configs) if finding.rule.level == "error"
    )
    places = {finding.rule.title: finding.place for finding in reversed([*errors])}
    for title, place in reversed(places.items()):
        yield f"{title} ({place.removeprefix(f'{paths[0]}/') if len(paths) == 1 else place})"


def _list_unread(deployment: Deployment, notes: Sequence[str]) -> Iterator[str]:
    """Yield one line that lists the files without any simulated setting."""
    unread = (re.match(r"left out: (.+?) \(", note) for note in deployment.unread)
    lines = (
        line for config in deployment.of(KEEPALIVED_FILES) for line in config.root.everywhere()
    )
    used = " ".join((*notes, *(line.value for line in lines if line.words[:1] == ("script",))))
    named = {Path(word).name for word in used.split()}
    unused = sorted({Path(match[1]).name for match in unread if match} - named)
    if unused:
        yield f"Files without simulated settings: {join_first(unused, _MAX_LISTED_FILES)}"


def _find_managed_hosts(design: DesignSpec) -> dict[str, str]:
    """Return the provider of each host that runs only a managed service."""
    providers = {
        name: str(endpoint.provider)
        for name, endpoint in design.endpoint.items()
        if endpoint.provider not in (None, "kubernetes")
    }
    groups: dict[str, set[str]] = {}
    for program in design.programs():
        groups.setdefault(program.host, set()).add(program.group)
    return {
        host: providers[next(iter(host_groups))]
        for host, host_groups in groups.items()
        if len(host_groups) == 1 and host_groups <= {*providers}
    }


def _find_system(design: DesignSpec, upgrade: str) -> System:
    """Return the system with this name, unit or process."""
    programs = {
        name: system
        for system in SYSTEMS
        for name in (system.name, system.unit, system.process)
        if name and design.processes_of(system)
    }
    return programs[read_choice("upgrade", upgrade, tuple(programs))]


def _define_work(design: DesignSpec, upgrade: str, hosts: Sequence[str]) -> Work:
    if not upgrade:
        return build_maintenance(tuple(hosts), None)
    system = _find_system(design, upgrade)
    all_processes = {f"{program.process}@{program.host}" for program in design.programs()}
    processes: dict[str, None] = {}
    for process in design.processes_of(system):
        host = process.partition("@")[2]
        companion = f"{system.upgraded_with}@{host}"
        if host in hosts:
            processes[companion if companion in all_processes else process] = None
    if not processes:
        raise ArgumentError("hosts", f"none of these hosts runs {upgrade}")
    if pods := [process for process in processes if design.hosts[process.partition("@")[2]].pod]:
        advice = "upgrade it by changing the image in its resource or in its chart's values"
        raise ArgumentError("upgrade", f"{pods[0].partition('@')[2]} is a pod; {advice}")
    if system.upgrade == "reload":
        return Work("reload", tuple(processes), _RESTART)
    return build_maintenance(tuple(processes), None if system.upgrade == "stop" else _RESTART)

"""The steps for hosts: new and replaced ones, their agents, and the start of their programs.

A host that moves to another site is replaced, so nothing that the old one had is there.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Final

from sengu.experiments.config_files.base.instructions import Step, require
from sengu.experiments.config_files.base.targets import HostState, Target, identify
from sengu.experiments.phrases import join_words
from sengu.models.base.spec.quantities import file_key
lazy from sengu.models.assembly.design.design import DesignSpec
lazy from sengu.models.base.system import PlacedProgram

_NAME_PROGRAMS: Final = {
    "dnsmasq": "is the host's name server, and forwards the domain consul to the local agent",
    "consul-template": "writes the passing instances into the hosts file",
}


def find_replaced_hosts(before: DesignSpec, after: DesignSpec) -> set[str]:
    """Return the machines that move to another site. Kubernetes moves a pod by itself."""
    return {
        name
        for name in before.hosts.keys() & after.hosts.keys()
        if before.hosts[name].site != after.hosts[name].site and not after.hosts[name].pod
    }


def list_host_steps(before: DesignSpec, after: DesignSpec) -> Iterator[Step]:
    """Yield the hosts to add or move, and the virtual IPs to reserve."""
    for name, host in after.hosts.items():
        is_new = name not in before.hosts
        if not is_new and host.site == before.hosts[name].site:
            continue

        if not host.pod:
            yield _describe_host(before, after, name)
        elif not is_new:
            yield _spread_pods(after)._replace(targets=HostState.PLACED.on(host.site, [name]))

    for name in (name for name in after.address if name not in before.address):
        hosts = ", ".join(after.address[name].hosts)
        yield require(f"the master has a virtual IP, {name}, in the subnet of {hosts}")


def _spread_pods(design: DesignSpec) -> Step:
    """Return the lines that keep pods in different zones.

    CloudNativePG writes the pods' rule itself, as a preference by default (its ``scheduling.md``).
    """
    rule = "topologyKey: topology.kubernetes.io/zone"
    if not design.cloudnative_pg:
        return Step("in the pods' required anti-affinity rule", (rule,), "the manifest")

    lines = (
        "spec:",
        "  affinity:",
        "    enablePodAntiAffinity: true",
        f"    {rule}",
        "    podAntiAffinityType: required",
    )
    return Step("in the Cluster; a pod stays pending if no zone is free", lines, "the manifest")


def _describe_host(before: DesignSpec, after: DesignSpec, name: str) -> Step:
    site = after.hosts[name].site
    subject = f"a replacement of {name}"
    if name not in before.hosts:
        subject = f"a new host, here called {name},"

    state = f"{subject} is at {site}"
    targets = HostState.PLACED.on(site, [name])
    if site not in before.sites:
        state += ", which shares neither power nor network with the other sites"

    if before.consul and after.consul and name in after.consul.servers:
        state += "; it resolves names as the others do"
    elif before.consul and after.consul:
        state += "; it runs a Consul client agent, and resolves names as the others do"
        targets |= HostState.AGENT.on("consul", [name])
    return require(state, targets=targets)


def list_program_steps(before: DesignSpec, after: DesignSpec) -> Iterator[Step]:
    """Yield what the new programs need besides their configuration, and the masters that move."""
    programs = _list_new_programs(before, after)
    for process, duty in _NAME_PROGRAMS.items():
        hosts = [program.host for program in programs if program.process == process]
        if not hosts:
            continue

        is_known = any(program.process == process for program in before.programs())
        state = f"on {', '.join(hosts)}, {process} {'runs as on the others' if is_known else duty}"
        yield require(state, targets=HostState.AGENT.on(process, hosts))

    for program in programs:
        if program.place[0] == "scripts":
            targets = HostState.RUNS.on(f"scripts.{program.group}", [program.host])
            yield require(f"your script {program.group} runs on {program.host}", targets=targets)

    yield from _describe_starts(after, programs)
    yield from _describe_masters(before, after)


def _list_new_programs(before: DesignSpec, after: DesignSpec) -> list[PlacedProgram]:
    """Return the programs that an operator installs: on a machine that did not run them."""
    replaced = find_replaced_hosts(before, after)
    kept = {
        (identify(program), program.host)
        for program in before.programs()
        if program.host not in replaced
    }
    return [
        program
        for program in after.programs()
        if (identify(program), program.host) not in kept and not _is_managed(after, program)
    ]


def _is_managed(design: DesignSpec, program: PlacedProgram) -> bool:
    """Return whether a provider, Kubernetes or Patroni starts a program."""
    block = program.place[0]
    if design.hosts[program.host].pod or block in ("endpoint", "cloudnative_pg"):
        return True
    return block == "postgresql" and program.group in (*design.patroni, *design.cloudnative_pg)


def _describe_starts(design: DesignSpec, programs: Iterable[PlacedProgram]) -> Iterator[Step]:
    """Yield that new programs start at boot, and which of them have a supervisor."""
    by_host = defaultdict[str, list["PlacedProgram"]](list)
    for program in programs:
        by_host[program.host].append(program)

    targets_by_state = defaultdict[str, set[Target]](set)
    for host, own in by_host.items():
        supervised = [program for program in own if _has_supervisor(design, program)]
        state = f"{_name_programs(own)} must start at boot"
        if supervised == own:
            state += ", and restart after a crash"
        elif supervised:
            state += f", and {_name_programs(supervised)} must restart after a crash"

        targets = targets_by_state[state]
        targets.update(Target(HostState.BOOTS, identify(program), host) for program in own)
        targets.update(
            Target(HostState.SUPERVISED, identify(program), host) for program in supervised
        )

    for state, targets in targets_by_state.items():
        named = {target.host for target in targets}
        hosts = ", ".join(host for host in by_host if host in named)
        yield require(f"on {hosts}, {state}", targets=frozenset(targets))


def _name_programs(programs: Sequence[PlacedProgram]) -> str:
    names = []
    for program in programs:
        if program.place[0] in ("applications", "scripts"):
            names.append(program.group)
        else:
            names.append(program.system.singular if program.text else program.process)
    return join_words([*dict.fromkeys(names)])


def _has_supervisor(design: DesignSpec, program: PlacedProgram) -> bool:
    """Return whether the simulation restarts a program after a crash."""
    block: Any = getattr(design, str(program.place[0]).replace("-", "_"))
    if isinstance(block, dict):
        block = block[program.place[1]]
    if program.process in _NAME_PROGRAMS:
        block = getattr(block, program.process.replace("-", "_"))
    return getattr(block, "restart", None) is not None


def _describe_masters(before: DesignSpec, after: DesignSpec) -> Iterator[Step]:
    """Yield the switchover of each master whose host is replaced."""
    replaced = find_replaced_hosts(before, after)
    for program in after.programs():
        system = program.system
        is_master = system.stores_data and not (program.copies or system.is_multi_primary)
        if is_master and program.host in replaced:
            block = f"{file_key(str(program.place[0]))}.{program.place[1]}"
            yield require(
                f"the new {program.host} is the {system.leader} of {program.group}, by a "
                "switchover while the old one still runs (as in the runbooks of sengu plan)",
                targets=HostState.MASTER.on(block, [program.host]),
            )

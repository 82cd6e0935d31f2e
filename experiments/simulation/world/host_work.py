"""Shell commands that reboot a host or upgrade a program.

The commands assume Debian's packages and units. Their simulated effects are in
``planned_rounds.py``.
"""

from collections.abc import Iterator
from typing import Final

from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.system import System

_AWAIT_BOOT: Final = "systemctl is-system-running --wait   # until it answers running or degraded"
"""The command that waits for a boot. ssh fails while the host is down, and during the shutdown the
command prints ``stopping`` (systemctl(1)).
"""

_PDB: Final = '{"spec":{"enablePDB":%s}}'
"""The patch that toggles CloudNativePG's PodDisruptionBudget, which blocks the eviction of a single
instance ("Kubernetes upgrade and maintenance" in its documentation).
"""


def reboot_commands(design: DesignSpec, host: str) -> tuple[str, ...]:
    """Return the commands that reboot a host and wait until it is back.

    The node of a pod is drained first ("Safely Drain a Node" in the Kubernetes documentation).
    """
    if not design.hosts[host].pod:
        return f"ssh {host} systemctl reboot", f"ssh {host} {_AWAIT_BOOT}"

    disable_budgets = []
    enable_budgets = []
    for name in design.cloudnative_pg:
        is_single_instance = design.postgresql[name].hosts == (host,)
        if is_single_instance and design.hosts[host].hands_over:
            disable = _budget_command(name, "false")
            disable_budgets.append(f"{disable}   # otherwise the drain waits forever")
            enable_budgets.append(_budget_command(name, "true"))

    boot = "$(kubectl get node $NODE -o jsonpath='{.status.nodeInfo.bootID}')"
    return (
        *disable_budgets,
        f"NODE=$(kubectl get pod {host} -o jsonpath='{{.spec.nodeName}}')",
        "kubectl cordon $NODE",
        "kubectl drain $NODE --ignore-daemonsets --delete-emptydir-data",
        f"BOOT={boot}",
        "ssh $NODE systemctl reboot   # or your provider's equivalent",
        # An unresponsive node is reported as Ready for another 50 s.
        f'until NOW={boot} && [ "$NOW" != "$BOOT" ]; do sleep 5; done',
        "kubectl wait --for=condition=Ready node/$NODE --timeout=15m",
        "kubectl uncordon $NODE",
        f"kubectl wait --for=condition=Ready pod/{host} --timeout=15m",
        *enable_budgets,
    )


def _budget_command(cluster: str, enabled: str) -> str:
    patch = _PDB % enabled
    return f"kubectl patch clusters.postgresql.cnpg.io {cluster} --type merge -p '{patch}'"


def find_package_processes(design: DesignSpec, process: str) -> tuple[str, ...]:
    """Return the processes on a host that are restarted when their package is upgraded."""
    host = process.partition("@")[2]
    programs = [program for program in design.programs() if program.host == host]
    system = next(program.system for program in programs if f"{program.process}@{host}" == process)
    return tuple(f"{program.process}@{host}" for program in programs if program.system is system)


def upgrade_commands(design: DesignSpec, process: str) -> Iterator[str]:
    """Yield the commands that download and upgrade a program. Patroni restarts its PostgreSQL."""
    name, _, host = process.partition("@")
    systems = _systems_on(design, host)
    system = systems[name]
    runner = next((other.process for other in systems.values() if other.runs == name), "")
    unit = runner or _unit(system, name)

    packages = " ".join(_packages(design, process))
    install = f"apt-get install --only-upgrade {packages}"
    if system.upgrade == "stop":
        yield f"ssh {host} 'apt-get update && {install} --download-only'"
        if system.stops and not runner:
            yield f'ssh {host} "systemctl stop {system.stops}"'
        else:
            yield f"ssh {host} systemctl stop {unit}"
        yield f"ssh {host} '{install}'"
        yield f"ssh {host} systemctl start {unit}"
        return

    yield f"ssh {host} 'apt-get update && {install}'"
    if system.upgrade == "restart":
        yield f"ssh {host} systemctl restart {unit}"
    elif len(find_package_processes(design, process)) > 1:
        # The package restarts only its own unit, not the instances of a template unit.
        yield f"ssh {host} \"systemctl restart '{unit}@*'\""


def downgrade_command(design: DesignSpec, process: str) -> str:
    """Return the command that reinstalls the previous version."""
    # A package pattern works for an upgrade, but cannot take a version.
    names = ("PACKAGE" if "*" in package else package for package in _packages(design, process))
    packages = " ".join(f"{name}=VERSION" for name in names)
    host = process.partition("@")[2]
    return f"ssh {host} apt-get install --allow-downgrades {packages}"


def _systems_on(design: DesignSpec, host: str) -> dict[str, System]:
    """Return the system of each program on a host, by the name of its process."""
    programs = (program for program in design.programs() if program.host == host)
    return {program.process: program.system for program in programs}


def _packages(design: DesignSpec, process: str) -> list[str]:
    name, _, host = process.partition("@")
    systems = _systems_on(design, host)
    dependents = (system for system in systems.values() if system.upgraded_with == name)
    packages = [_package(system, name) for system in (systems[name], *dependents)]
    return list(dict.fromkeys(packages))


def _unit(system: System, name: str) -> str:
    return system.unit or system.process or name


def _package(system: System, name: str) -> str:
    return system.package or _unit(system, name)

"""Find the assumed components of a drafted design, so that their downtime can be reported."""

lazy from sengu.models.assembly.design.design import DesignSpec


def assumed_targets(design: DesignSpec) -> set[str]:
    """Return the assumed hosts, the processes on them, and the application's processes.

    A host is assumed if it is not mentioned in any configuration file. The set is empty unless the
    design was drafted from such files.
    """
    if design.provenance is None:
        return set()

    hosts = design.assumed_hosts
    targets = set(hosts)
    for program in design.programs():
        is_application = program.place[0] == "applications"
        if is_application or program.host in hosts:
            targets.add(f"{program.process}@{program.host}")
    return targets

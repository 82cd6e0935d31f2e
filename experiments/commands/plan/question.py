"""`sengu.plan` and ``sengu plan``: a runbook for rolling reboots and upgrades."""

from collections.abc import Iterable, Mapping, Sequence

from sengu.experiments.commands.base.question import FileOption, question
lazy from sengu.experiments.api.design_types import DesignLike
lazy from sengu.experiments.commands.base.design_input import DesignInput
lazy from sengu.experiments.commands.plan.answer import Plan
lazy from sengu.experiments.commands.plan.host_directories import find_host_directories, list_paths
lazy from sengu.experiments.commands.plan.planning import build_plan


@question(
    examples=("sengu plan deck-redis", "sengu plan patroni.yml haproxy.cfg --upgrade patroni"),
    also=("maintenance", "reboot", "patch", "upgrade", "switchover"),
    typed={
        "upgrade": "--upgrade PROGRAM",
        "hosts": "--host HOST",
        "masters": "--master HOST",
        "trials": "--repeat N",
    },
    writes=(FileOption("--out FILE", "Write the runbook as a Markdown checklist.", "sheet"),),
)
def plan(
    *files: DesignLike,
    upgrade: str = "",
    hosts: str | Sequence[str] = (),
    masters: str | Sequence[str] = (),
    trials: int = 8,
    seed: int = 0,
    settings: Sequence[str] = (),
    versions: Mapping[str, str] | None = None,
    clients: Iterable[str] = (),
    places: Mapping[str, Sequence[str]] | None = None,
) -> Plan:
    """Plan a rolling reboot or upgrade: the order, the commands, and the impact on users.

    Every host reboots once, or one program is upgraded everywhere. sengu simulates several
    strategies and writes a runbook for the best: each step with its commands, and how long writes
    and reads stop. It also reports the impact of a naive rollout, and which second failure would
    cause an outage.

    Args:
        files: a design, or configuration files. A directory is read recursively and may hold
            copies from several hosts: ``hosts/db1/etc/patroni/config.yml``.
        upgrade: upgrade this program, such as ``patroni``, host by host. Default: reboot all hosts.
        hosts: work only on these hosts.
        masters: the current master, if the files are out of date. For a host with several data
            stores: ``orders=db2``; for Consul's leader: ``consul=n1``.
        trials: the number of trials per strategy, each with different timer phases.
        seed: the same seed gives the same numbers.
        settings: overrides of the design, each as ``path=value``.
        versions, clients, places: as for :func:`check`.

    Raises SpecError for an unreadable file or an invalid design, and ValueError for any other
    invalid argument.
    """
    paths = list_paths(files)
    design_input = DesignInput.of(
        files, None, versions, settings, clients, find_host_directories(paths), places
    )
    design_input.design.require_service()
    return build_plan(design_input, paths, upgrade, hosts, masters, trials, seed)

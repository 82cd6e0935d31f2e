"""The table of fault kinds against programs: what is simulated, harmless or not modelled.

Each kind of fault has symptoms, and each system's record (``System.faults``) gives the status of
those that depend on the program. ``docs/reference/faults.md`` shows the table.
"""

from collections.abc import Iterator
from typing import Final, NamedTuple

from sengu.models.assembly.faults.kinds import FAULT_KINDS
from sengu.models.assembly.faults.options import FaultOptions
from sengu.models.base.fault_coverage import Status
from sengu.models.base.system import System


class Symptom(NamedTuple):
    """The symptoms of a program under some fault ``kinds``, separated by spaces.

    ``option`` is the fault option without which the symptom is absent. ``default`` is the status
    for a program whose record omits the symptom; without one, an omission is a gap.
    """

    text: str
    kinds: str
    option: str = ""
    default: Status | None = None


_STOPS: Final = "kill restart down shutdown reboot drain evict stop-all rolling-update"

SYMPTOMS: Final = {
    # Every model runs on ``base/hosts/process.py`` and ``sim/network.py``, which implement these.
    "stop": Symptom("crashes and stops", _STOPS, default="simulated"),
    "hang": Symptom("hangs", "hang", default="simulated"),
    "partition": Symptom("partitions", "isolate cut partition flap", default="simulated"),
    "loss": Symptom("packet loss", "loss detour"),
    "delay": Symptom("added latency", "delay detour"),
    "slow": Symptom("slow work", "slow starve", "factor"),
    "fsync": Symptom("slow fsyncs", "slow starve", "added_fsync_ns"),
    "stall": Symptom("disk stalls", "disk-stall"),
    "latent": Symptom("latent faults", "latent"),
    # By its definition, this fault loses only the names that the design publishes.
    "names": Symptom("a lost resolv.conf", "resolv-conf", default="harmless"),
    "logins": Symptom("refused logins", "logins", default="simulated"),
    "replication": Symptom("stopped replication", "stop-replication", default="simulated"),
    "full": Symptom("full disks", "disk-full", default="simulated"),
    "backend": Symptom("killed backends", "kill-backend", default="simulated"),
}

OPERATIONS: Final = ("swap", "switchover", "fence", "reload")
"""The kinds that are commands to one program, and have no symptoms."""


def find_symptoms(kind: str, options: FaultOptions) -> Iterator[str]:
    """Yield the symptoms of a fault with these options."""
    for name, symptom in SYMPTOMS.items():
        if kind in symptom.kinds.split() and getattr(options, symptom.option, True):
            yield name


def get_status(system: System, name: str) -> Status | None:
    """Return how a system's model treats a symptom, or None if its record has a gap."""
    symptom = SYMPTOMS[name]
    programs = FAULT_KINDS[symptom.kinds.split()[0]].programs
    default = "rejected" if programs and system.process not in programs else symptom.default
    return dict(system.faults.statuses).get(name, default)


def name_system(system: System) -> str:
    """Return the name of a system's program, as in the table."""
    return system.singular if system.evidence is None else system.evidence.program

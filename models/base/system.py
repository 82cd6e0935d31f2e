"""The system record: a simulated program's labels, lanes and proposed changes.

Each system's package has a ``system.py`` with its :class:`System`. ``models/assembly/systems.py``
registers them all. Checks, faults, drawings, timelines and tables use that list, so they need no
system-specific code.
"""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from enum import IntEnum, auto
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from sengu.models.base.evidence import Evidence
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.override import Override, parse_override
from sengu.models.base.spec.releases import Since

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.hosts.process import Process

Look = Literal[
    "nominal",
    "leading",
    "following",
    "idle",
    "acting",
    "starting",
    "recovering",
    "suspicious",
    "alarmed",
    "impaired",
    "isolated",
    "cut",
    "wrong",
    "absent",
    "doubled",
    "confused",
    "frozen",
    "failed",
]
"""The visual style of a state; the colours are in ``experiments/figures/style.py``."""

HEALTHY_STYLES: Final[frozenset[Look]] = frozenset({"nominal", "leading", "following", "idle"})
"""The styles of healthy states."""

States = Mapping[str, Look]
"""The states that a lane may be in, by name."""

HALTED: Final[States] = {"frozen": "frozen", "down": "failed"}
"""The states of a halted process (``Process.halt_label``)."""

Fields = Mapping[str, object]
Label = Callable[[str, Fields], str]
"""Maps an event's name and fields to the label of its mark; an empty label means no mark."""


class Lane(NamedTuple):
    """One row of a timeline: its name, its kind, and a function that returns its state.

    Lanes of one ``group`` are shown together or not at all.
    """

    name: str
    kind: str
    read: Callable[[], str]
    group: str = ""

    @classmethod
    def of(cls, process: Process, kind: str, state: Callable[[], str], group: str = "") -> Lane:
        """Build a lane that shows ``state()`` while the process runs, else "frozen" or "down"."""
        return cls(process.path, kind, lambda: process.halt_label or state(), group)


def label_by_name(event: str, fields: Fields) -> str:
    """Label an event with its name."""
    return event


def label_lost_writes(event: str, fields: Fields) -> str:
    """Label an event with the number of writes lost; no label if there are none."""
    count = fields["count"]
    return f"{count:,} write{'' if count == 1 else 's'} lost" if count else ""


def label_route(event: str, fields: Fields) -> str:
    """Label an event with the servers that a proxy routes to."""
    hosts = [address.partition("@")[2] for address in str(fields["servers"]).split()]
    return f"routes to {' and '.join(hosts)}" if hosts else "routes to no server"


Harm = Literal["outage", "split brain", "lost writes"]
"""The harm that a change may reduce, named as in a finding."""


class ChangeKind(IntEnum):
    """The kinds of change, in the order in which an operator can safely make them."""

    CLIENT = auto()
    """Clients and load balancers. Later changes may make a server refuse their writes."""
    PROTECTION = auto()
    """Persistence, upgrades, supervisors and fencing, which need no other host."""
    MOVE = auto()
    """A change of where programs run, or of who votes and may be promoted."""
    PURCHASE = auto()
    """An earlier kind that needs a new host or site. That depends on the steps before it."""
    WRITE_GUARD = auto()
    """A safeguard that refuses writes without its peers, which must therefore be in place."""
    TIMER = auto()
    """Faster detection. Before the safeguards, it would add split brains."""


class ProposedChange(NamedTuple):
    """A candidate change to a design.

    Attributes:
        text: the change as an imperative sentence, without a full stop.
        settings: the change as ``--set`` arguments.
        against: the harm that it may reduce.
        struck: the sites, hosts and processes whose faults it may mitigate; empty for all.
        slower_ns: the added latency of each write.
        price: a description of any cost that simulating single faults does not reveal.
        note: what else an operator must do to apply it.
        precaution: the part of ``note`` without which it loses data, as a whole sentence.
        automated_by: an override that makes the ``precaution`` needless.
        labels: a few words for each of its edits; by default, the key of its first setting.
        requires: a part of the real system that it needs, and that the design does not state.
        changes_topology: it adds or removes a program or a host, or moves a host or a quorum.
        new_hosts: the hosts that it adds.
        adds_site: it needs a site that the design does not have.
        needs_power_control: it needs a way to power hosts off during a partition.
        is_only_for_errors: it is tried only against an error of `sengu check` that the other steps
            leave. Earlier, it could displace a step that makes the design sound.
        brief: the first screen's ``text``, if it differs. It names what the change ``requires``.
        further_options: the options that it sets, but that neither its sentence nor a precaution
            names. One without which it does harm must be named instead.
        fixes_defect: for an upgrade, the rule of `sengu check` that names the defect which it ends.
        kind: decides its place among the steps. Each proposal states it.
        parts: the single changes that it combines; empty if it is one itself.
    """

    text: str
    settings: tuple[str, ...]
    against: Harm = "outage"
    struck: tuple[str, ...] = ()
    slower_ns: int = 0
    price: str = ""
    note: str = ""
    labels: tuple[str, ...] = ()
    requires: str = ""
    changes_topology: bool = False
    new_hosts: tuple[str, ...] = ()
    adds_site: bool = False
    needs_power_control: bool = False
    is_only_for_errors: bool = False
    parts: tuple[ProposedChange, ...] = ()
    precaution: str = ""
    brief: str = ""
    further_options: tuple[str, ...] = ()
    fixes_defect: str = ""
    automated_by: str = ""
    kind: ChangeKind = ChangeKind.TIMER

    @property
    def actions(self) -> tuple[ProposedChange, ...]:
        """The ``parts``, or else the change itself."""
        return self.parts or (self,)

    @property
    def overrides(self) -> list[Override]:
        """The parsed ``settings``."""
        return [*map(parse_override, self.settings)]

    @property
    def edits(self) -> tuple[str, ...]:
        """The ``labels``, or their default."""
        return self.labels or (self.overrides[0].key,)


Changes = Callable[["DesignSpec", "System"], Iterable[ProposedChange]]
"""A function that yields one kind of candidate change for a system in a design."""


@dataclass(frozen=True, eq=False)
class System:
    """The metadata of a simulated program, for tables, drawings and timelines.

    Attributes:
        singular, plural: the nouns used to count its programs, as in "3 Sentinels".
        role: its description in the legend of a drawing.
        name: the name of its package, its design block and its page in ``docs/models``.
        omits: the limits of the model that a reviewer must know.
        faults: the symptoms of faults that it simulates, is immune to, or does not model.
        evidence: how well the model is validated; None for a user's script or a part of a system.
        letter: its symbol in a drawing; without one, it is not drawn.
        process: its name in ``process@host``; empty if the design names its processes.
        selector: the word that selects all its programs in a profile (``on: redis``).
        host_selector: the word that selects their hosts.
        stores_data: whether it is a data store.
        routes_clients: whether it is a client, or leads clients to their servers.
        moves_address: whether it moves a virtual IP between the ``hosts`` of each of its blocks.
        dedicated_to: for a proxy or a virtual IP, the only kind of store that it can serve.
        shares_hosts: whether several of its blocks may use one host; see `qualified_name`.
        has_role_check: whether a Consul script check can ask its servers for their role.
        leader: its documentation's term for a master.
        is_multi_primary: whether all its servers accept writes.
        unit: its systemd unit, if that differs from ``process``.
        package: its Debian package, if that differs from ``unit``.
        runs: a process on the same host that this program starts and stops.
        stops: the unit for ``systemctl stop``, if ``unit`` is a wrapper that exits first.
        upgrade: how a new Debian package takes effect. With ``stop``, an operator stops the program
            before the upgrade and starts it afterwards. With ``restart``, an operator restarts it
            afterwards. With ``package`` and ``reload``, the package restarts or reloads it.
        upgraded_with: a process on the same host whose package must have the same version.
        upgrade_note: the main warning of its upgrade guide.
        health_command: a health command, then ``   # `` and its expected output. ``<hosts>`` stands
            for all hosts of the program, and ``<host>`` for the first.
        away: the collective name of its programs, if an upgrade stops them all for minutes.
        in_words: translates a command for a version of the program.
        lanes: the kinds of its timeline lanes, each with its possible states.
        observer_lanes: the lanes that show an observer's view, with their titles.
        marks: the log events that are marked on the timeline, each with its label function.
        milestones: the columns of a table of trials, each with the event whose time it shows.
        changes: the changes that are tried as fixes (see ``models/base/changes.py``).
        facts: the keys that describe its environment, or that the real program does not have. They
            are never proposed as fixes; all other options may be.
        option_releases: the release that introduced each option. An option is not proposed for
            earlier releases.
    """

    singular: str
    plural: str
    role: str
    name: str
    omits: str
    faults: FaultCoverage
    evidence: Evidence | None = None
    letter: str = ""
    process: str = ""
    selector: str = ""
    host_selector: str = ""
    stores_data: bool = False
    routes_clients: bool = False
    moves_address: bool = False
    dedicated_to: str = ""
    shares_hosts: bool = False
    has_role_check: bool = False
    leader: str = "master"
    is_multi_primary: bool = False
    unit: str = ""
    package: str = ""
    runs: str = ""
    stops: str = ""
    upgrade: Literal["stop", "restart", "package", "reload"] = "restart"
    upgraded_with: str = ""
    upgrade_note: str = ""
    health_command: str = ""
    away: str = ""
    in_words: Callable[[str, str], str] = lambda command, version: command
    lanes: Mapping[str, States] = field(default_factory=dict)
    observer_lanes: Mapping[str, str] = field(default_factory=dict)
    marks: Mapping[str, Label] = field(default_factory=dict)
    milestones: Mapping[str, str] = field(default_factory=dict)
    changes: tuple[Changes, ...] = ()
    facts: tuple[str, ...] = ()
    option_releases: Mapping[str, Since] = field(default_factory=dict)


def qualified_name(process: str, group: str) -> str:
    """Return the name of a process whose own name is not unique on its host: ``s3-cache``."""
    return f"{process}-{group}"


class PlacedProgram(NamedTuple):
    """One program of a design: its path in the file, its process and its host.

    ``text`` is its label in a drawing; empty if it runs on every host and is not drawn. ``copies``
    is the host that the program replicates from, and ``watches`` is the server group that it
    monitors. ``group`` is the name of its block in the file; Consul and etcd have none.
    """

    system: System
    place: tuple[str | int, ...]
    process: str
    host: str
    text: str = ""
    copies: str = ""
    watches: str = ""
    group: str = ""


def format_possessive(name: str) -> str:
    """Return a name as an owner, such as ``shop's`` or ``orders'``."""
    return f"{name}'" if name.endswith("s") else f"{name}'s"

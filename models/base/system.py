"""The system record: a simulated program's labels, lanes, log patterns and proposed changes.

Each system's folder has a ``system.py`` with its :class:`System` and the lanes by which a timeline
shows it. ``models/assembly/systems.py`` registers them all; checks, faults, drawings, timelines and
tables go by that list and name no system themselves.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from sengu.models.base.evidence import Evidence
from sengu.models.base.log_lines import ProgramLog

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
"""How a state looks in a picture; the colours are in ``experiments/figures/style.py``."""

CALM: Final[frozenset[Look]] = frozenset({"nominal", "leading", "following", "idle"})
"""The looks of states in which nothing is the matter."""

States = Mapping[str, Look]
"""The states that a lane may be in, by name."""

HALTED: Final[States] = {"frozen": "frozen", "down": "failed"}
"""Those of a program that does nothing (``Process.halt``)."""

Fields = Mapping[str, object]
Label = Callable[[str, Fields], str]
"""From an event's name and fields to what is written beside its mark; empty: no mark."""


class Lane(NamedTuple):
    """One line of a timeline: its name, the kind that gives its states, and how it is read.

    Lanes of one ``group`` are shown together or not at all.
    """

    name: str
    kind: str
    read: Callable[[], str]
    group: str = ""

    @classmethod
    def of(cls, process: Process, kind: str, state: Callable[[], str], group: str = "") -> Lane:
        """Return the lane of a program: ``state()`` while it runs, else one of ``HALTED``."""
        return cls(process.path, kind, lambda: process.halt or state(), group)


def by_name(event: str, fields: Fields) -> str:
    """Mark an event by its own name."""
    return event


def writes_lost(event: str, fields: Fields) -> str:
    """Say how many writes a server has lost; nothing if it has lost none."""
    count = fields["count"]
    return f"{count:,} write{'' if count == 1 else 's'} lost" if count else ""


def leads_to(event: str, fields: Fields) -> str:
    """Say to which servers a proxy leads."""
    hosts = [one.partition("@")[2] for one in str(fields["servers"]).split()]
    return f"leads to {' and '.join(hosts)}" if hosts else "leads to nobody"


Harm = Literal["down_s", "split_brain_s", "writes_lost", "hosts"]
"""What a change may reduce, as ``YearlyHarm`` of ``experiments/fmea`` calls it; or the
number of hosts, at no harm."""


class ProposedChange(NamedTuple):
    """A change of a design that somebody could try.

    Attributes:
        text: what to do, as an order without a full stop.
        settings: the same as ``--set`` takes it.
        against: what it may reduce.
        struck: the sites, hosts and processes whose faults it may help against; none: all.
        slower_ns: by how much each write takes longer.
        price: what else it costs, in words.
    """

    text: str
    settings: tuple[str, ...]
    against: Harm = "down_s"
    struck: tuple[str, ...] = ()
    slower_ns: int = 0
    price: str = ""


Changes = Callable[["DesignSpec", "System"], Iterable[ProposedChange]]
"""Yields the changes of one kind that a system could have in a design."""


@dataclass(frozen=True, eq=False)
class System:
    """A simulated program, as tables, drawings and timelines know it.

    ``name`` is that of its folder, of its block in a design, and of its page in ``docs/models``;
    ``omits`` is the part of that page which a reviewer must know. ``evidence`` says how well the
    model is validated; a part of another system has none, nor has a user's own script.

    ``process`` is its name in ``process@host``; empty if the design names its processes.
    ``singular`` and ``plural`` count its programs. ``letter`` marks it in a drawing (without one it
    is not drawn), and ``role`` explains it.

    ``selector`` is the word by which the faults of a profile strike all of them (``on: redis``),
    ``host_selector`` that for the hosts on which they run. ``stores_data``: it is a data store.
    ``has_role_check``: a script of Consul can ask its servers which is the master. ``leader`` is
    what its documentation calls a master. ``all_write``: each of its servers takes writes.

    ``unit``: its systemd unit, if not as its process; ``package``: its Debian package, if not as
    its unit; ``runs``: the process on the same host that it starts and stops itself.

    ``stops``: what systemctl stops, if its unit only stands for it and ends before the program.

    ``upgrade``: how a new Debian package of it comes into use. It is stopped before and started
    after, or restarted after; or the ``package`` restarts it itself, or has it ``reload``.
    ``upgraded_with``: the process on the same host whose package must have the same version.
    ``upgrade_note`` is what its upgrade guide wants operators to know first.
    ``leaving``: what operators do so that those who decide with it forget one that has left.
    ``shows_health``: the command that tells that all is well, and behind ``   # `` what it says. In
    it ``<hosts>`` are all that have the program, ``<host>`` is the first.

    ``away``: what operators call all its programs together, if an upgrade stops them all for
    minutes.

    ``in_words`` returns a command as a version of it understands it.

    ``lanes`` are the kinds of its lanes in a timeline, with the states that each may show.
    ``beliefs`` are those of them that tell what an observer holds for true, with what it is called.
    ``marks`` are the events of its log that are shown on the lane of the process that logs them.
    ``milestones`` are columns of a table of trials, each with the event whose first time it holds.
    ``log`` is what the log of the real program says about an outage.
    ``decides``: the options, each with its block, that decide how long a stage of an outage lasts.
    ``changes`` are what `sengu improve` tries of it in a design (``models/base/changes.py``).
    """

    singular: str
    plural: str
    role: str
    name: str
    omits: str
    evidence: Evidence | None = None
    letter: str = ""
    process: str = ""
    selector: str = ""
    host_selector: str = ""
    stores_data: bool = False
    has_role_check: bool = False
    leader: str = "master"
    all_write: bool = False
    unit: str = ""
    package: str = ""
    runs: str = ""
    stops: str = ""
    upgrade: Literal["stop", "restart", "package", "reload"] = "restart"
    upgraded_with: str = ""
    upgrade_note: str = ""
    leaving: str = ""
    shows_health: str = ""
    away: str = ""
    in_words: Callable[[str, str], str] = lambda command, version: command
    lanes: Mapping[str, States] = field(default_factory=dict)
    beliefs: Mapping[str, str] = field(default_factory=dict)
    marks: Mapping[str, Label] = field(default_factory=dict)
    milestones: Mapping[str, str] = field(default_factory=dict)
    log: ProgramLog | None = None
    decides: Mapping[str, tuple[tuple[str, str], ...]] = field(default_factory=dict)
    changes: tuple[Changes, ...] = ()


class PlacedProgram(NamedTuple):
    """One program of a design: where the file says so, its process, its host.

    ``text`` is what a drawing says of it; empty if it is on every host and not drawn. ``copies`` is
    the host whose data it copies, ``watches`` the group of servers that it watches. ``group`` is
    the name of its block in the file; Consul and etcd have none.
    """

    system: System
    place: tuple[str | int, ...]
    process: str
    host: str
    text: str = ""
    copies: str = ""
    watches: str = ""
    group: str = ""

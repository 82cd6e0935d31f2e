"""System descriptor for Group Replication: labels, timeline lanes and proposed changes."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.changes import propose_more_voters, propose_supervisor, propose_voter_move
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.system import HALTED, ChangeKind, Fields, ProposedChange, System
from sengu.models.mysql.versions import MAJOR_UPGRADE_WARNING

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def propose_immediate_expulsion(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose expelling an unresponsive member at the first check instead of 15 s later."""
    key = "group-replication-member-expel-timeout"
    for name, group in design.group_replication.items():
        if group.group_replication_member_expel_timeout:
            text = f"Set group_replication_member_expel_timeout of {name} to 0"
            price = "a pause of more than 5 s replaces the primary"
            yield ProposedChange(
                text, (f"group-replication.{name}.{key}=0s",), price=price, kind=ChangeKind.TIMER
            )


def propose_autorejoin(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose automatic rejoin for expelled members."""
    for name, group in design.group_replication.items():
        if not group.group_replication_autorejoin_tries:
            path = f"group-replication.{name}.group-replication-autorejoin-tries=3"
            yield ProposedChange(
                f"Enable auto-rejoin for the members of {name}", (path,), kind=ChangeKind.PROTECTION
            )


def propose_super_read_only(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose ``super_read_only``, so that a server outside the group rejects writes."""
    for name, group in design.group_replication.items():
        if not group.super_read_only:
            text = f"Set super_read_only in the my.cnf of each member of {name}"
            settings = (f"group-replication.{name}.super-read-only=yes",)
            yield ProposedChange(text, settings, "split brain", kind=ChangeKind.PROTECTION)


def _label_member_event(event: str, fields: Fields) -> str:
    """Return the timeline label of a member's action, such as "expels a"."""
    verb = "expels" if event == "expelled" else "elects"
    return f"{verb} {str(fields['member']).partition('@')[2]}"


GROUP_REPLICATION: Final = System(
    singular="MySQL",
    plural="MySQL",
    letter="M",
    role="MySQL with Group Replication",
    name="group_replication",
    evidence=Evidence(
        "Group Replication",
        Level.PREDICTED,
        "Elections and expulsions after hangs on 8.4.2 were predicted within 0.5 s. Rejoining "
        "after a crash was often later than predicted. Start-up, recovery and TCP backoff are "
        "fitted; disk stalls are unmeasured.",
    ),
    faults=FaultCoverage(
        simulated="slow stall latent", unmodelled="loss delay fsync", rejected="replication"
    ),
    omits=(
        "Multi-primary mode, flow control, the message cache, load and locks are left out; a write "
        "may still commit after its client times out. Not simulated: after a crash and a quick "
        "restart, a real group may fail to expel the next member that it loses."
    ),
    process="mysql",
    selector="mysql",
    package='"mysql-server*"',
    stores_data=True,
    leader="primary",
    health_command=(
        "mysql -h <host> -Ne 'SELECT MEMBER_HOST, MEMBER_STATE, MEMBER_ROLE FROM "
        "performance_schema.replication_group_members'   # all ONLINE, one PRIMARY"
    ),
    upgrade="stop",
    upgrade_note=(
        "The primary is stopped last, and the group elects a new one automatically. "
        f"Upgrade MySQL Router before the servers. {MAJOR_UPGRADE_WARNING}"
    ),
    lanes={
        "group-replication": {
            "primary": "leading",
            "secondary": "following",
            "recovering": "recovering",
            "no majority": "isolated",
            "joining": "starting",
            "error": "alarmed",
            "no group": "wrong",
            "starting": "starting",
            "stopping": "acting",
            **HALTED,
        }
    },
    marks={
        "expelled": _label_member_event,
        "primary-elected": _label_member_event,
    },
    milestones={"expelled": "expelled", "db_elected": "primary-elected"},
    changes=(
        propose_voter_move,
        propose_more_voters,
        propose_immediate_expulsion,
        propose_autorejoin,
        propose_super_read_only,
        propose_supervisor,
    ),
)

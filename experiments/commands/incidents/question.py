"""``sengu incidents``, ``replay`` and ``shrink``: list and investigate a study's incidents."""

from collections.abc import Sequence
from pathlib import Path

from sengu.experiments.api.argument_types import Output, Share
from sengu.experiments.commands.base.question import FileOption, ViewOption, question
lazy from sengu.experiments.api.arguments import read_duration, read_integer
lazy from sengu.experiments.commands.incidents.answer import Incidents
lazy from sengu.experiments.commands.incidents.listing import find_worst_incidents
lazy from sengu.experiments.commands.incidents.replaying import Replay, replay_incident
lazy from sengu.experiments.commands.incidents.shrinking import Shrunk, shrink_incident
lazy from sengu.experiments.commands.incidents.whole_years import provide_tables
lazy from sengu.sim.clock import to_seconds


@question(
    examples=(
        "sengu incidents results",
        "sengu incidents results --design deck-redis --sort split-brain --limit 3",
    ),
    typed={
        "directory": "DIR",
        "sort": "--sort NAME",
        "limit": "--limit N",
        "designs": "--design NAME",
        "profiles": "--profile NAME",
        "causes": "--cause NAME",
        "replication": "--replication N",
        "min_downtime": "--min-downtime TIME",
    },
)
def incidents(
    directory: Path | str,
    *,
    sort: str = "downtime",
    limit: int = 10,
    designs: str | Sequence[str] = (),
    profiles: str | Sequence[str] = (),
    causes: str | Sequence[str] = (),
    replication: int | None = None,
    min_downtime: str = "0s",
) -> Incidents:
    """List the worst outages of a study.

    Each outage has an id. Pass it to ``sengu replay`` to see the events, or to ``sengu shrink`` to
    find the faults that caused the outage.

    Args:
        directory: a results directory, written by sengu run, compare or sweep with --out.
        sort: sort by downtime, split-brain, writes-lost or duration (highest first), or by start
            (earliest first).
        limit: the maximum number of incidents.
        designs: list only incidents of this design.
        profiles: list only incidents under this profile.
        causes: list only incidents that began with this fault.
        replication: list only incidents of this run.
        min_downtime: list only incidents with at least this downtime, such as 5min.

    Raises IncidentError if there is no finished study, or a name does not occur in it.
    """
    limit = read_integer("limit", limit, 1, 1_000_000)
    min_downtime_s = to_seconds(read_duration("min_downtime", min_downtime, least_ns=0))
    with provide_tables(directory) as tables:
        frame = find_worst_incidents(
            tables,
            sort,
            limit,
            design=designs,
            profile=profiles,
            cause=causes,
            replication=replication,
            min_downtime_s=min_downtime_s,
        )
    return Incidents(frame)


@question(
    examples=(
        "sengu replay results deck-redis/cloud-2015/48/22",
        "sengu replay results deck-redis/cloud-2015/48/22 --post-mortem incident.md --timeline "
        "incident.png",
    ),
    typed={"directory": "DIR", "identity": "ID"},
    writes=(
        FileOption(
            "--timeline FILE", "Draw what happened: .png, .svg or .pdf.", "figure", Output.PICTURE
        ),
        FileOption("--post-mortem FILE", "Write a post-mortem, as Markdown.", "post_mortem"),
        FileOption("--trace FILE", "Write every event to a file.", "lines"),
    ),
    prints=(ViewOption("--all", "Print every event.", "whole"),),
)
def replay(directory: Path | str, identity: str) -> Replay:
    """Show an incident event by event.

    The incident is simulated again, and compared with the stored one. Times are relative to the
    incident's first fault.

    Args:
        directory: a results directory, written by sengu run, compare or sweep with --out.
        identity: an id from sengu incidents, or a unique prefix of one.

    Raises IncidentError if there is no such study or incident, and NotReproduced if no incident
    occurs at that time any more. If the replay differs from the stored incident, the replay is
    reported, and `Replay.difference` describes the difference.
    """
    with provide_tables(directory) as tables:
        return replay_incident(tables, identity)


@question(
    examples=(
        "sengu shrink results deck-redis/cloud-2015/48/22",
        "sengu shrink results deck-redis/cloud-2015/48/22 --keep split-brain",
    ),
    typed={
        "directory": "DIR",
        "identity": "ID",
        "keep": "--keep HARM",
        "least_share": "--least 50%",
    },
)
def shrink(
    directory: Path | str, identity: str, *, keep: str | None = None, least_share: Share = 0.5
) -> Shrunk:
    """Find the fewest faults that still cause an incident.

    The run is repeated with fewer and fewer of its faults. Removing any one of the remaining faults
    reduces the impact below ``--least``.

    Args:
        directory: a results directory, written by sengu run, compare or sweep with --out.
        identity: an id from sengu incidents, or a unique prefix of one.
        keep: the impact that the faults must still cause: downtime, split-brain or writes-lost. By
            default, the first of these that occurred in the incident.
        least_share: the fraction of that impact that the faults must still cause.

    Raises IncidentError as :func:`replay` does, and also if the incident lacks that impact or the
    fraction is invalid. Raises NotReproduced as :func:`replay` does, and also if all recorded
    faults together do not cause the incident.
    """
    with provide_tables(directory) as tables:
        return shrink_incident(tables, identity, keep=keep, least_share=least_share)

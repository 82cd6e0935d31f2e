"""`sengu.learn` and ``sengu learn``: estimate a profile from records of real outages."""

from sengu.experiments.api.argument_types import Pairs, RecordsLike
from sengu.experiments.commands.base.question import question
lazy from sengu.experiments.api.design_types import DesignLike, ProfileLike
lazy from sengu.experiments.api.designs import Profile
lazy from sengu.experiments.commands.learn.answer import (
    learn_profile,
    read_parse_options,
    read_period,
)


@question(
    examples=(
        "sengu learn outages.csv --design my-design.yaml > my-profile.yaml",
        "sengu run my-design.yaml --profile my-profile.yaml --slo 99.95%",
    ),
    also=("history", "outages"),
    typed={
        "design": "--design DESIGN",
        "profile": "--profile PROFILE",
        "since": "--since DATE",
        "until": "--until DATE",
        "dates": "--dates ORDER",
        "unit": "--unit UNIT",
        "column": "--column WHAT=NAME",
        "cause": "--cause WORDS=CAUSE",
        "count": "--count WHAT=N",
    },
)
def learn(
    *files: RecordsLike,
    design: DesignLike | None = None,
    profile: ProfileLike = "evidence-2026",
    since: str | None = None,
    until: str | None = None,
    dates: str | None = None,
    unit: str | None = None,
    column: Pairs = (),
    cause: Pairs = (),
    count: Pairs = (),
    seed: int = 0,
    workers: int = 0,
) -> Profile:
    """Estimate a profile from your own outage records, to replace the published failure rates.

    Each rate comes with the number of events and years behind it. The description summarises the
    records, and says whether the last year was significantly worse than the others.

    Args:
        files: exports of pagers and status pages, spreadsheets saved as CSV, a range query of
            ``up`` from Prometheus as JSON, or the output of ``last -x`` or
            ``journalctl --list-boots``. In Python, also a DataFrame.
        design: the design that had these outages. It assumes that users noticed every row, and adds
            the faults that they would not have noticed. For a log of every fault, use ``--count``.
        profile: the base profile, which supplies the values for which you have no records.
        since: the start of the observation period. Default: inferred from the records.
        until: the end of the observation period.
        dates: how to read 01/02/2026: ``day-first`` or ``month-first``.
        unit: the unit of durations that have none: ``s``, ``min``, ``h`` or ``d``.
        column: the column for a role, such as ``start=Began``. Roles: start, date, end, length,
            what, where.
        cause: map keywords in a record to a fault of the profile, such as
            ``'core switch=zone-network'``. Mapping them to ``none`` excludes the outage.
        count: for a log of every fault, the size of your system: ``hosts=12`` or ``sites=3``.
        seed: the same seed gives the same numbers.
        workers: worker processes; 0 means one for each CPU.

    Raises SpecError, with the line and value, for an ambiguous record, and ValueError for any other
    invalid argument.
    """
    options, period = read_parse_options(dates, unit, column), read_period(since, until)
    return learn_profile(files, options, period, cause, count, design, profile, seed, workers)

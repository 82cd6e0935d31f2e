"""An operator who responds within seconds, for tests of manual recovery."""

from sengu.experiments.spec.profile import PeopleSpec
from sengu.sim.distributions import Fixed

AT_ONCE = PeopleSpec(
    crew=1,
    acknowledge=Fixed(10.0),
    fix=Fixed(3600.0),
    restart=Fixed(60.0),
    manual_failover=Fixed(60.0),
    source="-",
)

"""An old primary of PostgreSQL comes back: can it follow, and what do people do if not?"""

from __future__ import annotations

import sengu
from sengu.experiments.commands.inject.remarks import remarks_on
from sengu.experiments.fmea.consequences import simulate_consequences
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import NS_PER_S
from tests.support.patroni_trials import Seen
from tests.support.people_worlds import PeopleWorld

CUT_OFF = "isolate a at 0s for 2min"
NO_REWIND = "postgresql.use-pg-rewind=no"


def follows(seen: Seen, host: str) -> bool:
    (primary,) = seen.store.accepting
    server = seen.store.servers[f"postgresql@{host}"]
    return server in seen.store.servers[primary.address].streaming


def test_a_shutdown_alone_keeps_an_old_primary_out() -> None:
    """If this fails, a server returns that PostgreSQL refuses: "new timeline forked off".

    PostgreSQL 15.18 with Patroni 4.1.5: cut off without a single write, it never got another row.
    """
    seen = Seen(CUT_OFF, sets=(NO_REWIND,), until_s=300)
    assert seen.store.lost == 0
    assert seen.at("diverged", "postgresql@a") < 200
    assert not follows(seen, "a")
    assert follows(Seen(CUT_OFF, until_s=300), "a")


def test_a_crashed_primary_follows_without_a_rewind() -> None:
    """If this fails, each crash costs a new copy. PostgreSQL 15.18 streamed again."""
    seen = Seen("down a at 0s for 60s", sets=(NO_REWIND,), until_s=300)
    assert seen.new_primary
    assert follows(seen, "a")


def test_two_servers_do_not_survive_a_second_failure_without_a_rewind() -> None:
    """If this fails, a design counts as protected by a copy that gets no more writes."""
    seen = Seen(CUT_OFF, sets=(NO_REWIND,), also=("postgresql.pg.replicas=[b]",), until_s=300)
    assert seen.writes_to == ["b"]
    assert not seen.cluster.protected
    # `sengu faults` says "(unprotected)" then.
    assert simulate_consequences(seen.trial.config, passes=False).protection == "by a person"


def test_somebody_is_told_of_a_standby_that_is_left_behind() -> None:
    """If this fails, a trial ends well, and one of three servers is out for good, unsaid."""
    told = " ".join(remarks_on(Seen(CUT_OFF, sets=(NO_REWIND,), until_s=300).trial))
    assert "postgresql@a no longer replicates" in told and "patronictl reinit" in told
    assert "no longer replicates" not in " ".join(remarks_on(Seen(CUT_OFF, until_s=300).trial))


BY_HAND = """
title: people promote
hosts: {a: {site: x}, b: {site: x}, c: {site: x}}
network: {within-site: 0.2ms}
postgresql: {pg: {primary: a, replicas: [b], restart: 1s}}
applications:
  shop: {instances: {web1: c}, stores: {pg: {resolver: hosts, write-rate: 20/s}}, restart: 1s}
"""


def test_who_has_no_patroni_is_not_sent_to_it() -> None:
    """If this fails, somebody is told to run a program that the design does not have."""
    design = sengu.parse_design(BY_HAND).spec
    script = parse_script(design, ["kill web1@c at 60s"])
    trial = run_trial(TrialConfig(design, script, 600 * NS_PER_S))
    old, new = trial.world.stores["pg"].servers.values()
    new.promote()
    trial.world.kernel.run_until(trial.end_ns + 60 * NS_PER_S)
    old.stop("fast")
    trial.world.kernel.run_until(trial.end_ns + 120 * NS_PER_S)
    old.start(standby=True, primary=new)
    trial.world.kernel.run_until(trial.end_ns + 180 * NS_PER_S)
    told = " ".join(remarks_on(trial))
    assert "postgresql@a no longer replicates" in told and "pg_basebackup" in told
    assert "patroni" not in told.lower()


def test_people_copy_the_data_anew() -> None:
    """If this fails, an old primary stays out for ever, though somebody is there to mend it."""
    world = PeopleWorld(
        "patroni-3-hosts",
        f"patroni.pg.{NO_REWIND}",
        "operator.restore-redundancy={after: 10min}",
        faults=(CUT_OFF,),
    )
    store = world.world.stores["pg"]
    world.run_until(600.0)
    assert world.log("diverged", "postgresql@a")
    world.run_until(1200.0)
    assert len(world.log("restores")) == 1
    (primary,) = store.accepting
    assert len(store.servers[primary.address].streaming) == 2

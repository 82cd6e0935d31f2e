"""Under any sequence of faults, each acknowledged write either survives or is lost once."""

from hypothesis import example, given, settings
from hypothesis import strategies as st

from sengu.models.redis.spec import RedisSpec
from tests.support.redis_worlds import RedisWorld
from tests.support.server_worlds import COMMON, Story, make_common_actions, stories

NAMES = ("r1", "r2", "r3")
ACTS = (*COMMON, "stop", "enable", "promote", "follow")


def act(world: RedisWorld, name: str, target: int) -> None:
    """Apply an action to a server, if it is currently possible."""
    server, other = world[NAMES[target]], world[NAMES[(target + 1) % 3]]
    process = server.process

    def enable() -> None:
        process.enabled = True
        process.start()

    calls = {
        **make_common_actions(world, NAMES[target], process),
        "stop": (process.alive, process.stop),
        "enable": (not process.enabled, enable),
        "promote": (process.running, server.replicaof_no_one),
        "follow": (process.running, lambda: server.replicaof(other)),
    }
    possible, call = calls[name]
    if possible:
        world.do(call)


RING = [("follow", 1, 1.0), ("follow", 0, 5.0), ("kill", 1, 0.0)]
"""Three replicas follow each other in a ring, and one of them dies."""


@settings(max_examples=150, deadline=None)
@example(steps=RING, save="", appendonly=False, version="7.0", delay_s=50e-6)
@given(
    steps=stories(ACTS),
    save=st.sampled_from(["", "60 1", None]),
    appendonly=st.booleans(),
    version=st.sampled_from(["7.0", "2015"]),
    delay_s=st.sampled_from([50e-6, 0.2]),
)
def test_every_acknowledged_write_survives_or_is_lost(
    steps: Story,
    save: str | None,
    appendonly: bool,
    version: str,
    delay_s: float,
) -> None:
    """If this fails, writes would be lost twice, reappear, or go unaccounted for."""
    spec = RedisSpec.model_validate({"save": save, "appendonly": appendonly, "version": version})
    world = RedisWorld(3, spec, delay_s=delay_s)
    for name, target, seconds in steps:
        act(world, name, target)
        world.run(seconds)
        acked, lost, surviving = (
            world.acked_writes(),
            world.history.lost,
            world.count_stored_writes(),
        )
        assert abs(acked - lost - surviving) < 1e-3

"""Create and drop a Sentinel's records of Redis servers and peers.

Once seen, a peer counts towards the majority until SENTINEL RESET. Source: Redis 7.0.15,
``src/sentinel.c``: ``sentinelProcessHelloMessage``, ``sentinelRefreshInstanceInfo``,
``sentinelResetMaster``, ``sentinelGetLeader``.
"""

from typing import TYPE_CHECKING

from sengu.models.base.hosts.process import Process
from sengu.models.redis.instance import Instance
from sengu.models.redis.versions import RECONNECTS_EACH_SECOND
from sengu.models.sentinel.hello import HelloChannel
from sengu.models.sentinel.link import Link
from sengu.models.sentinel.peer_view import PeerView
from sengu.models.sentinel.redis_view import RedisView
from sengu.models.sentinel.timers import ping_cycle_ns

if TYPE_CHECKING:
    from sengu.models.sentinel.sentinel import Sentinel


def add_redis(sentinel: Sentinel, instance: Instance) -> RedisView:
    """Add a record of a Redis server, with its link and hello channel."""
    prefix = f"{sentinel.name}>{instance.address}"
    link = _create_link(sentinel, prefix, instance.process)
    view = RedisView(sentinel.kernel, f"{prefix}/view", sentinel, instance, link)

    sentinel.views = (*sentinel.views, view)
    _open_channel(sentinel, prefix, link, instance.address)
    return view


def add_sentinel(sentinel: Sentinel, other: Sentinel) -> PeerView:
    """Add a record of another Sentinel, which counts towards the majority from now on."""
    prefix = f"{sentinel.name}>{other.name}"
    link = _create_link(sentinel, prefix, other.process)
    peer = PeerView(sentinel.kernel, f"{prefix}/view", sentinel, other, link)

    sentinel.peers = (*sentinel.peers, peer)
    _open_channel(sentinel, prefix, link, other.name)
    sentinel.record("+sentinel", name=other.name)
    return peer


def discover_replica(sentinel: Sentinel, replica: str) -> bool:
    """Add a record of a replica that the master lists, and return whether it was new."""
    if any(view.address == replica for view in sentinel.views):
        return False

    sentinel.record("+slave", name=replica)
    add_redis(sentinel, sentinel.group.instances[replica])
    return True


def forget_all(sentinel: Sentinel) -> None:
    """Drop the records of all other Sentinels and of all replicas."""
    replicas = tuple(view for view in sentinel.views if not view.is_master)
    forgotten = {peer.address for peer in sentinel.peers} | {view.address for view in replicas}
    closed = tuple(channel for channel in sentinel.channels if channel.target in forgotten)

    records: tuple[PeerView | RedisView | HelloChannel, ...] = (*sentinel.peers, *replicas, *closed)
    for record in records:
        record.retire()

    sentinel.channels = tuple(channel for channel in sentinel.channels if channel not in closed)
    sentinel.peers = ()
    sentinel.stale_entries = 0
    sentinel.views = (sentinel.master_view,)


def _create_link(sentinel: Sentinel, prefix: str, peer: Process) -> Link:
    route = sentinel.network.route(sentinel.process.host.name, peer.host.name)
    return Link(
        sentinel.kernel,
        f"{prefix}/link",
        ends=(sentinel.process, peer, route),
        ticks=sentinel.ticks,
        ping_phase_ns=_ping_phase_ns(sentinel, prefix, peer),
        down_after_ns=sentinel.spec.down_after_milliseconds,
        every_tick=not RECONNECTS_EACH_SECOND.applies_to(sentinel.spec.version),
    )


def _ping_phase_ns(sentinel: Sentinel, prefix: str, peer: Process) -> int:
    """Return a link's PING phase: the initial phase for the first master, otherwise random.

    In ``C4_hostB_down`` of ``tests/fidelity/data/redis-real``, a replica and a Sentinel on the same
    host get +sdown at the same tick in 26 of 100 trials, which matches independent phases.
    """
    if peer.path == sentinel.group.first_master:
        return sentinel.phases.ping_ns

    cycle_ns = ping_cycle_ns(sentinel.spec.down_after_milliseconds)
    stream = sentinel.kernel.stream(prefix, "ping")
    return sentinel.kernel.now + stream.between(0, cycle_ns)


def _open_channel(sentinel: Sentinel, prefix: str, link: Link, target: str) -> None:
    channel = HelloChannel(sentinel.kernel, f"{prefix}/hello", sentinel, link, target)
    sentinel.channels = (*sentinel.channels, channel)

"""Packet loss: the distribution of stalls, and the combination of several faults."""

import math
from itertools import pairwise

import pytest
from hypothesis import given
from hypothesis import strategies as st

from sengu.sim.clock import NS_PER_S, from_seconds, to_seconds
from sengu.sim.engine import Kernel
from sengu.sim.packet_loss import (
    TCP_TIMEOUT_S,
    LossyConnection,
    PacketLoss,
    adapted_rto_s,
    p_silence,
    silence_s,
)

LOSSES = st.floats(0.001, 0.999)


@given(LOSSES, st.floats(0.1, 5.0), st.floats(0.0, 20.0), st.floats(0.001, 0.999))
def test_stall_lengths_match_the_survival_function(
    p_loss: float, wait_s: float, longer_than_s: float, u: float
) -> None:
    """If this fails, the drawn stall lengths would be inconsistent with the stall rate."""
    length_s = silence_s(p_loss, wait_s, longer_than_s, u)
    assert longer_than_s <= length_s * (1 + 1e-9) + 1e-9
    if length_s < TCP_TIMEOUT_S * 0.999:
        share = p_silence(p_loss, wait_s, length_s) / p_silence(p_loss, wait_s, longer_than_s)
        assert share == pytest.approx(u, rel=1e-6)


@given(st.lists(LOSSES | st.just(1 - 1e-12), min_size=1, max_size=4))
def test_overlapping_losses_combine_and_end_independently(losses: list[float]) -> None:
    """If this fails, overlapping faults would leave loss behind, or the later one would hide the
    first.
    """
    loss = PacketLoss(Kernel(), "loss")
    notified: list[float] = []
    loss.listeners[lambda: notified.append(loss.p)] = None
    for p_loss in losses:
        loss.add(p_loss)
    assert loss.p == pytest.approx(1 - math.prod(1 - p for p in losses))
    assert loss.p < 1.0
    assert all(earlier <= later for earlier, later in pairwise(notified))
    for p_loss in losses:
        loss.remove(p_loss)
    assert loss.p == 0.0
    assert len(notified) == 2 * len(losses)


def test_stalls_occur_at_the_predicted_rate() -> None:
    """If this fails, the stall rate would not follow from the loss probability and the traffic."""
    kernel = Kernel(seed=2)
    loss = PacketLoss(kernel, "loss")
    connection = LossyConnection(kernel, "talk", loss, exchanges_per_s=2.0, shortest_s=1.0)
    loss.add(0.2)
    begun, stalled_ns, since_ns, was_stalled = 0, 0, 0, False
    while kernel.peek() < 50_000 * NS_PER_S:
        kernel.step()
        if connection.stalled and not was_stalled:
            begun, since_ns = begun + 1, kernel.now
        elif was_stalled and not connection.stalled:
            stalled_ns += kernel.now - since_ns
        was_stalled = connection.stalled
    expected = 2.0 * p_silence(0.2, adapted_rto_s(0.2), 1.0) * (50_000 - to_seconds(stalled_ns))
    assert abs(begun - expected) < 4 * expected**0.5
    loss.remove(0.2)
    assert not connection.stalled
    kernel.run_until(kernel.now + from_seconds(1e5))
    assert not connection.stalled


def test_a_retired_connection_causes_no_events() -> None:
    """If this fails, each SENTINEL RESET would leave connections behind that keep
    drawing stalls.
    """
    kernel = Kernel(seed=2)
    loss = PacketLoss(kernel, "loss")
    connection = LossyConnection(kernel, "talk", loss)
    loss.add(0.5)
    connection.retire()
    kernel.run_until(1000 * NS_PER_S)
    assert kernel.events == 0
    assert not loss.listeners

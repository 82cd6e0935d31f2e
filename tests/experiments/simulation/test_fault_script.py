"""Parsing of fault commands, and the error messages for invalid ones."""

import pytest

from sengu.experiments.simulation.trials.fault_script import FaultCommand, parse_fault
from sengu.models.assembly.faults.options import FaultOptions
from sengu.models.assembly.faults.targets import TargetNames
from sengu.sim.clock import NS_PER_MS, NS_PER_S

S = NS_PER_S
NAMES = TargetNames(
    {"a01": "east", "a02": "west", "b-1": "west"},
    ("mysql@a01", "redis@a01", "redis@a02", "s1@a01", "s2@a02"),
)

GOOD = [
    ("kill redis@a01 at 60s", "kill", "redis@a01", 0, {}),
    ("kill s2 at 60s", "kill", "s2@a02", 0, {}),
    ("restart redis@a01 at 60s after 1s", "restart", "redis@a01", S, {}),
    ("down a01 at 60s for 10min", "down", "a01", 600 * S, {}),
    ("down s2 at 1min", "down", "s2@a02", None, {}),
    ("hang redis@a01 at 60s for 6s", "hang", "redis@a01", 6 * S, {}),
    ("slow a01 at 60s for 2min by 10", "slow", "a01", 120 * S, {"factor": 10.0}),
    (
        "slow a01 at 60s fsync 300ms for 60s",
        "slow",
        "a01",
        60 * S,
        {"added_fsync_ns": 300 * NS_PER_MS},
    ),
    ("disk-stall a01 at 60s for 3s", "disk-stall", "a01", 3 * S, {}),
    (
        "isolate a01 at 60s refuse inbound",
        "isolate",
        "a01",
        None,
        {"refuse": True, "direction": "inbound"},
    ),
    ("down east at 60s share 25%", "down", "east", None, {"share": 0.25}),
    ("isolate a01 at 60s outbound", "isolate", "a01", None, {"direction": "outbound"}),
    ("cut a01-a02 at 60s for 30s refuse", "cut", "a01-a02", 30 * S, {"refuse": True}),
    ("cut a01-b-1 at 60s", "cut", "a01-b-1", None, {}),
    ("cut b-1-a01 at 60s", "cut", "b-1-a01", None, {}),
    ("cut east-west at 60s one-way", "cut", "east-west", None, {"one_way": True}),
    ("loss east-west at 60s for 5min p 30%", "loss", "east-west", 300 * S, {"p_loss": 0.3}),
    ("loss a01 at 60s p 0.3", "loss", "a01", None, {"p_loss": 0.3}),
    (
        "delay east-west at 60s by 80ms",
        "delay",
        "east-west",
        None,
        {"added_delay_ns": 80 * NS_PER_MS},
    ),
    (
        "starve a01 at 60s for 5min by 20 fsync 2s",
        "starve",
        "a01",
        300 * S,
        {"factor": 20.0, "added_fsync_ns": 2 * S},
    ),
    (
        "detour east-west at 60s p 10% by 200ms for 10min",
        "detour",
        "east-west",
        600 * S,
        {"added_delay_ns": 200 * NS_PER_MS, "p_loss": 0.1},
    ),
    ("resolv-conf a01 at 60s for 10min", "resolv-conf", "a01", 600 * S, {}),
    ("latent redis@a02 at 60s", "latent", "redis@a02", None, {}),
    ("logins mysql at 60s for 40s", "logins", "mysql@a01", 40 * S, {}),
]

BAD = [
    ("", "the fault is empty; example: kill redis@a01 at 60s"),
    ("kil redis@a01 at 60s", "unknown verb 'kil'; did you mean 'kill'?"),
    ("Kill redis@a01 at 60s", "unknown verb 'Kill'; did you mean 'kill'?"),
    (
        "vanish a01 at 60s",
        "unknown verb 'vanish'; the verbs are kill, restart, down, hang, slow, disk-stall, "
        "isolate, cut, loss, delay, starve, detour, resolv-conf, latent, logins, swap, "
        "kill-backend, shutdown, reboot, drain, evict, stop-all, rolling-update, fence, reload, "
        "switchover, disk-full, partition, flap, "
        "stop-replication",
    ),
    ("partition a01, a02 at 60s", "'a01,': list the hosts of one side without spaces, as in a,b"),
    (
        "partition a01-a02 at 60s",
        "'a01-a02' is a link; write cut a01-a02, or name one side, as in a,b",
    ),
    (
        "partition east,west at 60s",
        "'east,west' leaves no host on the other side; name only one side",
    ),
    (
        "flap a01 at 60s for 1y every 1s",
        "a link can flap at most 10,000 times; make 'every' longer",
    ),
    ("kill", "kill needs a target; example: kill redis@a01 at 60s"),
    ("kill at 60s", "kill needs a target; example: kill redis@a01 at 60s"),
    ("kill redis@a01", "the time is missing; example: kill redis@a01 at 60s"),
    ("kill redis@a01 60s", "expected 'at' and a time after 'redis@a01', not '60s'"),
    ("kill redis@a01 at", "'at' needs a time, such as 60s"),
    ("kill redis@a01 at 60", "'at': \"60\" has no unit; write 60s, 60ms or 60min"),
    (
        "kill redis@a01 at 60zz",
        '\'at\': "60zz": unknown unit "zz"; the units are y, w, d, h, min, s, ms, us, ns',
    ),
    ("kill redis@a01 at -5s", "'at': \"-5s\" is negative; a duration must be at least 0s"),
    ("kill redsi@a01 at 60s", "unknown process 'redsi@a01'; did you mean 'redis@a01'?"),
    ("kill redis at 60s", "'redis' is ambiguous; specify redis@a01 or redis@a02"),
    (
        "kill a01 at 60s",
        "'a01' is a host, not a process; write down a01, or name a process, as in kill mysql@a01",
    ),
    ("kill a01-a02 at 60s", "'a01-a02' is a pair of hosts or sites, not a process"),
    ("down a03 at 60s", "unknown process, host or site 'a03'; did you mean 'a02'?"),
    ("hang east at 60s", "'east' is a site, not a process or host"),
    ("isolate redis@a01 at 60s", "'redis@a01' is a process, not a host or site"),
    (
        "cut a01 at 60s",
        "'a01' is only one end of a link; use isolate a01 to cut it off from all others, "
        "or cut a01-a02",
    ),
    ("cut a01-a01 at 60s", "'a01-a01' names 'a01' twice; a pair needs two different ends"),
    ("cut a01-a20 at 60s", "unknown pair of hosts or sites 'a01-a20'; did you mean 'a01-a02'?"),
    (
        "cut east-wset at 60s",
        "unknown pair of hosts or sites 'east-wset'; did you mean 'east-west'?",
    ),
    ("kill redis@a01 at 60s for 5s", "'for' cannot be used with kill; this fault has no options"),
    ("kill redis@a01 at 60s quickly", "unknown word 'quickly'; this fault has no options"),
    ("isolate a01 at 60s fro 30s", "unknown word 'fro'; did you mean 'for'?"),
    ("isolate a01 at 60s for", "'for' needs a value, such as for 3s"),
    ("isolate a01 at 60s for refuse", "'for' needs a value, such as for 3s"),
    ("isolate a01 at 60s for 30s for 40s", "'for' is given twice"),
    ("isolate a01 at 60s for 0s", "'for' must be longer than 0s"),
    ("kill redis@a01 at 101y", "'at': a fault script can last at most 100y"),
    (
        "isolate a01 at 60s inbound outbound",
        "for both directions, omit 'inbound' and 'outbound'",
    ),
    (
        "isolate a01 at 60s one-way",
        "'one-way' cannot be used with isolate; "
        "valid options: for, refuse, inbound, outbound, share",
    ),
    ("isolate a01 at 60s for 30", "'for': \"30\" has no unit; write 30s, 30ms or 30min"),
    ("restart redis@a01 at 60s", "restart needs 'after', such as after 1s"),
    ("restart redis@a01 at 60s for 1s", "'for' cannot be used with restart; valid options: after"),
    ("disk-stall a01 at 60s", "disk-stall needs 'for', such as for 3s"),
    ("slow a01 at 60s for 2min", "slow needs options, such as 'by 10' or 'fsync 300ms'"),
    ("slow a01 at 60s by ten", "'by' needs a number, such as 10, not 'ten'"),
    ("slow a01 at 60s by 0.5", "the factor must be between 1 and 1e+06, not 0.5"),
    ("slow a01 at 60s by nan", "the factor must be between 1 and 1e+06, not nan"),
    ("slow a01 at 60s fsync 3", "'fsync': \"3\" has no unit; write 3s, 3ms or 3min"),
    ("loss east-west at 60s", "loss needs options, such as 'p 30%'"),
    ("loss east-west at 60s p 130%", "'p' needs a probability, such as 30% or 0.3, not '130%'"),
    ("loss east-west at 60s p lots", "'p' needs a probability, such as 30% or 0.3, not 'lots'"),
    ("loss east-west at 60s p 0%", "'p' needs a probability, such as 30% or 0.3, not '0%'"),
    ("delay east-west at 60s by 80", "'by': \"80\" has no unit; write 80s, 80ms or 80min"),
    ("delay east-west at 60s by", "'by' needs a value, such as by 80ms"),
    ("starve a01 at 60s", "starve needs options, such as 'by 10' and 'fsync 300ms'"),
    ("starve a01 at 60s by 20", "starve needs options, such as 'fsync 300ms'"),
    ("detour east-west at 60s by 80ms", "detour needs options, such as 'p 30%'"),
    (
        "detour east-west at 60s by 2s p 30%",
        "the added delay must be at most 1s; for a longer one, use cut",
    ),
    ("detour a01 at 60s by 80ms p 30%", "'a01' is a host, not a pair of hosts or sites"),
    ("resolv-conf mysql at 60s", "'mysql' is a process, not a host"),
    ("latent a01 at 60s", "'a01' is a host, not a process"),
    ("latent redis@a01 at 60s noticed", "unknown word 'noticed'; valid options: for"),
    ("logins", "logins needs a target; example: logins mysql@a01 at 60s"),
    (
        "logins s1@a01 at 60s",
        "logins applies only to mysql or postgresql or redis processes, not to 's1@a01'",
    ),
    ("down a01 at 60s for 10 min", "'for': \"10\" has no unit; write 10s, 10ms or 10min"),
]


@pytest.mark.parametrize(("text", "kind", "target", "lasts_ns", "options"), GOOD)
def test_a_valid_command_is_parsed(
    text: str, kind: str, target: str, lasts_ns: int | None, options: dict[str, object]
) -> None:
    """Each command is parsed into its kind, target, time, duration and options."""
    expected = FaultCommand(kind, target, 60 * S, lasts_ns, FaultOptions(**options))  # type: ignore[arg-type]
    assert parse_fault(text, NAMES) == expected


@pytest.mark.parametrize(("text", "message"), BAD)
def test_an_invalid_command_is_explained(text: str, message: str) -> None:
    """Each kind of mistake gets a message that says how to correct it."""
    with pytest.raises(ValueError) as caught:
        parse_fault(text, NAMES)
    assert str(caught.value) == f"fault '{text}': {message}"


def test_an_ambiguous_pair_of_hosts_is_rejected() -> None:
    """If this fails, the wrong link may be cut where host names contain dashes."""
    names = TargetNames(dict.fromkeys(("a", "a-b", "b-c", "c"), "here"), ())
    with pytest.raises(
        ValueError, match="'a-b-c' is ambiguous: it may mean a and b-c or a-b and c; rename"
    ):
        parse_fault("cut a-b-c at 1s", names)


def test_a_message_is_one_line() -> None:
    """If this fails, a pasted line break splits an error message."""
    with pytest.raises(ValueError) as caught:
        parse_fault("kil\nredis@a01\tat 60s", NAMES)
    assert "\n" not in str(caught.value)


def test_a_host_can_be_named_by_its_alias() -> None:
    """`hang pg1` works in a drafted design that lists pg1 by its IP address."""
    names = TargetNames({"192.0.2.1": "x"}, ("redis@192.0.2.1",), also={"pg1": "192.0.2.1"})
    assert parse_fault("hang pg1 at 60s", names).target == "192.0.2.1"
    assert parse_fault("kill redis@pg1 at 60s", names).target == "redis@192.0.2.1"
    with pytest.raises(ValueError, match="unknown process or host 'pg2'"):
        parse_fault("hang pg2 at 60s", names)

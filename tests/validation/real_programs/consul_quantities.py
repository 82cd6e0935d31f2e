"""The quantities that are read from a Consul timeline, whether simulated or measured.

A timeline has series of (seconds since the first fault, value). An event that has not happened
when the trial ends counts as happening at its end.
"""

from collections.abc import Callable, Iterator, Mapping
from typing import Any, Final

Quantities = dict[str, float]
Predicate = Callable[[str], bool]

_FAILED: Final = ("servfail", "timeout", "refused")
_WEB_HOSTS: Final = ("web1", "web2")


class Timeline:
    """One trial. ``healed_s`` is when its fault ends, and ``lost`` its lost writes."""

    def __init__(self, trial: Mapping[str, Any], healed_s: float) -> None:
        self.series: dict[str, list[tuple[float, str]]] = dict(trial["series"])
        self.end_s: float = trial["end"]
        self.lost: float = trial["lost"]
        self.healed_s = healed_s
        if "leader" not in self.series:
            self.series["leader"] = self._merge_leaders()

    def _merge_leaders(self) -> list[tuple[float, str]]:
        """Merge what each real server logged about its own leadership."""
        events = sorted(
            (at_s, name.split("@")[1], value)
            for name, changes in self.series.items()
            if name.startswith(("leads@", "agent@"))
            for at_s, value in changes
        )
        leaders: list[str] = []
        merged = []
        for at_s, host, value in events:
            leaders = [other for other in leaders if other != host] + [host] * (value == "acquired")
            merged.append((at_s, leaders[-1] if leaders else "none"))
        return merged

    def _spans(
        self, name: str, since_s: float, until_s: float
    ) -> Iterator[tuple[float, float, str]]:
        changes = self.series[name]
        ends_s = [*(at_s for at_s, _ in changes[1:]), until_s]
        for (start_s, value), end_s in zip(changes, ends_s, strict=True):
            if min(end_s, until_s) > max(start_s, since_s):
                yield max(start_s, since_s), min(end_s, until_s), value

    def first(self, name: str, matches: Predicate, since_s: float = 0.0) -> float:
        """Return when a series first matches."""
        spans = self._spans(name, since_s, self.end_s)
        return next((start_s for start_s, _, value in spans if matches(value)), self.end_s)

    def total(
        self, name: str, matches: Predicate, since_s: float = 0.0, until_s: float | None = None
    ) -> float:
        """Return for how many seconds a series matches."""
        spans = self._spans(name, since_s, self.end_s if until_s is None else until_s)
        return sum(end_s - start_s for start_s, end_s, value in spans if matches(value))

    def settling_time_s(self, name: str, final: str) -> float:
        """Return how long after the end of the fault a series last differed from ``final``."""
        spans = self._spans(name, self.healed_s, self.end_s)
        ends_s = (end_s for _, end_s, value in spans if value != final)
        return max(ends_s, default=self.healed_s) - self.healed_s

    def count_renders(self, host: str) -> int:
        """Return how often consul-template wrote the hosts file."""
        return sum(at_s <= self.end_s for at_s, _ in self.series[f"renders@{host}"])


def _is(*values: str) -> Predicate:
    return lambda value: value in values


def _is_not(*values: str) -> Predicate:
    return lambda value: value not in values


def _has_new_master(value: str) -> bool:
    return "web2" in value


def _read_failover(trial: Timeline) -> Quantities:
    promoted_s = trial.first("role@web2", _is("master"))
    named_s = trial.first("dns@web2", _has_new_master)
    return {
        "promoted_s": promoted_s,
        "dns_drops_old_s": trial.first("dns@web2", _is("none", "web2")),
        "dns_has_new_s": named_s,
        "promotion_to_dns_s": named_s - promoted_s,
        "hosts_first_line_new_s": trial.first("hosts@web2", _is("web2")),
        "dns_empty_s": trial.total("dns@web2", _is("none")),
        "dns_two_addresses_s": trial.total("dns@web2", _is("web1+web2")),
        "tag_writes_again_s": trial.first("tag@web2", _is("web2")),
        "file_writes_again_s": trial.first("file@web2", _is("web2")),
        "renders": trial.count_renders("web2"),
    }


def _read_power_off(trial: Timeline) -> Quantities:
    return _read_failover(trial) | {"serf_critical_s": trial.first("serf@web1", _is("critical"))}


def _read_both_sides(trial: Timeline) -> Quantities:
    promoted_s = trial.first("role@web2", _is("master"))
    values = {
        "split_brain_s": trial.total("role@web1", _is("master"), promoted_s),
        "lost_writes": trial.lost,
    }
    for host in _WEB_HOSTS:
        values |= {
            f"{host}_dns_right_after_heal_s": trial.settling_time_s(f"dns@{host}", "web2"),
            f"{host}_hosts_right_after_heal_s": trial.settling_time_s(f"hosts@{host}", "web2"),
            f"{host}_tag_down_s": trial.total(f"tag@{host}", _is("none")),
            f"{host}_file_down_s": trial.total(f"file@{host}", _is("none")),
        }
    stuck = sum(trial.series[f"sticky@{host}"][-1][1] == "none" for host in _WEB_HOSTS)
    return values | {"sticky_clients_stuck": stuck}


def _read_partition(trial: Timeline) -> Quantities:
    rejoined_s = max(trial.settling_time_s(f"serf@{host}", "passing") for host in _WEB_HOSTS)
    return _read_both_sides(trial) | {
        "web1_dns_fails_s": trial.total("dns@web1", _is(*_FAILED)),
        "web2_dns_fails_s": trial.total("dns@web2", _is(*_FAILED)),
        "web2_dns_has_new_s": trial.first("dns@web2", _has_new_master),
        "no_leader_in_cut_s": trial.total("leader", _is("none"), until_s=trial.healed_s),
        "no_leader_after_heal_s": trial.total("leader", _is("none"), trial.healed_s),
        "serf_passing_after_heal_s": rejoined_s,
    }


def _read_two_masters(trial: Timeline) -> Quantities:
    since_s = trial.first("dns@web2", _is("web1+web2"))
    answers = {"old": "web1", "new": "web2", "both": "web1+web2", "empty": "none"}
    shares = {
        f"dns_{label}_s": trial.total("dns@web2", _is(answer), since_s, trial.healed_s)
        for label, answer in answers.items()
    }
    return _read_both_sides(trial) | shares | {"renders": trial.count_renders("web2")}


def _read_agent_loss(trial: Timeline) -> Quantities:
    return {
        "serf_critical_s": trial.first("serf@web1", _is("critical")),
        "dns_drops_s": trial.first("dns@web2", _is("none")),
        "hosts_drops_s": trial.first("hosts@web2", _is("none")),
        "own_hosts_file_right_s": trial.total("hosts@web1", _is("web1")),
        "renders": trial.count_renders("web2"),
    }


def _read_template_exit(trial: Timeline) -> Quantities:
    return {"template_ends_s": trial.first("template@web1", _is("ended"))}


def _read_agent_restart(trial: Timeline) -> Quantities:
    return {
        "dns_empty_s": trial.total("dns@web2", _is("none")),
        "dns_right_after_start_s": trial.settling_time_s("dns@web2", "web1"),
        "hosts_empty_s": trial.total("hosts@web2", _is("none")),
        "own_hosts_right_after_start_s": trial.settling_time_s("hosts@web1", "web1"),
    }


def _read_agent_leave(trial: Timeline) -> Quantities:
    return _read_agent_restart(trial) | {
        "node_deregistered_s": trial.first("serf@web1", _is("gone")),
        "dns_drops_s": trial.first("dns@web2", _is("none")),
        "own_hosts_drops_s": trial.first("hosts@web1", _is("none")),
    }


def _read_name_recovery(trial: Timeline) -> Quantities:
    return {
        "dns_fails_s": trial.total("dns@web2", _is(*_FAILED)),
        "dns_right_s": trial.settling_time_s("dns@web2", "web2"),
        "hosts_right_s": trial.settling_time_s("hosts@web2", "web2"),
        "tag_writes_again_s": trial.first("tag@web2", _is("web2")) - trial.healed_s,
        "file_writes_again_s": trial.first("file@web2", _is("web2")) - trial.healed_s,
    }


def _read_leader_loss(trial: Timeline) -> Quantities:
    return _read_name_recovery(trial) | {
        "new_leader_s": trial.first("leader", _is_not("c1", "none")),
        "dead_server_removed_s": trial.first("serf@c1", _is("gone")),
    }


def _read_quorum_loss(trial: Timeline) -> Quantities:
    healed_s = trial.healed_s
    return _read_name_recovery(trial) | {
        "leader_steps_down_s": trial.first("leader", _is("none")),
        "dns_stale_s": trial.total("dns@web2", _is("web1"), until_s=healed_s),
        "leader_after_start_s": trial.first("leader", _is_not("none"), healed_s) - healed_s,
    }


def _read_gradual_server_loss(trial: Timeline) -> Quantities:
    return {
        "first_server_removed_s": trial.first("serf@c2", _is("gone")),
        "leader_steps_down_s": trial.first("leader", _is("none")),
        "no_leader_s": trial.total("leader", _is("none")),
        "dns_fails_s": trial.total("dns@web2", _is(*_FAILED)),
    }


def _read_hang(trial: Timeline) -> Quantities:
    return {
        "dns_drops_s": trial.first("dns@web2", _is("none")),
        "hosts_drops_s": trial.first("hosts@web2", _is("none")),
        "dns_right_after_hang_s": trial.settling_time_s("dns@web2", "web1"),
        "tag_down_s": trial.total("tag@web2", _is("none")),
    }


_READERS: Final = {
    "failover": _read_failover,
    "power-off": _read_power_off,
    "partition": _read_partition,
    "two-masters": _read_two_masters,
    "agent-gone": _read_agent_loss,
    "template-gives-up": _read_template_exit,
    "agent-back": _read_agent_restart,
    "agent-leaves": _read_agent_leave,
    "leader-lost": _read_leader_loss,
    "quorum": _read_quorum_loss,
    "one-by-one": _read_gradual_server_loss,
    "hang": _read_hang,
}


def read_quantities(scenario: Mapping[str, Any], trial: Mapping[str, Any]) -> Quantities:
    """Return the quantities of one trial of a scenario, rounded to 10 ms."""
    values = _READERS[scenario["quantities"]](Timeline(trial, scenario.get("healed", 0)))
    return {name: round(value, 2) for name, value in values.items()}

"""Classify the free-text cause of an outage as a fault of the profile."""

import re
from collections.abc import Mapping
from typing import Final

from sengu.experiments.commands.learn.host_records import REBOOT
from sengu.experiments.phrases import join_first
from sengu.experiments.spec.profile import FaultSpec
from sengu.models.base.spec.quantities import format_value

NO_FAULT: Final = "none"
"""The cause of outages that redundancy cannot prevent, such as a bad release or planned work."""

_ZONE: Final = r"\b(zones?|sites?|rooms?|azs?|data ?cent(?:er|re)s?|dcs?|regions?)\b"
_HOST: Final = r"\b(hosts?|servers?|machines?|nodes?|vms?|instances?)\b"
_NETWORK: Final = (
    r"\b(network|connectivity|unreachable|isolated|cut off|switch|router|packet loss)\b"
)
_DISK: Final = r"\b(disks?|volumes?|storage|ebs|i/?o|nvme|ssd|san|fsync)\b"
_CRASH: Final = (
    r"\b(crash\w*|killed|died|dead|down|restart\w*|oom|out of memory|segfault\w*|panic)\b"
)
_PROGRAMS: Final = ("sentinel", "patroni", "etcd", "consul", "haproxy", "keepalived", "vip-manager")

_OTHER_PROGRAMS: Final = (
    *("cnpg-operator", "consul-template", "dnsmasq", "garbd", "kube-apiserver"),
    *("mysql-router", "mysqlfailover", "orchestrator", "proxysql"),
)
"""These are matched before `_PROGRAMS`, since a name may contain one of those."""

_STORE_PROCESSES: Final = (
    r"(mysqld|mariadbd)(_safe)?|(redis|valkey|keydb)-server|postmaster|postgres"
)


def _match_process_crash(names: str) -> str:
    """Return a pattern for the crash of a process, unless the text blames its host or disk."""
    process = rf"\b({names})\b"
    host = rf"(?<!-){_HOST}"
    failure = rf"({_CRASH}|\b(lost|fail\w*|reboot\w*)\b)"
    host_failure = "|".join(
        (
            rf"{host} {failure}",
            rf"{host}.*{failure}.*{process}",
            rf"{_CRASH}.*{host}.*{failure}",
            rf"{host}.*{_NETWORK}",
            _DISK,
            r"\b(kernel panic|hardware|power|reboot\w*)\b",
        )
    )
    return rf"^(?=.*{process})(?=.*{_CRASH})(?!.*({host_failure}))"


_KEYWORDS: Final[tuple[tuple[str, str], ...]] = (
    ("volume-outage", rf"{_DISK}.*\b(hung|stall\w*|stuck|slow|fr[eo]\w*ze\w*)\b"),
    ("pause", r"\b(paus\w*|fr[oe]ez\w*|froze\w*|hung|hangs?|stunned|live migration)\b"),
    (
        NO_FAULT,
        r"\b(maintenance|planned|scheduled|deploy\w*|releases?|rollout|upgrades?|certificates?"
        r"|expired|bugs?|misconfigur\w*|config\w*|human error|ddos|attack|third party|false alarm"
        r"|disk (is )?full|no space)\b",
    ),
    (
        "zone-cut",
        rf"\b(between|inter|cross)\b.*{_ZONE}|\bpartition(ed)?\b|\blink (is )?(down|lost|fail)"
        r"|\b(wan|bgp)\b",
    ),
    ("zone-network", rf"{_ZONE}.*{_NETWORK}|{_NETWORK}.*{_ZONE}"),
    ("zone-outage", _ZONE),
    *(
        (f"{name}-crash", _match_process_crash(name.replace("-", "[- ]?")))
        for name in _OTHER_PROGRAMS
    ),
    *((f"{name}-crash", rf"\b{name}\b.*{_CRASH}") for name in _PROGRAMS),
    ("data-store-crash", _match_process_crash(_STORE_PROCESSES)),
    ("cut-off", rf"{_HOST}.*{_NETWORK}|{_NETWORK}.*{_HOST}"),
    ("host-crash", rf"{_HOST}.*({_CRASH}|\b(lost|fail\w*|reboot\w*|hardware|power)\b)"),
    ("volume-outage", _DISK),
    (
        "data-store-crash",
        r"\b(postgres\w*|redis|valkey|keydb|mysql|mariadb|galera|databases?|db\d*|primary|master)"
        rf"\b.*{_CRASH}",
    ),
    ("host-crash", r"\b(kernel panic|hardware|reboot\w*)\b"),
    ("zone-outage", r"\b(power|cooling|fire|flood)\b"),
    *((f"{name}-crash", _match_process_crash(name)) for name in _PROGRAMS),
)
"""The causes of `add_program_crashes`, each with a keyword pattern. The first match wins."""


def add_program_crashes(faults: Mapping[str, FaultSpec]) -> dict[str, FaultSpec]:
    """Return the faults of `evidence-2026`, and the crash that it leaves to a provider."""
    changes = {"on": "kube-apiserver", "source": "assumed, as for haproxy-crash"}
    return {"kube-apiserver-crash": faults["haproxy-crash"].model_copy(update=changes), **faults}


class CauseClassifier:
    """A keyword classifier that maps the text of a record to a cause of the profile.

    ``user_causes`` is the user's own mapping from keywords to causes. ``fallback_faults``
    supplies the faults in `_KEYWORDS` that are missing from ``faults``.
    """

    def __init__(
        self,
        faults: Mapping[str, FaultSpec],
        user_causes: Mapping[str, str],
        fallback_faults: Mapping[str, FaultSpec],
    ) -> None:
        self.faults = dict(faults)
        self._fallback_faults = fallback_faults
        self._user_causes = {keywords.lower(): cause for keywords, cause in user_causes.items()}

    def classify(self, description: str) -> str | None:
        """Return the cause, `NO_FAULT`, or None if no keyword matches.

        Raises ValueError for a reboot that may have been planned.
        """
        text = " ".join(re.findall(r"[\w/-]+", description.lower()))
        for keywords, cause in self._user_causes.items():
            if keywords in description.lower():
                return cause if cause == NO_FAULT else self._find_or_add(cause)
        if description == REBOOT:
            raise ValueError(
                "cannot determine whether this reboot was planned; use the output of last -x, or "
                f"add --cause {REBOOT}=host-crash or --cause {REBOOT}={NO_FAULT}"
            )
        for cause, pattern in _KEYWORDS:
            if re.search(pattern, text):
                return cause if cause == NO_FAULT else self._find_or_add(cause)
        return None

    def _find_or_add(self, cause: str) -> str:
        """Return the profile's name for a cause, adding the fault if the profile lacks it."""
        if cause not in self.faults:
            fault = self._fallback_faults[cause]
            equivalents = (
                name
                for name, candidate in self.faults.items()
                if (candidate.fault, candidate.on) == (fault.fault, fault.on)
                and candidate.every is not None
            )
            name = next(equivalents, "")
            if name:
                return name
            self.faults[cause] = fault
        return cause


def quote_examples(texts: list[str], limit: int = 3) -> str:
    """Quote the first few texts for a note: ``'a', 'b' and 4 more``."""
    return join_first([format_value(text, 40) for text in dict.fromkeys(texts)], limit)

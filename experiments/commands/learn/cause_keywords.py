"""Keyword rules that match the free-text cause of an outage to a fault of `evidence-2026`.

A text often names a cause and its effects, so the rules go from wide causes to narrow ones: links,
sites, hosts, processes. The mere name of a place proves no failure.
"""

import re
from typing import Final, NamedTuple

NO_FAULT: Final = "none"
"""The cause of outages that redundancy cannot prevent, such as a bad release or planned work."""


class _Rule(NamedTuple):
    """A cause, the patterns that its text must all have, and one that it must not have.

    A rule without a cause marks a text as ambiguous.
    """

    cause: str | None
    patterns: tuple[str, ...]
    unless: str = ""

    def matches(self, text: str) -> bool:
        """Return whether the rule applies to a normalised text."""
        if not all(re.search(pattern, text) for pattern in self.patterns):
            return False
        return not (self.unless and re.search(self.unless, text))


def _any(*alternatives: str) -> str:
    """Return a pattern for any of these whole words."""
    return rf"\b(?:{'|'.join(alternatives)})\b"


def _near(first: str, second: str, words: int = 2) -> str:
    """Return a pattern for two patterns in one clause, with at most so many words between them."""
    return rf"{first}(?: \w+){{0,{words}}} {second}"


_SITE: Final = _any(
    r"(?:zone|site|room|hall|az|dc|region|colo|data ?cent(?:er|re))(?:s|\d+)?",
    "facility|building|campus|office|rack",
    r"(?:us|eu|ap|europe|asia) [a-z]+ ?\d[a-z]?",
)
_WHOLE_SITE: Final = rf"(?<!\bin )(?<!\bat )(?<!\bto )(?<!\bfor ){_SITE}"
"""A site as the subject of a failure, not as its place."""

_HOST: Final = _any(r"(?:host|server|machine|node|vm|instance|hypervisor|blade)(?:s|\d+)?|box|ec2")
_HOST_NAME: Final = _any(
    r"(?:db|pg|sql|mysql|redis|cache|kv|etcd|web|app|api|lb|proxy|srv|worker|esxi?) ?\d+",
    r"(?:db|pg|sql|mysql|redis|cache|kv|web|lb) [a-f](?= (?:lost|is|was|went)\b)",
)
_MACHINE: Final = f"(?:{_HOST}|{_HOST_NAME})"
_ALL_HOSTS: Final = _near(_any("all|every"), _HOST, 1)

_CRASH: Final = _any(
    r"crash\w*|killed|died|dies|oom\w*|out of memory|segfault\w*|segmentation fault|panic\w*",
    r"(?:sig)?(?:segv|abrt)|sigkill|sig(?:nal)? ?(?:6|9|11)",
    r"core ?dump\w*|dumped core|exited|abort\w*|assert\w*",
)
_DOWN: Final = _any(_CRASH, r"down|dead|restart\w*|fell over|not running|stopped")
_LOST: Final = _any(
    _DOWN,
    r"lost|loss|fail(?!over|ed over)\w*|outages?|offline|dark|gone",
    r"terminated|retire\w+|unavailable",
)
_BROKEN: Final = _any(
    _LOST,
    r"flap\w*|cuts?|sever(?:ed)?|drop\w*|broke\w*|bounc\w+|reset\w*|unstable|out|block\w+",
    r"black ?hol\w+|interrupt\w+|disrupt\w+|disconnect\w*|damaged|unplugged|faults?|blips?",
    r"issues?|problems?|timeouts?|timed out|hung|stuck|flaky",
)

_WAN: Final = _any(
    r"wan|vpns?|openvpn|wireguard|ipsec|ike\w*|tunnels?|mpls|bgp|peering|transit|backbone|backhaul",
    r"interconnects?|dci|direct ?connect|express ?route|cross ?connect|dwdm|wavelength|leased line",
    r"fib(?:er|re)s?(?! channel)|(?:sub(?:sea|marine)|undersea) cable|backhoe|excavator|digger",
    r"gre|wg\d|vpls|evpn|metro e(?:thernet)?|x connect|(?<!heat )wave",
    r"isp|carrier|telco|(?:border|edge) routers?|internet (?:line|link|connection|access|uplink)",
)
_CARRIER: Final = _any("isp|carrier|telco|provider")
_LINK: Final = _any(r"(?:up)?links?")
_LINE: Final = _any(_LINK, r"(?<!command )lines?|circuits?(?! breaker)|cables?|^paths?")
_NIC: Final = _any(
    r"nics?|(?:eth|en[a-z]|bond)\d\w*|bond(?:ing)?|ena|switch ?port|patch (?:cable|cord|lead)",
    r"e1000e?|igb|ixgbe|i40e|mlx\d\w*|bnx\w+|tg3|[rt]x (?:hang|timeout)|dhcp lease",
    r"(?:network|ethernet) (?:card|interface|adapter|cable|driver|port)",
)
_SWITCH: Final = _any(
    r"(?<!transfer )switch(?:es)?(?! over)|core routers?|tor|top of rack|spines?|fabric|lan|vlans?",
    r"spanning tree|stp|broadcast storm",
)
_NETWORK: Final = _any(
    _SWITCH,
    r"network\w*|connectivity|unreachable|not reachable|isolat\w+|cut off|packets?|pkts?",
    r"routing|routes?|routers?|firewall|iptables|security group|arp|dhcp",
)
_TRAFFIC: Final = _any(_NETWORK, _LINE, r"connections?|traffic|paths?|comms|communication|contact")
_BETWEEN: Final = _any(
    r"between|(?:inter|cross|x) ?(?:site|zone|az|dc|region|data ?cent|room)\w*|each other",
    r"site to site|dc to dc|east (?:to )?west|west (?:to )?east",
    rf"(?:the other|other|remote|both) {_SITE}",
)
_CANNOT_REACH: Final = _any(
    r"(?:can ?t|couldn ?t|(?:can|could) ?not|unable to) (?:reach|see|talk|ping|connect)",
    r"unreachable from|lost (?:contact|sight)",
)
_SEPARATED: Final = _any("cut(?: off)?|isolat(?:ed|ing)|islanded|disconnected|lost connectivity")
_STILL_RUNNING: Final = _near(_any("hosts|servers|nodes|vms"), _any("running|up|fine|healthy"))
_FACILITY: Final = _any(
    r"power|blackout|brownout|ups|pdus?|generators?|mains|utility|electric\w+|transformer",
    r"(?:[ab]|both) feeds?",
    r"substation|transfer switch|breakers? trip\w*|tripped breaker|cooling|hvac|crac|chillers?",
    r"air ?con\w*|fire|flood\w*|water leak|lightning|earthquake|hurricane|typhoon",
)
_HARDWARE: Final = _any(
    r"kernel (?:panic|oops|crash|bug)\w*|hardware|hw|psus?|power suppl\w+|(?:mother|main)board",
    r"mobo|dimm|ecc|mce|machine check|(?:bad|faulty) (?:ram|memory|cpu)|reboot\w*|bsod|psod",
    r"power(?:ed)? cycl\w+|powered off|hard reset|preempt\w+|status checks?",
)
_DISK: Final = _any(
    r"disks?|volumes?|storage|ebs|i ?o|iowait|nvme|ssd|san|nfs|iscsi|ceph|raid|fsync"
)
_STALL: Final = _any(r"stall\w*|slow\w*|latency|spik\w+|iowait|hiccup|throttl\w+|saturat\w+")
_PAUSE: Final = _any(
    r"paus\w*|fr[oe]ez\w*|froze\w*|hung|hangs?|stun\w*|gc|garbage collect\w+|stop the world",
    r"steal|noisy neighbou?r|(?:soft )?lockup|locked up|suspended|swapping|swap storm",
)
_MIGRATION: Final = _any(r"live migrat\w+|vmotion\w*|(?:vm|host|instance) migrat\w+")

_PLANNED: Final = _any("planned|scheduled|drill|game ?day|false (?:alarm|positive|alert)")
_CHANGE: Final = _any(
    _PLANNED,
    r"maintenance|deploy\w*|releases?|roll ?outs?|roll(?:ed)? ?back|upgrades?|patching|hotfix",
    r"cert(?:ificate)?s?|expir\w+|misconfig\w*|config\w*|feature flag|typo",
    r"(?:human|operator) error|by mistake|forgot\w*|drop table|without where",
    r"fat finger\w*|(?:schema|db|database|bad) migration|ddos|attack|third party|load test",
    r"disks? (?:is |was )?(?:full|filled)|full disk|no space|out of (?:disk|space)",
)
_SOFTWARE: Final = _any(r"bugs?|regression|(?:slow|bad|runaway) quer(?:y|ies)|missing index")

_PROGRAMS: Final = (
    *("cnpg-operator", "consul-template", "dnsmasq", "garbd", "kube-apiserver", "mysql-router"),
    *("mysqlfailover", "orchestrator", "proxysql", "sentinel", "patroni", "etcd", "consul"),
    *("haproxy", "keepalived", "vip-manager"),
)
"""The programs that have a fault ``NAME-crash``. A name precedes any name that it contains."""

_PROCESSES: Final = {
    **{f"{name}-crash": _any(name.replace("-", " ?")) for name in _PROGRAMS},
    "data-store-crash": _any(
        r"mysqld?|mariadbd?|postmaster|postgres\w*|pg|redis|valkey|keydb|galera|innodb",
        r"databases?|db\d*|primary|master",
    ),
    "script-crash": _any("scripts?|sh"),
}
_APPLICATION_SERVER: Final = _any("tomcat|gunicorn|uwsgi|unicorn|puma|php fpm")
_APPLICATION: Final = _any(_APPLICATION_SERVER, r"apps?|applications?|api|backend|workers?|jvm")

_PRODUCT_NAME: Final = re.compile(r"\b(redis|valkey|keydb)-server|\b(mysql)[- ](?=router)")
"""A name with a word that otherwise means a host or a network device. That word is removed or
joined.
"""

_DENIAL: Final = re.compile(
    rf"\bno (?:{_FACILITY}|hardware|network) (?:loss|outage|failure|issue|problem)s?"
    rf"|\bnot(?: an?| the)? (?:{_FACILITY}|hardware|network|{_WAN})"
    r"|\b(?:no|without|w o)(?: a)? (?:reboot|restart|crash)\b"
    rf"|(?:{_FACILITY}|network|{_WAN}|{_LINK}|{_NIC}|{_DISK}) (?:(?:was|were|is|are) )?"
    r"(?:fine|ok|healthy|unaffected|stayed (?:up|on)|still (?:up|on))\b"
)
"""A statement that something did not fail."""

_LINK_RULES: Final = (
    _Rule(NO_FAULT, (_PLANNED,), unless=_any(_CARRIER, _MIGRATION)),
    # A power failure takes links down too, so it matters whose power failed.
    _Rule("zone-cut", (_WAN, _FACILITY, _any(_CARRIER, "pop|router|gateway|fib(?:er|re)"))),
    _Rule(None, (_any(_WAN, _LINK), _FACILITY)),
    _Rule(None, (_any(_WAN, _LINK, _BETWEEN), _STALL), unless=_any(_BROKEN, _DISK)),
    _Rule("zone-cut", (_WAN,)),
    _Rule("zone-cut", (_BETWEEN, _any(_TRAFFIC, _CANNOT_REACH, "cut|split|lost each other"))),
    # The links of a host, of a rack and of a program join no sites.
    _Rule("cut-off", (_NIC,), unless=_any(r"kernel panic\w*")),
    _Rule("zone-cut", (_near(_LINE, rf"(?:to|from|of|at)(?: \w+)? {_SITE}", 1),), _FACILITY),
    _Rule("cut-off", (_near(_MACHINE, _LINK), _BROKEN), unless=_SITE),
    _Rule("cut-off", (_near(_LINK, rf"(?:on|of) (?:the )?{_MACHINE}"), _BROKEN)),
    _Rule("zone-network", (_any("tor|rack"), _LINK)),
    _Rule(None, (rf"\b(?:replication|replica|master|login|download|san|storage) {_LINK}",)),
    _Rule("zone-cut", (_LINK,), unless=_CHANGE),
    _Rule("zone-cut", (_LINE, _BROKEN), unless=_any(_FACILITY, _CRASH, _CHANGE, _MACHINE)),
    # A site that runs, but that the others cannot reach.
    _Rule("zone-cut", (_any(r"partition(?:ed|s)?|net ?split"),), _any(_DISK, "full|table|kafka")),
    _Rule("zone-cut", (_near(_WHOLE_SITE, _any(_SEPARATED, _CANNOT_REACH), 3),), _FACILITY),
    _Rule("zone-cut", (_any(_SEPARATED, _CANNOT_REACH) + f" (?:the )?{_SITE}",), _FACILITY),
    _Rule("zone-cut", (_near(_TRAFFIC, rf"(?:to|with|from)(?: \w+){{0,2}} {_SITE}"), _BROKEN)),
    _Rule("zone-cut", (_SITE, _STILL_RUNNING, _any(_LOST, "unreachable")), unless=_SWITCH),
)

_RULES: Final = (
    *_LINK_RULES,
    _Rule("migration-stall", (_MIGRATION, _any(_DISK, r"stuck|stall\w*"))),
    _Rule("live-migration", (_MIGRATION,)),
    _Rule("disk-stall", (_DISK, _any(r"brief\w*|spikes?|seconds"))),
    _Rule("volume-outage", (_DISK, _any(_PAUSE, "stuck"))),
    _Rule("disk-stall", (_DISK, _STALL), unless=_any("outage|unavailable|detached", _SOFTWARE)),
    _Rule("pause", (_PAUSE,), unless=_any(_HARDWARE, _SWITCH, r"deploy\w*|quer(?:y|ies)")),
    _Rule(NO_FAULT, (_CHANGE,), unless=_any(_FACILITY, r"kernel panic\w*")),
    # Sites
    _Rule("zone-network", (_near(_SWITCH, _any(_LOST, _HARDWARE, _PAUSE), 3),)),
    _Rule(None, (_any("routers?|firewall|gateway"),), unless=_any(_MACHINE, _SWITCH, "api")),
    _Rule("host-crash", (_any(r"psus?|power (?:suppl\w+|cycl\w+|cord|cable)"),), unless=_SITE),
    _Rule("zone-outage", (_FACILITY, _SITE), unless=_near(_MACHINE, "lost power", 1)),
    _Rule("zone-outage", (_FACILITY,), unless=_MACHINE),
    _Rule("zone-outage", (_FACILITY, _ALL_HOSTS)),
    _Rule("zone-network", (_NETWORK, _ALL_HOSTS)),
    _Rule("cut-off", (_near(_any(r"host|server|node|vm|instance", _HOST_NAME), _NETWORK, 4),)),
    _Rule("zone-network", (_SITE, _NETWORK)),
    _Rule("zone-outage", (_ALL_HOSTS, _SITE, _LOST)),
    # Hosts
    _Rule("cut-off", (_any(_MACHINE, "primary|master|replica"), _NETWORK), _any(_CRASH, _HARDWARE)),
    _Rule("zone-network", (_SWITCH,)),
    _Rule("host-crash", (_HARDWARE,)),
    _Rule("host-crash", (_MACHINE, _FACILITY)),
    _Rule(
        "host-crash", (_near(rf"(?<!\bon )(?<!\bon the ){_HOST}", _LOST),), _any(_DISK, r"oom\w*")
    ),
    _Rule("volume-outage", (_DISK,)),
    _Rule("pause", (_near(_MACHINE, "unresponsive"),)),
    # Processes: first the one that stands next to the crash, since others may have reacted to it.
    _Rule("application-crash", (_near(_APPLICATION_SERVER, _CRASH),)),
    *(_Rule(cause, (_near(name, _CRASH, 1),)) for cause, name in _PROCESSES.items()),
    *(_Rule(cause, (_near(_CRASH, name, 2),)) for cause, name in _PROCESSES.items()),
    *(_Rule(cause, (name, _DOWN), unless=_SITE) for cause, name in _PROCESSES.items()),
    *(_Rule(cause, (_near(name, _DOWN, 4),)) for cause, name in _PROCESSES.items()),
    _Rule(NO_FAULT, (_SOFTWARE,)),
    _Rule("application-crash", (_APPLICATION, _CRASH), unless=_near(_HOST_NAME, _CRASH, 0)),
    _Rule("host-crash", (_MACHINE, _LOST), unless=_any(r"oom\w*|out of memory")),
    # "Site down" may be a web site, and "errors in zone b" only say where something failed.
    _Rule(None, (r"^(?:the |our |web )?site (?:is |was |went )?(?:down|offline|unavailable)",)),
    _Rule(None, (_any("(?:dns|time) zones?"),)),
    _Rule("zone-outage", (_near(_WHOLE_SITE, _LOST, 3),), _TRAFFIC),
    _Rule("zone-outage", (_near(_any("lost|loss of|outage (?:of|in|at)"), _SITE),), _TRAFFIC),
)
"""The first rule that matches wins."""


def match_keywords(description: str) -> str | None:
    """Return the fault that a text describes, `NO_FAULT`, or None if it is unclear."""
    text = re.sub(r"<[-=]*>|↔", " between ", description.lower())
    text = _PRODUCT_NAME.sub(r"\1\2", text)
    text = " ".join(re.findall(r"[^\W_]+|[,;()]", text))
    text = _DENIAL.sub(",", text)
    return next((rule.cause for rule in _RULES if rule.matches(text)), None)

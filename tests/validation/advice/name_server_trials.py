"""Trials of the advice on name servers and hosts templates."""

from typing import Final

from tests.validation.advice.trial import NO_PROGRAM, A, B, C, Change, Trial

_AGENT: Final = {"agent.json": f'{{"data_dir": "/c", "retry_join": ["{A}", "{B}", "{C}"]}}'}
_LOOKUPS: Final = "README.md, name servers"
_FORWARD: Final = "server=/consul/127.0.0.1#8600"


def _replace(file: str, text: str, old: str, new: str) -> Trial:
    return Trial(_AGENT | {file: text}, (Change(file, old, new),), tried=NO_PROGRAM)


TRIALS: Final = {
    "single-name-server": _replace(
        "dnsmasq.conf", f"server=/consul/{A}#8600", f"server=/consul/{A}#8600", _FORWARD
    ),
    "consul-among-other-resolvers": _replace(
        "dnsmasq.conf",
        "server=127.0.0.1#8600\nserver=192.0.2.53",
        "server=127.0.0.1#8600",
        _FORWARD,
    )._replace(tried=_LOOKUPS),
    "consul-among-other-resolvers, resolv.conf": Trial(
        {"dnsmasq.conf": _FORWARD, "resolv.conf": "nameserver 192.0.2.53\nnameserver 127.0.0.1"},
        (Change("resolv.conf", "nameserver", "nameserver 127.0.0.1\nnameserver", in_words=True),),
        tried=_LOOKUPS,
    ),
    "consul-among-other-resolvers, systemd-resolved": _replace(
        "resolved.conf",
        "[Resolve]\nDNS=127.0.0.1:8600 192.0.2.53\nDomains=~consul",
        " 192.0.2.53",
        "",
    ),
    "local-overrides-forwarder": _replace(
        "dnsmasq.conf", f"{_FORWARD}\nlocal=/consul/", "local=/consul/", ""
    ),
    "template-lists-critical": _replace(
        "hosts.ctmpl", '{{range service "shop" "any"}}{{.Address}} shop\n{{end}}', ' "any"', ""
    ),
}

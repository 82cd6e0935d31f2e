"""Calls with several addresses: timeouts, connection reuse, address order, and their advice."""

from dataclasses import replace

import pytest

from sengu.experiments.simulation.trials.stale_names import describe_stale_name
from sengu.experiments.simulation.trials.still_failing import describe_failures
from sengu.experiments.simulation.trials.trial import Trial, run_trial
from sengu.experiments.spec.errors import SpecError
from sengu.models.application.call_advice import propose_next_address, propose_no_dns_cache
from sengu.models.application.system import APPLICATION
from tests.support.short_trials import downtime_s, parse_design, run_faults

STATIC = """
hosts: {w: lab, a: lab, b: lab, c: lab}
hosts-file: {entries: {api: [a, b, c]}, multi: yes}
applications:
  web: {instances: [w], calls: {api: {resolver: system}}}
  api: {instances: [a, b, c], traffic: internal}
"""
SUBNETS = """
hosts:
  w: {site: near, address: 192.0.2.200/24}
  a: {site: near, address: 192.0.2.10/24}
  b: {site: near, address: 192.0.2.11/24}
  c: {site: far, address: 198.51.100.10/24}
  d: {site: far, address: 198.51.100.11/24}
consul: [w]
applications:
  web: {instances: [w], calls: {api: {resolver: consul, request-rate: 100/s}}}
  api: {instances: [a, b, c, d], traffic: internal}
"""
UNCHECKED = "consul.services.api.http-check.interval=1000h"
"""Keeps failed instances in the answer."""


def call(options: str) -> tuple[str, ...]:
    """Return the overrides for options of the call, or of the design if they have a dot."""
    return tuple(
        option if "." in option.partition("=")[0] else f"applications.web.calls.api.{option}"
        for option in options.split()
    )


def loads(trial: Trial) -> list[float]:
    return [round(instance.load_per_s, 1) for instance in trial.world.applications["api"]]


@pytest.mark.parametrize(
    ("options", "fault", "down_s", "degraded_s"),
    [
        ("runtime=go tries-next-address=yes", "down api1@a", 0, 0),
        ("runtime=go tries-next-address=yes", "hang api1@a", 300, 0),
        ("runtime=go tries-next-address=yes", "down a", 0, 300),
        ("tries-next-address=yes", "down a", 0, 300),
        ("runtime=pool tries-next-address=yes", "down a", 0, 1),
        ("client=go", "down a", 0, 10),
        ("client=go keep-alive=no connect-timeout=2s", "isolate a", 300, 0),
        ("client=urllib", "isolate a", 300, 0),
        ("client=urllib connect-timeout=5s timeout=4s keep-alive=yes", "isolate a", 300, 0),
        ("client=urllib network.unreachable-hosts=dropped", "down a", 300, 0),
        ("client=curl connect-timeout=4s", "isolate a", 300, 0),
        ("client=node", "isolate a", 0, 0),
        ("client=java", "down api1@a", 300, 0),
    ],
)
def test_only_a_refusal_is_free(options: str, fault: str, down_s: int, degraded_s: int) -> None:
    """If this fails, a hung backend is skipped, or a silent one costs the wrong time."""
    trial = run_faults(STATIC, f"{fault} at 60s", until_s=360, sets=call(options))
    assert (downtime_s(trial), trial.class_seconds().get("degraded", 0)) == (down_s, degraded_s)


def test_a_dead_host_is_reported_once_its_arp_entry_expires() -> None:
    """If this fails, a client without timeouts fails for as long as a local host is down."""
    trial = run_faults(STATIC, "down a at 60s", until_s=360, sets=call("client=urllib"))
    assert 23 <= downtime_s(trial) <= 53


def test_nginx_skips_a_hung_backend_after_its_read_timeout() -> None:
    """If this fails, nginx's defaults cause no outage, or one that never ends."""
    trial = run_faults(STATIC, "hang api1@a at 60s", until_s=360, sets=call("client=nginx"))
    assert downtime_s(trial) == 60
    assert loads(trial) == [0, 25, 25]


@pytest.mark.parametrize(("restart", "expected"), [(False, [0, 50, 0]), (True, [50, 0, 0])])
def test_connections_stay_until_the_caller_restarts(restart: bool, expected: list[int]) -> None:
    """If this fails, reused connections follow the first line, or outlive their process."""
    faults = ["down api1@a at 10s for 5s", *["kill web1@w at 30s"] * restart]
    assert loads(run_faults(STATIC, *faults, until_s=60, sets=call("client=go"))) == expected


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ("", [50, 50, 0, 0]),
        ("lookup=api.service.consul", [50, 50, 0, 0]),
        ("lookup=v2.api.service.dc1.consul", [50, 50, 0, 0]),
        ("client=go", [25, 25, 25, 25]),
    ],
)
def test_consul_answers_are_sorted_by_subnet(options: str, expected: list[int]) -> None:
    """If this fails, the default resolver ignores addresses, or a lookup loses its service."""
    assert loads(run_faults(SUBNETS, until_s=10, sets=call(options))) == expected


def test_a_name_without_a_service_is_named() -> None:
    """If this fails, a mistyped name is an outage without an explanation."""
    trial = run_faults(SUBNETS, until_s=10, sets=call("lookup=apl.service.consul"))
    assert "Consul has no service for api" in describe_failures(trial.world)["web1@w"]


def test_each_silent_address_in_random_order_delays_some_requests() -> None:
    """If this fails, the share that misses the timeout is not that of drawing both silent ones."""
    options = f"client=go keep-alive=no connect-timeout=8s timeout=3s {UNCHECKED}"
    faults = ("cut w-c at 5s", "cut w-d at 5s")
    trial = run_faults(SUBNETS, *faults, until_s=10, sets=call(options))
    assert trial.world.applications["web"][0].success_share == pytest.approx(1 - 2 / 4 * 1 / 3)


@pytest.mark.parametrize("client", ["curl", "node", "go", "java", "nginx"])
@pytest.mark.parametrize("design", [STATIC, SUBNETS], ids=["hosts", "consul"])
def test_all_engines_agree(design: str, client: str) -> None:
    """If this fails, a guard of the connections or the passive checks misses a change."""
    faults = (
        "down a at 10s for 70s",
        "hang api2@b at 30s for 25s",
        "isolate c at 40s for 30s",
        "kill web1@w at 60s",
        "down api1@a at 230s for 3s",
    )
    options = f"client={client} timeout=8s connect-timeout=6s read-timeout=2s"
    fast = run_faults(design, *faults, until_s=270, sets=call(options))
    for engine in ("naive", "audit"):
        trial = run_trial(replace(fast.config, engine=engine))
        assert (trial.class_seconds(), loads(trial)) == (fast.class_seconds(), loads(fast))
    assert fast.world.service.availability_class == "good"


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ("client=wget", "client"),
        ("timeout=0s", "timeout"),
        ("resolver=keepalived keep-alive=yes", "keep-alive applies only to the resolvers"),
    ],
)
def test_bad_options_are_named(options: str, message: str) -> None:
    """If this fails, an option without an effect is accepted."""
    with pytest.raises(SpecError, match=message):
        parse_design(STATIC, call(options))


@pytest.mark.parametrize(
    ("options", "fault", "cause"),
    [
        ("client=go", "hang api1@a", "a hung instance of api still accepts connections"),
        ("client=urllib", "isolate a", "time out before they try the next address of api"),
        ("client=urllib hosts-file.multi=no", "hang api1@a", "callers try no other"),
    ],
)
def test_the_cause_of_a_failed_fallback(options: str, fault: str, cause: str) -> None:
    """If this fails, a finding says that callers try no other address although they do."""
    world = run_faults(STATIC, f"{fault} at 5s", until_s=10, sets=call(options)).world
    assert cause in describe_stale_name(world, world.processes["api1@a"]).text


@pytest.mark.parametrize(
    ("options", "text"),
    [
        ("", "cannot connect, with a connect timeout of 1 s"),
        ("client=curl", "cannot connect, with --connect-timeout 6"),
        ("client=go", "cannot connect, with Dialer.Timeout = 6 * time.Second"),
        ("client=node hosts-file.multi=no", "cannot connect, with multi on in /etc/host.conf"),
        ("client=nginx", "no reply, with proxy_connect_timeout 1s and proxy_read_timeout 5s"),
    ],
)
def test_the_advice_names_the_option_and_its_limit(options: str, text: str) -> None:
    """If this fails, the advice cannot be applied as printed, or promises to skip a hang."""
    (change,) = propose_next_address(parse_design(STATIC, call(options)), APPLICATION)
    assert change.text.endswith(text)
    sets = (*call(options), *change.settings)
    silent, hung = (
        downtime_s(run_faults(STATIC, f"{fault} at 5s", until_s=65, sets=sets))
        for fault in ("isolate a", "hang api1@a")
    )
    assert (silent, hung) == (0, 60 if "a hung instance is not skipped" in change.price else 0)
    assert not [*propose_next_address(parse_design(STATIC, sets), APPLICATION)]


def test_java_is_advised_only_what_it_can_do() -> None:
    """If this fails, HttpURLConnection is told to use an option that it does not have."""
    design = parse_design(STATIC, call("client=java"))
    assert not [*propose_next_address(design, APPLICATION)]
    (change,) = propose_no_dns_cache(design, APPLICATION)
    assert "networkaddress.cache.ttl=0" in change.text

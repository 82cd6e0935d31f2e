"""Test each rule on files that violate it, and on files that narrowly satisfy it."""

import re
from collections.abc import Mapping

import pytest

from sengu.experiments.api.configs import check_configs
from sengu.experiments.config_files.assembly.instructions import PACKAGES, find_renderer
from sengu.experiments.config_files.assembly.lint import RULES
from sengu.experiments.config_files.assembly.reading import parse_configs
from tests.support.config_rule_cases import (
    CASES,
    SITES,
    patroni,
)
from tests.validation.advice.trials import TRIALS


def find_violations(texts: Mapping[str, str]) -> dict[str, str]:
    """Return the findings by rule name."""
    read = [parse_configs(text, name) for name, text in texts.items()]
    assert all(read), "a file was not recognised"
    configs = [*finding for finding in read]
    return {finding.rule.name: finding.breach.values for finding in check_configs(configs, SITES)}


@pytest.mark.parametrize(
    "options",
    [
        "dataSource.socketTimeout=30",
        "spring.datasource.hikari.data-source-properties.socketTimeout = 30",
        "      socketTimeout: 30",
    ],
)
def test_the_pool_may_set_the_driver_timeouts(options: str) -> None:
    """If this fails, an application would be advised to set what it already sets."""
    url = "jdbcUrl=jdbc:postgresql://db1/shop"
    assert "no-socket-timeout" not in find_violations(
        {"application": f"#{url}\n{url}\n{options}\n"}
    )
    assert "no-socket-timeout" in find_violations({"application": f"{url}\n#{options}\n"})


@pytest.mark.parametrize(
    ("section", "mode", "depends_on_device"),
    [
        ("postgresql: {listen: '0.0.0.0:5432'}", "automatic (default)", True),
        ("watchdog: {device: /dev/watchdog}", "automatic (default)", True),
        ("watchdog: {mode: 'off'}", "off", False),
    ],
)
def test_the_watchdog_notice_is_true_of_each_mode(
    section: str, mode: str, depends_on_device: bool
) -> None:
    """If this fails, users whose Patroni opens a watchdog device would read that they have none."""
    values = find_violations({"patroni.yml": patroni(section)})["no-watchdog"]
    assert values.startswith(f"watchdog mode {mode},")
    assert ("cannot open the device" in values) == depends_on_device


@pytest.mark.parametrize("name", CASES)
def test_a_rule_reports_a_violation(name: str) -> None:
    """If this fails, a file that causes the outage which the rule warns of would pass the check."""
    assert find_violations(CASES[name].bad).get(name) == CASES[name].values


@pytest.mark.parametrize("name", CASES)
def test_a_rule_accepts_correct_files(name: str) -> None:
    """If this fails, users would change correct settings, and soon stop reading the findings."""
    assert name not in find_violations(CASES[name].good)


@pytest.mark.parametrize("name", CASES)
def test_a_conditional_line_may_satisfy_a_rule(name: str) -> None:
    """If this fails, a template would be advised to set an option that it sets conditionally."""
    for file, text in CASES[name].good.items():
        lines = text.split("\n")
        for place, line in enumerate(lines):
            if re.search(r"\w[^{}:]*$", line):
                conditional = ("{% if a %}", line, "{% endif %}")
                variant = "\n".join((*lines[:place], *conditional, *lines[place + 1 :]))
                assert name not in find_violations({**CASES[name].good, file: variant}), line


@pytest.mark.filterwarnings("ignore:.*using its default")
@pytest.mark.parametrize("name", CASES)
def test_a_placeholder_is_not_a_value(name: str) -> None:
    """If this fails, a finding would blame a default, at a line that sets something else."""
    for file, text in CASES[name].bad.items():
        lines = text.split("\n")
        for place, line in enumerate(lines):
            if setting := _SETTING.fullmatch(line):
                variant = "\n".join(
                    ("", *lines[:place], setting[1] + "${VALUE}", *lines[place + 1 :])
                )
                configs = parse_configs(variant, file)
                position = [entry.breach.mark.line for entry in check_configs(configs, SITES)]
                assert place + 2 not in position, line


_SETTING = re.compile(r"(\s*(?!listen|requirepass)[\w.-]+[ :=]+)[^\s{}:,]+")


def test_every_rule_is_tried() -> None:
    """If this fails, a rule could be added that never fires, or always does."""
    without_files = {"site-spelled-twice"}  # see test_site_names.py
    without_files.add("master-name-on-replica")  # see test_loose_ends.py
    without_files.add("loopback-bound-first")  # needs --version; see sentinel/test_access.py
    without_files.add("stale-down-reports")  # needs a version; see test_releases.py
    assert {rule.name for rule in RULES} == {*CASES, *without_files}


WARNINGS = {
    r"\bread_only = ON": "never set read_only on the running master",
    "super_read_only = ON": "never set super_read_only on the running primary",
    "RecoverNonWriteableMaster": "PostFailoverProcesses",
    "RecoverMasterClusterFilters": "every cluster",
    "gtid_mode = ON": "skip rows",
    "rpl_semi_sync_(master|source)_enabled": "commits wait",
    "appendonly yes": "starts empty",
    "watchdog:": "demotes itself.*restart of Patroni, in pause mode",
    "_start_timeout": "crash recovery",
    "expel_timeout": "large transaction",
    "sentinel.enabled": "without auth-pass",
    "httpchk": "stops using every server",
    "tcp-check": "sends no AUTH",
    "timeout check": "fails its check",
    "track_script|vrrp_script|no weight": "none keeps the address",
}
"""For each option that can stop a healthy system, the words of its warning."""


@pytest.mark.parametrize("name", CASES)
def test_a_rule_prints_the_warnings_of_what_it_advises(name: str) -> None:
    """If this fails, `check` would advise a dangerous option without the warning of its fix."""
    configs = [*parse_configs(text, file) for file, text in CASES[name].bad.items()]
    breaches = [finding.breach for finding in check_configs(configs, SITES)]
    for variant, trial in TRIALS.items():
        if variant.partition(",")[0] == name:
            breaches += trial.breaches(trial.files).values()
    for breach in breaches:
        assert not re.search("SET GLOBAL|SET PERSIST|reload|before that", breach.advice)
        for option, words in WARNINGS.items():
            if re.search(option, breach.instead):
                assert re.search(f"Warning: .*{words}", breach.advice), breach.instead


def test_the_warnings_of_all_renderers_are_checked() -> None:
    """If this fails, a new warning of a fix could be missing from the rules."""
    for renderer in map(find_renderer, PACKAGES):
        for option in renderer.warnings.keys() - {"restart"}:
            assert any(words in renderer.warnings[option] for words in WARNINGS.values()), option

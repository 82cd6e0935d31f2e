"""Test each rule on files that violate it, and on files that narrowly satisfy it."""

from __future__ import annotations

import re
from collections.abc import Mapping

import pytest

from sengu.experiments.api.configs import check_configs
from sengu.models.assembly.configs.reading import parse_configs
from sengu.models.assembly.configs.rules.registry import RULES
from tests.support.config_rule_cases import (
    CASES,
    SITES,
    patroni,
)


def find_violations(texts: Mapping[str, str]) -> dict[str, str]:
    """Return the findings by rule name."""
    read = [parse_configs(text, name) for name, text in texts.items()]
    assert all(read), "a file was not recognised"
    configs = [config for finding in read for config in finding]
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
    assert {rule.name for rule in RULES} == {*CASES}

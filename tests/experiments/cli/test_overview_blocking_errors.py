"""An unsimulated error that prevents failover comes before every result."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.config_files.blocking_errors import find_design_errors
from tests.support.deployments import write

TITLE = "Sentinel cannot authenticate with Redis"
FILES = {
    "sentinel.conf": "sentinel monitor shop 192.0.2.11 6379 2\n",
    "redis.conf": "appendonly yes\nrequirepass s3cret\nmasterauth s3cret\n",
}
PROFILE = "faults:\n  crash: {fault: down, on: [192.0.2.11], mtbf: 1y, lasts: 10min}\n"


@pytest.fixture(autouse=True)
def _write_inputs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    write(tmp_path / "etc", FILES)
    write(tmp_path, {"saved.yaml": sengu.draft("etc"), "crashes.yaml": PROFILE})


def assert_error_leads(text: str) -> None:
    lead, _, results = text.partition("Once this is fixed")
    assert TITLE in lead
    assert "survives" not in lead.lower()
    assert "downtime" not in lead
    assert "fault of 30" in results
    assert "s3cret" not in text


def test_a_saved_draft_keeps_its_error(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, ``inject`` shows a failover that the real system cannot make."""
    assert main(["inject", "saved.yaml", "--fault", "down app1 at 5s", "--until", "9s"]) == 0
    assert TITLE in capsys.readouterr().err


@pytest.mark.slow
def test_the_screen_leads_with_the_error(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, the first screen says "survives" of Sentinels that never promote."""
    assert main(["etc", "--profile", "crashes.yaml", "--no-fixes"]) == 0
    screen = capsys.readouterr().out
    assert_error_leads(screen)
    assert screen.count(TITLE) == 1


@pytest.mark.slow
def test_the_page_leads_with_the_error() -> None:
    """If this fails, a shared review hides what `check` has found."""
    sengu.review("saved.yaml", profile="crashes.yaml", no_fixes=True, out="page.html")
    assert_error_leads(Path("page.html").read_text(encoding="utf-8").partition("<body>")[2])


@pytest.mark.filterwarnings("ignore:mysqlfailover does not start")
@pytest.mark.parametrize(
    ("version", "options", "expected"),
    [
        ("5.7", "", []),
        ("8.0", "", ["monitor-needs-gtids"]),
        (
            "5.7",
            ", exec-fail-check: query-master, master-fail-retry: 9s",
            ["fail-check-with-retry"],
        ),
    ],
)
def test_a_designs_monitor_may_not_start(version: str, options: str, expected: list[str]) -> None:
    """If this fails, a written design "survives" thanks to a monitor that would exit at once."""
    design = sengu.parse_design(f"""hosts: [a, b, c]
mysql: {{db: {{version: "{version}", master: a, replicas: [b]}}}}
mysqlfailover: {{monitor: {{host: c{options}}}}}
applications: {{web: {{instances: [c]}}}}
""")
    assert [error.rule for error in find_design_errors(design.spec)] == expected

"""A long command names its stage, and gives no remaining time that covers only a part."""

import pytest

from sengu.experiments.display import progress, stages
from sengu.experiments.display.progress import send_output_to, show_progress
from sengu.experiments.display.stages import ProgressDisplay


@pytest.fixture
def late(monkeypatch):
    """The command has already run for a while."""
    monkeypatch.setattr(stages, "_QUIET_S", 0.0)
    monkeypatch.setattr(progress, "_WARM_UP_S", 0.0)


def expect(*names):
    display = ProgressDisplay()
    display.expect_stages(*names)
    return display


def report_time_left():
    with show_progress(100, label="estimate") as tracker:
        tracker.set_time_left(19)


@pytest.mark.usefixtures("late")
def test_a_stage_replaces_the_time_left(capsys):
    """ "19 s left" would be followed by five more minutes."""
    with expect("reading", "searching").stage("searching"):
        report_time_left()
    assert capsys.readouterr().err == "sengu: stage 2 of 2: searching\n"


@pytest.mark.usefixtures("late")
def test_the_outer_command_counts_the_stages(capsys):
    """The count would begin again with the search."""
    display = expect("reading", "searching")
    display.expect_stages("searching")
    with display.stage("searching"):
        pass
    assert "stage 2 of 2" in capsys.readouterr().err


@pytest.mark.usefixtures("late")
def test_an_unexpected_stage_keeps_its_progress(capsys):
    """A command that has only this part would show nothing for minutes."""
    with expect().stage("searching"):
        report_time_left()
    assert capsys.readouterr().err == "sengu: estimate, about 19 s\n"


def test_a_quick_command_prints_no_stage_to_a_pipe(capsys):
    """A log would get seven lines for an answer that takes seconds."""
    with expect("reading").stage("reading"):
        pass
    assert not capsys.readouterr().err


@pytest.mark.usefixtures("late")
def test_json_gets_no_stage(capsys):
    """`--json` promises the result alone."""
    with send_output_to(None), expect("reading").stage("reading"):
        pass
    assert not capsys.readouterr().err

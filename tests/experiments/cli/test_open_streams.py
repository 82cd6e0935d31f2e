"""An output that names an open stream is added to it, and never replaces the stream's file."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.commands.base.edited_file import save_design
from sengu.experiments.commands.overview.files import write_draft
from sengu.experiments.config_files.inputs.file_set import read_files
from sengu.experiments.results.atomic_write import atomic_write

INJECT = ["inject", "deck-redis", "--fault", "kill redis@a01 at 60s", "--until", "61s"]
RUN_MAIN = "import sys; from sengu.experiments.cli import main; sys.exit(main(sys.argv[1:]))"

pytestmark = pytest.mark.skipif(not Path("/dev/fd").is_dir(), reason="no /dev/fd")


@pytest.fixture
def log(tmp_path):
    """A log with one line, and a descriptor that appends to it."""
    path = tmp_path / "job.log"
    path.write_text("earlier\n")
    with path.open("ab", buffering=0) as stream:
        yield path, stream.fileno()


@pytest.mark.parametrize("output", ["/dev/stdout", "job.log"])
def test_redirected_stdout_keeps_its_lines(log, output):
    """If this fails, ``--csv /dev/stdout >> job.log`` would replace the log."""
    path, descriptor = log
    command = [sys.executable, "-c", RUN_MAIN, *INJECT, "--csv", output]
    result = subprocess.run(
        command, stdout=descriptor, stderr=subprocess.PIPE, cwd=path.parent, check=True
    )
    os.write(descriptor, b"later\n")

    lines = path.read_text().splitlines()
    assert (lines[0], lines[-1]) == ("earlier", "later")
    assert lines[1].startswith("trial,") and len(lines) == 4
    assert result.stderr.startswith(b"Users are down")


@pytest.mark.parametrize("as_json", [False, True])
def test_a_pipe_gets_the_output_alone_unless_json_is_asked_for(as_json):
    """If this fails, the next program would read the report as a part of the table."""
    command = [sys.executable, "-c", RUN_MAIN, *INJECT, "--csv", "/dev/stdout"]
    result = subprocess.run(command + ["--json"] * as_json, capture_output=True, check=True)

    assert result.stdout.startswith(b"{" if as_json else b"trial,")
    assert (b"mixed with the JSON" in result.stderr) == as_json


def test_a_closed_pipe_names_the_file_that_it_cancels(tmp_path):
    """If this fails, an older file would pass for the new one."""
    table = tmp_path / "kept.csv"
    table.write_text("older")
    reader, writer = os.pipe()
    os.close(reader)

    command = [sys.executable, "-c", RUN_MAIN, *INJECT, "--csv", str(table)]
    result = subprocess.run(command, stdout=writer, stderr=subprocess.PIPE, check=False)
    os.close(writer)

    assert (result.returncode, table.read_text()) == (141, "older")
    assert b"kept.csv was not written" in result.stderr


@pytest.mark.parametrize("directory", ["/dev/fd", "/proc/self/fd", "/proc/thread-self/fd"])
@pytest.mark.parametrize("is_linked", [False, True])
def test_each_name_of_a_descriptor_appends(log, directory, is_linked):
    """If this fails, another spelling of a descriptor would still destroy its file."""
    path, descriptor = log
    if not Path(directory).is_dir():
        pytest.skip(f"no {directory}")
    output = Path(directory, str(descriptor))
    if is_linked:
        link = path.with_name("link.csv")
        link.symlink_to(output)
        output = link

    with atomic_write(output) as temporary:
        temporary.write_text("new\n")

    assert path.read_text() == "earlier\nnew\n"


def test_a_failed_output_adds_nothing(log):
    """If this fails, half a table would be left in the log."""
    path, descriptor = log
    with pytest.raises(KeyboardInterrupt), atomic_write(Path(f"/dev/fd/{descriptor}")) as temporary:
        temporary.write_text("half")
        raise KeyboardInterrupt
    assert path.read_text() == "earlier\n"


def test_a_saved_design_is_appended(log):
    """If this fails, ``--save /dev/stdout`` would replace the log, or claim that it did."""
    path, descriptor = log
    is_replaced = save_design(sengu.design("deck-redis"), [], Path(f"/dev/fd/{descriptor}"))

    assert not is_replaced
    assert path.read_text().startswith("earlier\n")
    assert "sentinel:" in path.read_text()


def test_a_draft_is_not_read_back_from_the_log(log):
    """If this fails, ``--out /dev/stdout`` would read the whole log as a design."""
    path, descriptor = log
    config = path.with_name("sentinel.conf")
    config.write_text("sentinel monitor shop 10.0.0.1 6379 2\n")
    deployment = read_files([str(config)]).deployment({}, {}, [], {})

    _, design = write_draft(deployment, Path(f"/dev/fd/{descriptor}"), [str(config)])

    assert list(design.spec.sentinel) == ["shop"]
    assert path.read_text().startswith("earlier\n# Made from ")


def test_a_descriptor_for_reading_is_refused(log, capsys):
    """If this fails, ``--csv /dev/stdin < job.log`` would replace the input."""
    path, _ = log
    with path.open("rb") as stream:
        assert main([*INJECT, "--csv", f"/dev/fd/{stream.fileno()}"]) == 2

    assert capsys.readouterr().out == ""
    assert path.read_text() == "earlier\n"


@pytest.mark.skipif(not Path("/proc/self/fd").is_dir(), reason="no /proc")
@pytest.mark.parametrize("is_inherited", [True, False])
def test_a_descriptor_of_the_shell_keeps_its_lines(log, is_inherited):
    """If this fails, ``exec 5>>job.log; sengu ... --csv /proc/$$/fd/5`` would replace the log."""
    path, descriptor = log
    output = f"/proc/{os.getpid()}/fd/{descriptor}"
    command = [sys.executable, "-c", RUN_MAIN, *INJECT, "--csv", output]
    inherited = [descriptor] if is_inherited else []
    result = subprocess.run(command, capture_output=True, pass_fds=inherited, check=False)
    os.write(descriptor, b"later\n")

    first, *added, last = path.read_text().splitlines()
    assert (first, last) == ("earlier", "later")
    if is_inherited:
        assert (result.returncode, len(added)) == (0, 2)
    else:
        assert (result.returncode, added) == (2, [])
        assert b"belongs to another process" in result.stderr

"""Child processes import nothing from the current directory, unless their parent would."""

import os
import subprocess
import sys
from multiprocessing import spawn

import pytest

from sengu.experiments.workers.safe_path import safe_path

SCRIPT = """
import os
from own_module import double
from sengu.experiments.workers.dask_cluster import dask_executor
from sengu.experiments.workers.process_map import ProcessMap
from sengu.experiments.workers.pool import process_pool

def in_pool():
    with process_pool(1) as pool:
        return pool.submit(double, 21).result()

def in_map():
    process_map = ProcessMap(1)
    [result] = process_map.map_in_pool(double, [21])
    process_map.stop()
    return result

def in_dask():
    with dask_executor("local", 1) as (executor, _):
        return executor.submit(double, 21).result()

if __name__ == "__main__":
    print({function}(), os.environ.get("PYTHONSAFEPATH"))
"""
MODULE = "def double(number):\n    return 2 * number\n"


def run_python(directory, *arguments):
    environment = {key: value for key, value in os.environ.items() if key != "PYTHONSAFEPATH"}
    return subprocess.run(
        [sys.executable, *arguments],
        cwd=directory,
        env=environment,
        capture_output=True,
        text=True,
        check=False,
    )


@pytest.mark.parametrize(
    ("function", "options"), [("in_pool", []), ("in_map", []), ("in_map", ["-E"]), ("in_dask", [])]
)
def test_workers_run_no_file_of_the_current_directory(tmp_path, function, options):
    """If this fails, starting sengu in a repository would execute that repository's code."""
    repository = tmp_path / "repository"
    repository.mkdir()
    for name in sys.stdlib_module_names:
        (repository / f"{name}.py").write_text(f"open('{name}.mark', 'w').close()\n")
    (tmp_path / "own_module.py").write_text(MODULE)
    script = tmp_path / "script.py"
    script.write_text(SCRIPT.format(function=function))
    done = run_python(repository, *options, script)
    assert list(repository.glob("*.mark")) == []
    assert done.stdout == "42 None\n", done.stderr


def test_workers_import_the_modules_beside_a_notebook(tmp_path):
    """If this fails, an interactive session could not send its own functions to a worker."""
    (tmp_path / "own_module.py").write_text(MODULE)
    done = run_python(tmp_path, "-c", SCRIPT.format(function="in_pool"))
    assert done.stdout == "42 None\n", done.stderr


def test_other_processes_of_the_caller_start_as_before():
    """If this fails, sengu would change how the calling program starts its own processes."""
    before = spawn.get_command_line()
    with safe_path():
        with safe_path():
            pass
        assert "-P" in spawn.get_command_line()
    assert spawn.get_command_line() == before

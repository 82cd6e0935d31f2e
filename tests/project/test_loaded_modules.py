"""A command loads only the packages that its answer needs."""

import subprocess
import sys

from sengu.experiments.cli import demo

PRINT_MODULES = "import sys; print(*sys.modules, file=sys.stderr)"
READERS_OF_FILES = ("reading", "parsing", "compose", "scripts", "ansible", "kubernetes")


def list_loaded(code, *packages):
    """Run some code in a new process, and return what it loads of some packages of experiments."""
    command = [sys.executable, "-c", f"{code}\n{PRINT_MODULES}"]
    modules = subprocess.run(command, capture_output=True, text=True, check=True).stderr.split()
    assert "sengu.experiments.spec.load" in modules

    prefixes = tuple(f"sengu.experiments.{package}" for package in packages)
    return [module for module in modules if module.startswith(prefixes)]


def test_an_estimate_loads_no_reader_and_no_advice(tmp_path):
    """Every `sengu run`, and each of its workers, would import a third more code."""
    design = tmp_path / "my-design.yaml"
    design.write_text(demo.DESIGN)
    arguments = ["run", str(design), "--workers", "1"]
    code = f"from sengu.experiments.cli import main; assert main({arguments!r}) == 0"
    assert list_loaded(code, "config_files", "outcomes", "assessment", "advice") == []


def test_the_rules_and_instructions_of_a_design_load_no_reader_of_files():
    """Assessing four lines of YAML would import the evaluators of Helm, Compose and Ansible."""
    code = """if True:
        import sengu
        from sengu.experiments.assessment.differences.violations import list_violations
        from sengu.experiments.config_files.assembly.instructions import list_steps

        before = sengu.design("deck-full")
        after = before.set("sentinel.foo.down-after-milliseconds", "7s")
        list_violations(before.spec)
        assert list_steps(before.spec, after.spec, None)
    """
    readers = [f"config_files.assembly.{name}" for name in READERS_OF_FILES]
    assert list_loaded(code, "config_files.inputs", *readers) == []

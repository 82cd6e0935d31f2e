"""The ``sengu`` command does what its help says."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.results.parquet import read_tables
from sengu.experiments.spec.catalogue import find, load_design
from sengu.experiments.spec.load import parse_spec
from sengu.experiments.spec.resolved import resolved_yaml
from sengu.experiments.spec.shipped import shipped
from sengu.models.assembly.design.design import DesignSpec
from tests.support.parameters import one_in
lazy from sengu.experiments.simulation.recording import simulation

PROFILE = ["--profile", "cloud-2015"]
SHORT = [*PROFILE, "--years", "3", "--horizon", "20d", "--workers", "1"]


def test_help_imports_nothing_heavy() -> None:
    """If this fails, ``sengu --help`` would take a second, because some command imports pandas at
    the top.
    """
    code = (
        "import sys; from sengu.experiments.cli import main; main(['--help']);"
        "heavy = {'pandas', 'numpy', 'scipy', 'matplotlib', 'pydantic', 'pyarrow'};"
        "sys.exit(', '.join(heavy & {*sys.modules}) or 0)"
    )
    process = subprocess.run(
        [sys.executable, "-c", code], capture_output=True, text=True, check=False
    )
    assert (process.returncode, process.stderr) == (0, "")
    for command in ("list", "show", "check", "run", "resume", "inject", "faults", "learn"):
        assert command in process.stdout.replace(",", " ").split()


def test_checking_a_file_loads_no_spec(tmp_path: Path) -> None:
    """If this fails, every check would wait for the specs of all systems, the kernel and rich to
    load.
    """
    file = tmp_path / "sentinel.conf"
    file.write_text("sentinel monitor shop 10.0.0.1 6379 2\nsentinel failover-timeout shop 9000\n")
    code = (
        "import sys; from sengu.experiments.cli import main; main(['check', sys.argv[1]]);"
        "heavy = {'sengu.models.base.spec.base', 'sengu.sim.distributions',"
        " 'rich', 'ruamel', 'simpy'};"
        "sys.exit(', '.join(heavy & {*sys.modules}) or 0)"
    )
    words = [sys.executable, "-c", code, file]
    process = subprocess.run(words, capture_output=True, text=True, check=False)
    assert process.returncode == 0, process.stderr
    assert "sentinel.conf (Redis Sentinel)" in process.stdout


def test_check_of_a_design_does_not_load_numpy() -> None:
    """If this fails, every check would wait for numpy, although it needs only a few random
    numbers.
    """
    code = (
        "import sys; from sengu.experiments.cli import main; main(['check', 'patroni-haproxy']);"
        "sys.exit('numpy' in sys.modules)"
    )
    process = subprocess.run([sys.executable, "-c", code], capture_output=True, check=False)
    assert process.returncode == 0


def test_list_shows_all_shipped_names(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a shipped design could not be discovered."""
    assert main(["list"]) == 0
    listed = capsys.readouterr().out
    for name in (*shipped("design"), *shipped("profile")):
        assert f"  {name} " in listed


def test_version(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a report could not state which version produced its numbers."""
    assert main(["--version"]) == 0
    assert capsys.readouterr().out.startswith("sengu ")


@pytest.mark.parametrize("name", one_in(2, shipped("design")))
def test_show_reads_back_as_the_same_design(name: str, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, the shown design would differ from the simulated one, or could not be saved
    and edited.
    """
    assert main(["show", name, "--profile", "cloud-2015"]) == 0
    shown = capsys.readouterr().out
    assert parse_spec(shown, "x.yaml", DesignSpec) == load_design(name)[1]
    assert "# host-crash: down" in shown


def test_show_applies_overrides(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, ``--set`` would be accepted and change nothing."""
    words = ["--set", "sentinel.foo.quorum=3", "--set", "profile.people.crew=7"]
    assert main(["show", "deck-redis", "--profile", "cloud-2015", *words]) == 0
    shown = capsys.readouterr().out
    assert "quorum: 3\n" in shown
    assert "# people: a crew of 7\n" in shown


@pytest.mark.parametrize("kind", ["design", "profile"])
def test_schema_is_json(kind: str, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, an editor could not read the schema."""
    assert main(["schema", kind]) == 0
    assert json.loads(capsys.readouterr().out)["additionalProperties"] is False


def test_run_writes_a_study(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, hours of simulation would leave no tables, or no record of what was run."""
    monkeypatch.setenv("COLUMNS", "100")
    out = tmp_path / "results"
    assert main(["run", "deck-redis", "sentinel-2-hosts", *SHORT, "--out", str(out)]) == 0
    printed = capsys.readouterr().out
    assert "lost writes" in printed
    assert " ".join(printed.split()).endswith(f"All numbers: sengu resume {out} --all")
    assert main(["resume", str(out), "--all"]) == 0
    assert "downtime a year by cause" in capsys.readouterr().out
    assert sorted(path.name for path in out.iterdir()) == [
        "causes.parquet",
        "complete.json",
        "incidents.parquet",
        "loads.parquet",
        "runs.parquet",
        "spec.json",
        "stages.parquet",
        "stores.parquet",
        "study-context.json",
    ]
    spec = json.loads((out / "spec.json").read_text())
    assert (spec["seed"], spec["years"], spec["horizon_s"]) == (0, 3, 20 * 86_400)
    assert sorted(spec["designs"]) == ["deck-redis", "sentinel-2-hosts"]
    runs = read_tables(out).runs
    assert list(runs["replication"]) == [0, 1, 2] * 2


@pytest.mark.slow
def test_finished_study_is_neither_repeated_nor_overwritten(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a second command with the same directory would delete hours of simulation."""
    words = ["sentinel-3-hosts", *SHORT, "--out", str(tmp_path / "results")]
    assert main(["run", *words]) == 0
    first, table = capsys.readouterr().out, tmp_path / "results" / "runs.parquet"
    written_ns = table.stat().st_mtime_ns
    assert main(["run", *words]) == 0
    second = capsys.readouterr()
    assert second.out == first and "already contains this study" in second.err
    assert main(["run", *words, "--seed", "1"]) == 2
    errors = capsys.readouterr().err
    assert "contains another complete study: seed: was 0, now 1" in errors
    assert table.stat().st_mtime_ns == written_ns
    assert main(["run", *words, "--seed", "1", "--force"]) == 0
    assert table.stat().st_mtime_ns != written_ns


def test_run_prints_json(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a script could not parse the result, because progress or a table is mixed into
    it.
    """
    assert main(["run", "deck-redis", *SHORT, "--json"]) == 0
    captured = capsys.readouterr()
    document = json.loads(captured.out)
    assert document["points"][0]["sample"]["runs"] == 3
    (note,) = captured.err.splitlines()
    assert note.startswith("sengu: note: in deck-redis, the figures omit the effect of packet loss")


@pytest.mark.parametrize("command", ["run", "compare"])
def test_json_identifies_its_study(
    command: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a number in a report could not be traced to its seed, its designs or its sengu
    version.
    """
    designs = ["sentinel-2-hosts", "sentinel-3-hosts"]
    assert main([command, *designs, *SHORT, "--seed", "3", "--json", "--out", str(tmp_path)]) == 0
    document = json.loads(capsys.readouterr().out)
    spec = json.loads((tmp_path / "spec.json").read_text())
    for name in ("version", "source", "seed", "years", "horizon_s", "engine"):
        assert document[name] == spec[name]
    assert document["spec"] == json.loads((tmp_path / "complete.json").read_text())["spec"]
    points = [(point["design"], point["profile"]) for point in document["points"]]
    assert points == [(name, "cloud-2015") for name in designs]


def test_run_refuses_a_foreign_directory(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, results would be mixed into a directory with other files."""
    (tmp_path / "thesis.tex").write_text("x")
    command = ["run", "deck-redis", *SHORT, "--out", str(tmp_path)]
    assert main(command) == 2
    assert "is not empty and contains no study" in capsys.readouterr().err
    assert [path.name for path in tmp_path.iterdir()] == ["thesis.tex"]
    assert main([*command, "--force"]) == 0


@pytest.mark.parametrize("name", ["complete.json", "runs.parquet", "spec.json"])
def test_a_directory_with_one_study_file_is_not_a_study(
    name: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, the user's own files would be replaced without a warning."""
    own_file = tmp_path / name
    own_file.write_text("mine", encoding="utf-8")
    words = ["run", "deck-redis", "--profile", "no-faults", "--years", "1", "--out", str(tmp_path)]
    assert main(words) == 2
    assert "is not empty and contains no study" in capsys.readouterr().err
    assert own_file.read_text(encoding="utf-8") == "mine"


def test_a_failed_run_is_a_row(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, one failed run of ten thousand would end the study, or be counted as a good
    year.
    """
    original = simulation.simulate

    def raise_in_run(
        order: simulation.RunConfig, run: simulation.DrivenWorld
    ) -> simulation.RunRecord:
        if order.replication == 1:
            raise RuntimeError("the second run is broken")
        return original(order, run)

    monkeypatch.setattr(simulation, "simulate", raise_in_run)
    assert main(["run", "deck-redis", *SHORT, "--out", str(tmp_path)]) == 1
    assert "1 of 3 runs failed; the first, deck-redis/cloud-2015/1: RuntimeError: the second" in (
        capsys.readouterr().err
    )
    assert list(read_tables(tmp_path).runs["status"]) == ["ok", "failed", "ok"]

    with pytest.warns(UserWarning, match="1 runs failed; the first, deck-redis/cloud-2015/1"):
        sengu.run("deck-redis", "cloud-2015", years=3, horizon="20d", workers=1)


INVALID_COMMANDS = [
    (["run", "deck-reds", *SHORT], "design 'deck-reds': there is no such design; did you mean"),
    (["run", "deck-redis", "--profile", "cloud2015"], "profile 'cloud2015': there is no such"),
    (["run", "deck-redis", *PROFILE, "--years", "x"], "sengu run: Invalid value for '--years'"),
    (["run", "deck-redis", *PROFILE, "--years", "0"], "sengu run: Invalid value for '--years'"),
    (["run", "deck-redis", *SHORT, "--seed", "-1"], "sengu run: Invalid value for '--seed'"),
    (
        ["run", "deck-redis", *PROFILE, "--workers", "-1"],
        "sengu run: Invalid value for '--workers'",
    ),
    (["run", "deck-redis", *PROFILE, "--horizon", "30"], 'sengu: --horizon: "30" has no unit'),
    (["run", "deck-redis", *PROFILE, "--horizon", "0s"], "sengu: --horizon: must be longer"),
    (["run", "deck-redis", *SHORT, "--engine", "fst"], "sengu: --engine: expected one of"),
    (["run", "deck-redis", *SHORT, "--set", "x"], "--set x: expected path=value"),
    (
        ["run", "deck-redis", *SHORT, "--set", "sentinel.foo.quorom=1"],
        "--set sentinel.foo.quorom: unknown key 'quorom' in sentinel 'foo'; did you mean 'quorum'?",
    ),
    (
        ["run", "deck-redis", *SHORT, "--set", "profile.faults.vpnflap.lasts=1s"],
        "--set profile.faults.vpnflap.lasts: no 'vpnflap' under 'faults'; did you mean 'vpn-flap'?",
    ),
    (["run", "deck-redis", "deck-redis", *SHORT], "sengu: two designs are called 'deck-redis'"),
    (["run", "deck-redis", *SHORT, "--force"], "sengu: --force requires --out"),
    (["run", "deck-redis", *SHORT, "--on-error", "stop"], "sengu: --on-error: expected one of"),
    (["run", "deck-redis", *SHORT, "--nope"], "sengu run: No such option: --nope"),
    (
        ["show", "deck-redis", "--set", "profile.people.crew=1"],
        "sengu: --set profile.KEY=VALUE requires --profile",
    ),
    (["schema", "desing"], "sengu: schema: expected"),
    (["rn"], "sengu: No such command 'rn'"),
    (["show"], "sengu show: Missing argument"),
]


@pytest.mark.parametrize(
    ("command", "message"), INVALID_COMMANDS, ids=[" ".join(case[0]) for case in INVALID_COMMANDS]
)
def test_a_usage_error_is_one_line(
    command: list[str], message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a mistyped option would end in a traceback or a screenful of text."""
    assert main(command) == 2
    captured = capsys.readouterr()
    assert captured.out == ""
    assert captured.err.startswith(message)
    assert captured.err.count("\n") == 1


def test_unknown_fault_target_is_reported_before_the_runs(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a mistyped target would cause a thousand failed runs, each with a
    traceback.
    """
    path = tmp_path / "p.yaml"
    path.write_text(find("profile", "clean-lab").text.replace("on: hosts", "on: [a99]"))
    assert main(["run", "deck-redis", "--profile", str(path), "--years", "1"]) == 2
    line = path.read_text().splitlines().index("    on: [a99]") + 1
    assert capsys.readouterr().err == (
        f"{path}:{line}:5: fault 'host-crash': unknown process, host or site 'a99'; available: "
        "a01, a02, admin01, consul01, consul02, public, east, west, app1@a01, app2@a02, "
        "consul@a01, consul@a02, ... (in the design deck-redis)\n"
    )


@pytest.mark.parametrize(
    ("setting", "message"),
    [
        ("hosts=[]", "--set hosts: 'hosts' in design: needs at least 1 item"),
        (
            "profile.people=null",
            "--set profile.people: repaired-by: crew needs a people block (profiles/clean-lab",
        ),
        (
            "profile.faults.host-crash.on=[a99]",
            "--set profile.faults.host-crash.on: fault 'host-crash': unknown process, host or site "
            "'a99'",
        ),
    ],
)
def test_error_is_attributed_to_its_override(
    setting: str, message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, the user would look for the mistake in a shipped file."""
    words = ["run", "deck-redis", "--profile", "clean-lab", "--years", "1", "--set", setting]
    assert main(words) == 2
    captured = capsys.readouterr()
    assert captured.err.startswith(message) and captured.err.count("\n") == 1


@pytest.mark.parametrize(
    ("word", "message"),
    [
        ("my-desing", "there is no such design; did you mean 'my-design.yaml'?"),
        ("x.json", "there is no such design, and no file 'x.json'; choose from "),
        ("frob", "there is no such design, and no file 'frob.yaml'; choose from "),
        ("other.json", "there is no such design; did you mean the file './other.json'?"),
        ("outages.csv", "this is a CSV file; to build a profile from a list of outages"),
        ("my-design", "there is no such design; did you mean the file 'my-design.yaml'?"),
        ("results", "this is a directory, not a design; pass one of its YAML files"),
        ("x" * 300, "there is no such design, and no file 'xxxxx"),
    ],
)
def test_unknown_design_error_says_what_was_tried(
    word: str,
    message: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, a new user could not tell whether a name or a path was wrong, or how to
    correct it.
    """
    monkeypatch.chdir(tmp_path)
    Path("results").mkdir()
    for name in ("my-design.yaml", "other.json", "outages.csv"):
        Path(name).write_text(find("design", "deck-redis").text)
    assert main(["show", word]) == 2
    assert message in capsys.readouterr().err
    assert main(["show", "./other.json"]) == 0


def test_designs_share_the_note_on_a_program_that_stays_dead() -> None:
    """If this fails, a comparison of four designs ends with the same note four times."""
    first = sengu.design("deck-mysql", name="first")
    results = sengu.run([first, first.named("second")], "cloud-2015", years=1, horizon="1d")

    (note,) = (note for note in results.notes if "stays dead" in note)
    assert note.startswith("in first and second, mysqlfailover-crash kills monitor@admin01")


def test_sweep_prints_each_note_once(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a note would be repeated for each point of the sweep."""
    words = ["--profile", "cloud-2015", "--years", "1", "--horizon", "1d", "--workers", "1"]
    assert main(["sweep", "deck-mysql", *words, "--vary", "operator.alert-after=1min,2min"]) == 0
    notes = [line for line in capsys.readouterr().err.splitlines() if "stays dead" in line]
    assert len(notes) == 1


@pytest.mark.parametrize("command", ["show", "sweep", "sensitivity", "inject", "run"])
def test_help_describes_the_design_argument(
    command: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, the help of one command would not say that it accepts files too."""
    assert main([command, "--help"]) == 0
    help_text = " ".join(capsys.readouterr().out.replace("│", " ").split())
    assert "sengu list" in help_text and "YAML file" in help_text


def test_resolved_yaml_shows_defaults() -> None:
    """If this fails, a default would decide a result and not be shown."""
    assert "failover-timeout: 60s" in resolved_yaml(load_design("sentinel-3-hosts")[1])
    assert "repl-timeout: 60s" in resolved_yaml(load_design("sentinel-3-hosts")[1])


def test_show_refuses_an_invalid_profile(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a profile with errors would look valid."""
    (path := tmp_path / "rates.yaml").write_text("extends: own-rooms\npeople: {crew: many}\n")
    assert main(["show", str(path)]) == 2
    out, err = capsys.readouterr()
    assert not out and "rates.yaml:2" in err


@pytest.mark.parametrize("word", ["explain", "adjust", "validate"])
def test_an_unknown_word_before_a_path_is_no_design(
    word: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, the path would be read as a profile, and the error would blame that."""
    assert main([word, str(tmp_path)]) == 2
    assert f"command '{word}'" in capsys.readouterr().err

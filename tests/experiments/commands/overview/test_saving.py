"""``sengu FILE --save`` writes the design that was estimated, and nothing else."""

import codecs
import re
import shlex
from pathlib import Path

import pytest

import sengu
from sengu.experiments.advice.advise import plan_changes
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.advice.steps.step import PlanStep
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.cli import main
from sengu.experiments.commands.assess import computation, request
from sengu.experiments.commands.base.edited_file import save_design
from sengu.experiments.commands.base.profile_choice import choose_profile
from sengu.experiments.commands.base.saving import choose_file, list_saved_settings
from tests.support.few_trials import one_trial_each

DESIGN = """\
# Our shop
hosts: [a, w]
redis:
  db: {master: a, save: "", restart: 1s}  # the carts
applications: {web: [w]}
"""
PROFILE = "faults: {crash: {fault: kill, on: redis, mtbf: 2y}}"


@pytest.fixture(autouse=True)
def _write_inputs(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("my shop.yaml").write_text(DESIGN)
    Path("rates.yaml").write_text(PROFILE)
    Path("redis.conf").write_text('port 6379\nsave ""\nappendonly no\n')
    with one_trial_each():
        yield


@pytest.mark.parametrize(
    ("inputs", "source"),
    [
        ("'my shop.yaml'", "my shop.yaml"),
        ("redis.conf --version redis=7.0 --out draft.yaml", "draft.yaml"),
    ],
)
def test_the_printed_command_saves_the_estimated_design(inputs, source, capsys, monkeypatch):
    """The saved file would differ from the one whose figures are printed, or lose its comments."""
    results = []

    def record_plan(evaluator, *arguments, **options):
        plan = plan_changes(evaluator, *arguments, **options)
        results.append((plan.settings, evaluator.variants.require(Scenario(plan.settings))))
        return plan

    monkeypatch.setattr(computation, "plan_changes", record_plan)
    typed = f"{inputs} --profile rates.yaml --workers 1"
    assert main(shlex.split(typed)) == 0
    first = capsys.readouterr().out
    assert re.search(r"all data of \w+, once in 2 years", first)
    assert "billion" not in first and "INFO persistence" not in first

    (option,) = re.findall(r"(?m)^Next: (--save [^,\n]+)", first)
    assert option == "--save improved.yaml"
    assert main(shlex.split(f"{typed} {option}")) == 0
    assert "read the warnings at its end" in capsys.readouterr().out

    design, _, comments = Path("improved.yaml").read_text().partition("\n# Step 1: ")
    assert "INFO persistence" in " ".join(comments.replace("#", "").split())

    settings, estimated = results[0]
    assert sengu.design("improved.yaml").spec == estimated
    assert main(["show", source, "--short", *(f"--set={each}" for each in settings)]) == 0
    assert design == capsys.readouterr().out


@pytest.mark.parametrize(
    ("words", "reason"),
    [
        ("'my shop.yaml' --no-fixes --save new.yaml", "--no-fixes"),
        ("'my shop.yaml' rates.yaml own-rooms --save new.yaml", "give only one"),
        ("'my shop.yaml' sentinel-3-hosts --save new.yaml", "needs one design"),
        ("rates.yaml --save new.yaml", "needs one design"),
        ("'my shop.yaml' --profile rates.yaml --save rates.yaml", "is also an input"),
        ("redis.conf --save ./my-design.yaml", "is the draft"),
        ("'my shop.yaml' --save missing/new.yaml", "no such directory"),
    ],
)
def test_a_refusal_precedes_the_simulation(words, reason, capsys, monkeypatch):
    """A user would wait for minutes, and then get an error or lose a file."""
    monkeypatch.setattr(request, "analyse_design", lambda *_, **__: pytest.fail("simulated"))
    files = set(Path().iterdir())

    assert main(shlex.split(words)) == 2
    assert reason in capsys.readouterr().err
    assert set(Path().iterdir()) == files


def test_without_changes_nothing_is_written(capsys, monkeypatch):
    """An unchanged copy would pass for an improved design."""
    monkeypatch.setattr(computation, "plan_changes", lambda *_, **__: AdvicePlan())

    assert main(["my shop.yaml", "rates.yaml", "--workers", "1", "--save", "new.yaml"]) == 0
    assert "new.yaml was not written" in capsys.readouterr().out
    assert not Path("new.yaml").exists()


def test_a_copy_in_another_directory_keeps_its_traces_and_bytes():
    """The saved file would not load, or its diff would have every line."""
    text = DESIGN.replace("1s", "{law: trace, file: restarts.csv}").replace("\n", "\r\n")
    Path("shop.yaml").write_bytes(codecs.BOM_UTF8 + text.encode())
    Path("restarts.csv").write_text("1\n2\n")
    Path("new").mkdir()
    settings = ["redis.db.appendonly=yes"]

    save_design(sengu.design("shop.yaml"), settings, Path("new/shop.yaml"))

    assert sengu.design("new/shop.yaml").spec == sengu.Design.of("shop.yaml", settings).spec
    saved = Path("new/shop.yaml").read_bytes()
    assert saved.startswith(codecs.BOM_UTF8 + b"# Our shop\r\n")
    assert b"# the carts\r\n" in saved


def test_warnings_are_comments_with_the_line_breaks_of_the_file():
    """A name with a line break would end the comment, and become part of the design."""
    Path("shop.yaml").write_bytes(DESIGN.replace("\n", "\r\n").rstrip().encode())
    save_design(sengu.design("shop.yaml"), [], Path("new.yaml"), ["Step 1", "a\nhosts: []"])

    *_, blank, first, second, end = Path("new.yaml").read_bytes().split(b"\r\n")
    assert (blank, first, end) == (b"", b"# Step 1", b"")
    assert second.startswith(b"# a") and b"\n" not in second


@pytest.mark.parametrize(("replicas", "kind"), [("[b, w]", "regions"), ("[b]", None)])
def test_the_saved_design_keeps_its_default_profile(replicas, kind):
    """A replica at a witness site would give the saved design that site's rates for all links."""
    design = sengu.parse_design("""
        hosts: {a: east, b: west, w: office}
        redis: {db: [a, b]}
        applications: {web: [a]}
    """)
    settings = (f"redis.db.replicas={replicas}",)
    plan = AdvicePlan(steps=(PlanStep(remedy=None, settings=settings, example=None),))

    saved = sengu.Design.of(design, list_saved_settings(plan, design))
    assert saved.spec.network.sites == kind
    assert choose_profile(saved, None).name == choose_profile(design, None).name


def test_saving_reports_only_a_replacement_of_other_text():
    """A user's edits would vanish without a word, or an unchanged file would raise an alarm."""
    design = sengu.design("my shop.yaml")
    settings = [f"redis.db.restart={delay}" for delay in ("2s", "2s", "3s")]

    replaced = [save_design(design, [setting], Path("new.yaml")) for setting in settings]
    assert replaced == [False, False, True]


@pytest.mark.parametrize("newline", ["\n", "\r\n"])
def test_a_changed_value_does_not_cite_the_line_that_says_otherwise(newline, capsys):
    """A reader would conclude that the real file already has the change."""
    assert main(["design", "redis.conf"]) == 0
    Path("draft.yaml").write_text(capsys.readouterr().out, newline=newline)
    draft = sengu.design("draft.yaml")
    (store,) = draft.spec.redis
    settings = [f"redis.{store}.appendonly=yes", f"redis.{store}.repl-timeout=9s"]

    save_design(draft, settings, Path("new.yaml"))

    lines = [" ".join(line.split()) for line in Path("new.yaml").read_text().splitlines()]
    assert [line for line in lines if "# changed" in line] == [
        "appendonly: yes # changed; was no (redis.conf:3)",
        "repl-timeout: 9s # changed; was not set",
    ]
    assert "remove this comment" not in capsys.readouterr().err


@pytest.mark.parametrize(
    ("source", "directory"), [("redis.conf", "."), (".", ".."), ("..", "../..")]
)
def test_no_file_is_suggested_inside_an_input_directory(source, directory, monkeypatch):
    """The next run, and Patroni, would read the saved design as one of the inputs."""
    Path("conf/r1").mkdir(parents=True)
    monkeypatch.chdir("conf/r1")
    assert Path(choose_file("improved", [source])) == Path(directory, "improved.yaml")

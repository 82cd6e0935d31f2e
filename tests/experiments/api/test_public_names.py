"""The public API: complete, documented, quick to import, and with clear errors."""

import re
import subprocess
import sys
from collections.abc import Callable

import pytest

import sengu
from tests.support.paths import ROOT


def test_every_public_name_exists_and_has_a_docstring() -> None:
    """If this fails, an exported name would be missing or undocumented."""
    for name in sengu.__all__:
        member = getattr(sengu, name)
        assert name == "__version__" or member.__doc__, name
    assert sorted(sengu.__all__, key=str.lower) == sorted(dir(sengu), key=str.lower)


def test_every_public_name_is_in_the_documentation() -> None:
    """If this fails, the reference would omit a public name, or list one that was removed."""
    text = (ROOT / "docs" / "reference" / "python.md").read_text(encoding="utf-8")
    heads = re.findall(r"^\| (`.*?`) \|", text, re.MULTILINE)
    documented = {*re.findall(r"`(\w+)`", head) for head in heads}
    assert documented == set(sengu.__all__)


def test_import_loads_no_heavy_packages() -> None:
    """If this fails, every script would wait for matplotlib, whether it draws or not."""
    code = (
        "import sengu, sys; print(any(m in sys.modules for m in ('numpy', 'pandas', 'pydantic')))"
    )
    process = subprocess.run(
        [sys.executable, "-c", code], capture_output=True, text=True, check=True, cwd=ROOT
    )
    assert process.stdout == "False\n"


def test_unknown_name_raises_attribute_error() -> None:
    """If this fails, `hasattr` and `from sengu import` would raise the wrong exception."""
    assert not hasattr(sengu, "simulate_everything")


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda: sengu.run("deck-redis", "cloud-2015", years=0), "years: must be from 1 to"),
        (lambda: sengu.run("deck-redis", "cloud-2015", years=2.5), "expected a whole number"),
        (lambda: sengu.run([], "cloud-2015"), "designs: at least one is required"),
        (lambda: sengu.run(["deck-redis"] * 2, "cloud-2015"), "two designs are called"),
        (lambda: sengu.run("deck-redis", "cloud-2015", horizon="2"), "horizon: "),
        (lambda: sengu.run("deck-redis", "cloud-2015", horizon=5), "horizon: expected a string"),
        (lambda: sengu.compare(["deck-redis"], "cloud-2015"), "needs two designs"),
        (lambda: sengu.sweep("deck-redis", "cloud-2015", {}), "nothing to vary"),
        (lambda: sengu.inject("deck-redis", []), "faults: at least one is required"),
        (lambda: sengu.inject("deck-redis", "kil redis@a01 at 60s"), "unknown verb 'kil'"),
        (lambda: sengu.inject("deck-redis", "kill redis@a01 at 60s", until="10s"), "until: "),
        (lambda: sengu.design("deck-redis").set("sentinel.foo.quorum", object()), "value must be"),
    ],
)
def test_invalid_argument_gives_a_one_line_error(call: object, message: str) -> None:
    """If this fails, a caller would have to read ten internal frames to find a typo."""
    with pytest.raises(ValueError, match=message) as caught:
        call()  # type: ignore[operator]
    assert "\n" not in str(caught.value)


def test_a_changed_copy_leaves_the_original_alone() -> None:
    """If this fails, the first of two designs in a comparison would change with the second."""
    redis = sengu.design("deck-redis")
    changed = redis.set("sentinel.foo.quorum", 1)
    assert redis.spec != changed.spec
    assert changed.name == "deck-redis, quorum=1"
    assert changed.set("sentinel.foo.quorum", 2).spec == redis.spec


def test_jupyter_output_is_escaped() -> None:
    """If this fails, an untrusted design could run a script in the reader's notebook."""
    text = sengu.design("deck-redis").yaml.replace(
        "title: Redis with Sentinel and Consul", "title: <script>alert(1)</script>"
    )
    shown = sengu.parse_design(text, "<b>bold</b>")._repr_html_()
    assert "<script>" not in shown and "&lt;script&gt;" in shown and "<b>bold</b>" not in shown


def test_trials_have_text_and_html_forms() -> None:
    """If this fails, a table of milestones would be displayed as a list of dicts."""
    trials = sengu.inject("sentinel-2-hosts", "kill redis@a at 60s", trials=2)
    assert repr(trials) == "<2 trials of sentinel-2-hosts>"
    assert "the old Redis master is demoted" in str(trials) and "<table>" in trials._repr_html_()
    assert len(trials.milestones) == 2
    assert {"time_s", "entity", "event", "words"} == set(trials.trace(1).columns)
    assert trials.figure().png().startswith(b"\x89PNG")
    with pytest.raises(ValueError, match="trial: must be from 0 to 1"):
        trials.trace(2)


def test_notes_are_shown_with_the_numbers() -> None:
    """If this fails, the user would have to infer from the downtime that a monitor is never
    restarted.
    """
    results = sengu.run("deck-mysql", "cloud-2015", years=1, horizon="2d")
    assert any("stays dead" in note for note in results.notes)
    assert "Note: " in str(results) and "Note: " in results._repr_html_()


@pytest.mark.parametrize(
    "call",
    [
        lambda **profile: sengu.run("deck-redis", **profile),
        lambda **profile: sengu.compare(["deck-redis", "deck-full"], **profile),
        lambda **profile: sengu.review("deck-redis", **profile),
        lambda **profile: sengu.sweep("deck-redis", vary={"sentinel.foo.quorum": 1}, **profile),
        lambda **profile: sengu.sensitivity(
            "deck-redis", vary={"sentinel.foo.quorum": [1, 2]}, **profile
        ),
    ],
)
def test_every_estimate_takes_a_profile_by_keyword(call: Callable[..., object]) -> None:
    """If this fails, the argument would have another name in some function."""
    with pytest.raises(sengu.SpecError, match="did you mean 'cloud-2015'"):
        call(profile="clod-2015")


def test_errors_name_arguments_and_not_options() -> None:
    """If this fails, a Python error would mention a command-line option."""
    with pytest.raises(sengu.SpecError) as caught:
        sengu.design("deck-redis").set("sentinel.foo.quorom", 1)
    assert str(caught.value).startswith("sentinel.foo.quorom: unknown key")


@pytest.mark.parametrize("name", ["load", "open"])
def test_guessed_name_suggests_open_study(name: str) -> None:
    """If this fails, a user would not find out how to open a stored study from Python."""
    with pytest.raises(AttributeError, match=r"open_study\(directory\) opens a study"):
        getattr(sengu, name)

"""Every kind of figure could go on a slide, with long names and with two to twelve columns."""

from functools import cache

import pytest

import sengu
from sengu.experiments.commands.run.figures import KINDS
from tests.experiments.estimate.annual.small_cases import ALONE, fault
from tests.support.figure_texts import read_texts, require_slide

HOSTS = [f"ip-10-0-{number}-7.eu-central-1.internal" for number in range(3)]
MASTER, REPLICA, WITNESS = HOSTS
DESIGN = {
    "title": "Parcel tracking for the warehouses of northern Europe",
    "hosts": {MASTER: "east", REPLICA: "west", WITNESS: "north"},
    "redis": {"cache": {"master": MASTER, "replicas": [REPLICA]}},
    "sentinel": {"cache": {"processes": HOSTS, "quorum": 2}},
    "consul": {"servers": HOSTS, "services": {"cache": {}, "geo": {}}},
    "applications": {
        "web": {"instances": [MASTER, WITNESS], "stores": {"cache": "consul"}, "calls": ["geo"]},
        "geo": {"instances": [REPLICA, WITNESS]},
    },
}
FAULTS = {
    "crash-of-the-first-master": fault("down", [MASTER], "60d", "20min"),
    "isolation-of-the-first-master": fault("isolate", [MASTER], "1y", "20min"),
}
TIMEOUT = "sentinel.cache.down-after-milliseconds"
TIMEOUTS = [f"{seconds}s" for seconds in range(30, 390, 30)]
NAMES = [f"redis-in-two-datacentres-with-a-patient-sentinel-{number}" for number in range(12)]
BOOTS = [f"{minutes}min" for minutes in range(1, 13)]
CRASH = {"crash": fault("down", ["db"], "120d", "5min")}


def make_profile(faults):
    return sengu.profile({"faults": faults}, name="rates-of-our-incident-log-since-2019")


@cache
def run_study(name):
    """Return a study with twelve designs or values."""
    rates = make_profile(FAULTS)
    crashes = make_profile(CRASH)
    timeouts = dict(zip(NAMES, TIMEOUTS, strict=True))
    match name:
        case "designs":
            designs = {
                key: sengu.design(DESIGN).set(TIMEOUT, each) for key, each in timeouts.items()
            }
            return sengu.run(designs, rates, years=4, workers=1)
        case "numbers":
            return sengu.sweep(ALONE, crashes, {"hosts.db.boot": BOOTS}, workers=1)
        case "named":
            boots = dict(zip(NAMES, BOOTS, strict=True))
            return sengu.sweep(ALONE, crashes, {"hosts.db.boot": boots}, workers=1)
        case "grid":
            vary = {"hosts.db.boot": BOOTS, "profile.faults.crash.lasts": ["5min", "15min"]}
            return sengu.sweep(ALONE, crashes, vary, workers=1)
        case "named grid":
            boots = dict(zip(NAMES, BOOTS, strict=True))
            durations = {"a repair by the operator on call": "5min", "by the vendor": "15min"}
            vary = {"hosts.db.boot": boots, "profile.faults.crash.lasts": durations}
            return sengu.sweep(ALONE, crashes, vary, workers=1)

    laws = {
        key: {"distribution": "weibull", "shape": 0.5 + number / 4, "mean": "120d"}
        for number, key in enumerate(NAMES)
    }
    return sengu.sweep(ALONE, crashes, {"profile.faults.crash.mtbf": laws}, workers=1)


DOWNTIME = "downtime_min_per_year"
BAD_YEAR = "downtime_min_p95"
CASES = [
    ("nines", "numbers", DOWNTIME),
    ("nines", "named", DOWNTIME),
    ("nines", "designs", None),
    ("curve", "numbers", DOWNTIME),
    ("curve", "named", DOWNTIME),
    ("curve", "grid", DOWNTIME),
    ("curve", "named grid", DOWNTIME),
    ("heat", "grid", DOWNTIME),
    ("heat", "named grid", DOWNTIME),
    ("distributions", "laws", BAD_YEAR),
    ("ccdf", "laws", BAD_YEAR),
    ("ccdf", "designs", None),
    ("waterfall", "numbers", DOWNTIME),
    ("waterfall", "designs", None),
    ("pareto", "numbers", DOWNTIME),
    ("pareto", "designs", None),
    ("differences", "designs", None),
    ("convergence", "designs", None),
    ("names", "designs", None),
    ("load", "designs", None),
]
"""The kind, the study, and the column of its frame that the figure must show in full."""


def draw(kind, study, columns, size):
    """Return the figure of a study's first columns, and their rows of its frame."""
    results = run_study(study)
    frame = results.frame.head(columns * len(results.frame) // 12)
    options = {"metric": ["downtime", "writes-lost"]} if kind == "curve" else {}
    options = {"metric": "downtime"} if kind == "heat" or "grid" in study else options
    return results.figure(kind, designs=list(frame["design"]), size=size, **options).figure, frame


@pytest.mark.slow
@pytest.mark.parametrize(
    ("columns", "size"),
    [(2, "slide"), (6, "slide"), (12, "slide"), (5, "document"), (12, "document")],
)
@pytest.mark.parametrize(("kind", "study", "column"), CASES)
def test_a_figure_of_several_columns_is_a_slide(kind, study, column, columns, size):
    """A figure would overprint or omit a value, or bury it under prose."""
    figure, frame = draw(kind, study, columns, size)
    require_slide(figure, size, [f"{value:.0f}" for value in frame[column]] if column else [])

    # A long name may be wrapped anywhere, or shortened in its middle.
    letters = "".join("".join(read_texts(figure)).split())
    for number, name in enumerate(NAMES):
        is_drawn = any(name in design for design in frame["design"])
        assert not is_drawn or f"sentinel-{number}" in letters


@cache
def run_other(name):
    """Return a result that has a single figure."""
    design = sengu.design(DESIGN, name=NAMES[0])
    rates = make_profile(FAULTS)
    match name:
        case "tornado":
            faults = {key: fault("down", ["db"], "1y", "5min") for key in NAMES}
            vary = {f"profile.faults.{key}.mtbf": ["30d", "10y"] for key in NAMES}
            return sengu.sensitivity(ALONE, make_profile(faults), vary, years=2, workers=1)
        case "faults":
            return sengu.faults(design, no_fixes=True, trials=1, workers=1)
        case "inject":
            faults = [f"isolate {MASTER} at 60s for 10min", f"down {REPLICA} at 12min"]
            return sengu.inject(design, faults, until="20min", workers=1)
        case "tune":
            return sengu.tune(design, profile=rates, vary=f"{TIMEOUT}=5s,30s,60s", workers=1)
        case "profile":
            return make_profile(
                {key: fault("down", "hosts", f"{n + 1}y", "5min") for n, key in enumerate(NAMES)}
            )
    return design


@pytest.mark.slow
@pytest.mark.parametrize("size", ["slide", "document"])
@pytest.mark.parametrize("name", ["tornado", "faults", "inject", "tune", "profile"])
def test_the_figure_of_another_result_is_a_slide(name, size):
    """Long names of hosts, faults or designs would wrap a title, or collide."""
    require_slide(run_other(name).figure(size=size).figure, size)


def test_the_drawing_of_a_design_is_a_slide():
    """A long title would wrap. The drawing scales its labels, so they may be a document's size."""
    require_slide(run_other("design").figure().figure, "document")


SINGLES = [
    ("paired", 2, {}),
    ("timeline", 1, {}),
    ("ccdf", 1, {}),
    ("waterfall", 1, {"by": "fault"}),
    ("waterfall", 1, {"by": "stage"}),
]


@pytest.mark.slow
@pytest.mark.parametrize("size", ["slide", "document"])
@pytest.mark.parametrize(("kind", "count", "options"), SINGLES)
def test_a_figure_of_one_design_or_pair_is_a_slide(kind, count, options, size):
    """A long name would wrap the title, or push the footnote to a third line."""
    picture = run_study("designs").figure(kind, designs=NAMES[-count:], size=size, **options)
    require_slide(picture.figure, size)


def test_every_kind_has_a_case():
    """A new kind of figure would go unchecked. The scorecard has tests of its own."""
    checked = {kind for kind, *_ in (*CASES, *SINGLES)}
    assert checked | {"tornado", "scorecard"} == KINDS.keys()

"""A quick sample of the campaign on generated designs; `make campaign` runs hundreds."""

from collections.abc import Callable, Iterable
from functools import cache

import pytest

import sengu
from sengu.experiments.advice.effects import credit
from sengu.experiments.outcomes import clauses
from sengu.experiments.spec.symmetry import HostSymmetry
from sengu.models.assembly.faults import effects
from tests.support.generated_designs import SYSTEMS, generate_design, generate_document
from tests.support.shrinking import shrink_document
from tests.validation.campaign.accuracy import format_errors
from tests.validation.campaign.annual import (
    CAP_S,
    Contrast,
    cap_durations,
    format_accuracy,
    needs_more_years,
)
from tests.validation.campaign.cases import Case
from tests.validation.campaign.rows import ROWS, describe_failure, run_check

QUICK = [("restored", 2), ("symmetry", 9), ("rewritten", 1), ("paired", 1)]
QUICK += [("parts", 2), ("parts", 127), ("parts", 900509), ("commands", 8), ("weighted", 950165)]
QUICK += [("clients", 12), ("clients", 26)]
SLOW = [*((row, seed) for row in ROWS for seed in (4, 6)), ("weighted", 950015)]
SLOW += [("claims", 980013), ("findings", 980028)]


@pytest.mark.parametrize(
    ("row", "seed"), [*QUICK, *(pytest.param(*case, marks=pytest.mark.slow) for case in SLOW)]
)
def test_a_shortcut_agrees_with_its_slow_path(row: str, seed: int) -> None:
    """If this fails, a design that nobody has tried gets a wrong figure or an internal error."""
    case = Case(seed, ROWS[row].generate(seed))
    result = run_check(row, case)
    assert not result.problem, describe_failure(result, case, shrink_s=10)


def test_a_cache_that_outlives_a_restore_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, the campaign would miss incomplete partitions in restored worlds."""
    monkeypatch.setattr(effects, "_lazy", _remember_outside_the_world)
    assert run_check("restored", Case(29, generate_document(29))).problem == (
        "a restored world differs"
    )


@cache
def _look_up(find: Callable[[], Iterable[object]]) -> tuple[object, ...]:
    return tuple(find())


def _remember_outside_the_world(find: Callable[[], Iterable[object]]) -> Callable[[], object]:
    return lambda: _look_up(find)


def test_a_false_symmetry_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, the campaign would accept a replica as the twin of its master."""
    twins = {"orders2": "orders1"}
    monkeypatch.setattr(HostSymmetry, "representative", lambda _, host: twins.get(host, host))
    monkeypatch.setattr(HostSymmetry, "name_mapping", lambda *_: {})
    design = {
        "hosts": dict.fromkeys(("orders1", "orders2", "web1"), "east"),
        "redis": {"orders": ["orders1", "orders2"]},
        "applications": {"web": {"instances": ["web1"]}},
    }
    assert run_check("symmetry", Case(1, design)).problem == "a skipped fault differs"


@pytest.mark.filterwarnings("ignore::UserWarning")
def test_generated_designs_are_valid() -> None:
    """If this fails, the campaign reports its own designs, or no longer covers a system."""
    for seed, system in enumerate(SYSTEMS):
        sengu.parse_design(generate_design(seed, stores=1, systems=[system])).require_service()
    assert len(sengu.parse_design(generate_design(0, stores=10)).spec.used_stores) == 10


def test_no_duration_exceeds_the_cap() -> None:
    """If this fails, the references of the annual row have heavy tails and refute nothing."""
    profile = cap_durations("own-rooms").spec
    durations = [fault.lasts for fault in profile.faults.values() if fault.lasts]
    assert min(law.cdf(CAP_S) for law in (*durations, profile.people.fix)) >= 0.9999


def test_shrinking_keeps_only_what_a_failure_needs() -> None:
    """If this fails, a failure is printed with a design that is too large to read."""
    design = {"hosts": ["a", "b", "c"], "redis": {"x": {"master": "a"}}, "title": "shop"}

    def still_fails(smaller: dict) -> bool:
        return {"b", *(["a"] if "redis" in smaller else [])} <= {*smaller.get("hosts", ())}

    assert shrink_document(design, still_fails, cpu_s=60) == {"hosts": ["b"]}


@pytest.mark.slow
def test_a_sentence_about_another_fault_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, the campaign would accept a finding that names a fault with another effect."""
    monkeypatch.setitem(clauses._CLAUSES, "down", "the disk of {} is slow")
    design = {"hosts": ["a", "b"], "redis": {"db": ["a"]}, "applications": {"web": ["b"]}}
    assert run_check("claims", Case(1, design)).problem == "a claim does not replay"


@pytest.mark.slow
def test_a_false_denial_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, the campaign would accept "not reduced" for a problem that a step ends."""
    monkeypatch.setattr(credit, "judge_groups", lambda groups, effect: "persists")
    design = {
        "hosts": {"a": "east", "b": "west", "c": "west"},
        "redis": {"db": ["a", "b"]},
        "sentinel": {"db": ["a", "b", "c"]},
        "applications": {"web": ["a", "b"]},
    }
    result = run_check("claims", Case(1, design))
    assert result.problem == "a denial is false"
    assert "“No step reduces A”, but split_brain_s falls" in result.details


def test_a_reference_with_too_few_events_is_undecided() -> None:
    """Years that expect no loss would count as a miss, or a refuted model as undecided."""
    rare = Contrast(model=49, low=22, high=176, reference=0, error=0, unseen=900, implied_error=119)
    lucky = rare._replace(reference=100, error=100)
    refuted = rare._replace(reference=5000, error=400)
    confirmed = rare._replace(reference=50, error=5, implied_error=5)
    results = [{"lost writes": list(each)} for each in (rare, lucky, refuted, confirmed)]
    assert list(format_accuracy(results))[2:5] == [
        "| undecided: too few events in the reference | 0 | 0 | 2 | 0 |",
        "| compared | 0 | 0 | 2 | 0 |",
        "| the 95 % interval contains the reference | 0 | 0 | 1 | 0 |",
    ]


def test_only_a_precise_reference_judges_an_estimate() -> None:
    """The published accuracy would include the error of the reference."""
    close = Contrast(model=104, low=90, high=120, reference=100, error=5, unseen=0)
    far = close._replace(reference=80, error=2)
    noisy = close._replace(reference=50, error=3)
    unseen = close._replace(reference=0, error=0)
    results = [{"downtime": list(each)} for each in (close, far, noisy, unseen)]

    cells = [line.split(" | ")[1] for line in format_errors(results)]
    assert cells[2:] == ["4", "2", "1", "1", "+17.0 ± 13.0 %", "1.96", "17 %", "30 %"]


@pytest.mark.parametrize(
    ("name", "years", "spent_share", "expected"),
    [
        ("lost writes", 100, 0.9, True),
        ("lost writes", 1000, 0.1, True),
        ("lost writes", 1000, 0.5, False),
        ("downtime", 1000, 0.5, True),
        ("downtime", 5000, 0.5, False),
    ],
)
def test_a_reference_grows_while_it_can_become_precise(name, years, spent_share, expected):
    """A campaign would stop too early, or spend its time on a harm that is too rare."""
    # Every second service life has the harm, so the standard error of 1,000 years is 10 %.
    values = [float(year // 10 % 2) for year in range(years)]
    assert needs_more_years(name, values, spent_share) == expected

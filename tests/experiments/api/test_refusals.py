"""Every refusal of an argument is a SenguError, keeps its type, and leads to the right call."""

import numpy as np
import pandas as pd
import pytest
from scipy import stats

import sengu
from sengu.experiments.figures.picture import Picture, new_figure

DESIGN = "deck-redis"
PROFILE = "two-regions"


def set_repair(value):
    return sengu.profile(PROFILE).set("faults.host-crash.mttr", value)


@pytest.mark.parametrize(
    ("call", "kind", "message"),
    [
        (lambda: set_repair(stats.lognorm(0.8, loc=60, scale=1200)), ValueError, "floc=0"),
        (lambda: set_repair(stats.pareto(2)), ValueError, "cannot use"),
        (lambda: set_repair(stats.expon), ValueError, "no parameters"),
        (lambda: set_repair(stats.expon(scale=np.timedelta64(1, "h"))), ValueError, "positive"),
        (lambda: set_repair(object()), ValueError, "not object"),
        (lambda: set_repair(pd.Series(pd.to_timedelta([1, None]))), ValueError, "dropna"),
        (lambda: sengu.design(DESIGN).set("a=b", 1), ValueError, "cannot contain"),
        (lambda: sengu.design(DESIGN).set(1, 1), TypeError, "must be a string"),
        (lambda: sengu.design(DESIGN).set("hosts"), TypeError, "a path and a value"),
        (lambda: sengu.design(DESIGN).figure(size="huge"), ValueError, "expected slide"),
        (lambda: Picture(new_figure()[0], "").save("a.gif"), ValueError, "saved as"),
        (lambda: sengu.parse_design(1), TypeError, "text of a YAML file"),
        (lambda: sengu.Design("shop.yaml"), TypeError, r"call sengu.design"),
        (lambda: sengu.run(DESIGN, PROFILE, n_jobs=2), TypeError, "did you mean 'workers'"),
        (lambda: sengu.run(DESIGN, PROFILE, random_state=2), TypeError, "did you mean 'seed'"),
        (lambda: sengu.sweep(DESIGN, PROFILE, pings=[1, 3]), TypeError, "pass vary="),
        (
            lambda: sengu.sweep(DESIGN, PROFILE, {"faults.zone-cut.mtbf": ["1y", "4y"]}),
            sengu.SpecError,
            "write profile.faults.zone-cut.mtbf",
        ),
    ],
)
def test_a_refusal_is_a_sengu_error(call, kind, message) -> None:
    """``except sengu.SenguError`` would miss it, or a released ``except ValueError`` would."""
    with pytest.raises(kind, match=message) as caught:
        call()
    assert isinstance(caught.value, sengu.SenguError)


def test_load_leads_to_design() -> None:
    """A user who wants to load a design would be sent to ``open_study``."""
    with pytest.raises(AttributeError, match=r"design\(path\)"):
        _ = sengu.load


def test_check_takes_a_design_and_a_dict() -> None:
    """``check`` would say that there is no such design, or check the file without its changes."""
    design = sengu.design(DESIGN)
    assert sengu.check(design).rows() == sengu.check(DESIGN).rows()
    changed = design.set("sentinel.foo.quorum", 1)
    assert sengu.check(changed).rows() != sengu.check(design).rows()

    alone = {"hosts": ["a"], "redis": {"db": ["a"]}, "applications": {"web": ["a"]}}
    assert list(sengu.check(alone).designs) == ["design"]

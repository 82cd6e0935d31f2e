"""The review page gives the price of surviving a site, with what that makes worse."""

from html import unescape

import pytest

import sengu
from sengu.experiments.advice import advise
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.advice.steps.alternative import Alternative
from sengu.experiments.assessment.differences.regressions import Regression
from sengu.experiments.commands.assess import computation
from sengu.experiments.outcomes.fault import lose_host
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.outcomes.target_roles import TargetRole
from sengu.models.base.system import ProposedChange
from tests.support.made_up_trials import outage
from tests.support.single_faults import make_outcome, year_with

DESIGN = {"hosts": ["a"], "redis": {"shop": ["a"]}, "applications": {"web": ["a"]}}
PROFILE = {"faults": {"crash": {"fault": "down", "on": ["a"], "mtbf": "1y", "mttr": "30min"}}}


@pytest.mark.usefixtures("few_trials")
def test_the_page_has_the_price_and_the_changes_of_the_alternative(tmp_path, monkeypatch):
    """A design review would give up a site without offering the choice."""
    move = ProposedChange("Put <c> at a third site", ("hosts.c.site=third",))
    quick = year_with(total_downtime_s=900)
    full = year_with(total_downtime_s=1140)
    alternative = Alternative(
        ("west",), (move,), move.settings, quick, added_hosts=0, added_sites=1
    )
    outcome = make_outcome("down a", outage(1800, "by a person"))
    roles = (TargetRole(lose_host("<b>"), is_host=True),)
    cost = Regression(outcome, INITIAL, roles, is_serious=True, harm="outage", is_rare=False)
    alternative = alternative._replace(costs=(cost,))
    monkeypatch.setattr(advise, "estimate_full_year", lambda *_: full)
    monkeypatch.setattr(computation, "plan_changes", lambda *_, **__: AdvicePlan())
    monkeypatch.setattr(
        computation, "add_details", lambda *_, **__: AdvicePlan(alternative=alternative)
    )

    path = sengu.review(DESIGN, sengu.profile(PROFILE), out=tmp_path / "page.html", workers=1)
    html = path.read_text(encoding="utf-8")
    text = " ".join(unescape(html).split())

    assert "Surviving the loss of west takes 1 more site, with 19 min of downtime a year" in text
    assert "<li>Put &lt;c&gt; at a third site.</li>" in html
    assert "--set hosts.c.site=third" in text
    assert "a year, and makes 1 fault worse" in text
    assert "Cost: when host &lt;b&gt; dies, users are down until an operator acts." in html

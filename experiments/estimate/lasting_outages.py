"""Measure the lasting outages that whole years are too few to meet, with the annual model's pairs.

Without operators, two faults can leave users down for the rest of a service life. Once in 300 years
is five days of downtime a year, yet most samples of 100 years have none.
"""

from collections import defaultdict
from contextlib import suppress

from sengu.experiments.estimate.annual.estimator import ROUGH
from sengu.experiments.estimate.annual.harm import DOWN, LASTING, SPLIT
from sengu.experiments.estimate.annual.incidents import NotIntegrable, release_worlds
from sengu.experiments.estimate.annual.integration import Integration
from sengu.experiments.estimate.annual.lasting import LIFE_S, is_unattended
from sengu.experiments.estimate.annual.model import AnnualModel
from sengu.experiments.estimate.annual.sources import list_sources
from sengu.experiments.results.summary import Point
from sengu.experiments.results.unseen_overlaps import LastingOutages
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.plan import Study
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.script.code import CodeError
from sengu.sim.clock import to_seconds


def find_lasting_outages(study: Study) -> dict[Point, LastingOutages]:
    """Return the lasting outages of the points that have any."""
    life_s = study.life_runs * to_seconds(study.horizon_ns)
    found = {}
    for point in study.points:
        if not is_unattended(point.design, point.profile):
            continue

        # A ValueError means that the profile targets a script or a swap that the model omits.
        with suppress(NotIntegrable, ValueError):
            model = _build_model(point.design, point.profile, study.seed)
            if model.lasting_per_year > 0:
                found[point.design_name, point.profile_name] = _read_outages(model, life_s)
    return found


def _build_model(design: DesignSpec, profile: ProfileSpec, seed: int) -> AnnualModel:
    """Return a rough annual model, without planned switchovers or scripts that never rest."""
    if design.operator is not None:
        operator = design.operator.model_copy(update={"swaps": None})
        design = design.model_copy(update={"operator": operator})

    effort = ROUGH._replace(years=0)  # No number of lasting outages makes it fall back.
    try:
        sources = list_sources(design, profile)
        if not sources:
            raise NotIntegrable("no random fault affects the design")

        integration = Integration(design, profile, sources, seed)
        integration.run(effort, lambda share: None)
        return AnnualModel(integration.finish(effort), sources)
    except NotIntegrable, CodeError:  # The years report a script's error.
        if not design.scripts:
            raise
        return _build_model(design.model_copy(update={"scripts": {}}), profile, seed)
    finally:
        release_worlds()


def _read_outages(model: AnnualModel, life_s: float) -> LastingOutages:
    """Return the lasting outages of a model, for a service life of another length."""
    pairs, triples = model.table.overlaps, model.table.triples
    overlaps = [*pairs.sources, *(triples.sources if triples else ())]
    annual = (model.frequencies[:, None] * model.harms)[model.singles :]
    total = annual[annual[:, LASTING] != 0].sum(axis=0)

    shares = defaultdict[tuple[str, ...], float](float)
    for numbers, lasting_s in zip(overlaps, annual[:, LASTING], strict=True):
        if lasting_s:
            causes = tuple(model.sources[number].cause for number in numbers)
            shares[causes] += float(lasting_s / total[LASTING])

    return LastingOutages(
        per_year=model.lasting_per_year,
        downtime_s=float(total[DOWN]) * life_s / LIFE_S,
        split_brain_s=float(total[SPLIT]) * life_s / LIFE_S,
        causes=list(shares.items()),
    )

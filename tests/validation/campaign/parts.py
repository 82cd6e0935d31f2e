"""A fault of one data store must do the same harm without the other stores as with them."""

from typing import Final

from tests.validation.campaign.cases import Case, Disagreement, Figures
from tests.validation.campaign.sampling import CONFIRMING_TRIALS, describe_difference
lazy from sengu.experiments.estimate.annual.harm import harm_names
lazy from sengu.experiments.estimate.annual.incidents import (
    History,
    Incident,
    NotIntegrable,
    read_outline,
    simulate,
)
lazy from sengu.experiments.estimate.annual.sampling import select_probe
lazy from sengu.experiments.estimate.annual.setup import Setup
lazy from sengu.experiments.estimate.annual.sources import list_sources
lazy from sengu.experiments.spec.parts import DesignParts

_CAUSES: Final = 5


def check_parts(case: Case) -> Figures:
    """Compare incidents in each store's smaller design with the same in the whole design.

    An incident whose side effects show a coupling is not compared, since the model then merges the
    parts. The imports are local, so that the other rows also run on releases without these modules.
    """
    design, profile = case.load().spec, case.profile().spec
    whole, parts = Setup(design, profile, case.seed), DesignParts(design)
    sources, trials, coupled = list_sources(design, profile), 0, 0
    shuffled = case.shuffled("sources", sources)
    for part in parts.names:
        own = [s for s in shuffled if s.every and parts.touched_by(s.target) == {part}]
        if not own or (smaller := parts.design_of(part)) is design:
            continue
        setup = Setup(smaller, profile, case.seed)
        chosen = own if case.thorough else [*{s.cause: s for s in own}.values()][:_CAUSES]
        earlier = (select_probe(own[-1], 0),) if case.seed % 2 else ()
        for nonce, source in enumerate(chosen, 1):
            probe = select_probe(source, nonce)
            incident = Incident(whole, parts.subjects_of(part), History(0, earlier), probe)
            if not _find_difference(incident, setup, 1):
                continue
            effects = [
                simulate(each).side_effects for each in _vary(incident._replace(setup=setup))
            ]
            if any(any(parts.find_couplings(part, frozenset({part}), each)) for each in effects):
                coupled += 1
            elif difference := _find_difference(incident, setup, CONFIRMING_TRIALS):
                raise Disagreement("a part differs from the whole", f"{source.name}: {difference}")
        trials += len(chosen)
    return {"trials": trials, "coupled": coupled}


def _vary(incident: Incident, trials: int = CONFIRMING_TRIALS) -> list[Incident]:
    """Return trials of an incident, each with its own timer phases."""
    return [
        incident._replace(
            history=incident.history._replace(replication=number),
            first=incident.first._replace(nonce=incident.first.nonce + number),
        )
        for number in range(trials)
    ]


def _find_difference(in_whole: Incident, smaller: Setup, trials: int) -> str:
    """Describe how an incident differs in the smaller design."""
    incidents = _vary(in_whole, trials)
    in_part = [incident._replace(setup=smaller) for incident in incidents]
    return describe_difference([*map(_observe, in_part)], [*map(_observe, incidents)])


def _observe(incident: Incident) -> dict[str, float]:
    """Return the harms of an incident by name; the state that it leaves counts in per cent."""
    try:
        outcome = simulate(incident)
    except NotIntegrable as error:
        return {str(error): 100.0}
    names = harm_names(tuple(read_outline(incident.setup, incident.subjects).write_rates))
    return dict(zip(names, outcome.harm.tolist(), strict=True)) | {str(outcome.state): 100.0}

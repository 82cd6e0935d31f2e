"""The harms that the annual estimate measures, by name and as vectors."""

from collections.abc import Container, Sequence
from functools import cache
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.results.metrics import (
    BOTH_WRITTEN,
    CLASS_DOWN,
    DOWNTIME,
    ESCALATED,
    FAILOVERS_FALSE,
    FAILOVERS_NEEDLESS,
    FAILOVERS_TRUE,
    LONG_SPLIT_BRAIN_S,
    MODELLED_COUNTERS,
    SPLIT_BRAIN,
    SPLIT_BRAIN_DOWNTIME,
    SPLIT_BRAIN_RISK,
    TROUBLE,
    WEIGHTED_HARM,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.statistics.markov_chain import occupancy
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.simulation.recording.recorder import Recorder
from sengu.models.base.stores.stages import STAGES
from sengu.sim.clock import YEAR_S, to_seconds

Floats = NDArray[np.float64]
Ints = NDArray[np.int64]

COUNTS: Final = tuple(counter.harm for counter in MODELLED_COUNTERS)
"""The harms that are counters, besides needless failovers."""

MEASURED: Final = (
    DOWNTIME.harm,
    SPLIT_BRAIN.harm,
    WRITES_LOST.harm,
    SPLIT_BRAIN_RISK.harm,
    FAILOVERS_NEEDLESS.harm,
    SPLIT_BRAIN_DOWNTIME.harm,
    BOTH_WRITTEN.harm,
    ESCALATED.harm,
    *COUNTS,
    *(f"stage:{stage}" for stage in STAGES),
    "lasting_s",
    "episode_s",
    "subtracted_episode_s",
)
"""The first entries of a harm vector; `harm_names` adds those of the data stores.

The stages divide `CLASS_DOWN`, the downtime outside a split brain. The entry of `SPLIT_BRAIN_RISK`
is the result of `count_long_split_brains`. ``lasting_s`` is the time for which overlapping faults
leave an outage behind; see ``lasting.py``.

The last two do not add up. ``episode_s`` is the longest split-brain episode of one data store. In
a result of `subtract_harms`, ``subtracted_episode_s`` is that of the subtracted incidents.
"""

_BY_STORE: Final = (
    "writes_lost",
    "split_brain_s",
    "data_lost",
    "episode_s",
    "subtracted_episode_s",
    "new_dumps",
    "new_master_dumps",
    "new_masters",
    "data_saved",
)
"""The harms of each data store. ``data_lost`` are its lost writes if it lost all its data.

The last four concern a volatile store; see `mark_dumps` and `limit_data_loss`.
"""

MEAN_AGE_S: Final = SERVICE_LIFE_YEARS * YEAR_S / 2
"""The seconds of writes that a total loss takes."""

_MIN_LOSSES: Final = 1e-4
"""Fewer total losses in a service life would only add rounding errors to their size."""

DOWN, SPLIT, LOST, LONG = range(4)
"""The indices of the headline harms."""

FAILOVERS: Final = [MEASURED.index(FAILOVERS_TRUE.harm), MEASURED.index(FAILOVERS_FALSE.harm)]
LASTING: Final = MEASURED.index("lasting_s")
EPISODE: Final = MEASURED.index("episode_s")

WEIGHTS_S: Final = {DOWNTIME: 1.0, SPLIT_BRAIN: 1.0, WRITES_LOST: 60 / 1000}
"""Heuristic: the seconds of downtime that one unit of each harm is worth."""

_DERIVED: Final = {
    CLASS_DOWN.harm: {DOWNTIME.harm: 1.0, SPLIT_BRAIN_DOWNTIME.harm: -1.0},
    TROUBLE.harm: {DOWNTIME.harm: 1.0, SPLIT_BRAIN_DOWNTIME.harm: -1.0, SPLIT_BRAIN.harm: 1.0},
    WEIGHTED_HARM.harm: {metric.harm: weight_s for metric, weight_s in WEIGHTS_S.items()},
}
"""Downtime outside split brain, time in which the service is down or split, and all harm."""

_TIMES: Final = (DOWNTIME, SPLIT_BRAIN, SPLIT_BRAIN_DOWNTIME, BOTH_WRITTEN, ESCALATED)

DURATIONS: Final = (
    *(time.harm for time in (*_TIMES, CLASS_DOWN, TROUBLE)),
    "episode_s",
    "subtracted_episode_s",
)
"""The harms that are times, except the stages."""


def name_of(harm: Metric | str) -> str:
    """Return the name of an entry of a harm vector; stages, for example, have no metric."""
    return harm if isinstance(harm, str) else harm.harm


@cache
def harm_names(stores: tuple[str, ...]) -> tuple[str, ...]:
    """Return the name of each entry of a harm vector, such as ``writes_lost:cache``."""
    return (*MEASURED, *(f"{harm}:{store}" for harm in _BY_STORE for store in stores))


def to_vector(harms: dict[str, float], stores: tuple[str, ...]) -> Floats:
    """Return the harm vector with these entries; the others are 0."""
    return np.array([harms.get(name, 0.0) for name in harm_names(stores)], dtype=np.float64)


class Columns(NamedTuple):
    """The mapping from the harm vectors of a part's smaller design to those of the whole.

    Attributes:
        stores: the data stores of the whole design.
        simulated: those of the smaller design.
        write_rates: the writes a second to each store that the part's faults can harm.
    """

    stores: tuple[str, ...]
    simulated: tuple[str, ...]
    write_rates: dict[str, float]

    def widen(self, harms: Floats) -> Floats:
        """Convert harm vectors of the smaller design."""
        widened: Floats = harms @ _embedding(self.simulated, self.stores)
        return widened


@cache
def _embedding(simulated: tuple[str, ...], stores: tuple[str, ...]) -> Floats:
    return np.equal.outer(harm_names(simulated), harm_names(stores)).astype(np.float64)


def count_long_split_brains(
    harms: Floats, longer_than_s: float = LONG_SPLIT_BRAIN_S, column: int = EPISODE
) -> Floats:
    """Return 1 for each harm vector with a long split-brain episode, and 0 for the others.

    ``column`` is the entry with the episode; by default, that of any data store. The excess of
    overlapping faults counts 0 if one of them has a long episode alone, and -1 if only then.
    """
    place = _find_columns(harms, "episode_s").index(column)
    subtracted = _find_columns(harms, "subtracted_episode_s")[place]
    counts: Floats = np.subtract(
        harms[..., column] > longer_than_s, harms[..., subtracted] > longer_than_s, dtype=np.float64
    )
    return counts


def subtract_harms(together: Floats, apart: Sequence[Floats]) -> Floats:
    """Return the harm that some faults do ``together``, beyond that of each one ``apart``.

    The risk only asks whether there is any long episode, so the longest one is subtracted.
    """
    episodes = _find_columns(together, "episode_s")
    excess: Floats = together - np.sum(apart, axis=0)
    excess[episodes] = together[episodes]
    excess[_find_columns(together, "subtracted_episode_s")] = np.max(apart, axis=0)[episodes]
    excess[LONG] = count_long_split_brains(excess)
    return excess


def subtract_excess(larger: Floats, smaller: Floats) -> Floats:
    """Return the difference of two results of `subtract_harms`, with and without one more fault.

    An episode that both have subtracted cancels.
    """
    columns = _find_columns(larger, "subtracted_episode_s")
    own_s = np.where(larger[columns] > smaller[columns], larger[columns], 0.0)
    excess = subtract_harms(larger, [smaller])
    excess[columns] = np.maximum(excess[columns], own_s)
    excess[LONG] = count_long_split_brains(excess)
    return excess


def keep_downtime(harm: Floats) -> Floats:
    """Return a harm vector with only its downtime, and the parts of that."""
    parts = (SPLIT_BRAIN_DOWNTIME.harm, ESCALATED.harm, *(f"stage:{stage}" for stage in STAGES))
    columns = [DOWN, LASTING, *map(MEASURED.index, parts)]
    kept = np.zeros_like(harm)
    kept[columns] = harm[columns]
    return kept


def list_times(harms: Floats) -> list[int]:
    """Return the places of the harms that grow for as long as an outage lasts."""
    names = (*(time.harm for time in _TIMES), *(f"stage:{stage}" for stage in STAGES))
    _, *split_by_store = _find_columns(harms, "split_brain_s")
    return [LASTING, *map(MEASURED.index, names), *split_by_store]


def extend_outage(harm: Floats, per_second: Floats, lasting_s: float) -> None:
    """Add the harm of an outage that continues for ``lasting_s``, at these rates."""
    times = list_times(harm)
    harm[times] += lasting_s * per_second[times]
    harm[LASTING] = lasting_s

    split_s = lasting_s * _by_store(per_second, "split_brain_s")
    mark_episodes(harm, list(_by_store(harm, "episode_s") + split_s))


def mark_episodes(harm: Floats, episodes_s: Sequence[float]) -> None:
    """Enter the longest split-brain episode of each data store."""
    _by_store(harm, "episode_s")[:] = episodes_s
    harm[EPISODE] = max(episodes_s, default=0.0)
    harm[LONG] = count_long_split_brains(harm)


def assume_single_episodes(harms: Floats) -> None:
    """Count all split brain of each harm vector as one episode."""
    split_s = harms[..., _find_columns(harms, "split_brain_s")]
    harms[..., _find_columns(harms, "episode_s")] = np.maximum(split_s, 0.0)
    harms[..., _find_columns(harms, "subtracted_episode_s")] = np.maximum(-split_s, 0.0)
    harms[..., LONG] = count_long_split_brains(harms)


def mark_data_loss(harm: Floats, write_rates: dict[str, float], erased: Container[str]) -> None:
    """Count the total losses of the ``erased`` stores as half a service life, at any age."""
    lost = _by_store(harm, "writes_lost")
    data_lost = _by_store(harm, "data_lost")
    rates = [rate if store in erased else 0.0 for store, rate in write_rates.items()]
    data_lost[:] = MEAN_AGE_S * np.array(rates)
    lost[:] = np.where(data_lost, data_lost, lost)
    harm[LOST] = lost.sum()


def mark_dumps(
    harm: Floats, new_dumps: Floats, new_master_dumps: Floats, new_masters: Sequence[bool]
) -> None:
    """Enter each store's dumps per replica and on the master, and whether its master has changed.

    They save nothing in a store that has just lost all its data.
    """
    has_data = _by_store(harm, "data_lost") == 0
    _by_store(harm, "new_dumps")[:] = np.where(has_data, new_dumps, 0.0)
    _by_store(harm, "new_master_dumps")[:] = np.where(has_data, new_master_dumps, 0.0)
    _by_store(harm, "new_masters")[:] = np.where(has_data, new_masters, 0.0)


def limit_data_loss(harms: Floats, frequencies: Floats, years: float) -> None:
    """Reduce each loss of all data to the writes that it takes, on average.

    It takes the writes since the previous such loss, except those in the master's dump. These are
    entered as ``data_saved``.
    """
    lost = _by_store(harms, "writes_lost")
    data_lost = _by_store(harms, "data_lost")
    data_saved = _by_store(harms, "data_saved")

    losses = np.maximum(frequencies @ np.sign(data_lost), _MIN_LOSSES / years)
    dumps = np.maximum(frequencies @ _by_store(harms, "new_dumps"), 0.0)
    master_dumps = np.maximum(frequencies @ _by_store(harms, "new_master_dumps"), 0.0)
    promotions = np.maximum(frequencies @ _by_store(harms, "new_masters"), 0.0)

    # At a rate r, the last loss in T years is expected at T - (1 - exp(-rT)) / r.
    counts = years * losses
    p_overtaken = 1 + np.expm1(-counts) / counts
    p_lost = p_overtaken.copy()
    for store in np.flatnonzero(dumps * promotions + master_dumps):
        p_lost[store] = _find_p_lost(
            losses[store], dumps[store], master_dumps[store], promotions[store], years
        )

    all_writes = data_lost * YEAR_S / (MEAN_AGE_S * losses)
    excess = data_lost - all_writes * p_lost
    data_saved[:] = all_writes * (p_overtaken - p_lost)
    lost -= excess
    data_lost -= excess
    harms[:, LOST] -= excess.sum(axis=1)


def _find_p_lost(
    losses: float, dumps: float, master_dumps: float, promotions: float, years: float
) -> float:
    """Return the probability that a write to a volatile store is lost; the rates are per year.

    A write is safe once a replica has dumped it in a full resync, and is then promoted; or once the
    master has dumped it. The time that remains after a write is uniform, so the probability is an
    occupancy.
    """
    in_memory, dumped, safe, lost = range(4)
    rates = np.zeros((4, 4))
    rates[in_memory, dumped] = dumps
    rates[dumped, safe] = promotions
    rates[[in_memory, dumped], safe] += master_dumps
    rates[[in_memory, dumped], lost] = losses
    return float(occupancy(rates, years)[lost])


def _by_store(harms: Floats, name: str) -> Floats:
    """Return a view of one harm of `_BY_STORE`, with an entry for each store."""
    stores = (harms.shape[-1] - len(MEASURED)) // len(_BY_STORE)
    first = len(MEASURED) + stores * _BY_STORE.index(name)
    return harms[..., first : first + stores]


def _find_columns(harms: Floats, name: str) -> list[int]:
    """Return the place of a harm of all data stores, followed by that of each one."""
    places = np.arange(harms.shape[-1], dtype=np.float64)
    return [MEASURED.index(name), *map(int, _by_store(places, name))]


def read_harm(recorder: Recorder) -> Floats:
    """Return the harm that a closed recorder has measured, without the long split brains."""
    totals = recorder.totals()
    harms = {
        DOWNTIME.harm: recorder.total_downtime_s,
        SPLIT_BRAIN.harm: recorder.class_seconds("split-brain"),
        WRITES_LOST.harm: recorder.writes_lost,
        SPLIT_BRAIN_DOWNTIME.harm: recorder.split_brain_downtime_s,
        BOTH_WRITTEN.harm: recorder.split_written_s,
        ESCALATED.harm: recorder.escalated_s,
    }
    for counter in (FAILOVERS_NEEDLESS, *MODELLED_COUNTERS):
        harms[counter.harm] = totals[counter.column]

    harms |= {f"stage:{stage}": to_seconds(ns) for stage, ns in recorder.stages.totals_ns.items()}
    for name, store in recorder.world.stores.items():
        split_ns = recorder.two_masters[name].totals_ns.get(True, 0)
        harms[f"writes_lost:{name}"] = store.lost_writes
        harms[f"split_brain_s:{name}"] = to_seconds(split_ns)
    return to_vector(harms, tuple(recorder.world.stores))


@cache
def coefficients_of(harm: str, stores: tuple[str, ...]) -> Floats:
    """Return the vector whose product with a harm vector is the harm of that name.

    Raises ValueError for an unknown name.
    """
    if harm in _DERIVED:
        return to_vector(_DERIVED[harm], stores)
    coefficients = to_vector({}, stores)
    coefficients[index_of(harm, stores)] = 1.0
    return coefficients


def index_of(harm: str, stores: tuple[str, ...]) -> int:
    """Return the place of a harm in a harm vector. Raises ValueError for an unknown name."""
    names = harm_names(stores)
    if harm not in names:
        raise ValueError(f"unknown harm '{harm[:60]}'; choose from {', '.join(names)}")
    return names.index(harm)

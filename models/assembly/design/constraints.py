"""The constraints of a design: what its team can buy, and what must not change.

They are tested on a changed design, so it does not matter where a change was proposed.
"""

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, ClassVar, NamedTuple, Self

from pydantic import Field

from sengu.models.base.fencing.names import POWER_OFF, list_actions
from sengu.models.base.spec.base import FieldError, StrictModel, YesNo
from sengu.models.base.spec.blocks import iter_blocks, listed
from sengu.models.base.spec.quantities import file_key, format_value
from sengu.models.base.spec.shapes import Shape, child_shape, is_table, known_key, known_keys
from sengu.sim.suggestions import did_you_mean

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


class ConstraintsSpec(StrictModel):
    """The limits of the recommended changes. They change no estimate of the design itself."""

    kind: ClassVar[str] = "constraints"
    new_hosts: int | None = Field(default=None, ge=0, examples=[1])
    """The most hosts that the changes may add; a pod counts as a host. Default: no limit"""
    new_sites: int | None = Field(default=None, ge=0, examples=[0])
    """The most sites that the changes may add. Default: no limit"""
    power_control: YesNo = True
    """Whether the changes may rely on powering hosts off, through IPMI or a cloud's API."""
    keep: tuple[str, ...] = Field(default=(), examples=[["hosts"]])
    """The paths of settings or whole blocks that must not change, as for `--set`. The file may omit
    them: `redis.shop.appendonly` keeps the default, and `orchestrator` forbids adding that program.
    """

    def without_purchases(self) -> Self:
        """Return these constraints, with no host and no site to buy."""
        return self.model_copy(update={"new_hosts": 0, "new_sites": 0})

    def list_broken(self, before: DesignSpec, after: DesignSpec) -> Iterator[str]:
        """Yield each constraint that a change breaks, as a file states it: ``new-sites: 0``."""
        for key, left in self.count_left(before, after).items():
            if left < 0:
                yield f"{key}: {getattr(self, key.replace('-', '_'))}"

        if not self.power_control and _list_power_controls(after) - _list_power_controls(before):
            yield "power-control: no"

        for path in self.keep:
            if _find_setting(before, path).value != _find_setting(after, path).value:
                yield f"keep: {path}"

    def count_left(self, before: DesignSpec, after: DesignSpec) -> dict[str, int]:
        """Return what may still be bought after a change, by the key of each limit that is set."""
        left = {}
        if self.new_sites is not None:
            left["new-sites"] = self.new_sites - len({*after.sites} - {*before.sites})
        if self.new_hosts is not None:
            left["new-hosts"] = self.new_hosts - len(after.hosts.keys() - before.hosts.keys())
        return left

    def keeps(self, design: DesignSpec, keys: Sequence[str]) -> bool:
        """Return whether the setting with these keys, or a block around it, must not change."""
        setting = _find_setting(design, ".".join(keys)).keys
        kept = (_find_setting(design, path).keys for path in self.keep)
        return any(setting[: len(parents)] == parents for parents in kept)

    def check_paths(self, design: DesignSpec) -> None:
        """Raise FieldError for a path in ``keep`` that no setting of the design could have."""
        for number, path in enumerate(self.keep):
            try:
                _find_setting(design, path, is_checked=True)
            except LookupError as error:
                raise FieldError(("constraints", "keep", number), error.args[0]) from None


def _list_power_controls(design: DesignSpec) -> set[tuple[object, ...]]:
    """Return each block that powers hosts off, with the way in which it does."""
    controls = set[tuple[object, ...]]()
    for path, block in iter_blocks(design):
        fencing = getattr(block, "fencing", None)
        hooks = (value for _, value in block if isinstance(value, str | tuple))
        if fencing is not None and any(POWER_OFF in list_actions(hook) for hook in hooks):
            controls.add((path, fencing.power_control))
    return controls


class _Setting(NamedTuple):
    """The canonical keys of a path, and its value; None if the design lacks its block."""

    keys: list[str]
    value: object


def _find_setting(design: DesignSpec, path: str, *, is_checked: bool = False) -> _Setting:
    """Return the setting or block at a path.

    If ``is_checked``, raises LookupError for a key that is neither an option nor a known name.
    """
    value: object = design
    shape: Shape = (type(design),)
    parents: list[str] = []
    words = path.split(".")

    while words:
        entries = _list_entries(value)
        length = _count_words_of_key(words, entries)
        key = known_key(".".join(words[:length]), shape)
        if is_checked:
            _check_key(key, parents, _list_valid_keys(design, shape, entries))

        value = entries.get(key)
        shape = child_shape(shape, key)
        parents.append(key)
        words = words[length:]
    return _Setting(parents, value)


def _list_entries(value: object) -> dict[str, object]:
    if isinstance(value, StrictModel):
        return {file_key(name): entry for name, entry in value}
    return value if isinstance(value, dict) else {}


def _count_words_of_key(words: Sequence[str], entries: dict[str, object]) -> int:
    """Return the number of words that make up the next key, since a name may contain dots."""
    lengths = range(len(words), 1, -1)
    return next((length for length in lengths if ".".join(words[:length]) in entries), 1)


def _list_valid_keys(design: DesignSpec, shape: Shape, entries: dict[str, object]) -> list[str]:
    """Return the options of a block. A table may still get an entry for any store or host."""
    if not is_table(shape):
        return [*known_keys(shape)]
    return [*dict.fromkeys((*entries, *design.used_stores, *design.hosts))]


def _check_key(key: str, parents: Sequence[str], valid: Sequence[str]) -> None:
    if key in valid:
        return

    place = f"under '{'.'.join(parents)}'" if parents else "in a design"
    if not valid:
        raise LookupError(f"no {format_value(key)} {place}, which is a single value")
    hint = did_you_mean(key, valid) or f"; the keys are {listed(valid)}"
    raise LookupError(f"no {format_value(key)} {place}{hint}")

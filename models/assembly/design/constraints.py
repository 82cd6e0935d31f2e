"""The constraints of a design: what its team can buy, and what must not change.

They are tested on a changed design, so it does not matter where a change was proposed.
"""

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, ClassVar, Self

from pydantic import Field

from sengu.models.assembly.design.kept_paths import Kept, check_spelling, resolve_path
from sengu.models.base.fencing.names import POWER_OFF, list_actions
from sengu.models.base.spec.base import FieldError, StrictModel, YesNo
from sengu.models.base.spec.blocks import iter_blocks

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
    A host's name selects its setting or place: `redis.a.appendonly`, `sentinel.shop.processes.c`.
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
            if any(kept.read(before) != kept.read(after) for kept in _list_kept(before, path)):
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
        kept = (each for path in self.keep for each in _list_kept(design, path))
        return any(each.covers(design, ".".join(keys)) for each in kept)

    def check_paths(self, design: DesignSpec) -> None:
        """Raise FieldError for a path in ``keep`` that no setting of the design could have."""
        for number, path in enumerate(self.keep):
            try:
                check_spelling(design, path)
            except LookupError as error:
                raise FieldError(("constraints", "keep", number), error.args[0]) from None

    def check_protection(self, design: DesignSpec) -> None:
        """Raise FieldError for a path in ``keep`` that can protect nothing.

        Such a design is valid, but must get no advice.
        """
        for number, path in enumerate(self.keep):
            try:
                resolve_path(design, path)
            except LookupError as error:
                message = f"keep: {path} protects nothing: {error.args[0]}"
                raise FieldError(("constraints", "keep", number), message) from None


def _list_kept(design: DesignSpec, path: str) -> list[Kept]:
    try:
        return resolve_path(design, path)
    except LookupError:  # `check_protection` reports it.
        return []


def _list_power_controls(design: DesignSpec) -> set[tuple[object, ...]]:
    """Return each block that powers hosts off, with the way in which it does."""
    controls = set[tuple[object, ...]]()
    for path, block in iter_blocks(design):
        fencing = getattr(block, "fencing", None)
        hooks = (value for _, value in block if isinstance(value, str | tuple))
        if fencing is not None and any(POWER_OFF in list_actions(hook) for hook in hooks):
            controls.add((path, fencing.power_control))
    return controls

"""The priorities of a design: how much each harm matters to its team."""

from typing import Annotated, ClassVar, Self

from pydantic import Field, model_validator

from sengu.models.base.spec.base import StrictModel

Factor = Annotated[float, Field(ge=0, le=1_000_000)]
"""At the limit, one lost write counts as most of a day of downtime."""


class PrioritiesSpec(StrictModel):
    """Factors on the weights of the harms. They guide the advice, and change no estimate.

    With all factors at 1, a minute of downtime, a minute of split brain and 1,000 lost writes count
    the same. A harm with the factor 0 earns no step, but is still estimated and shown.
    """

    kind: ClassVar[str] = "priorities"
    downtime: Factor = Field(default=1, examples=[1])
    """The factor on the weight of downtime."""
    split_brain: Factor = Field(default=1, examples=[1])
    """The factor on the weight of the time with two masters."""
    lost_writes: Factor = Field(default=1, examples=[100])
    """The factor on the weight of lost writes."""

    @model_validator(mode="after")
    def _require_a_harm(self) -> Self:
        if not (self.downtime or self.split_brain or self.lost_writes):
            raise ValueError("at least one of the priorities must be above 0")
        return self

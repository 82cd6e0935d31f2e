"""The inputs that the incidents of an estimate have in common."""

from __future__ import annotations

from hashlib import sha256

from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec


class Setup:
    """A design under a profile, with a seed. Equal setups share their worlds and outcomes."""

    def __init__(self, design: DesignSpec, profile: ProfileSpec, seed: int) -> None:
        self.design = design
        self.profile = profile
        self.seed = seed
        text = f"{design.model_dump_json()} {profile.model_dump_json()} {seed}"
        self._digest = sha256(text.encode()).digest()

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Setup) and other._digest == self._digest

    def __hash__(self) -> int:
        return hash(self._digest)

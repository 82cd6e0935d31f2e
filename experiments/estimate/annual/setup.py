"""The inputs that the incidents of an estimate have in common."""

from hashlib import sha256

from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.cache import cache_per_design


class Setup:
    """A design under a profile, with a seed. Equal setups share their worlds and outcomes."""

    def __init__(self, design: DesignSpec, profile: ProfileSpec, seed: int) -> None:
        self.design = design
        self.profile = profile
        self.seed = seed
        self._key = _digest_spec(design), _digest_spec(profile), seed

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Setup) and other._key == self._key

    def __hash__(self) -> int:
        return hash(self._key)


@cache_per_design
def _digest_spec(spec: DesignSpec | ProfileSpec) -> bytes:
    return sha256(spec.model_dump_json().encode()).digest()

"""The argument types of a design and of a profile; see ``argument_types.py``."""

from collections.abc import Mapping
from pathlib import Path
from typing import Annotated, Any

from sengu.experiments.api.argument_types import Role
lazy from sengu.experiments.api.designs import Design, Profile

type _DesignSource = str | Path | Mapping[str, Any] | Design
type _ProfileSource = str | Path | Mapping[str, Any] | Profile

DesignLike = Annotated[_DesignSource, Role.DESIGN]
"""A design: the name of a shipped design, a path, a dict, or a `Design`."""

ProfileLike = Annotated[_ProfileSource, Role.PROFILE]
"""A profile: the name of a shipped profile, a path, a dict, or a `Profile`."""

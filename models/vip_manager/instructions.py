"""The text of a change for vip-manager, whose durations are bare milliseconds."""

from __future__ import annotations

from typing import ClassVar, Final

from sengu.models.base.instructions import (
    Renderer,
)


class _VipManagerRenderer(Renderer):
    file = "vip-manager.yml"
    line = "{name}: {value}"
    unit = "ms"
    advice: ClassVar = {
        "dcs-type": "set dcs-type to {value}, with the dcs-endpoints of that store",
        "dcs-endpoints": "in vip-manager.yml on each host, list the URL of every etcd member "
        "under dcs-endpoints, then restart vip-manager",
    }


RENDERER: Final = _VipManagerRenderer()

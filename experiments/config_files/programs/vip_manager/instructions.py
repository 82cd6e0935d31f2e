"""The text of a change for vip-manager, whose durations are bare milliseconds."""

from typing import ClassVar, Final

from sengu.experiments.config_files.base.instructions import Renderer


class _VipManagerRenderer(Renderer):
    file = "vip-manager.yml"
    line = "{name}: {value}"
    unit = "ms"
    advice: ClassVar = {
        "dcs-type": "dcs-type is {value}, with the dcs-endpoints of that store",
        "dcs-endpoints": "each vip-manager runs with the URL of every etcd member in dcs-endpoints",
    }


RENDERER: Final = _VipManagerRenderer()

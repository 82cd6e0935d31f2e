"""The text of a change for MySQL Router."""

from typing import Final

from sengu.experiments.config_files.base.instructions import Renderer


class _RouterRenderer(Renderer):
    file = "mysqlrouter.conf"
    section = "[metadata_cache:...]"
    line = "{name} = {value}"
    separator = "_"
    switch = ("0", "1")
    has_fractions = True
    joining = "MySQL Router runs on {hosts}, and each application uses its local one"


RENDERER: Final = _RouterRenderer()

"""Give a file the supervision of the lone container that mounts it.

A Compose file or a script with one server declares no host, so the server's file is read by itself.
"""

import os
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.programs import ConfiguredProgram

LONE_CONTAINER: Final = ConfiguredProgram("a container")
"""The program of a placeholder, which has a supervision and the position of the mounted file."""


def make_placeholder(server: Config, source: str) -> Config:
    """Return the placeholder of a server whose container is declared in the file ``source``."""
    root = Directive((), server.root.mark)
    return Config(LONE_CONTAINER, source, root, supervision=server.supervision)


def apply_lone_containers(configs: Sequence[Config]) -> list[Config]:
    """Move the supervision of each placeholder to its file, and drop the placeholders."""
    supervisions = {
        (config.supervision.program, *_locate(config)): config.supervision
        for config in configs
        if config.program is LONE_CONTAINER and config.supervision
    }
    if not supervisions:
        return [*configs]

    applied = []
    for config in configs:
        if config.program is not LONE_CONTAINER:
            key = ("".join(config.program.started_as[:1]), *_locate(config))
            applied.append(replace(config, supervision=config.supervision or supervisions.get(key)))
    return applied


def _locate(config: Config) -> tuple[str, int]:
    return os.path.realpath(config.root.mark.source), config.root.mark.line

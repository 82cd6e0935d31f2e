"""Include the ConfigMap that an OpsTree resource names in the Redis files of its pods."""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.embedded import scalar_lines
from sengu.experiments.config_files.assembly.kubernetes.manifests import Manifest
from sengu.experiments.config_files.assembly.kubernetes.opstree import INCLUDE, INCLUDED_KEY
from sengu.experiments.config_files.assembly.parsing import parse_as, parse_lines
from sengu.experiments.config_files.assembly.paths import shared_path_depth
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.programs.redis.reader import REDIS_FILES
from sengu.experiments.spec.errors import SpecError


def include_config_maps(configs: Sequence[Config], manifests: Sequence[Manifest]) -> list[Config]:
    """Replace each reference with the ConfigMap's lines, which then are no separate server."""
    expanded = []
    included = []
    for config in configs:
        reference = config.root.last(INCLUDE) if config.pod_set else None
        lines = _read_config_map(reference, manifests) if reference else ()
        if not lines:
            expanded.append(config)
            continue

        included.append(lines)
        inside = config.root.inside
        index = inside.index(reference)
        root = replace(config.root, inside=inside[:index] + lines + inside[index + 1 :])
        expanded.append(replace(config, root=root))

    return [config for config in expanded if config.pod_set or config.root.inside not in included]


def _read_config_map(reference: Directive, manifests: Sequence[Manifest]) -> tuple[Directive, ...]:
    """Return the lines of the nearest ConfigMap of that name; none if it is missing or invalid."""
    named = [manifest for manifest in manifests if manifest.key == ("ConfigMap", reference.value)]
    if not named:
        return ()

    nearest = max(named, key=lambda file: shared_path_depth(file.name, reference.mark.source))
    entry = nearest.root.section("data", INCLUDED_KEY)
    text = scalar_lines(entry.value, entry.mark, nearest.lines)

    try:
        files = parse_lines(text, INCLUDED_KEY, partial(parse_as, REDIS_FILES))
    except SpecError:
        return ()
    return tuple(line for file in files for line in file.root.inside)

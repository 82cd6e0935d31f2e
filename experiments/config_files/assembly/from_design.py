"""Convert a design to configuration files, so that the same lint rules apply to both.

A design uses the real programs' option names. An option is written only if the design sets it and a
rule inspects it. All other options keep the program's default.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.programs import PROGRAMS, SYSTEMD
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.options import Options, file_options
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.spec.errors import Mark
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.base import StrictModel
from sengu.models.redis.versions import REDIS_RELEASES
from sengu.sim.distributions import Fixed

Locator = Callable[[Sequence[str]], Mark]
"""Maps a path such as ``("redis", "shop", "master")`` to its position in the design file."""


def design_to_deployments(design: DesignSpec, find: Locator) -> Iterator[Deployment]:
    """Convert a design to one deployment per data store, plus one for all other programs."""
    files = DesignFileBuilder(design, find)
    sites = {name: host.site for name, host in design.hosts.items()}
    first_hosts = {site: name for name, site in reversed(sites.items())}
    site_marks = {site: find(("hosts", name, "site")) for site, name in first_hosts.items()}

    stores = (
        *design.redis,
        *design.redis_cluster,
        *design.postgresql,
        *design.mysql,
        *design.group_replication,
        *design.galera,
    )
    for store in (*stores, ""):  # the empty name selects the other programs
        configs = [*program.written(files, store) for program in PROGRAMS]
        versions = {}
        if redis := design.redis.get(store) or design.redis_cluster.get(store):
            versions["redis"] = REDIS_RELEASES.release(redis.version)
        if sentinel := design.sentinel.get(store):
            versions["sentinel"] = REDIS_RELEASES.release(sentinel.version)
            if sentinel.version.startswith("valkey-"):
                versions["valkey"] = sentinel.version.removeprefix("valkey-")

        marks = {} if store else site_marks
        yield Deployment(configs, sites, versions, is_design=True, site_marks=marks)


@dataclass(frozen=True)
class DesignFileBuilder:
    """A builder of configuration files that are equivalent to a design."""

    design: DesignSpec
    find: Locator

    def config(
        self, program: ConfiguredProgram, path: Sequence[str], lines: Sequence[Directive]
    ) -> Config:
        """Build a configuration from these lines, with the position of ``path`` in the design."""
        mark = self.find(path)
        return Config(program, mark.source, Directive((), mark, tuple(lines)))

    def line(
        self, path: Sequence[str], *words: object, inside: Sequence[Directive] = ()
    ) -> Directive:
        """Build a directive with the position of ``path`` in the design."""
        return Directive(tuple(map(str, words)), self.find(path), tuple(inside))

    def options(self, spec: StrictModel, path: Sequence[str], table: Options) -> list[Directive]:
        """Return the options that the design sets, as lines of the program's file."""
        return [self.line([*path, key], *words) for key, words in file_options(table, spec)]

    def unit(self, program: str, spec: Any, path: Sequence[str]) -> Config:
        """Return the program's systemd unit, with the design's restart policy."""
        restart = "no" if spec.restart is None else "always"
        lines = [
            self.line(path, "execstart", f"/usr/bin/{program}"),
            self.line([*path, "restart"], "restart", restart),
            self.line([*path, "kill-mode"], "killmode", getattr(spec, "kill_mode", "process")),
        ]
        if isinstance(spec.restart, Fixed):
            lines.append(self.line([*path, "restart"], "restartsec", f"{spec.restart.value_s:f}"))
        return self.config(SYSTEMD, path, [self.line(path, "service", inside=lines)])

"""The text of a change for generated names: consul-template, dnsmasq and the resolver."""

from collections.abc import Iterator
from typing import ClassVar, Final

from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    Step,
    format_with_suffix,
    require,
)
from sengu.experiments.config_files.programs.resolver.instructions import ResolverRenderer


class _NamesRenderer(ResolverRenderer):
    units: ClassVar = {"min": "", "max": ""}
    advice: ClassVar = {
        **ResolverRenderer.advice,
        "order": "the template lists the instances of a service {value}",
        "init": "on every host, consul-template writes the passing instances into the hosts file, "
        "and restarts dnsmasq with {value}",
    }

    def steps(self, change: BlockChange) -> Iterator[Step]:
        if change.new is None:
            return iter([require("no client needs dnsmasq or consul-template, so they may go")])
        return super().steps(change)

    def write(self, change: BlockChange) -> Iterator[Step]:
        waits, others = change.split("wait")
        if waits:
            wait = change.new.consul_template.wait
            line = f'wait = "{format_with_suffix(wait.min)}:{format_with_suffix(wait.max_ns)}"'
            text = "in the file of consul-template on every host; applies at the next start"
            yield Step(text, (line,), "consul-template.hcl")
        yield from super().write(others)


RENDERER: Final = _NamesRenderer()

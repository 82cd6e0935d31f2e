"""The text of a change for the resolver of the C library, and for a hand-written hosts file."""

from collections.abc import Iterator
from typing import ClassVar, Final

from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    MissingTextError,
    Renderer,
    Step,
    require,
)

_LINES: Final = {
    "hosts": ("/etc/nsswitch.conf", "hosts: {}"),
    "multi": ("/etc/host.conf", "multi {}"),
    "timeout": ("/etc/resolv.conf", "options timeout:{}"),
    "attempts": ("/etc/resolv.conf", "options attempts:{}"),
    "negative-time-to-live": ("/etc/nscd.conf", "negative-time-to-live hosts {}"),
}
"""The file and the line of each option."""


class ResolverRenderer(Renderer):
    """The resolver, whose options are spread over four files."""

    switch = ("off", "on")
    # Measured with glibc 2.36.
    activation = "needs a restart of the applications, and of any nscd with an empty hosts cache"
    members = ()
    advice: ClassVar = {
        "nscd": "on every host, nscd is {value}",
        "call": "the programs look names up with {value}",
        "entries": "/etc/hosts has no hand-written lines for the generated name",
    }

    def steps(self, change: BlockChange) -> Iterator[Step]:
        if change.new is None:
            return iter([require(self.advice["entries"])])
        return super().steps(change._replace(added=(), removed=()))

    def write(self, change: BlockChange) -> Iterator[Step]:
        for path, value in change.values.items():
            option = path[-1]
            if option not in _LINES:
                raise MissingTextError(option)

            file, template = _LINES[option]
            line = template.format(self.value(path, value))
            yield Step(f"in {file} on every host; {self.activation}", (line,), file)


RENDERER: Final = ResolverRenderer()

"""The design blocks for user scripts and their addresses, and the lookup of their code."""

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar

from pydantic import AfterValidator, Field

from sengu.models.base.local_shell import join
from sengu.models.base.spec.base import FieldError, Name, StartAtBoot, StrictModel, SupervisorDelay
from sengu.models.base.spec.blocks import Place, listed
from sengu.models.base.system import PlacedProgram
from sengu.models.script.code import find_code, format_script_args
from sengu.models.script.spec import ScriptSpec
from sengu.models.script.system import SCRIPT

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


class ScriptOnHostsSpec(ScriptSpec):
    """A user script, written for SimPy, that runs on each of its hosts.

    The design only names the script. Pass its code with `--script`.
    """

    short_form: ClassVar[tuple[str, ...] | None] = ("hosts",)
    other_names: ClassVar[Mapping[str, str]] = {
        "file": "pass the code on the command line: --script FILE.py",
        "arguments": "options",
    }
    restart: SupervisorDelay = None
    start_at_boot: StartAtBoot = "always"

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield each script process with its host."""
        for number, host in enumerate(self.hosts):
            yield PlacedProgram(SCRIPT, ("hosts", number), name, host, f"script {name}")


class AddressSpec(StrictModel):
    """An IP address that scripts move, with `ip address add` and `arping -A`."""

    kind: ClassVar[str] = "address"
    short_form: ClassVar[tuple[str, ...] | None] = ("hosts",)
    hosts: tuple[Name, ...] = Field(min_length=1, examples=[["a", "b"]])
    """The hosts that can hold the address. The first one holds it initially."""

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError if a host is unknown or repeated."""
        for number, host in enumerate(self.hosts):
            location = (*place, "hosts", number)
            if host not in design.hosts:
                raise FieldError(
                    location, f"unknown host '{host}'; the hosts are {listed(design.hosts)}"
                )
            if self.hosts.count(host) > 1:
                raise FieldError(location, f"'{host}' is named twice")


def _attach_code(scripts: dict[str, ScriptOnHostsSpec]) -> dict[str, ScriptOnHostsSpec]:
    """Attach the supplied code to each script that does not have a code hash yet."""
    return {
        name: script
        if script.code is not None
        else script.model_copy(update={"code": find_code(name)})
        for name, script in scripts.items()
    }


Scripts = Annotated[dict[Name, ScriptOnHostsSpec], AfterValidator(_attach_code)]


def format_script_options(designs: Iterable[DesignSpec]) -> str:
    """Return the ``--script`` options for these designs, with a leading space unless empty."""
    codes = (script.code for design in designs for script in design.scripts.values())
    arguments = format_script_args(code.file for code in codes if code is not None and code.file)
    return f" {join(arguments)}" if arguments else ""

"""The block of a design file for scripts of the user's own, and how each gets its code."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from shlex import join
from typing import TYPE_CHECKING, Annotated, ClassVar

from pydantic import AfterValidator, Field

from sengu.models.base.spec.base import FieldError, Name, StrictModel, SupervisorDelay
from sengu.models.base.spec.blocks import Place, listed
from sengu.models.base.system import PlacedProgram
from sengu.models.script.code import code_for, option_for
from sengu.models.script.spec import ScriptSpec
from sengu.models.script.system import SCRIPT

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


class ScriptOnHostsSpec(ScriptSpec):
    """A program of your own, written for SimPy, on each of its hosts.

    The file names it, and its function is given with `--script`.
    """

    short_form: ClassVar[tuple[str, ...] | None] = ("hosts",)
    other_names: ClassVar[Mapping[str, str]] = {
        "file": "the code is given on the command line: --script FILE.py",
        "arguments": "options",
    }
    restart: SupervisorDelay = None

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield its programs, each with its host."""
        for number, host in enumerate(self.hosts):
            yield PlacedProgram(SCRIPT, ("hosts", number), name, host, f"script {name}")


class AddressSpec(StrictModel):
    """An IP address that scripts move, with `ip address add` and `arping -A`."""

    kind: ClassVar[str] = "address"
    short_form: ClassVar[tuple[str, ...] | None] = ("hosts",)
    hosts: tuple[Name, ...] = Field(min_length=1, examples=[["a", "b"]])
    """The hosts that may have it. The first one has it at the beginning."""

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError for a host that the design lacks, or names twice."""
        for number, host in enumerate(self.hosts):
            here = (*place, "hosts", number)
            if host not in design.hosts:
                raise FieldError(
                    here, f"unknown host '{host}'; the hosts are {listed(design.hosts)}"
                )
            if self.hosts.count(host) > 1:
                raise FieldError(here, f"'{host}' is named twice")


def _with_code(scripts: dict[str, ScriptOnHostsSpec]) -> dict[str, ScriptOnHostsSpec]:
    """The scripts with the code that was given for them; who has the hash of some keeps that."""
    return {
        name: one if one.code is not None else one.model_copy(update={"code": code_for(name)})
        for name, one in scripts.items()
    }


Scripts = Annotated[dict[Name, ScriptOnHostsSpec], AfterValidator(_with_code)]


def option_for_scripts(designs: Iterable[DesignSpec]) -> str:
    """The option by which a command gets the code of these designs, with a space before it."""
    codes = (one.code for design in designs for one in design.scripts.values())
    words = option_for(code.file for code in codes if code is not None and code.file)
    return f" {join(words)}" if words else ""

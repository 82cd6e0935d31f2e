"""A trial of a rule's advice: files that break the rule, and the changes that follow the advice.

The files are complete, so that the real programs accept them. A change normally quotes the advice;
``in_words`` marks those that the advice only describes, such as "another name".
"""

from collections.abc import Mapping
from typing import Final, NamedTuple

from sengu.experiments.api.configs import check_configs
from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.reading import parse_configs
from sengu.experiments.config_files.base.findings import Breach

A, B, C, D = HOSTS = ("192.0.2.11", "192.0.2.12", "192.0.2.13", "192.0.2.14")
_SITES: Final = {A: "east", B: "east", C: "west", D: "north"}

NO_PROGRAM: Final = "only in sengu"
"""The ``tried`` of a fix that no real program has run. The reference lists it as untried."""


class Change(NamedTuple):
    """A replacement of ``old`` with ``new`` in a file."""

    file: str
    old: str
    new: str
    in_words: bool = False

    @property
    def added(self) -> list[str]:
        """The non-empty lines that the change adds."""
        lines = self.new.replace(self.old, "", 1).split("\n")
        return [line.strip() for line in lines if line.strip()]


class Trial(NamedTuple):
    """Files that break a rule, and the changes that fix them.

    Attributes:
        files: the text of each file, by name.
        changes: the edits of a user who follows the advice.
        versions: the versions of programs, as in ``--version``.
        tried: the data set that tested the advice, if the files are not given to a program.
    """

    files: Mapping[str, str]
    changes: tuple[Change, ...]
    versions: Mapping[str, str] = {}
    tried: str = ""

    @property
    def followed(self) -> dict[str, str]:
        """The files with the changes applied."""
        files = dict(self.files)
        for change in self.changes:
            text = files.get(change.file, "")
            assert change.old in text, f"{change.file} has no '{change.old}'"
            files[change.file] = text.replace(change.old, change.new, 1)
        return files

    def breaches(self, files: Mapping[str, str]) -> dict[str, Breach]:
        """Return the breaches in these files, by rule."""
        findings = check_configs(parse_files(files), _SITES, versions=self.versions)
        return {finding.rule.name: finding.breach for finding in findings}


def parse_files(files: Mapping[str, str]) -> list[Config]:
    """Parse configuration files, given as a mapping from name to text."""
    return [*parse_configs(text, name) for name, text in files.items()]

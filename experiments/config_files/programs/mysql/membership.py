"""The MySQL servers that the rules judge, and what keeps their files from proving an error."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.findings import OTHER_GROUP
from sengu.experiments.config_files.programs.mysql.reader import servers_with_aliases

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment


class GroupMember(NamedTuple):
    """A server of the replication group.

    Attributes:
        config: its files.
        options: its effective options.
        is_confirmed: whether the files show that it belongs to the group.
        elsewhere: the names of the options in other files that may apply to it too.
    """

    config: Config
    options: Directive
    is_confirmed: bool
    elsewhere: frozenset[str]

    def find_doubt(self, option: str) -> str:
        """Return why an option's value, or its absence, is no proof of an error; else empty."""
        if not self.is_confirmed:
            return OTHER_GROUP

        line = self.options.last(option)
        if line is None and option in self.elsewhere:
            return "another of these files sets that for this server"
        return self.config.find_doubt(line)


def list_members(deployment: Deployment) -> Iterator[GroupMember]:
    """Yield the servers, except unrelated ones such as Orchestrator's own database."""
    servers = [(config, options) for config, options, _ in servers_with_aliases(deployment)]
    for config, options in servers:
        inventory = deployment.inventory
        if options in inventory.unrelated:
            continue

        elsewhere: set[str] = set()
        for other_config, other in servers:
            if _may_be_part(config, options) or _may_be_part(other_config, other):
                elsewhere.update(line.words[0] for line in other.inside)

        is_confirmed = options not in inventory.unconfirmed
        yield GroupMember(config, options, is_confirmed, frozenset(elsewhere))


def _may_be_part(config: Config, options: Directive) -> bool:
    """Return whether a file may have only a part of some server's options."""
    return config.instance is None and options.last("server-id") is None

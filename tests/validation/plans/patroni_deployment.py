"""Patroni behind HAProxy under a plan."""

from collections.abc import Callable, Iterable
from functools import partial

from tests.validation.chains.cluster import wait_until
from tests.validation.chains.hosts import WORK
from tests.validation.chains.patroni import Patroni
from tests.validation.plans.files import HaproxyFile
from tests.validation.plans.machines import restart, run_on
from tests.validation.plans.printed import Instruction, Rules

_Edit = Callable[[HaproxyFile, str, Iterable[str]], None]


class PatroniDeployment(Patroni):
    """A Patroni cluster, with an HAProxy beside each instance of the application."""

    @property
    def rules(self) -> Rules:
        """The instructions for Patroni and HAProxy. A line without a stated position goes last."""
        return {
            r"^in the dynamic configuration \(patronictl edit-config\)": self._edit_config,
            r"^in the check of the section": self._replace_check,
            r"above the first server": partial(self._edit, HaproxyFile.insert_above_servers),
            r"^in the section": partial(self._edit, HaproxyFile.append),
        }

    async def restart_servers(self) -> None:
        """Restart HAProxy, etcd and Patroni, and switch back to the initial primary."""
        for host in self.haproxy.hosts:
            await restart(self.hosts, f"haproxy@{host}")
        for host in self.etcd.members:
            await restart(self.hosts, f"etcd@{host}")
        for host in reversed(self.servers):
            await restart(self.hosts, f"patroni@{host}")
            await wait_until("the replicas", self._is_steady)

        while await self.masters() != [self.servers[0]]:
            await self.switch_over()
            await wait_until("the switchover", self._is_steady)

    async def _is_steady(self) -> bool:
        """Return whether the replicas stream from one primary, and Patroni knows that."""
        primaries = await self.masters()
        if len(primaries) != 1 or await self.count_replicas(primaries[0]) < len(self.servers) - 1:
            return False
        return await self.members_are_streaming()

    async def _edit_config(self, instruction: Instruction) -> None:
        host = self.servers[0]
        file = self.hosts.write(host, "change.yml", "\n".join([*instruction.lines, ""]))
        patronictl = f"patronictl -c {WORK / host / 'patroni.yml'}"
        run_on(host, f"{patronictl} edit-config --force --apply {file}")

    async def _replace_check(self, instruction: Instruction) -> None:
        def replace(file: HaproxyFile, section: str, lines: Iterable[str]) -> None:
            file.remove_check(section, instruction.find(r"in place of (.+?);"))
            file.append(section, lines)

        await self._edit(replace, instruction)

    async def _edit(self, edit: _Edit, instruction: Instruction) -> None:
        section = "listen " + instruction.find(r"the section (\S+)")
        for host in instruction.list_hosts(self.addresses):
            edit(HaproxyFile(WORK / host / "haproxy.cfg"), section, instruction.lines)
            if "needs a restart" in instruction.text:
                await restart(self.hosts, f"haproxy@{host}")

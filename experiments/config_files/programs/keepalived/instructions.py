"""The text of a change for keepalived: its ``vrrp_instance`` and its ``vrrp_script`` blocks."""

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, ClassVar, Final

from sengu.experiments.config_files.base.differences import Difference
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    Path,
    Renderer,
    Step,
    require,
    warn,
)
from sengu.experiments.config_files.programs.keepalived.reader import (
    KEEPALIVED_FILES,
    instances_of_first_address,
)
from sengu.models.base.spec.sourced import as_name

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

HAPROXY_IS_ALIVE: Final = "/usr/bin/pgrep -x haproxy"
"""The check of a process. ``killall -0`` would fail on every host if the user may not signal it."""

_INTERVAL_WARNING: Final = "with VRRP 2, hosts whose advert_int differs all claim the address"
SCRIPT_WARNING: Final = "if the script fails on every host, none keeps the address"

_HAPROXY_ANSWERS: Final = "/usr/bin/curl -fs http://127.0.0.1:8405/alive"
_MONITOR: Final = (
    "frontend alive",
    "    mode http",
    "    bind 127.0.0.1:8405",
    "    timeout client 5s",
    "    monitor-uri /alive",
)
"""A page that HAProxy serves itself. The kernel accepts connections even if HAProxy hangs."""

_SCRIPT_SECURITY: Final = Step("global_defs needs enable_script_security and a script_user")

_ADVERT_INT: Final = (
    "keepalived: hosts with different advert_int values all claim the address. Therefore:",
    "  1. stop keepalived on the hosts without the address",
    "  2. write the new value on every host",
    "  3. reload keepalived on the host with the address",
    "  4. start the others",
)

_DUTIES: Final = {
    "alive": "the process of {} runs",
    "answers": "{} answers a request on this host",
    "role:master": "the local server of {} is the master",
}


class _KeepalivedRenderer(Renderer):
    file = "keepalived.conf"
    separator = "_"
    flags = ("nopreempt",)
    members = ("priority",)
    title = "keepalived"
    first_releases: ClassVar = {"higher-prio-send-advert": "1.3.5"}  # ``vrrp/vrrp_parser.c``
    advice: ClassVar = {"state": "every host has state BACKUP"}
    risks: ClassVar = {"timeout": "a check that takes {value} under load moves the address"}

    def commands(self, change: BlockChange) -> Iterable[Step]:
        """Return the steps to change ``advert_int`` safely.

        VRRP version 2 drops advertisements with another interval (``keepalived/vrrp/vrrp.c``,
        ``vrrp_check_packet``).
        """
        if ("advert-int",) not in change.values:
            return ()

        files = change.deployment.of(KEEPALIVED_FILES) if change.deployment else []
        versions = {config.root.text("global_defs", "vrrp_version") for config in files}
        if versions == {"3"}:
            return ()
        return [Step(text) for text in _ADVERT_INT]

    def list_sections(
        self, change: BlockChange, deployment: Deployment, path: Path
    ) -> Iterable[Directive]:
        scripts = []
        for file in super().list_sections(change, deployment, path):
            for script in file.each("vrrp_script"):
                if len(path) > 1 and as_name(script.value) == path[1]:
                    scripts.append(script)

        return scripts or [instance.line for instance in instances_of_first_address(deployment)]

    def list_drift_warnings(self, difference: Difference, deployment: Deployment) -> Iterator[str]:
        yield from super().list_drift_warnings(difference, deployment)
        if difference.key == "advert-int":
            yield _INTERVAL_WARNING
        if difference.key == "track-script":
            yield SCRIPT_WARNING

    def write(self, change: BlockChange) -> Iterator[Step]:
        if ("advert-int",) in change.values and not change.with_commands:
            precaution = "stop keepalived on the other hosts while you change advert_int"
            yield warn(_INTERVAL_WARNING, precaution)

        scripts, instance = change.split("track-script")
        nopreempt, instance = instance.split("nopreempt")
        lines = self.format_lines(instance)
        if any(nopreempt.values()):  # keepalived.conf(5): the initial state must not be MASTER.
            lines += ("state BACKUP", "nopreempt")
        elif nopreempt:
            yield Step(f"remove nopreempt from the vrrp_instance of {self.file}; {self.activation}")

        script_names = dict.fromkeys(path[1] for path in scripts)
        for name in script_names:
            values = {path: value for path, value in scripts.items() if path[1] == name}
            yield from self._write_script(change._replace(values=values), name)
            if name not in change.old.track_script:
                lines += _format_block("track_script", [name])

        if lines:
            yield self.edit(change, lines, "the vrrp_instance")

    def _write_script(self, change: BlockChange, name: str) -> Iterator[Step]:
        """Yield the steps that edit or add one ``vrrp_script``."""
        command, options = change.split("of", "asks")
        body = self.format_lines(options)
        if command:
            script, notes = _choose_script(change, name)
            body = (f'script "{script}"', *body)
            yield warn(SCRIPT_WARNING, "make sure that the script succeeds on every host first")
            yield from notes

        if name in change.old.track_script:
            yield self.edit(change, body, f"the vrrp_script {name}")
        else:
            block = _format_block(f"vrrp_script {name}", body)
            yield Step(f"above the vrrp_instance in {self.file} {change.where}", block, self.file)


def _format_block(header: str, body: Iterable[str]) -> tuple[str, ...]:
    indented = [f"    {line}" for line in body]
    return (f"{header} {{", *indented, "}")


def _choose_script(change: BlockChange, name: str) -> tuple[str, list[Step]]:
    """Return the command of a track script, and what it needs."""
    spec = change.new.track_script[name]
    checks_haproxy = spec.of in change.design.haproxy
    if checks_haproxy and spec.asks == "alive":
        return HAPROXY_IS_ALIVE, []
    if checks_haproxy and spec.asks == "answers":
        text = f"at the end of haproxy.cfg {change.where}; restart HAProxy before keepalived"
        return _HAPROXY_ANSWERS, [Step(text, _MONITOR, "haproxy.cfg"), _SCRIPT_SECURITY]

    script = f"/usr/local/bin/check-{name}"
    duty = _DUTIES[spec.asks].format(spec.of)
    return script, [require(f"{script} exits with 0 only if {duty}")]


RENDERER: Final = _KeepalivedRenderer()

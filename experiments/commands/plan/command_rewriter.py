"""Adapt runbook commands to the user's hosts, members, units, files and ports.

The models give commands for a default Debian installation. Each method here substitutes what the
user's files say about one program.
"""

import re
from collections.abc import Iterator
from pathlib import PurePath
from typing import Final

from sengu.experiments.api.designs import Design
from sengu.experiments.commands.plan.shell_quoting import (
    expand_markers,
    mark_local_word,
    mark_remote_word,
)
from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.programs import SYSTEMD
from sengu.experiments.config_files.assembly.units import find_started_program
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.hosts import (
    host_of,
    is_address,
    is_generic_host,
    own_aliases,
)
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.values import is_enabled
from sengu.experiments.config_files.programs.consul.reader import CONSUL_FILES
from sengu.experiments.config_files.programs.etcd.reader import ETCD_FILES
from sengu.experiments.config_files.programs.haproxy.reader import HAPROXY_FILES
from sengu.experiments.config_files.programs.keepalived.reader import (
    instances,
    instances_of_first_address,
)
from sengu.experiments.config_files.programs.mysql.reader import MYSQL_FILES
from sengu.experiments.config_files.programs.patroni.reader import PATRONI_FILES
from sengu.experiments.config_files.programs.postgresql.reader import (
    POSTGRESQL_FILES,
    primary_conninfo,
)
from sengu.experiments.config_files.programs.redis.reader import REDIS_FILES
from sengu.experiments.config_files.programs.redis_cluster.reader import clusters, node_host
from sengu.experiments.config_files.programs.sentinel.reader import SENTINEL_FILES
from sengu.models.base.spec.sourced import as_name
from sengu.models.patroni.system import CONFIG_FILE, PATRONICTL

_LOOP: Final = re.compile(r"for h in ([^;]+); do (.*); done(   # .*)?")
_SSH: Final = re.compile(r"ssh (?:-t )?(\S+)")
_REDIS_CLI: Final = re.compile(r"redis-cli (?:-h (\S+)( -p \S+)?|--cluster call (\S+):6379)")
_PACKAGE_BIN_DIRS: Final = ("/usr/bin", "/usr/sbin", "/bin", "/sbin", ".")
_PACKAGES: Final = {"etcd-server": "etcd"}
_SYNC_STANDBY_WARNING: Final = (
    "Commits block while no synchronous standby is running; the prediction omits this. For the "
    "maintenance, run on each host: `ALTER SYSTEM SET synchronous_standby_names = ''; "
    "SELECT pg_reload_conf()`. Restore the setting afterwards."
)
_RPM_NAMES: Final = {
    "etcd-server": "etcd",
    "redis-server": "redis",
    "valkey-server": "valkey",
    '"postgresql-*"': '"postgresql*"',
}
"""Packages and units that have other names on Red Hat and its derivatives."""
_POD_PREREQUISITES: Final = (
    "kubectl must use the namespace of the pods: `kubectl config set-context --current "
    "--namespace NAME`.",
    "`kubectl get pods -o wide` must show these names, each on a separate node. If not, pass "
    "its output along with the manifests; `sengu check` shows what would block a drain.",
)


class CommandRewriter:
    """A rewriter that adapts commands for a default Debian installation to the user's files.

    ``prerequisites`` collects the requirements of all commands rewritten so far.
    """

    def __init__(
        self, design: Design, deployment: Deployment | None, *, red_hat: bool = False
    ) -> None:
        self.red_hat = red_hat
        self.design, self.deployment = design.spec, deployment or Deployment(())
        self.pods = [name for name, host in design.spec.hosts.items() if host.pod]
        self.hosts = {
            word: name for name, host in design.spec.hosts.items() for word in (name, *host.also)
        }
        self.prerequisites: dict[str, None] = dict.fromkeys(_POD_PREREQUISITES if self.pods else ())
        self._logins = dict(self._find_logins())

    def _find_logins(self) -> Iterator[tuple[str, str]]:
        """Yield each host whose SSH address or real name differs from its name in the design."""
        files = (aliases for config in self.deployment.configs for aliases in own_aliases(config))
        words = {*aliases.names for aliases in files}
        for word in sorted(words | {directory.name for directory in self.deployment.copies}):
            aliases, name = self.deployment.machines.words(word), as_name(word)
            if name in self.design.hosts and name not in (word, *aliases):
                yield name, next(filter(is_address, aliases), mark_local_word(word))

    def __call__(self, command: str, store: str = "") -> str:
        """Return the rewritten command; ``store`` is the data store that it concerns."""
        code, hash_sign, comment = self._rewrite(command, store).partition("   # ")
        for host, login in self._logins.items():
            code = re.sub(rf"(?<![\w./@-]){re.escape(host)}(?![\w.-])", login, code)
        return expand_markers(code) + hash_sign + comment

    def _rewrite(self, command: str, store: str) -> str:
        if loop := _LOOP.fullmatch(command):
            return self._rewrite_loop(loop[1].split(), loop[2], store) + self._rewrite_proxy(
                loop[3] or "", ""
            )
        for pod in self.pods:
            if (rewritten := _rewrite_for_pod(command, pod)) != command:
                return rewritten
        match = _SSH.match(command)
        host = match[1] if match else ""
        programs = (
            self._rewrite_patroni,
            self._rewrite_postgresql,
            self._rewrite_etcd,
            self._rewrite_consul,
            self._rewrite_proxy,
        )
        for program in (*programs, self._rewrite_units):
            command = program(command, host)
        command = self._rewrite_mysql(self._rewrite_redis(command, store))
        return self._rewrite_for_rpm(command) if self.red_hat else command

    def _rewrite_loop(self, hosts: list[str], body: str, store: str) -> str:
        """Keep a loop if its body is the same on all hosts; otherwise unroll it."""
        by_host = {host: self._rewrite(body.replace("$h", host), store) for host in hosts}
        templates = {
            re.sub(rf"(?<= ){re.escape(host)}(?= )", "$h", command)
            for host, command in by_host.items()
        }
        if len(templates) > 1:
            return "; ".join(by_host.values())
        return f"for h in {' '.join(hosts)}; do {templates.pop()}; done"

    # Files by host ------------------------------------------------------------------------------

    def host(self, *names: str) -> str:
        """Return the host of the first known name or address, or "" if none is known."""
        aliases = (
            alias
            for name_or_address in names
            for alias in (name_or_address, *self.deployment.machines.words(name_or_address))
        )
        return next((self.hosts[alias] for alias in aliases if alias in self.hosts), "")

    def has_host(self, directory: PurePath) -> bool:
        """Return whether a directory's name or files match a host of the design."""
        configs = (
            config
            for config in self.deployment.configs
            if directory in PurePath(config.name).parents
        )
        return bool(
            self.host(directory.name, as_name(directory.name))
            or any(map(self._find_config_host, configs))
        )

    def _find_config_host(self, config: Config) -> str:
        own_names = (
            word for aliases in own_aliases(config) for word in (*aliases.addresses, *aliases.names)
        )
        names = (
            *self.deployment.host_in(config.name),
            *own_names,
            *reversed(PurePath(config.name).parts[:-1]),
        )
        return self.host(*names)

    def _find_own_configs(self, program: ConfiguredProgram, host: str) -> list[Config]:
        return [
            config
            for config in self.deployment.of(program)
            if self._find_config_host(config) == host
        ]

    def _find_configs(self, program: ConfiguredProgram, host: str) -> list[Config]:
        """Return a host's configurations; a host without any is assumed to be like the others."""
        return self._find_own_configs(program, host) or self.deployment.of(program)

    def _map_to_host_path(self, path: str) -> str:
        """Map a copy (``db1/etc/patroni.yml``, ``db1/patroni/a.yml``) to its path on the host."""
        file = PurePath(path)
        _, etc, rest = f"/{file.as_posix()}".rpartition("/etc/")
        if not etc and file.parent.parent in self.deployment.copies:
            return f"/etc/{file.parent.name}/{file.name}"
        return etc + rest if etc else ""

    def _find_unit(self, program: str, host: str) -> Config | None:
        files = self.deployment.of(SYSTEMD)
        units = [unit for unit in files if program and find_started_program(unit.root) == program]
        return min(units, key=lambda unit: self._find_config_host(unit) != host, default=None)

    # Program by program ------------------------------------------------------------------------

    def _rewrite_units(self, command: str, host: str) -> str:
        """Substitute the user's systemd unit names, and handle programs that apt cannot upgrade."""
        install = re.search(r"apt-get update && apt-get install --only-upgrade ([\w-]+)", command)
        program = _PACKAGES.get(install[1], install[1]) if install else ""
        unit = self._find_unit(program, host)
        if (
            unit
            and str((file := PurePath(_parse_exec_start(unit)[0])).parent) not in _PACKAGE_BIN_DIRS
        ):
            if program == "patroni":  # "Upgrading" in its manual
                pip = "pip3" if str(file.parent) == "/usr/local/bin" else file.parent / "pip"
                return f"ssh {host} {mark_remote_word(str(pip))} install --upgrade patroni"
            note = f"{file} is not from a package: replace INSTALL with its upgrade command."
            self.prerequisites[note] = None
            restart = "" if program == "consul" else f" && systemctl restart {program}"
            command = f"ssh {host} 'INSTALL{restart}'"

        def rename_unit(match: re.Match[str]) -> str:
            own_unit = self._find_unit(match[2], host)
            return match[1] + ((own_unit and _parse_unit_name(own_unit)) or match[2])

        return re.sub(r"(systemctl \w+ (?:--now )?)([\w-]+)(?![\w@-])", rename_unit, command)

    def _rewrite_patroni(self, command: str, host: str) -> str:
        """Rewrite member, scope and paths for Patroni.

        Debian's ``patroni@17-main`` reads ``/etc/patroni/17-main.yml`` (README.Debian).
        """
        files, unit = self._find_configs(PATRONI_FILES, host), self._find_unit("patroni", host)
        if not files or "patroni" not in command:
            return command
        for config in self._find_own_configs(PATRONI_FILES, host):
            if member := _read_option(config.root, "name"):
                command = command.replace(
                    f"--candidate {host} ", f"--candidate {mark_remote_word(member)} "
                )
        if (scope := _read_option(files[0].root, "scope")) and "patronictl" in command:
            pattern = rf"( (?:list|switchover|--wait) ){re.escape(as_name(scope))}(?!\S)"
            command = re.sub(pattern, lambda match: match[1] + mark_remote_word(scope), command)
        exec_start = _parse_exec_start(unit) if unit else ["patroni"]
        config_paths = [word for word in exec_start[1:] if word.startswith("/") and "%" not in word]
        file = next(iter(config_paths), self._map_to_host_path(files[0].name))
        if not file:
            file = CONFIG_FILE
            self.prerequisites[
                f"Check that Patroni's configuration file is {file} on all hosts."
            ] = None
        if re.fullmatch(r"/etc/patroni/\d+-.+\.yml", file) and not config_paths:
            instance_unit = mark_remote_word(f"patroni@{PurePath(file).stem}")
            command = re.sub(
                r"(systemctl \w+ )patroni\b", lambda match: match[1] + instance_unit, command
            )
        directory = PurePath(exec_start[0]).parent
        tool = (
            "patronictl"
            if str(directory) in (*_PACKAGE_BIN_DIRS, "/usr/local/bin")
            else directory / "patronictl"
        )
        return command.replace(
            PATRONICTL, f"{mark_remote_word(str(tool))} -c {mark_remote_word(file)}"
        )

    def _rewrite_postgresql(self, command: str, host: str) -> str:
        """Rewrite port, data directory, account and replication slots, unless Patroni is used."""
        files = [
            config for config in self.deployment.of(POSTGRESQL_FILES) if primary_conninfo(config)
        ]
        if not files or self.design.patroni:
            return command
        current_conninfo = primary_conninfo(files[0])
        if any(
            _read_option(root, "synchronous_standby_names")
            for root in self._list_roots(POSTGRESQL_FILES)
        ):
            self.prerequisites[_SYNC_STANDBY_WARNING] = None
        if (port := current_conninfo.get("port", "")).isdecimal() and port != "5432":
            command = command.replace("postgres psql", f"postgres -- psql -p {port}")
        if "pg_promote" in command:
            others = (config.root for config in files if self._find_config_host(config) != host)
            slots = (_read_option(root, "primary_slot_name") for root in others)
            create_slot = "SELECT pg_create_physical_replication_slot('{}', true); "
            create_slots = "".join(
                create_slot.format(slot) for slot in slots if re.fullmatch(r"\w+", slot)
            )
            command = command.replace("SELECT pg_promote", f"{create_slots}SELECT pg_promote")
        conninfo = {
            key: current_conninfo.get(key, "") for key in ("port", "user", "passfile", "sslmode")
        }
        words = [
            f"{key}={value}" for key, value in conninfo.items() if re.fullmatch(r"[\w./-]+", value)
        ]
        words += ["user=USER"] * (not conninfo["user"]) + ["password=PASSWORD"] * (
            "password" in current_conninfo
        )
        words += [f"application_name={host}"] * ("application_name" in current_conninfo)
        command = command.replace("user=USER password=PASSWORD", " ".join(words))
        paths = " ".join(config.name for config in self.deployment.of(POSTGRESQL_FILES))
        if match := re.search(r"/postgresql/(\d+/[\w-]+)/", paths):
            return command.replace("/postgresql/*/main", f"/postgresql/{match[1]}")
        if match := re.search(r"/var/lib/pgsql/(?:(\d+)/)?data", paths):
            unit = f"postgresql-{match[1]}" if match[1] else "postgresql"
            command = re.sub(
                r"(systemctl \w+ )(?:'postgresql@\*'|postgresql)", rf"\1{unit}", command
            )
            return command.replace("/var/lib/postgresql/*/main", match[0])
        return command

    def _rewrite_for_rpm(self, command: str) -> str:
        """Translate apt commands to dnf, adding the restart that Debian's packages perform."""
        command = command.replace("/etc/mysql/mysql.conf.d/", "/etc/my.cnf.d/")
        for debian, rpm in _RPM_NAMES.items():
            command = re.sub(rf"(?<=[ ']){re.escape(debian)}(?![\w-])", rpm, command)
        if "apt-get" not in command:
            return command
        caveat = "These commands are for dnf; only those for apt were tested on real servers."
        self.prerequisites[
            f"{caveat} `rpm -q --scripts PACKAGE` shows whether an upgrade restarts the program."
        ] = None
        if "--allow-downgrades" in command:
            return command.replace("apt-get install --allow-downgrades", "dnf downgrade").replace(
                "=", "-"
            )
        command = command.replace("apt-get update && ", "").replace(
            "--download-only", "--downloadonly"
        )
        command = command.replace("apt-get install --only-upgrade", "dnf upgrade")
        command = command.replace("upgrade patroni", 'upgrade "patroni*"')
        if match := re.search(
            r"upgrade (etcd|haproxy|keepalived|redis|valkey)( \S+-sentinel)?'", command
        ):
            action = "reload" if match[1] == "haproxy" else "restart"
            replacement = f"upgrade {match[1]} && systemctl {action} {match[1]}{match[2] or ''}'"
            return command.replace(match[0], replacement)
        return command

    def _rewrite_etcd(self, command: str, host: str) -> str:
        """Add endpoint and TLS options: by default etcdctl uses 127.0.0.1:2379 without TLS."""

        def add_options(match: re.Match[str]) -> str:
            own = self._find_own_configs(ETCD_FILES, match[1])
            root = next((config.root for config in self._find_configs(ETCD_FILES, match[1])), None)
            urls = (
                [listener for listener in root.values("listen-client-urls") if "://" in listener]
                if root
                else []
            )
            if root is None or not urls or any(map(_is_default_etcd_url, urls)):
                return match[0]
            scheme, port = urls[0].partition(":")[0], urls[0].rpartition(":")[2].strip("/")
            candidate_urls = (*root.values("advertise-client-urls"), *urls) if own else ()
            url = next(
                (candidate for candidate in candidate_urls if not is_placeholder(candidate)), ""
            )
            words = ["--endpoints", url or f"{scheme}://{match[1]}:{port}"]
            keys = {"--cacert": "trusted-ca-file", "--cert": "cert-file", "--key": "key-file"}
            for option, key in keys.items() if scheme == "https" else ():
                words += [option, *root.values(key)[:1]] if root.values(key) else []
            return f"{match[0]} {' '.join(map(mark_remote_word, words))}"

        return re.sub(r"ssh (\S+) etcdctl", add_options, command)

    def _rewrite_consul(self, command: str, host: str) -> str:
        """Add address and token: by default the consul CLI uses 127.0.0.1:8500 and no token."""
        roots = [config.root for config in self._find_configs(CONSUL_FILES, host)]
        if " consul info" not in command or not roots:
            return command
        address, port = (
            next(filter(None, (_read_option(root, *keys) for root in roots)), "")
            for keys in (("client_addr",), ("ports", "http"))
        )
        is_local = any(map(is_generic_host, address.split() or [""]))
        if not is_local or port not in ("", "8500", "-1"):
            endpoint = f"{'127.0.0.1' if is_local else host}:{port or 8500}"
            command = command.replace(
                "consul info", f"consul info -http-addr={mark_remote_word(endpoint)}"
            )
        if any(is_enabled(root.at("acl", "enabled")) for root in roots):
            self.prerequisites["Consul needs a token: enter it with `read -rs TOKEN`."] = None
            command = command.replace("consul info", "consul info -token=$TOKEN")
        return command

    def _rewrite_proxy(self, command: str, host: str) -> str:
        """Rewrite HAProxy's socket and server names, and keepalived's virtual IP."""
        if virtual_ips := [
            *instance.addresses for instance in instances_of_first_address(self.deployment)[:1]
        ]:
            all_ips = sorted({*instance.addresses for instance in instances(self.deployment)})
            command = command.replace("has the moving address", f"has {min(virtual_ips)}")
            command = command.replace(
                "the moving address", " and ".join(all_ips) + " each" * (len(all_ips) > 1)
            )
        files = self._find_configs(HAPROXY_FILES, host)
        if "show stat" not in command or not files:
            return command
        lines = [directive.words for config in files for directive in config.root.everywhere()]
        if down := re.search(r"# until (\S+) is DOWN", command):
            servers = (words for words in lines if words[:1] == ("server",) and len(words) > 2)
            names = (words[1] for words in servers if self.host(host_of(words[2])) == down[1])
            command = command.replace(down[0], f"# until {next(names, down[1])} is DOWN")
        socket = next(
            (words[2] for words in lines if words[:2] == ("stats", "socket") and words[2:]), ""
        )
        if not socket:
            line = "stats socket /run/haproxy/admin.sock mode 660 level admin"
            self.prerequisites[f"HAProxy has no socket: add `{line}` to `global` and reload."] = (
                None
            )
            return command
        address = socket.rpartition("@")[2].replace("*:", ":")
        if not address.startswith("/"):
            address = f"TCP:{'127.0.0.1' if address.startswith(':') else ''}{address}"
        return command.replace("/run/haproxy/admin.sock", mark_remote_word(address))

    def _rewrite_mysql(self, command: str) -> str:
        def find_port(host: str) -> str:
            lines = (
                line
                for file in self._find_configs(MYSQL_FILES, host)
                for line in file.root.everywhere()
            )
            ports = [line.value for line in lines if line.words[:1] == ("port",)]
            return next((port for port in ports if port.isdecimal() and port != "3306"), "")

        def add_client_port(match: re.Match[str]) -> str:
            self.prerequisites["`mysql` needs an administrator's account in your ~/.my.cnf."] = None
            return f"{match[0]} -P {port}" if (port := find_port(match[1])) else match[0]

        def add_hook_port(match: re.Match[str]) -> str:
            return f"{match[1]} {find_port(match[1]) or 3306}"

        def add_source_port(match: re.Match[str]) -> str:
            return (
                f"{match[0]}, {match[1]}_PORT={port}" if (port := find_port(match[2])) else match[0]
            )

        lines = [*root.everywhere() for root in self._list_roots(MYSQL_FILES)]
        if any(
            re.match(r"pxc-|wsrep-sst-method xtrabackup", " ".join(line.words)) for line in lines
        ):
            command = command.replace("mariadb-server*", "percona-xtradb-cluster*")
        elif self.red_hat:
            # The upstream packages are mysql-community-server and MariaDB-server.
            command = command.replace("mysql-server*", "mysql-*server*")
            command = command.replace("mariadb-server*", "[Mm]aria[Dd][Bb]-server*")
            is_galera = any(line.words[0].startswith("wsrep-") for line in lines if line.words)
            unit = "mariadb" if is_galera else "mysqld"
            command = re.sub(r"(systemctl \w+ )mysql\b(?!-)", rf"\1{unit}", command)
        if any(line.words[:1] == ("super-read-only",) and is_enabled(line) for line in lines):
            # Otherwise super_read_only would turn read_only on again at the next start.
            command = command.replace("\\nread_only = 0", "\\nsuper_read_only = 0\\nread_only = 0")
            command = command.replace(
                "PERSIST read_only = 0", "PERSIST super_read_only = 0; SET PERSIST read_only = 0"
            )
        command = re.sub(r"(?<= )(\S+) 3306\b", add_hook_port, command)
        command = re.sub(r"mysql -h (\S+)(?!\S| -P)", add_client_port, command)
        return re.sub(r"(MASTER|SOURCE)_HOST='([^']+)'", add_source_port, command)

    def _rewrite_redis(self, command: str, store: str) -> str:
        """Rewrite ports, passwords, TLS, renamed commands and Valkey's program names."""
        command = _REDIS_CLI.sub(
            lambda cli_match: self._rewrite_redis_cli(cli_match, store), command
        )
        if "-p PORT" not in command:
            command = command.partition("   # PORT")[0]
        for host, port in self._find_redis_ports(store).items():
            pattern = rf"((?:OF {re.escape(host)}|ahostsv4 {re.escape(host)} [^)]*\)) )6379"
            command = re.sub(pattern, rf"\g<1>{port}", command)
        files = self.deployment.of(REDIS_FILES)
        for line in (
            directive for file in files[:1] for directive in file.root.each("rename-command")
        ):
            old, new = (*line.words[1:], "", "")[:2]
            if f" {old.upper()} " in command and "redis-cli" in command:
                if new:
                    # The new name is a secret: it protects the command as a password would.
                    variable = f"REDIS_{old.upper()}"
                    command = command.replace(f" {old.upper()} ", f' "${variable}" ')
                    prompt = f"{old.upper()} is renamed: enter its name with `read -rs {variable}`."
                    self.prerequisites[prompt] = None
                else:
                    problem = f"This runbook needs {old.upper()}, which rename-command disables."
                    self.prerequisites[f"{problem} Enable that command first."] = None
        match = re.match(r"ssh (\S+) 'apt-get update.* redis-server", command)
        own = (
            PurePath(config.name).name
            for config in self._find_own_configs(REDIS_FILES, match[1] if match else "-")
        )
        if (
            match
            and not self.design.redis_cluster
            and any(name.startswith("redis-") for name in own)
        ):
            # redis-NAME.conf belongs to redis-server@NAME, which the package does not restart.
            command += f" && ssh {match[1]} \"systemctl restart 'redis-server@*'\""
        versions = (
            store.version for store in (self.design.redis | self.design.redis_cluster).values()
        )
        paths = (self._map_to_host_path(config.name) for config in files)
        if any("valkey" in text for text in (*versions, *paths)):
            return re.sub(r"\bredis-(cli|server|sentinel)\b", r"valkey-\1", command)
        return command

    def _rewrite_redis_cli(self, match: re.Match[str], store: str) -> str:
        host, is_sentinel = match[1] or match[3], match[2] == " -p 26379"
        default_port = "26379" if is_sentinel else "6379"
        roots = [
            config.root
            for config in self._find_configs(SENTINEL_FILES if is_sentinel else REDIS_FILES, host)
        ]
        port = _read_port(roots[0]) if is_sentinel and roots else ""
        port = port or ("" if is_sentinel else self._find_redis_ports(store).get(host, ""))
        if match[3]:
            cli = f"redis-cli --cluster call {host}:{port or default_port}"
        elif port and (port != default_port or match[2]):
            cli = f"redis-cli -h {host} -p {port}"
        else:
            cli = match[0]
        root = next(
            (candidate for candidate in roots if _read_port(candidate) == port),
            next(iter(roots), None),
        )
        if root is None:
            return cli
        if port and port == _read_option(root, "tls-port"):
            keys = {
                "--cacert": "tls-ca-cert-file",
                "--cert": "tls-cert-file",
                "--key": "tls-key-file",
            }
            tls_options = (
                f" {name} {mark_local_word(file)}"
                for name, key in keys.items()
                if (file := _read_option(root, key))
            )
            cli = cli.replace("redis-cli", f"redis-cli --tls{''.join(tls_options)}")
            self.prerequisites["redis-cli needs the TLS files: adjust their paths."] = None
        if root.last("requirepass") or any(
            word[0] in ">#" for user in root.each("user", "default") for word in user.words if word
        ):
            program = "Sentinel" if is_sentinel else "Redis"
            name = f"{program.upper()}_PASSWORD"
            self.prerequisites[f"{program} needs a password: enter it with `read -rs {name}`."] = (
                None
            )
            return f'REDISCLI_AUTH="${name}" {cli}'
        return cli

    def _find_redis_ports(self, store: str) -> dict[str, str]:
        """Return a store's Redis port on each host, from the host's or its peers' configuration."""
        by_host: dict[str, str] = {}
        for host, port in self._list_redis_peers(store):
            by_host.setdefault(self.host(host), port)
        for program in self.design.programs():
            if (
                program.group == store
                and program.system.stores_data
                and program.host not in by_host
            ):
                own = [
                    _read_port(file.root)
                    for file in self._find_own_configs(REDIS_FILES, program.host)
                ]
                others = [*by_host.values(), *map(_read_port, self._list_roots(REDIS_FILES))]
                ports = [port for port in others if port in own] or own or others
                by_host[program.host] = ports[0] if ports else ""
        return {host: port for host, port in by_host.items() if port.isdecimal()}

    def _list_redis_peers(self, store: str) -> Iterator[tuple[str, str]]:
        for name, shards in zip(self.design.redis_cluster, clusters(self.deployment), strict=False):
            for part, shard in zip(self.design.parts_of(name), shards, strict=False):
                for node in (shard.master, *shard.replicas) if store in (name, part) else ():
                    yield node_host(node), node.words[1].partition("@")[0].rpartition(":")[2]
        for line in (
            directive
            for root in self._list_roots(SENTINEL_FILES)
            for directive in root.each("sentinel")
        ):
            _, keyword, name, host, port = (*line.words, *[""] * 4)[:5]
            if keyword in ("monitor", "known-replica", "known-slave") and as_name(name) == store:
                yield host, port

    def _list_roots(self, program: ConfiguredProgram) -> list[Directive]:
        return [config.root for config in self.deployment.of(program)]


def _read_option(root: Directive, *keys: str) -> str:
    """Return the value of an option; empty for a template placeholder."""
    return "" if is_placeholder(value := root.text(*keys)) else value


def _read_port(root: Directive) -> str:
    port = _read_option(root, "port")
    port = _read_option(root, "tls-port") if port == "0" else port
    return port if port.isdecimal() else "26379" if root.last("sentinel") else "6379"


def _is_default_etcd_url(url: str) -> bool:
    return url.startswith("http:") and is_generic_host(host_of(url)) and ":2379" in url


def _parse_exec_start(unit: Config) -> list[str]:
    """Return the program that a systemd unit starts, and its arguments."""
    line = unit.root.at("service", "execstart")
    words = (line.value if line else "").lstrip("-@+!").split()
    program = find_started_program(unit.root)
    return next(
        (words[index:] for index, word in enumerate(words) if word.endswith(program)), words
    )


def _parse_unit_name(unit: Config) -> str:
    """Return the name of a unit; empty for a template unit, since its instance is unknown."""
    names = (part.removesuffix(".d") for part in PurePath(unit.name).parts[-2:])
    name = next((part for part in names if part.endswith(".service")), "").removesuffix(".service")
    return "" if name.endswith("@") else mark_remote_word(name) if name else ""


def _rewrite_for_pod(command: str, pod: str) -> str:
    """Replace ssh with kubectl exec in a command that targets a pod."""
    command = command.replace(f"ssh {pod} {PATRONICTL}", f"kubectl exec {pod} -- patronictl")
    # Spilo's container runs as root, which is not a PostgreSQL role.
    psql = f"kubectl exec -i {pod} -- psql -U postgres"
    command = command.replace(f"ssh {pod} runuser -u postgres psql", psql)
    command = command.replace(f"ssh {pod} runuser -u postgres", f"kubectl exec -i {pod} --")
    command = command.replace(f"ssh {pod} ", f"kubectl exec {pod} -- ")
    return command.replace(f"redis-cli -h {pod} ", f"kubectl exec {pod} -- redis-cli ")

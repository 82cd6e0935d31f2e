"""The subset of Ansible's plays and modules that sengu evaluates. The rest is reported as gaps.

Sources: Ansible's "Playbook Keywords", "Configuration Settings", and the pages of the modules.
"""

import re
from collections.abc import Iterator
from typing import Final

from sengu.experiments.config_files.assembly.ansible.results import COMPONENT_NAME
from sengu.experiments.config_files.assembly.ansible.sources import Variables, as_list, as_mapping

_KEYWORDS: Final = (
    r"name|vars|when|tags|become\w*|sudo\w*|su|user|remote_user|connection|port|environment|no_log"
    r"|ignore_\w+|any_errors_fatal|diff|debugger|collections|run_once|throttle|timeout"
)
_PLAY_KEYS: Final = re.compile(
    rf"{_KEYWORDS}|hosts|vars_files|roles|(?:pre_|post_)?tasks|handlers|gather_\w+|fact_path|serial"
    r"|strategy|max_fail_percentage|force_handlers"
)
_TASK_KEYWORDS: Final = re.compile(
    rf"{_KEYWORDS}|args|register|notify|listen|loop|loop_control|with_\w+|delegate_to|until|retries"
    r"|delay|async|poll|(?:changed|failed)_when|check_mode|rescue|always|static"
)
_HARMLESS_MODULES: Final = re.compile(
    r"apt\w*|yum\w*|dnf\w*|apk|zypper\w*|deb\w*|rpm_key|package\w*|pip|gem|make|git|get_url|unarchive"
    r"|service\w*|systemd\w*|sysvinit|supervisorctl|user|group|authorized_key|file|stat|find|slurp"
    r"|getent|fetch|tempfile|acl"
    r"|debug|assert|fail|pause|ping|wait_for\w*|uri|setup|gather_facts|cron|sysctl"
    r"|ufw|firewalld|iptables|se(?:linux|boolean|port|fcontext)\w*|pam_limits|mount|hostname|timezone"
    r"|reboot|locale_gen|modprobe|alternatives|openss[lh]\w+|x509\w+|\w+_(?:user|db|info|facts|privs)"
    r"|postgresql_(?:ext|ping|query|owner|schema)"
    r"|(?:docker|podman)_(?:image|network|volume|login)\w*"
)
_FILE_ARGUMENTS: Final = (
    r"dest|path|destfile|name|owner|group|mode|backup|validate|se\w+|attributes|follow|free_form"
    r"|create|state|unsafe_writes"
)
_ARGUMENTS: Final = {
    "template": "src|force|newline_sequence",
    "copy": "src|content|remote_src|force|directory_mode|decrypt",
    "lineinfile": "line|value|regexp?|search_string|backrefs|insertafter|insertbefore",
    "blockinfile": "block|content|marker\\w*|insertafter|insertbefore|(?:ap|pre)pend_newline",
    "replace": "regexp|replace",
    "ini_file": "section|option|value|no_extra_spaces|allow_no_value",
    "include_vars": "file|name|free_form",
}
_EDITS_FILES: Final = re.compile(
    r"'(?:[\w.]*\.)?(?:template|copy|lineinfile|blockinfile|replace|ini_file)':"
)
_REMOVES_CONFIG: Final = re.compile(r"(?=.*\.conf).*\b(?:absent|link)\b")
_OTHER_TARGET: Final = re.compile(r"dnsmasq|garbd|vip.manager|keydb|compose|<\w+>")
"""The programs that `COMPONENT_NAME` lacks, and a value that is unknown."""

_SETTINGS: Final = frozenset(
    {
        *("hash_behaviour", "precedence", "private_role_vars", "playbook_vars_root"),
        *("playbook_dir", "run_vars_plugins", "vars_plugins", "vars_plugins_enabled"),
        *("inject_facts_as_vars", "yaml_valid_extensions", "error_on_undefined_vars"),
        *("jinja2_extensions", "jinja2_native", "null_representation", "run", "skip"),
    }
)
"""The settings of ``ansible.cfg`` that change variables, templates, or the tags that are run.

Source: the sections ``defaults`` and ``tags`` in ``config/base.yml`` of ansible-core 2.22.
"""


def find_unknown_in_play(play: Variables) -> Iterator[str]:
    """Yield the unevaluated parts of a play that matter whichever of its tasks are run."""
    if "~" in str(play.get("hosts")):
        yield "a regular expression in hosts"
    if edits_settings(play.get("handlers")):
        yield "handlers that edit files"


def find_unknown_play_keywords(play: Variables) -> list[str]:
    """Return the keywords of a play that are not evaluated."""
    return [str(key) for key in play if not _PLAY_KEYS.fullmatch(str(key))]


def find_early_end(task: Variables) -> str:
    """Return the action of a ``meta`` task that may skip later tasks, such as ``end_play``."""
    actions = (str(task[key]) for key in task if str(key).rpartition(".")[2] == "meta")
    return next((action for action in actions if action.startswith("end_")), "")


def may_touch_program(module: str, arguments: object) -> bool:
    """Return whether a task may act on a known program, other than by writing its files."""
    if module in _ARGUMENTS or module == "set_fact":
        return False

    text = f"{module} {arguments}"
    return module == "group_by" or bool(COMPONENT_NAME.search(text) or _OTHER_TARGET.search(text))


def edits_settings(handlers: object) -> bool:
    """Return whether any of these handlers writes a file of a known program."""
    return any(
        _EDITS_FILES.search(text) and COMPONENT_NAME.search(text)
        for text in map(str, as_list(handlers))
    )


def find_unknown_module(task: Variables) -> str:
    """Return a task's module if the module is not evaluated and may affect a known program."""
    for key, arguments in task.items():
        module = str(key).rpartition(".")[2]
        if module == "add_host":
            return module

        is_known = _TASK_KEYWORDS.fullmatch(module) or _HARMLESS_MODULES.fullmatch(module)
        removes = module == "file" and _REMOVES_CONFIG.search(str(arguments))
        if (removes or not is_known) and COMPONENT_NAME.search(f"{module} {arguments}"):
            return module
    return ""


def find_unknown_keywords(task: Variables, module: str) -> list[str]:
    """Return the keywords of a task that are not evaluated."""
    others = (str(key) for key in task if key not in (module, "role parameters"))
    unknown = [key for key in others if not _TASK_KEYWORDS.fullmatch(key)]
    if task.get("check_mode") is True and module != "block":
        unknown.append("check_mode")
    return unknown


def find_unknown_arguments(module: str, arguments: Variables) -> list[str]:
    """Return the arguments of a module that are not evaluated."""
    if module not in _ARGUMENTS:
        return []

    known = re.compile(f"{_FILE_ARGUMENTS}|{_ARGUMENTS[module]}")
    names = [str(name) for name in as_mapping(arguments) if not known.fullmatch(str(name))]
    if module in ("ini_file", "blockinfile") and arguments.get("state") == "absent":
        names.append("state")
    if arguments.get("insertbefore") == "BOF":
        names.append("insertbefore")
    return names


def find_unknown_settings(text: str) -> Iterator[tuple[str, int]]:
    """Yield the settings of ``ansible.cfg`` that may change a result, with their line numbers."""
    section = ""
    for number, line in enumerate(text.split("\n"), 1):
        if line.startswith("["):
            section = line.strip()
        setting = re.match(r"(\w+) *[=:]", line)
        if setting and section in ("[defaults]", "[tags]") and setting[1] in _SETTINGS:
            yield setting[1], number


def find_unknown_supervisor(module: str, arguments: Variables) -> str:
    """Return the argument with which Podman hands a known program's container to systemd."""
    if module != "podman_container" or not COMPONENT_NAME.search(str(arguments.get("image"))):
        return ""
    if arguments.get("state") == "quadlet":
        return "state: quadlet"
    return "generate_systemd" if arguments.get("generate_systemd") else ""

"""Apply the steps of a fix to configuration files, as an operator who follows them would."""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Callable, Iterable, Mapping
from io import StringIO
from pathlib import PurePath
from typing import Any, Final

from ruamel.yaml import YAML

from sengu.models.base.instructions import Step, nest

SCRIPT: Final = "fix.sh"
"""The file that collects the commands, which sengu reads like any script of a deployment."""

_NEW_FILES: Final = ("sentinel.conf", "orchestrator.conf.json")
_OWN_NAMES: Final = {"the command of mysqlfailover": "monitor.sh"}


def apply_steps(files: Mapping[str, str], steps: Iterable[Step]) -> dict[str, str]:
    """Return the files after the steps. A step for a file that is not there changes nothing."""
    texts = dict(files)
    for step in steps:
        name = _OWN_NAMES.get(step.file, step.file)
        if removal := re.match(r"remove (.+?) from the", step.text):
            for word in removal[1].split(" and "):
                texts = {file: re.sub(rf"{word}(=\S*)?", "", text) for file, text in texts.items()}
        elif not name:
            for command in step.lines:
                texts |= _run_command(texts, command)
        elif name in _NEW_FILES and name not in texts:
            texts[name] = _append("", step)
        else:
            for file in _select(texts, name, step):
                texts[file] = _EDITORS.get(PurePath(file).suffix, _append)(texts[file], step)
    return texts


def _select(files: Iterable[str], name: str, step: Step) -> list[str]:
    """Return the files of this name on the hosts that a step names, or else on all hosts."""
    named = [file for file in files if PurePath(file).name == name]
    words = re.findall(r"[\w.-]+", step.text)
    return [file for file in named if PurePath(file).parent.name in words] or named


def _run_command(files: Mapping[str, str], command: str) -> dict[str, str]:
    """Return the files that record a command; ``bootstrap.dcs`` stands for Patroni's DCS."""
    words = shlex.split(command)
    if "sentinel" in words:
        master, name, value = words[-3:]
        text = f"{files['sentinel.conf']}sentinel {name} {master} {value}\n"
        if name == "quorum":
            text = re.sub(r"(monitor .* )\d+", rf"\g<1>{value}", files["sentinel.conf"])
        return {"sentinel.conf": text}
    if words[0] != "patronictl":
        is_lasting = "SET GLOBAL" not in command and "CONFIG SET" not in command
        return {SCRIPT: f"{files.get(SCRIPT, '')}{command}\n"} if is_lasting else {}
    values: dict[str, Any] = {"pause": words[3] == "pause"} if len(words) == 4 else {}
    for flag, setting in zip(words[4::2], words[5::2], strict=True):
        name, _, value = setting.partition("=")
        values[("postgresql.parameters." if flag == "-p" else "") + name] = _load(value)
    dcs = {"bootstrap": {"dcs": nest((name.split("."), value) for name, value in values.items())}}
    return {
        file: _dump(_merge(_load(text), dcs))
        for file, text in files.items()
        if file.endswith("patroni.yml")
    }


def _append(text: str, step: Step) -> str:
    return text + "".join(f"{line}\n" for line in step.lines)


def _load(text: str) -> Any:
    return YAML(typ="safe").load(text)


def _dump(data: object) -> str:
    yaml, out = YAML(typ="safe"), StringIO()
    yaml.default_flow_style = False
    yaml.dump(data, out)
    return out.getvalue()


def _merge(old: Any, new: Any) -> Any:
    if not (isinstance(old, dict) and isinstance(new, dict)):
        return new
    return old | {key: _merge(old.get(key), value) for key, value in new.items()}


def _edit_yaml(text: str, step: Step) -> str:
    return _dump(_merge(_load(text), _load("\n".join(step.lines))))


def _edit_json(text: str, step: Step) -> str:
    new = json.loads("\n".join(step.lines))
    if step.text.startswith("in the check"):
        new = {"service": {"check": new}}
    return json.dumps(_merge(json.loads(text), new), indent=2)


def _edit_command(text: str, step: Step) -> str:
    return f"{text.rstrip()} {' '.join(step.lines)}\n"


def _edit_haproxy(text: str, step: Step) -> str:
    if step.text.startswith("at the end"):
        return _append(text, step)
    if "in place of the check" in step.text:
        text = re.sub(r"  option .*\n", "", text)
    below = "frontend" if step.text.startswith("in defaults") else "  server"
    return text.replace(below, _append("", step) + below, 1)


def _edit_sections(text: str, step: Step) -> str:
    """Edit a file that ends in ``.conf``; only keepalived's has braces."""
    if step.file != "keepalived.conf":
        return _append(text, step)
    if step.text.startswith("above"):
        return text.replace("vrrp_instance", _append("", step) + "vrrp_instance")
    section = "vrrp_script" if "vrrp_script" in step.text else "vrrp_instance"
    end = text.index("\n}\n", text.index(section)) + 1
    return _append(text[:end], step) + text[end:]


_EDITORS: Final[Mapping[str, Callable[[str, Step], str]]] = {
    ".yml": _edit_yaml,
    ".yaml": _edit_yaml,
    ".json": _edit_json,
    ".sh": _edit_command,
    ".cfg": _edit_haproxy,
    ".conf": _edit_sections,
}

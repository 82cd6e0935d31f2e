"""Apply the steps of a fix to configuration files, as an operator who follows them would."""

import json
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from io import StringIO
from pathlib import PurePath
from typing import Any, Final

from ruamel.yaml import YAML

from sengu.experiments.config_files.base.instructions import Step
from sengu.experiments.config_files.programs.mysql.dialect import BEFORE_NEW_NAMES, SINCE_NEW_NAMES
from sengu.experiments.config_files.programs.patroni.instructions import DYNAMIC_FILE

_OWN_NAMES: Final = {DYNAMIC_FILE: "patroni.yml"}


def apply_steps(
    files: Mapping[str, str], steps: Sequence[Step], *, has_old_names: bool = False
) -> dict[str, str]:
    """Return the files after the steps. Commands, and steps for other files, change nothing.

    Of two spellings for MySQL, it takes the newer one, unless the servers have the old names.
    """
    has_both = any(step.lines and step.text.startswith(SINCE_NEW_NAMES) for step in steps)
    other_release = SINCE_NEW_NAMES if has_old_names else BEFORE_NEW_NAMES
    skipped = (other_release,) if has_both else ()

    texts = dict(files)
    for step in steps:
        if step.text.startswith(skipped):
            continue

        name = _OWN_NAMES.get(step.file, step.file)
        if removal := re.match(r"remove (.+?) from the", step.text):
            for word in removal[1].split(" and "):
                texts = {file: re.sub(rf"{word}(=\S*)?", "", text) for file, text in texts.items()}
        elif name == "orchestrator.conf.json" and name not in texts:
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
    """Merge the lines into a file; ``bootstrap.dcs`` stands for Patroni's DCS."""
    new = _load("\n".join(step.lines))
    return _dump(
        _merge(_load(text), {"bootstrap": {"dcs": new}} if step.file == DYNAMIC_FILE else new)
    )


def _edit_json(text: str, step: Step) -> str:
    new = json.loads("\n".join(step.lines))
    if step.text.startswith("in the check"):
        new = {"service": {"check": new}}
    return json.dumps(_merge(json.loads(text), new), indent=2)


def _edit_options(text: str, step: Step) -> str:
    """Edit a file that ends in ``.cnf``; only ProxySQL's has braces."""
    if step.file != "proxysql.cnf":
        return _append(text, step)
    return text.replace("\n}\n", f"\n{_append('', step)}}}\n", 1)


def _edit_command(text: str, step: Step) -> str:
    return f"{text.rstrip()} {' '.join(step.lines)}\n"


def _edit_haproxy(text: str, step: Step) -> str:
    if step.text.startswith("at the end"):
        return _append(text, step)
    if step.text.startswith("in the check"):
        text = re.sub(r" *(option|tcp-check|http-check) .*\n", "", text)
    below = "frontend" if step.text.startswith("in defaults") else "  server"
    return text.replace(below, _append("", step) + below, 1)


def _edit_sections(text: str, step: Step) -> str:
    """Edit a file that ends in ``.conf``; only keepalived's has braces."""
    if step.lines[0].startswith("sentinel monitor"):
        return re.sub(r"sentinel monitor .*", step.lines[0], text)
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
    ".cnf": _edit_options,
    ".conf": _edit_sections,
}

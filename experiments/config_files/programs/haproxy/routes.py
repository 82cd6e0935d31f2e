"""Choose the application backends that ordinary requests depend on.

A frontend sends a request to one backend: that of the first ``use_backend`` rule that matches, or
else its ``default_backend`` (HAProxy's configuration manual, section 4.2). The files do not say how
many requests match a condition, so a draft simulates one backend for each frontend.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.programs.haproxy.backends import Backend
from sengu.experiments.config_files.programs.haproxy.defaults import pair_with_defaults


class _Frontend(NamedTuple):
    """The conditional rules of a frontend, and the name of the backend for all other requests."""

    rules: list[Directive]
    default: str


def find_main_backends(roots: Sequence[Directive], backends: Sequence[Backend]) -> list[Backend]:
    """Return the backends of these files, without those that get only some of the requests."""
    by_name = {backend.section.words[1]: backend for backend in backends}

    routed: set[str] = set()
    main: set[str] = set()
    for root in roots:
        for line in root.everywhere():
            if line.value and line.words[0] in ("use_backend", "default_backend"):
                routed.update(_list_targets(line, by_name))
        for frontend in _read_frontends(root):
            main.add(_choose_backend(frontend, by_name))

    conditional = routed - main
    return [backend for backend in backends if backend.section.words[1] not in conditional]


def count_instances(backend: Backend) -> int:
    """Return the number of servers. Heuristic: a placeholder as a name is a loop over two."""
    is_loop = any(is_placeholder(server.name) for server in backend.servers)
    return max(backend.server_count, 2) if is_loop else backend.server_count


def _choose_backend(frontend: _Frontend, backends: dict[str, Backend]) -> str:
    """Return the name of a frontend's main backend; empty if it has none.

    Heuristic: this is the default, unless it has no server or a negated rule leaves it only the
    exceptions. A conditional backend takes its place only if it is larger, and redundant.
    """
    rules = frontend.rules
    candidates = []
    if frontend.default in backends:
        candidates.append(frontend.default)
        rules = [rule for rule in rules if _is_negated(rule)]

    for rule in rules:
        for name in _list_targets(rule, backends):
            if count_instances(backends[name]) > 1:
                candidates.append(name)

    return max(candidates, key=lambda name: count_instances(backends[name]), default="")


def _is_negated(rule: Directive) -> bool:
    condition = " ".join(rule.words[2:])
    return condition.startswith(("unless", "if !"))


def _list_targets(rule: Directive, backends: dict[str, Backend]) -> list[str]:
    """Return the backends that a rule may choose; ``%[...]`` is evaluated for each request."""
    prefix, dynamic, _ = rule.words[1].partition("%[")
    if dynamic:
        return [name for name in backends if name.startswith(prefix)]
    return [prefix] if prefix in backends else []


def _read_frontends(root: Directive) -> Iterator[_Frontend]:
    for section, defaults in pair_with_defaults(root):
        kind = section.words[0]
        name = section.words[1] if len(section.words) > 1 else ""
        default = section.text("default_backend")
        has_address = section.last("bind") is not None or len(section.words) > 2

        if kind == "frontend":
            inherited = defaults.section.text("default_backend") if defaults.section else ""
            yield _read_rules(section, default or inherited)
        elif kind == "listen" and has_address:
            yield _read_rules(section, default or name)


def _read_rules(section: Directive, default: str) -> _Frontend:
    rules: list[Directive] = []
    for rule in section.each("use_backend"):
        if not rule.value:
            continue

        target = rule.words[1]
        always_matches = rule.words[2:] in ((), ("if", "TRUE"))
        is_dynamic = "%[" in target
        if always_matches and not is_dynamic:
            return _Frontend(rules, default=target)  # no request gets to the later rules
        rules.append(rule)

    return _Frontend(rules, default)

"""Classify shell statements, to decide whether an unknown result makes a value uncertain."""

import re
from typing import Final

lazy from tree_sitter import Node

_ACTIONS: Final = re.compile(
    r"(?:sudo +)?(?:\S*/)?(?:cat|cd|ch(?:mod|own|grp)|cp|echo|envsubst|install|ln|mkdir|mv|printf"
    r"|rm|sed|set|sleep|source|\.|tee|touch|u(?:limit|mask)|apk|apt(?:-get)?|dnf|yum|pip3?"
    r"|wait\S*|\S*\.sh)(?:\s|$)"
)
"""Commands that a script expects to succeed."""

_FILE_TEST: Final = re.compile(r"(?:! *)?(?:\[\[?|test) +(?:! +)?-[defrs] +\"?([^\s\"]+)\"?[ \]]*")


def is_action(node: Node) -> bool:
    """Return whether a statement is run for its effect, as opposed to being a test."""
    match node.type:
        case "command":
            return _ACTIONS.match((node.text or b"").decode(errors="replace")) is not None
        case "list":
            return all(map(is_action, node.named_children))
        case "redirected_statement":
            return is_action(node.named_children[0])
        case "pipeline":
            return is_action(node.named_children[-1])
    is_arithmetic = (node.text or b"").startswith(b"((")
    return node.type not in ("test_command", "negated_command") and not is_arithmetic


def uses_tested_file(test: str, body: str) -> bool:
    """Return whether a branch uses the file that its condition tests: ``[ ! -f x ] && cp y x``."""
    file = _FILE_TEST.fullmatch(test.strip())
    return file is not None and file[1] in body


def unknown_option(declaration: Node) -> str:
    """Return any option of ``declare`` or ``local`` that changes how values are assigned."""
    text = (declaration.text or b"").decode(errors="replace")
    option = re.match(r"\w+ +(-\w*[^-arxg\s]\w*)", text)
    return option[1] if option else ""

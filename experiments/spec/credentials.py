"""Keep passwords and tokens out of all output.

Readers drop credentials as they parse. Passwords are often pasted into an address unescaped, so
credentials end at the last ``@``. Text that is quoted whole is redacted, or not quoted at all.
"""

import re
from typing import Final

_NAME: Final = r"(?:pass(?:word|wd|phrase)?|pwd|secret|token|auth|credentials?|encrypt|[_-]key)"
"""Heuristic: how the name of an option with a secret ends."""

_VALUE: Final = r"""(?:"[^"\n]*"|'[^'\n]*'|\S+)"""

_SECRET: Final = re.compile(
    # The password of a URL, which may contain spaces, and that of user:password@host.
    r"(?P<url>://[^\s:/]{0,100}:)(?!\d+[\s/,?]).{1,500}(?=@)"
    r"|(?P<account>[\w.+-]:(?!//))\S{1,500}(?=@)"
    # Settings and flags that are named after a secret.
    rf"|(?P<option>{_NAME}['\"]?[ \t]*[=:][ \t]*|--[\w-]{{0,50}}{_NAME}[ \t]+"
    r"|(?:requirepass|masterauth|auth_pass|sentinel-pass|file-pass|identified\s+by)[ \t]+"
    r"|auth-pass(?:[ \t]+\S+)?[ \t]+"
    # mysql -pPASSWORD, redis-cli -a PASSWORD, and the >PASSWORD of a Redis ACL.
    r"|(?<![\w-])-p(?=[^\s-])|(?<![\w-])-a[ \t]+|\buser[ \t].{1,200}?[ \t]['\"]?>"
    # The accounts of mysqlfailover.
    rf"|--(?:rpl?|rpl-[a-z]*|disc[a-z-]*)[= ][^\s:]{{1,100}}:){_VALUE}",
    re.IGNORECASE,
)

_SUSPICIOUS: Final = re.compile(
    # An account, a query, a header, or what HAProxy sends to an agent.
    r":.*@|\?\w+=|authorization|\b(?:header|hdr|agent-send)\b"
    # A command with arguments.
    r"""|(?:script|args|command|processes|exec-[\w-]+)["']?[\s=:]+"""
    r"""(?:["'][^\s"']+\s|\[[^\]]*[^\s\[][\s,]+[^\s\]])"""
    # A comment on a password.
    r"|(?:#|//|;).*(?:pass|pwd|secret|token)",
    re.IGNORECASE,
)
"""Heuristic: text in which a secret may stand without a name."""

_PLACEHOLDER: Final = re.compile(r"@[A-Z]\w*@(?![\w\[$<{])")
"""A placeholder such as ``@HOST@``, whose ``@`` ends no credentials."""


def redact_secrets(text: str) -> str:
    """Replace passwords and tokens with ``***``, in case a message quotes a configuration file."""
    return _SECRET.sub(lambda match: f"{match[match.lastgroup or 0]}***", text)


def may_hold_secret(line: str) -> bool:
    """Return whether a line of a configuration file must not be quoted, not even redacted."""
    return bool(_SECRET.search(line) or _SUSPICIOUS.search(line))


def strip_credentials(text: str) -> str:
    """Remove ``user:password@`` from an address, a URL, or each URL of a list."""
    if "@" not in text or _PLACEHOLDER.search(text):
        return text

    start, *urls = text.split("://")
    credentials, _, address = start.rpartition("@")
    if ":" in credentials:
        start = address
    return "://".join([start, *(url.rpartition("@")[2] for url in urls)])

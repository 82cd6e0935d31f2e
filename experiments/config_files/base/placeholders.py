"""Detect placeholders, and strip the tags of Jinja, Go, ERB and Terraform templates.

``${QUORUM}``, ``{{ aof }}``, ``<db1_ip>`` and ``x.x.x.x`` are placeholders: their values are not in
the file. In a template, the lines inside a conditional block may or may not be rendered. All other
lines appear in every rendered file.

Sources: the manuals of Jinja (Ansible, Salt), of Go's text/template (Helm, consul-template), of ERB
(Puppet, Chef), of Terraform's string templates, and of Mustache.
"""

import re
from typing import Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive

_PLACEHOLDER: Final = re.compile(
    r"\$\{|\$\(|^\$[A-Za-z_]|\{\{|%\(\w+\)|<%|<[^<>\s]+>"
    r"|__[A-Za-z]\w*__|@[A-Z]\w*@|%[A-Z]\w*%"
    r"|(?<![\w.])(?=[\d.]*x)(?:\d{1,3}|x{1,3})(?:\.(?:\d{1,3}|x{1,3})){3}(?![\w.])"
    # Host names cannot contain underscores, so REDIS_MASTER_HOST and master_ip are placeholders.
    r"|(?<!\w)(?-i:[A-Z][A-Z0-9]*_(?:[A-Z0-9]+_)*(?:HOST|HOSTNAME|FQDN|IP|ADDR|ADDRESS|NAME|PORT))"
    r"(?!\w)|(?<![\w.-])(?:\w+_(?:ip|addr|address)|(?:master|slave|node|host)\d*-ip)(?![\w-])"
    r"|placeholder|(?:change|replace)[-_]?me(?![a-z])|(?<![a-z])your[-_.]|(?-i:CHANGE[-_])",
    re.IGNORECASE,
)

_MAX_TAG: Final = 2000
"""The maximum length of a tag. Without a limit, many unclosed tags would take hours to scan."""

_TAG: Final = re.compile(
    rf"\{{\{{\{{(?P<triple_mustache>[^{{}}]{{0,{_MAX_TAG}}})\}}\}}\}}"
    rf"|\{{\{{[-+]?(?P<go>.{{0,{_MAX_TAG}}}?)[-+]?\}}\}}"
    rf"|\{{%[-+]?(?P<jinja>.{{0,{_MAX_TAG}}}?)[-+]?%\}}"
    rf"|<%(?P<ruby>(?!=).{{0,{_MAX_TAG}}}?)%>|<%=(?P<erb_output>.{{0,{_MAX_TAG}}}?)%>"
    rf"|%\{{~?(?P<terraform>\s*(?:if|for|else|endif|endfor)\b.{{0,{_MAX_TAG}}}?)~?\}}"
    rf"|(?P<comment>\{{\#.{{0,{_MAX_TAG}}}?\#\}})",
    re.DOTALL,
)
_CONDITIONAL_TAGS: Final = {
    "jinja": re.compile(r"\s*(?:if|macro|call|set\s+\w+\s*$)\b"),
    "go": re.compile(r"\s*(?:(?:if|with)\b|[#^]\s*\w)"),  # also Mustache
    "terraform": re.compile(r"\s*if\b"),
    "ruby": re.compile(r"-?\s*(?:if|unless|case|while)\b"),
}
"""Template tags that open a conditional block."""

_UNCONDITIONAL_TAGS: Final = {
    "jinja": re.compile(r"\s*(?:for|filter|block|raw)\b"),
    "go": re.compile(r"\s*(?:range|define|block)\b"),
    "terraform": re.compile(r"\s*for\b"),
    "ruby": re.compile(r"(?!\s*\}).*(?:\bdo\s*(?:\|[^|]*\|)?|\{)\s*-?$", re.DOTALL),
}
"""Template tags that open a block whose lines are kept; a loop is assumed to run once."""

_END_TAGS: Final = {
    "jinja": re.compile(r"\s*end\w+"),
    "go": re.compile(r"\s*(?:end\s*$|/\s*\w)"),
    "terraform": re.compile(r"\s*end"),
    "ruby": re.compile(r"-?\s*(?:end\b|\}\s*-?$)"),
}


_SOCKADDR: Final = re.compile(r"\s*Get[A-Z]\w+")
"""Templates such as ``{{ GetPrivateIP }}``, which Consul resolves itself (hashicorp/go-sockaddr).
"""


def is_placeholder(text: str) -> bool:
    """Return whether a word contains a placeholder that is substituted before deployment."""
    return _PLACEHOLDER.search(text) is not None


def is_filled_in(line: Directive | None) -> bool:
    """Return whether a setting is absent or has a literal value."""
    return line is None or not is_placeholder(line.value)


class StrippedTemplate(NamedTuple):
    """A template reduced to its unconditional lines.

    ``template`` is the line number of the first tag, or None if the text is not a template.
    """

    text: str
    template: int | None


_TAG_LINE: Final = re.compile(r"(?P<indent>[ \t]*)(?P<tag>\{%[^\n]*%\})")


def strip_template(text: str, *, keep_conditionals: bool = False) -> StrippedTemplate:
    """Drop conditional blocks, keep loop bodies once, and turn ``{{ a.name }}`` into ``<a_name>``.

    Every configuration format parses ``<a_name>`` as a single word, because it contains no spaces,
    braces or square brackets. With ``keep_conditionals``, conditional lines are kept.
    """
    parts: list[str] = []
    position = block_start = 0
    is_block_hidden: list[bool] = []  # one entry for each open block
    template: int | None = None

    for tag in _TAG.finditer(text):
        start, end = tag.span()
        kind = tag.lastgroup or ""
        content = tag[kind]
        is_conditional = _matches_tag(_CONDITIONAL_TAGS, kind, content)
        is_unconditional = _matches_tag(_UNCONDITIONAL_TAGS, kind, content)
        is_end = _matches_tag(_END_TAGS, kind, content)
        is_block_tag = is_conditional or is_unconditional or is_end
        is_value = kind in ("go", "erb_output", "triple_mustache") and not is_block_tag

        if not any(is_block_hidden):
            parts.append(text[position:start])
            position = block_start = start

        is_resolved_by_consul = is_value and _SOCKADDR.match(content)
        if template is None and not is_resolved_by_consul:
            template = text.count("\n", 0, start) + 1

        has_no_output = is_unconditional or kind == "comment"
        if is_conditional:
            is_kept = keep_conditionals and _has_only_tags(text, start, end)
            is_block_hidden.append(not is_kept)
        elif is_unconditional:
            is_block_hidden.append(False)
        elif is_end and is_block_hidden:
            has_no_output = not is_block_hidden.pop()
        if any(is_block_hidden):
            continue

        if has_no_output:
            parts.append(_line_breaks(text[block_start:end]))
        else:
            expression = content if is_value else ""
            parts.append(_make_replacement(text, block_start, end, expression))
        position = end

    rest = text[position:]
    parts.append(_line_breaks(rest) if any(is_block_hidden) else rest)
    return StrippedTemplate("".join(parts), template)


def _matches_tag(patterns: dict[str, re.Pattern[str]], kind: str, content: str) -> bool:
    return kind in patterns and patterns[kind].match(content) is not None


def trim_blocks(text: str) -> str:
    """Emulate Ansible's ``trim_blocks``, which moves a tag's indentation to the next line.

    Ansible renders with ``trim_blocks``, which drops the newline after a tag, and without
    ``lstrip_blocks``, which would drop the space before it (Jinja's manual, "Whitespace Control").
    """
    lines: list[str] = []
    indent = ""
    for line in text.split("\n"):
        tag = _TAG_LINE.fullmatch(indent + line)
        lines.append(tag["tag"] if tag else indent + line)
        indent = tag["indent"] if tag else ""
    return "\n".join(lines)


def _make_replacement(text: str, start: int, end: int, expression: str) -> str:
    """Return the replacement of ``text[start:end]``: one placeholder, or only its line breaks."""
    is_continuation = not expression and not text[start - 1 : start].isspace()
    if _has_only_tags(text, start, end) or is_continuation or "\n" in text[start:end]:
        return _line_breaks(text[start:end])

    name = re.sub(r"[^A-Za-z0-9]+", "_", expression).strip("_")[:40]
    return f"<{name or 'value'}>"


def _has_only_tags(text: str, start: int, end: int) -> bool:
    """Return whether the lines around ``text[start:end]`` contain only tags."""
    line_start = text.rfind("\n", 0, start) + 1
    line_end = text.find("\n", end)
    if line_end < 0:
        line_end = len(text)

    around = text[line_start:start] + text[end:line_end]
    return not _TAG.sub("", around).strip()


def _line_breaks(text: str) -> str:
    return "\n" * text.count("\n")

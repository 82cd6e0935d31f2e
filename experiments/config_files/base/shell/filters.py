"""The text filters of a pipeline, exact to the byte: a carriage return is part of its line.

A filter returns None for an option or a program that it does not implement.

Source: POSIX.1-2017, "Utilities", and the manual of GNU grep.
"""

import getopt
import re
from collections.abc import Callable, Mapping, Sequence
from itertools import pairwise
from typing import Final, NamedTuple

from sengu.experiments.config_files.base.shell.expansion import compile_pattern, unescape
from sengu.experiments.config_files.base.shell.sed import edit_lines


class Result(NamedTuple):
    """What a command prints, and its exit status; None if that is known only at run time."""

    output: str
    status: int | None = 0
    errors: str = ""


Filter = Callable[[Sequence[str], str], Result | None]
"""A function of a command's arguments and its input."""

_CHARACTER_CLASSES: Final = {
    "[:space:]": " \t\n\r\v\f",
    "[:blank:]": " \t",
    "[:cntrl:]": "".join(map(chr, range(32))),
}
_AWK_RULE: Final = re.compile(
    r"\s*(?:(?:\$(?P<matched>\d)\s*~\s*)?/(?P<pattern>[^/]+)/|NR\s*==\s*(?P<row>\d{1,3})"
    r'|\$(?P<compared>\d)\s*==\s*"(?P<value>[\w:-]*)")?'
    r"\s*(?:\{\s*print(?:\s*\$(?P<printed>\d|NF))?\s*(?P<exits>;\s*exit)?\s*;?\s*\})?\s*"
)
"""One rule of awk: an optional condition, and an optional ``print`` of one field."""


def _split_lines(text: str) -> list[str]:
    return text.removesuffix("\n").split("\n") if text else []


def _print_lines(lines: Sequence[str], status: int = 0) -> Result:
    return Result("".join(f"{line}\n" for line in lines), status)


def _parse(arguments: Sequence[str], letters: str) -> tuple[dict[str, str], list[str]]:
    """Return the options by letter, and the operands. Raises GetoptError for any other option."""
    options, operands = getopt.gnu_getopt(list(arguments), letters)
    by_letter = {name.removeprefix("-"): value for name, value in options}
    if len(by_letter) < len(options):
        raise getopt.GetoptError("an option is repeated")
    return by_letter, operands


def _grep(arguments: Sequence[str], text: str) -> Result | None:
    words = ["-q" if word in ("--quiet", "--silent") else word for word in arguments]
    extra_patterns = [pattern for flag, pattern in pairwise(words) if flag == "-e"]
    options, operands = _parse(_without_patterns(words), "EFPacioqsvwxm:")
    sources = extra_patterns or operands[:1]
    has_files = len(operands) > (0 if extra_patterns else 1)
    pattern = _compile_grep(sources, options)
    if has_files or pattern is None:
        return None

    lines = [line for line in _split_lines(text) if bool(pattern.search(line)) != ("v" in options)]
    if "m" in options:
        lines = lines[: int(options["m"])]

    status = 0 if lines else 1
    if "q" in options:
        return Result("", status)
    if "c" in options:
        return _print_lines([str(len(lines))], status)
    if "o" in options:
        lines = [match[0] for line in lines for match in pattern.finditer(line) if match[0]]
    return _print_lines(lines, status)


def _without_patterns(words: Sequence[str]) -> list[str]:
    """Return the arguments of grep without each ``-e PATTERN``."""
    previous_words = ["", *words]
    return [
        word for word, last in zip(words, previous_words, strict=False) if "-e" not in (word, last)
    ]


def _compile_grep(sources: Sequence[str], options: Mapping[str, str]) -> re.Pattern[str] | None:
    alternatives = []
    for source in sources:
        if "F" in options:
            alternatives.append(re.escape(source))
            continue

        has_perl_escape = re.search(r"\\[^\WsSwWb1-9]", source)  # such as \r, which is an r here
        compiled = compile_pattern(source, extended="E" in options or "P" in options)
        if compiled is None or (has_perl_escape and "P" not in options):
            return None
        alternatives.append(compiled.pattern)
    if not alternatives:
        return None

    pattern = f"(?:{'|'.join(alternatives)})"
    if "x" in options:
        pattern = f"^{pattern}$"
    elif "w" in options:
        pattern = rf"(?<!\w){pattern}(?!\w)"
    return re.compile(pattern, re.IGNORECASE if "i" in options else 0)


def _read_line_count(arguments: Sequence[str]) -> int:
    """Return the N of ``-n N`` or ``-N``. Raises ValueError for any other arguments."""
    count = re.fullmatch(r"-(?:n ?)?([1-9]\d*)", " ".join(arguments) or "-10")
    if count is None:
        raise ValueError("not a number of lines")
    return int(count[1])


def _head(arguments: Sequence[str], text: str) -> Result:
    return _print_lines(_split_lines(text)[: _read_line_count(arguments)])


def _tail(arguments: Sequence[str], text: str) -> Result:
    return _print_lines(_split_lines(text)[-_read_line_count(arguments) :])


def _cut(arguments: Sequence[str], text: str) -> Result | None:
    options, files = _parse(arguments, "b:c:d:f:")
    selection = options.get("f") or options.get("c") or options.get("b", "")
    bounds = re.fullmatch(r"([1-9]\d*)(?:(-)(\d*))?", selection)
    delimiter = options.get("d", "\t")
    if files or bounds is None or len(delimiter) != 1:
        return None

    first, dash, last = bounds.groups()
    end = last if dash else first
    selected = slice(int(first) - 1, int(end) if end else None)

    def cut(line: str) -> str:
        if "f" not in options:
            return line[selected]
        return delimiter.join(line.split(delimiter)[selected]) if delimiter in line else line

    return _print_lines([cut(line) for line in _split_lines(text)])


def _translate(arguments: Sequence[str], text: str) -> Result | None:
    sets = [_CHARACTER_CLASSES.get(word, unescape(word)) for word in arguments]
    has_range = any(re.search(r".-.|\[:|\\", characters) for characters in sets)
    match sets:
        case ["[:upper:]", "[:lower:]"] | ["A-Z", "a-z"]:
            return Result(text.lower())
        case ["-d", deleted] if not has_range:
            return Result(text.translate(dict.fromkeys(map(ord, deleted))))
        case [old, new] if len(old) == len(new) and not has_range and not old.startswith("-"):
            return Result(text.translate(str.maketrans(old, new)))
    return None


def _awk(arguments: Sequence[str], text: str) -> Result | None:
    options, operands = _parse(arguments, "F:")
    rule = _AWK_RULE.fullmatch(operands[0]) if len(operands) == 1 else None
    separator = options.get("F", " ")
    pattern = compile_pattern(rule["pattern"] or "") if rule else None
    if rule is None or pattern is None or len(separator) != 1 or not rule[0].strip():
        return None

    printed = []
    for row, line in enumerate(_split_lines(text), 1):
        fields = re.findall(r"[^ \t]+", line) if separator == " " else line.split(separator)
        by_name = {str(number): field for number, field in enumerate([line, *fields])}
        by_name["NF"] = by_name[str(len(fields))]

        is_selected = (
            pattern.search(by_name.get(rule["matched"] or "0", ""))
            and row == int(rule["row"] or row)
            and (not rule["compared"] or by_name.get(rule["compared"], "") == rule["value"])
        )
        if is_selected:
            printed.append(by_name.get(rule["printed"] or "0", ""))
    return _print_lines(printed[:1] if rule["exits"] else printed)


def _sed(arguments: Sequence[str], text: str) -> Result | None:
    options, operands = _parse(arguments, "Enre:")
    scripts = [options["e"], *operands] if "e" in options else operands
    if len(scripts) != 1:
        return None

    extended = "E" in options or "r" in options
    lines = edit_lines(_split_lines(text), scripts[0], extended=extended, quiet="n" in options)
    return None if lines is None else _print_lines(lines)


def _count_lines(arguments: Sequence[str], text: str) -> Result | None:
    return _print_lines([str(text.count("\n"))]) if list(arguments) == ["-l"] else None


def _join_words(arguments: Sequence[str], text: str) -> Result | None:
    return None if arguments else _print_lines([" ".join(re.findall(r"[^ \t\n]+", text))])


_FILTERS: Final[Mapping[str, Filter]] = {
    "grep": _grep,
    "egrep": lambda arguments, text: _grep(["-E", *arguments], text),
    "fgrep": lambda arguments, text: _grep(["-F", *arguments], text),
    "head": _head,
    "tail": _tail,
    "cut": _cut,
    "tr": _translate,
    "awk": _awk,
    "gawk": _awk,
    "sed": _sed,
    "wc": _count_lines,
    "xargs": _join_words,
    "cat": lambda arguments, text: None if arguments else Result(text),
    "tee": lambda arguments, text: Result(text),
}


def apply_filter(name: str, arguments: Sequence[str], text: str) -> Result | None:
    """Return the result of a filter for this input; None if it is not implemented."""
    if name not in _FILTERS:
        return None
    try:
        return _FILTERS[name](arguments, text)
    except getopt.GetoptError, ValueError, re.error:
        return None

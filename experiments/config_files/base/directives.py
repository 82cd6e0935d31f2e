"""The directive: the syntax tree node that all configuration formats are parsed into.

``sentinel monitor mymaster 192.0.2.11 6379 2`` is a directive of six words, and ``ttl: 30`` is one
of two. A section, a block in braces or a YAML mapping is a directive with children (``inside``). A
list becomes one directive per item. Rules can therefore handle all formats alike.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace

from sengu.experiments.spec.errors import Mark


@dataclass(frozen=True, slots=True)
class Directive:
    """A setting or section: its words, its position in a file, and its children (``inside``).

    ``is_loose`` marks MySQL's ``loose_`` prefix, with which an unknown option is not an error.
    """

    words: tuple[str, ...]
    mark: Mark
    inside: tuple[Directive, ...] = ()
    is_loose: bool = False

    @property
    def value(self) -> str:
        """The value: the last word, or empty if the directive has only a name."""
        return self.words[-1] if len(self.words) > 1 else ""

    def each(self, *words: str) -> Iterator[Directive]:
        """Yield the children that begin with these words."""
        return (line for line in self.inside if line.words[: len(words)] == words)

    def last(self, *words: str) -> Directive | None:
        """Return the last child that begins with these words; it overrides any earlier ones."""
        for line in reversed(self.inside):
            if line.words[: len(words)] == words:
                return line
        return None

    def inside_of(self, name: str) -> tuple[Directive, ...]:
        """Return the children of the section with this name."""
        section = self.last(name)
        return section.inside if section is not None else ()

    def at(self, *keys: str) -> Directive | None:
        """Look up a path of keys, such as ``at("bootstrap", "dcs", "ttl")``; None if absent."""
        line = self
        for key in keys:
            child = line.last(key)
            if child is None:
                return None
            line = child
        return line

    def values(self, *keys: str) -> tuple[str, ...]:
        """Return the values at a path of keys, from every occurrence of the last key."""
        parent = self.at(*keys[:-1])
        if parent is None:
            return ()
        return tuple(word for line in parent.each(keys[-1]) for word in line.words[1:])

    def text(self, *keys: str) -> str:
        """Look up the value at a path of keys; empty if absent."""
        return self.section(*keys).value

    def section(self, *keys: str) -> Directive:
        """Return the section at a path of keys, or an empty section if there is none."""
        return self.at(*keys) or Directive((), self.mark)

    def everywhere(self) -> Iterator[Directive]:
        """Yield this directive and all its descendants."""
        yield self
        for line in self.inside:
            yield from line.everywhere()


def with_mark(line: Directive, mark: Mark) -> Directive:
    """Return a copy of a directive and its children at the position ``mark``.

    This is used for settings that a container image generates.
    """
    children = tuple(with_mark(child, mark) for child in line.inside)
    return replace(line, mark=mark, inside=children)


def overlay_settings(base: Directive, overlay: Directive) -> Directive:
    """Append ``overlay`` to ``base``, merging any section that occurs once in both."""
    inside = [*base.inside]
    for line in overlay.inside:
        indices = [
            index for index, old in enumerate(inside) if old.words == line.words and old.inside
        ]
        matches_one_section = line.inside and len(indices) == 1
        if matches_one_section and len(list(overlay.each(*line.words))) == 1:
            index = indices[0]
            inside[index] = overlay_settings(inside[index], line)
        else:
            inside.append(line)
    return replace(base, inside=tuple(inside))

"""The cause of a harm, as data: a mechanism, the hosts that take part, and a suspected option.

Code compares, groups and renames causes by their keys and fields. `Cause.text` words them last.
"""

from collections.abc import Callable, Iterator, Mapping
from functools import reduce
from typing import Final, Literal, NamedTuple

CauseKind = Literal[
    "",
    "failover",
    "client-partition",
    "undetected",
    "stale-arp",
    "sole-instance",
    "restarted-master",
    "replication-lag",
    "partitioned-master",
]
"""The mechanisms that findings treat specially; empty for all others."""

Settings = Mapping[str, tuple[str, ...]]
"""Options with their values, as text, and the data stores that each concerns."""

_MAX_FACTORS: Final = 4
"""Heuristic: of more causes, those that differ only in their hosts are described once."""


class Cause(NamedTuple):
    """Why a harm occurred. A cause without a template is false, and means that none is known.

    Attributes:
        template: the mechanism as a clause, with ``{}`` for each detail.
        details: what varies between instances of the mechanism: a host, a tuple of hosts or a
            count. A nested cause is part of the mechanism; the last one is the missing safeguard.
        kind: the class of the mechanism.
        subject: the application that lacks an instance, for the kind ``sole-instance``.
        option: the key of an option that the model suspects. Commands name it only after they have
            simulated another value.
        hint: the words for ``option``, if they are not just its name.
        factors: if the harm has several independent causes, all of them. The other attributes
            then describe the main one.
        brief: the mechanism in a few words, if the template is long or needs its context.
        key: identifies the mechanism, whatever its wording. Each known cause has one. Anything else
            that distinguishes two mechanisms, such as the data store, follows a slash.
        peer_template: the template for a data store without a master, if that differs.
        ends_with_longest: the details are stages of an outage, and the last one lasted longest.
    """

    template: str = ""
    details: tuple[str | int | tuple[str, ...] | Cause, ...] = ()
    kind: CauseKind = ""
    subject: str = ""
    option: str = ""
    hint: str = ""
    factors: tuple[Factor, ...] = ()
    brief: str = ""
    key: str = ""
    peer_template: str = ""
    ends_with_longest: bool = False

    def __bool__(self) -> bool:
        return bool(self.template)

    @property
    def text(self) -> str:
        """The cause as a clause, with each suspected option in parentheses."""
        return self.describe({})

    @property
    def summary(self) -> str:
        """The main cause as a short clause, without any option."""
        return self.root.brief or self._replace(factors=()).keep_options().text

    def describe(self, settings: Settings) -> str:
        """Return `text`, with some more settings in its final parentheses."""
        if self.factors:
            return "; ".join(
                f"for {stores}, {text}" if stores else text
                for stores, text in self.describe_factors(settings)
            )

        first, *pieces = self.template.split("{}")
        words = [_describe_detail(detail) for detail in self.details]
        hints = ", ".join(filter(None, (self.hint or self.option, *settings)))
        if not self.option and (last := self._final) is not None:
            words[-1] = last.describe(settings)
            hints = ""

        clause = first + "".join(word + piece for word, piece in zip(words, pieces, strict=True))
        return f"{clause} ({hints})" if hints else clause

    def describe_factors(self, settings: Settings) -> list[tuple[str, str]]:
        """Return the data stores and the clause of each factor.

        Each of the ``settings`` stands in the clause of its store, or else in the first.
        Stores with the same cause share a clause. Of many, so do those with the same mechanism.
        """
        is_long = len({cause for _, cause in self.factors}) > _MAX_FACTORS
        groups: dict[object, list[Factor]] = {}
        for factor in self.factors:
            key = factor.cause.mechanism if is_long else factor.cause
            groups.setdefault(key, []).append(factor)

        clauses: list[tuple[str, str]] = []
        all_stores = {factor.store for factor in self.factors}
        for group in groups.values():
            first = group[0].cause
            stores = _describe_detail(
                tuple(name for name, cause in group if name and cause == first)
            )

            own = {}
            for label, owners in settings.items():
                is_own = any(factor.store in owners for factor in group)
                if is_own or (not clauses and all_stores.isdisjoint(owners)):
                    own[label] = owners

            text = first.describe(own)
            if others := tuple(name for name, cause in group if name and cause != first):
                text += f"; likewise for {_describe_detail(others)}"
            clauses.append((stores, text))
        return clauses

    @property
    def mechanism(self) -> tuple[str, ...]:
        """The keys of the cause and of all nested ones; hosts and counts do not affect them."""
        return tuple(part.key for part in self.walk())

    @property
    def mechanisms(self) -> set[tuple[str, ...]]:
        """The `mechanism` of the cause, and of each of its factors."""
        return {self.mechanism, *(factor.cause.mechanism for factor in self.factors)}

    @property
    def kinds(self) -> set[CauseKind]:
        """The kinds of the cause and of all nested ones."""
        return {part.kind for part in self.walk() if part.kind}

    @property
    def root(self) -> Cause:
        """The cause that this one ends with, such as the missing safeguard; or else itself."""
        return self if (last := self._final) is None else last.root

    @property
    def _final(self) -> Cause | None:
        last = self.details[-1] if self.template.endswith("{}") else None
        return last if isinstance(last, Cause) else None

    def walk(self) -> Iterator[Cause]:
        """Yield the cause and all nested ones."""
        yield self
        for detail in self.details:
            if isinstance(detail, Cause):
                yield from detail.walk()

    def suspecting(self, option: str, hint: str = "") -> Cause:
        """Return the cause with a suspected option, which may be spelled with underscores."""
        return self._replace(option=option.replace("_", "-"), hint=hint or option)

    def keep_options(self, matters: Callable[[str], bool] = lambda option: False) -> Cause:
        """Return the cause with only those suspected options that matter; by default none."""
        details = tuple(
            detail.keep_options(matters) if isinstance(detail, Cause) else detail
            for detail in self.details
        )
        factors = tuple(Factor(store, cause.keep_options(matters)) for store, cause in self.factors)
        cause = self._replace(details=details, factors=factors)
        return cause if self.option and matters(self.option) else cause._replace(option="", hint="")

    def for_peers(self) -> Cause:
        """Return the cause as it applies to a cluster without a master, such as Galera."""
        details = tuple(
            detail.for_peers() if isinstance(detail, Cause) else detail for detail in self.details
        )
        cause = self._replace(details=details)
        if not self.peer_template:
            return cause
        return cause._replace(template=self.peer_template, peer_template="", key=f"peer/{self.key}")

    def reword(self, words: Mapping[str, str]) -> Cause:
        """Return the same cause with some words replaced, for display."""
        template = reduce(lambda text, pair: text.replace(*pair), words.items(), self.template)
        details = (each.reword(words) if isinstance(each, Cause) else each for each in self.details)
        return self._replace(template=template, details=tuple(details))

    def rename(self, hosts: Mapping[str, str]) -> Cause:
        """Return the same cause on other hosts."""
        details: list[str | int | tuple[str, ...] | Cause] = []
        for detail in self.details:
            if isinstance(detail, Cause):
                details.append(detail.rename(hosts))
            elif isinstance(detail, tuple):
                details.append(tuple(hosts.get(host, host) for host in detail))
            else:
                details.append(hosts.get(detail, detail) if isinstance(detail, str) else detail)
        factors = (
            Factor(hosts.get(store, store), cause.rename(hosts)) for store, cause in self.factors
        )
        return self._replace(details=tuple(details), factors=tuple(factors))


class Factor(NamedTuple):
    """One of several causes of a harm, and the data store that it concerns, if any."""

    store: str
    cause: Cause


NO_CAUSE: Final = Cause()


def _describe_detail(detail: str | int | tuple[str, ...] | Cause) -> str:
    if isinstance(detail, Cause):
        return detail.text
    if isinstance(detail, tuple):
        hosts = [*map(str, detail)]
        return " and ".join(filter(None, (", ".join(hosts[:-1]), *hosts[-1:])))
    return str(detail)

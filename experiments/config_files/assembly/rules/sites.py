"""The lint rule for site names, which need no declaration, so that any slip creates a site."""

import re
from collections import Counter
from collections.abc import Iterator

from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.spec.errors import Mark


@rule(
    "warning",
    "Two site names differ only in spelling",
    happens="They count as two sites that fail separately. If they are one place, the loss of that "
    "place is never simulated, and a majority that depends on it is not reported.",
    source="https://github.com/patroni/patroni/blob/master/docs/ha_multi_dc.rst",
)
def site_spelled_twice(deployment: Deployment) -> Iterator[Breach]:
    """Find site names that differ only in letter case, separators or leading zeros."""
    usual_spellings: dict[str, str] = {}
    for site, _ in Counter(deployment.sites.values()).most_common():
        usual = usual_spellings.setdefault(_normalise(site), site)
        if usual != site and (mark := _locate(deployment, site)):
            values = f"'{site}' and '{usual}' count as two sites"
            yield Breach(mark, values, "one spelling for both, or names that clearly differ")


def _normalise(site: str) -> str:
    """Return a key that ``DC-01`` and ``dc1`` share, but ``dc1-1`` and ``dc11`` do not."""
    delimited = re.sub(r"\d+", lambda number: f"({int(number[0])})", site.casefold())
    return re.sub(r"[-_.\s]", "", delimited)


def _locate(deployment: Deployment, site: str) -> Mark | None:
    """Return where a design names a site. Files name none, so the first file stands in."""
    if deployment.is_design:
        return deployment.site_marks.get(site)
    return next((config.root.mark for config in deployment.configs), None)

"""Prices: the annual cost of a host and the cost of a minute of downtime."""

import re
from typing import Final, NamedTuple

from sengu.experiments.api.arguments import ArgumentError
from sengu.experiments.results.formatting import short_number
from sengu.models.base.spec.quantities import printable

_MAX_PRICE: Final = 1e15
"""An arbitrary finite upper limit, far above any real price."""

_PRICE: Final = re.compile(r"([^\d\s.,+-]{0,12})\s*(\d[\d,]*(?:\.\d+)?)\s*([^\d\s.,+-]{0,12})")
"""A price such as ``1200``, ``1,200 EUR`` or ``$1200``."""


class Prices(NamedTuple):
    """The annual cost of a host and the cost of a minute of downtime; 0 if not given."""

    host: float = 0.0
    minute: float = 0.0
    currency: str = ""

    def format(self, amount: float) -> str:
        """Format an amount with two significant digits and its currency."""
        return f"{short_number(amount)} {self.currency or 'in your currency'}"

    def format_cell(self, amount: float) -> str:
        """Format an amount for a table cell."""
        return f"{short_number(amount)} {self.currency}".strip()

    def format_argument(self, amount: float) -> str:
        """Format a price in the syntax that `read_prices` accepts."""
        return f"{amount:.10g} {self.currency}".strip()


NO_PRICES: Final = Prices()


def read_prices(host: object, minute: object) -> Prices:
    """Parse both prices; raise ArgumentError unless they are non-negative and in one currency."""
    (host_costs, currency), (minute_costs, other) = (
        _parse_price("host_costs", host),
        _parse_price("minute_costs", minute),
    )
    if currency and other and currency != other:
        raise ArgumentError(
            "minute_costs", f"is in {other}, but host_costs is in {currency}", "host_costs"
        )
    return Prices(host_costs, minute_costs, currency or other)


def _parse_price(name: str, value: object) -> tuple[float, str]:
    if isinstance(value, str) and (match := _PRICE.fullmatch(value.strip())):
        amount, currency = float(match[2].replace(",", "")), match[1] or match[3]
    elif isinstance(value, (int, float)) and not isinstance(value, bool):
        amount, currency = float(value), ""
    else:
        amount, currency = -1.0, ""
    if 0 <= amount < _MAX_PRICE:
        return amount, currency
    excerpt = printable(str(value)[:40])
    raise ArgumentError(
        name, f"expected a non-negative price such as 1200 or '1200 EUR'; got {excerpt}"
    )

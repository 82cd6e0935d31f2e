"""The registry of advice trials. Add those of a new program here."""

from collections.abc import Mapping
from typing import Final

from tests.validation.advice import (
    haproxy_trials,
    keepalived_trials,
    mysql_trials,
    name_server_trials,
    patroni_trials,
    redis_trials,
)
from tests.validation.advice.trial import Trial

TRIALS: Final[Mapping[str, Trial]] = {
    **redis_trials.TRIALS,
    **patroni_trials.TRIALS,
    **haproxy_trials.TRIALS,
    **mysql_trials.TRIALS,
    **keepalived_trials.TRIALS,
    **name_server_trials.TRIALS,
}
"""The trials by rule name. If a rule has several, a comma and the variant follow the name."""

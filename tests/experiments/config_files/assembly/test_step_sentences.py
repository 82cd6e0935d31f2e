"""A step's sentence names each option that the step sets, or the screen counts that option."""

import re

import pytest

from sengu.experiments.config_files.base.instructions import format_steps, list_precautions
from sengu.models.base.system import ProposedChange
from tests.validation.fixes.kinds import list_fixes

PLACES = re.compile(
    r"hosts?|site|pod|instances|replicas|slaves|servers|members|processes|s\d|shards|garbd|of|name"
    r"|.*-rate|latency|init|hosts-file|external-nodes|published|\w+-name|lookup"
)
"""The keys that place or name programs, or describe the load. They are no options."""

WORDS = {
    r"rpl-semi-sync-.*-enabled": "semi-synchronous",
    r"rpl-semi-sync-.*-timeout": "without a timeout",
    r"min-replicas-.*": "min-slaves-",
    "gtid-mode": "GTIDs",
    "raft-enabled": "Raft",
    r"fences-.*": "no hook fences a healthy master",
    r"exec-before|pre-failover-processes|power-control": "power off",
    "register-retry": "retries the registration",
    r"slave-net-timeout": "_net_timeout",
    "resolver": "clients",
    "leaves-on-read-only": "after a read-only error",
    "tries-next-address": "try the next address",
    r"(connect|read)-timeout": "timeout",
    "version": "Upgrade",
    "restart": "Let a supervisor restart",
    "start-at-boot": "at boot",
    r"uri|expect": "check",
    "on-marked-down": "close the sessions",
    "asks": "answer|the master of",
    "device": "watchdog device",
    "interval": "every 5 s",
}
"""The words that stand for some keys in a sentence."""


def squeeze(text: str) -> str:
    return re.sub(r"[-_ ]", "", text.lower())


def list_keys(action: ProposedChange) -> list[str]:
    """Return the last key of each value that an action sets, also inside a new block."""
    keys = []
    for override in action.overrides:
        inner = re.findall(r"([\w-]+): (?!\{)", override.value)
        is_place = PLACES.fullmatch(override.parent.rpartition(".")[2] or "-")
        if not (is_place or PLACES.fullmatch(override.key)):
            keys += inner or [override.key]
    return [key for key in keys if not PLACES.fullmatch(key)]


def is_named(key: str, sentences: str) -> bool:
    words = [words for pattern, words in WORDS.items() if re.fullmatch(pattern, key)]
    return squeeze(key) in squeeze(sentences) or any(re.search(each, sentences) for each in words)


@pytest.mark.slow
def test_the_screen_names_or_counts_each_option_of_a_step() -> None:
    """If this fails, a reader of the screen could omit an option without which a step harms."""
    hidden, miscounted = [], []
    for fix in list_fixes():
        lines = squeeze(" ".join(format_steps(fix.steps)))
        for action in fix.change.actions:
            sentences = " ".join([action.brief or action.text, *list_precautions(fix.steps)])
            keys = list_keys(action)
            unnamed = {key for key in keys if not is_named(key, sentences)}
            if len(keys) > 1 and unnamed - {*action.further_options}:
                hidden.append((fix.kind, unnamed))

            for option in action.further_options:
                if squeeze(option.removeprefix("master-").removeprefix("slave-")) not in lines:
                    miscounted.append((fix.kind, option))

    assert (hidden, miscounted) == ([], [])
